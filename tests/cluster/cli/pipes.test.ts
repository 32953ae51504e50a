/** A pipe gets the whole output of each command, however slowly it is read. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import type { Readable } from 'node:stream'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { scriptNames } from '../../../cli/arguments/script-names.ts'
import { program } from '../../../cli/program.ts'
import { type Cluster, startCluster } from '../../../packages/npm/index.ts'
import { sleep, within } from '../../support/hang.ts'
import { samsaArgs, startSamsa } from '../../support/launch/samsa.ts'
import { unlessWindows } from '../../support/platform.ts'
import { endOf, start } from '../../support/processes.ts'
import { folder, saved } from './support/saved-files.ts'

const FILLER_BYTES = 1_000_000
/** Makes each output large: the first write to a stream follows a megabyte of dots. */
const filler = saved(
  'filler.cjs',
  `for (const stream of [process.stdout, process.stderr]) {
    const { write } = stream
    stream.write = (...all) => {
      stream.write = write
      stream.write('.'.repeat(${FILLER_BYTES}))
      return stream.write(...all)
    }
  }`,
)

const names = Array.from({ length: 500 }, (_, at) => `${'long-'.repeat(45)}${at}`)
let cluster: Cluster
const env = () => ({ KAFKA_BOOTSTRAP_SERVERS: cluster.bootstrapServers, XDG_CONFIG_HOME: folder })

test.before(async () => {
  const topics = Object.fromEntries([...names, 'orders'].map((name) => [name, { partitions: 1 }]))
  cluster = await startCluster({ brokers: 1, topics, schemas: { 'orders-value': 'string' } })
  await cluster.produce('orders', [{ value: 'first' }])
})
test.after(() => cluster.close())

async function readSlowly(stream: Readable): Promise<string> {
  let text = ''
  for await (const chunk of stream.setEncoding('utf8')) {
    if (text === '') await sleep(100)
    text += chunk
  }
  return text
}

async function throughSlowPipes(line: string) {
  const words = line.replace('BROKER', cluster.bootstrapServers).split(' ')
  const child = spawn(process.execPath, ['-r', filler, ...samsaArgs, ...words], {
    cwd: folder,
    env: { ...process.env, ...env() },
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  const ended = Promise.all([
    readSlowly(child.stdout),
    readSlowly(child.stderr),
    once(child, 'exit'),
  ])
  const [output, errors, [code]] = await within(line, ended)
  return { code, text: output.slice(FILLER_BYTES) + errors.slice(FILLER_BYTES) }
}

const kafka = (name: string, more = '') => `script ${name} --bootstrap-server BROKER ${more}`.trim()

/** A command that needs more than this suite has prints its help or an error. */
const calls: [line: string, code: number, printed: RegExp][] = [
  ['--help', 0, /Usage: samsa/],
  ['topics orders', 0, /END OFFSET/],
  ['topics missing', 1, /does not exist/],
  ['topics --wrong', 1, /unknown option/],
  ['produce orders --partition 7 a', 1, /partition/],
  ['consume orders', 0, /^first\n$/],
  ['copy orders --into other --dry-run', 0, /would copy 1 record/],
  ['groups --json', 0, /^\[\]\n$/],
  ['lag', 0, /no group/],
  ['schemas', 0, /orders-value/],
  ['health --json', 0, /\}\n$/],
  ['configs topic orders --all', 0, /retention\.ms/],
  ['acls', 1, /uthorizer/],
  ['users', 0, /no SCRAM users/],
  ['quotas', 0, /no quotas/],
  ['transactions --json', 0, /^\[\]\n$/],
  ['nodes', 0, /QUORUM/],
  ['elect', 0, /has a leader/],
  ['profiles --json', 0, /^\[\]\n$/],
  ['completion bash', 0, /complete/],
  ['start --json --brokers none', 1, /"event":"error"/],
  ['run --brokers 1 -- no-such-program', 127, /no-such-program/],
  ['check --json --wrong', 2, /"verdict":"none"/],
  ['init --help', 0, /Usage/],
  ['install --help', 0, /Usage/],
  ['node missing.properties', 1, /missing\.properties/],
  ['format -c missing.properties', 1, /missing\.properties/],
  ['recover-quorum -c missing.properties', 1, /missing\.properties/],
  ['nats-config -c missing.properties', 1, /missing\.properties/],
  ['migrate --help', 0, /Usage/],
  ['replay missing.trace', 1, /missing\.trace/],
  ['playground notes.txt', 1, /notes\.txt/],
  ['raft-perf --help', 0, /Usage/],
  ['random-uuid', 0, /^[\w-]{22}\n$/],
  [kafka('kafka-topics', '--list'), 0, /orders\n$/],
  [kafka('kafka-configs', '--describe --topic orders'), 0, /orders/],
  [kafka('kafka-acls', '--list'), 1, /uthorizer/],
  [kafka('kafka-console-producer'), 1, /--topic/],
  [
    kafka('kafka-console-consumer', '--topic orders --from-beginning --max-messages 1'),
    0,
    /first\n.*total of 1/,
  ],
  [kafka('kafka-consumer-groups', '--wrong'), 1, /--wrong/],
  [kafka('kafka-get-offsets', '--topic orders'), 0, /^orders:0:1\n$/],
  [kafka('kafka-broker-api-versions'), 0, /Produce/],
  ['script kafka-cluster cluster-id --bootstrap-server BROKER', 0, /Cluster ID/],
  [kafka('kafka-metadata-quorum', 'describe --status'), 0, /LeaderId/],
  ['script cub --help', 0, /kafka-ready/],
  ['script ub --help', 0, /kafka-ready/],
]

test('each command and script has a call here', () => {
  const called = new Set(
    calls.flatMap(([line]) => line.split(' ', line.startsWith('script') ? 2 : 1)),
  )
  const commands = program.createHelp().visibleCommands(program)
  const all = [...commands.map((command) => command.name()), ...scriptNames]
  assert.equal(
    all.filter((name) => !called.has(name)),
    [],
  )
})

for (const [line, code, printed] of calls) {
  test(`a slow reader gets all of: samsa ${line}`, async () => {
    const ended = await throughSlowPipes(line)
    assert.match(ended.text, printed)
    assert.is(ended.code, code, ended.text)
  })
}

if (unlessWindows('the pipes of a shell')) {
  async function inShell(words: string, rest: string) {
    const line = `{ "$@"; echo "exit $?" >&2; } ${rest}`
    const args = ['-c', line, 'sh', process.execPath, ...samsaArgs, ...words.split(' ')]
    const shell = start('sh', args, { env: env(), input: '' })
    await endOf(shell)
    return shell
  }
  const listing = () => [
    'topics',
    `script kafka-topics --list --bootstrap-server ${cluster.bootstrapServers}`,
  ]

  test('a list of topics that is larger than a pipe arrives whole', async () => {
    const { lines, errors } = await inShell('topics', '| { read -r head; sleep 1; cat; }')
    assert.is(lines.filter((line) => line.startsWith('long-')).length, names.length)
    assert.equal(errors, ['exit 0'])
  })

  test('a reader that closes early ends the command quietly', async () => {
    for (const words of listing()) {
      const { lines, errors } = await inShell(words, '| head -n 1')
      assert.is(lines.length, 1)
      assert.equal(errors, ['exit 0'])
    }
  })

  if (existsSync('/dev/full')) {
    test('a full disk is a failure', async () => {
      for (const words of [...listing(), 'consume orders']) {
        const { errors } = await inShell(words, '> /dev/full')
        assert.match(errors.join('\n'), /^samsa: cannot write the output: ENOSPC.*\nexit 1$/)
      }
    })
  }

  test('a signal ends a command that waits for its reader', async () => {
    const child = spawn(process.execPath, ['-r', filler, ...samsaArgs, 'random-uuid'])
    await once(child.stdout, 'readable')
    child.kill('SIGTERM')
    const [code, signal] = await within('its end', once(child, 'exit'))
    assert.ok(code === 143 || signal === 'SIGTERM', `${code} ${signal}`)
    child.stdout.destroy()
  })

  test('a cluster stops although nobody reads its log', async () => {
    const words = 'start --brokers 1 --port 0 --ephemeral --no-console --json --log-level info'
    const server = startSamsa(words.split(' '), { env: { NODE_OPTIONS: `-r ${filler}` } })
    server.child.stderr?.pause()
    await server.line(/"event":"ready"/)
    server.child.kill('SIGTERM')
    assert.equal(await within('its end', once(server.child, 'exit')), [0, null])
    server.child.stderr?.resume()
  })
}

test.run()
