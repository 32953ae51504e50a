/**
 * The CPU time of the features that read and write records, divided by that of a peer. Each figure includes the
 * brokers. It needs kcat and a build; with Java, it also runs MirrorMaker.
 *
 *   npx tsx tests/bench/records.ts [pairs] [only rows with this word]
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { table } from '../../cli/output/table.ts'
import { openClient } from '../../runtime/client/client.ts'
import { offsetsOf } from '../../runtime/client/offsets.ts'
import { temporaryFolder } from '../support/folders.ts'
import { mirrorMakerLibs, missingPeers, peersFolder } from '../support/peers.ts'
import { procStat } from '../support/proc-stat.ts'
import { hasExited, root, run, start } from '../support/processes.ts'
import { cpuSeconds } from './gauge.ts'
import { payments, schemaFiles } from './payments.ts'
import { ratioOf } from './statistics.ts'
import { short } from './table.ts'

const [pairs = '3', word = ''] = process.argv.slice(2)
const SIZES = [1_000, 200_000]
const FORMATS = { avro: 'avsc', proto: 'protobufjs', json: 'ajv' }

const dir = temporaryFolder()
const cli = join(root, 'dist/runtime/cli/samsa.cjs')
const samsa = `${process.execPath} ${cli}`
const save = (name: string, text: string) => writeFileSync(join(dir, name), text)
const env = { NODE_PATH: join(peersFolder, 'node_modules') }
const shell = (command: string) =>
  run('bash', ['-o', 'pipefail', '-c', command], { cwd: dir, env, isUnlimited: true })

async function startSamsa(setup: string) {
  save('setup.yaml', setup)
  const flags = '--port 0 --ephemeral --brokers 1 --control --json --setup setup.yaml'
  const program = start(process.execPath, [cli, 'start', ...flags.split(' ')], { cwd: dir })
  const ready = JSON.parse(await program.line(/"ready"/))
  return { ...ready, at: ready['bootstrap.servers'], pid: program.child.pid!, stop: program.stop }
}

async function post(url: string, body: object) {
  const headers = { 'content-type': 'application/json' }
  const response = await fetch(url, { method: 'POST', headers, body: JSON.stringify(body) })
  if (!response.ok) throw new Error(await response.text())
  return (await response.json()) as { rest?: unknown[] }
}

type Job = string | (() => Promise<unknown>)

/** Of the programs that the job has ended, and of these servers. */
async function secondsOf(job: Job, pids: number[]): Promise<number> {
  const now = () => cpuSeconds(pids) + procStat('self')!.endedChildrenCpuMs / 1_000
  const before = now()
  await (typeof job === 'string' ? shell(job) : job())
  // The system counts in steps of 10 ms.
  return Math.max(0.01, now() - before)
}

const ratios = new Map<string, string[]>()

async function compare(name: string, ours: Job, theirs: Job, pids: number[] = []) {
  if (!name.includes(word)) return
  console.error(name)
  const [own, other]: [number[], number[]] = [[], []]
  for (let pair = 0; pair < Number(pairs); pair++) {
    own.push(await secondsOf(ours, pids))
    other.push(await secondsOf(theirs, pids))
  }
  const { ratio, min, max } = ratioOf(own, other)
  ratios.set(name, [...(ratios.get(name) ?? []), `${short(ratio)} (${short(min)}–${short(max)})`])
}

const schemas =
  'schemas: { avro-value: payment.avsc, proto-value: payment.proto, json-value: payment.schema.json }'

/** From its start until the last record has arrived. */
async function mirror(source: string, target: string, count: number) {
  const cluster = `run${Date.now()}`
  const factors = [
    '',
    'checkpoints.topic.',
    'heartbeats.topic.',
    'offset-syncs.topic.',
    'offset.storage.',
    'status.storage.',
    'config.storage.',
  ]
  save(
    'mm2.properties',
    [
      `clusters=${cluster},target`,
      `${cluster}.bootstrap.servers=${source}`,
      `target.bootstrap.servers=${target}`,
      `${cluster}->target.enabled=true`,
      `${cluster}->target.topics=plain`,
      ...factors.map((each) => `${each}replication.factor=1`),
    ].join('\n'),
  )
  const main = 'org.apache.kafka.connect.mirror.MirrorMaker'
  const program = start('java', ['-cp', `${mirrorMakerLibs}/*`, main, 'mm2.properties'], {
    cwd: dir,
  })
  const client = openClient({ bootstrapServers: target })
  const arrived = () =>
    offsetsOf(client, `${cluster}.plain`, { at: 'latest' }).then(
      (ends) => [...ends.values()].reduce((a, b) => a + b, 0),
      () => 0,
    )
  while ((await arrived()) < count) {
    if (hasExited(program)) throw new Error(program.errors.join('\n'))
    await pause(100)
  }
  client.close()
  await program.kill()
}

async function measureCommands(count: number) {
  const topics = ['plain', 'sink', ...Object.keys(FORMATS)].map(
    (name) => `${name}: { partitions: 6 }`,
  )
  const source = await startSamsa(`${schemas}\ntopics: { ${topics.join(', ')} }`)
  const target = await startSamsa('topics: { plain: { partitions: 6 } }')
  const [b, pids] = [`-b ${source.at}`, [source.pid, target.pid]]
  const read = `kcat ${b} -C -t plain -e -q`
  /** Asks slice after slice, as the page does. */
  const asPage = (call: string, limit: number, filters: object[]) => async () => {
    const search = {
      topic: 'plain',
      order: 'oldest',
      filters,
      limit,
      showsMarkers: false,
      hidesAborted: false,
    }
    for (let rest: unknown[] | undefined; rest?.length !== 0;) {
      rest = (await post(`${source.console}/api/${call}`, { ...search, rest })).rest
    }
  }
  try {
    await shell(`kcat ${b} -P -t plain -l payments.jsonl`)
    const copy = `${samsa} copy plain --source ${source.at} -b ${target.at}`
    await compare(
      'copy ÷ two piped kcats',
      copy,
      `${read} | kcat -b ${target.at} -P -t plain`,
      pids,
    )
    if (!missingPeers(false).includes('mirror-maker')) {
      await compare('copy ÷ MirrorMaker', copy, () => mirror(source.at, target.at, count), pids)
    }
    await compare(
      'produce ÷ kcat',
      `${samsa} produce ${b} sink -f payments.jsonl`,
      `kcat ${b} -P -t sink -l payments.jsonl`,
      pids,
    )
    for (const [format, library] of Object.entries(FORMATS)) {
      const peer = `${process.execPath} ${join(root, 'tests/bench/codec-alone.cjs')} ${format}`
      const produce = (topic: string) =>
        `${samsa} produce ${b} ${topic} -s ${format}-value -f payments.jsonl`
      await shell(`${produce(format)} && ${peer} encode`)
      await compare(
        `produce with a schema ÷ ${library} alone`,
        produce('sink'),
        `${peer} encode`,
        pids,
      )
      await compare(
        `consume with a schema ÷ ${library} alone`,
        `${samsa} consume ${b} ${format} >out`,
        `${peer} decode >out`,
        pids,
      )
    }
    await compare(
      'the console’s export ÷ kcat -J',
      asPage('exportRecords', 10_000, []),
      `${read} -J >out`,
      pids,
    )
    const contains = [{ field: 'any', operator: 'contains', value: 'PAY-7-' }]
    await compare(
      'the console’s search ÷ kcat with grep',
      asPage('searchRecords', 100, contains),
      `${read} | grep -ci PAY-7-`,
      pids,
    )
  } finally {
    await Promise.all([source.stop(), target.stop()])
  }
}

async function measureSetupFiles() {
  const withValues = (more: string) =>
    `${schemas}\ntopics: { a: { partitions: 6, values: ${more} } }`
  const starting = (file: string) => async () => (await startSamsa(withValues(file))).stop()
  await compare(
    'a setup file with .json ÷ .jsonl',
    starting('payments.json'),
    starting('payments.jsonl'),
  )
  const encoded = await startSamsa(withValues('payments.jsonl, subject: avro-value'))
  const plain = await startSamsa(withValues('payments.jsonl'))
  const resetting =
    ({ control }: typeof plain) =>
    async () => {
      for (let round = 0; round < 5; round++) {
        await post(`${control}/topics/a/records`, { records: [{ value: 'x' }] })
        await post(`${control}/reset`, {})
      }
    }
  await compare('reset() with a schema ÷ without', resetting(encoded), resetting(plain), [
    encoded.pid,
    plain.pid,
  ]).finally(() => Promise.all([encoded.stop(), plain.stop()]))
}

for (const [name, text] of Object.entries(schemaFiles)) save(name, text)
for (const count of SIZES) {
  const values = payments(count)
  save('payments.jsonl', values.map((each) => `${JSON.stringify(each)}\n`).join(''))
  save('payments.json', JSON.stringify(values))
  await measureCommands(count)
  await measureSetupFiles()
}
const head = ['CPU time', ...SIZES.map((count) => `${count} records`)]
console.log(
  table(
    head,
    [...ratios].map(([name, cells]) => [name, ...cells]),
  ),
)
