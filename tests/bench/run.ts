/** `npm run bench`: Samsa and Apache Kafka side by side on this machine. `--help` tells more. */
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Command, InvalidArgumentError, Option } from 'commander'
import pc from 'picocolors'
import { isBuildCurrent } from '../../build/sources.js'
import { countOption } from '../../cli/arguments/options.ts'
import { isOnFileSystem } from '../../runtime/system/disk/file-systems.ts'
import { hasChanges } from '../support/commit.ts'
import { hasHosts } from '../support/hosts.ts'
import { kafkaLibs, kafkaVersion } from '../support/peers.ts'
import { root } from '../support/processes.ts'
import { COLD_READERS, measureColdReaders } from './cold-readers.ts'
import { compare } from './compare.ts'
import { DAY, DAY_HELP, playDay, SYSTEMS, type SystemName } from './day/day.ts'
import { buildOf, problemOfBuild } from './day/earlier-builds.ts'
import { NEIGHBOURS, PROCESSORS, type Processors, visitsOf } from './day/neighbours.ts'
import { noisyClients } from './day/noisy-clients.ts'
import { phases } from './day/phases.ts'
import { buildKfake, buildLoad, buildNatsServer, natsServer } from './go-programs.ts'
import { measureHeadline, trials } from './headline/headline.ts'
import { buildLibrdkafkaMock, librdkafkaFolder } from './headline/programs.ts'
import { publish, RESULTS_FILE, readResults } from './headline/publish.ts'
import { measureNeighbour, NEIGHBOUR } from './neighbour/neighbour.ts'
import { sizedWorkloads } from './scale/catalogue.ts'
import { measureSizes } from './scale/sizes.ts'
import { samsaEmbedded } from './systems/samsa-embedded.ts'
import { samsaOverTcp, samsaProcesses } from './systems/samsa-processes.ts'
import { WITHOUT_SYNCS } from './systems/system.ts'
import { measureThinLinks, THIN_LINK } from './thin-link/catch-up.ts'
import { workloads } from './workloads/catalogue.ts'
import { type Heat, isOf, type Workload } from './workloads/workload.ts'

type Options = {
  headline?: true
  add?: true
  pages?: string | true
  embedded?: true
  both?: true
  tcp?: true
  workload?: string[]
  heat?: Heat | 'both'
  pairs: number
  scale: number
  quick?: true
  hour?: true
  shared?: true
  session?: number
  json?: true
  sizes?: number[]
  only?: 'samsa' | 'kafka'
  limit: number
  mbit?: number
  against?: string[]
  build?: string
  phases?: string[]
  neighbours?: string[]
  processors?: Processors[]
  systems?: SystemName[]
  rounds?: number
  seconds?: number
  unsynced?: true
}

const positive = (text: string): number => {
  const value = Number(text)
  if (!(value > 0)) throw new InvalidArgumentError('Give a number above 0.')
  return value
}

function sizes(text: string, before: number[] = []): number[] {
  if (!/^\d+$/.test(text)) throw new InvalidArgumentError('a whole number is wanted, such as 10000')
  return [...before, Number(text)]
}

const trialNames = trials.map(({ name }) => name)

const program = new Command('npm run bench --')
  .description(
    `Compares Samsa with Apache Kafka ${kafkaVersion}: same machine, same client, in alternation.`,
  )
  .option(
    '--headline',
    'measure all figures of the README, also beside two mocks, and write it and docs/benchmark: 45 to 100 minutes',
  )
  .option('--add', 'with --headline --workload: put these trials into the stored results and pages')
  .option(
    '--pages [results]',
    `measure nothing: write these pages again from the results of a run (default: ${RESULTS_FILE})`,
  )
  .option(
    '--embedded',
    'three Samsa nodes in one process; default: one process for each node, over NATS',
  )
  .option(
    '--both',
    'both forms, compared with the same runs of Kafka; a workload such as rate-1000:processes runs in one',
  )
  .option('--tcp', 'also one process for each node over TCP, compared with the same runs of Kafka')
  .option(
    '--workload <name...>',
    `these only, in this order: ${[...workloads, ...sizedWorkloads].map(({ name }) => name).join(', ')}, ${THIN_LINK}, ${NEIGHBOUR}, ${COLD_READERS}, ${DAY}`,
  )
  .option('--heat <heat>', 'cold, warm or both (default: both; with --quick warm)')
  .option('--pairs <n>', 'alternating pairs of each workload', positive, 5)
  .option(
    '--quick',
    'throughput, latency and start, three pairs: about seven minutes; with --headline: tiny loads, once',
  )
  .option('--hour', 'mixed-memory for an hour on each side and pair; else ten minutes')
  .option('--scale <part>', 'a part of each workload’s size, for trying out', positive, 1)
  .option(
    '--shared',
    'workloads that stop nodes reuse the warm clusters of the others; for trying out',
  )
  .option('--session <ms>', 'broker.session.timeout.ms of both sides; for trying out', positive)
  .option('--json', 'one JSON object a comparison, with every single figure')
  .option('--sizes <partitions...>', 'the sizes of scale or scale-controllers', sizes)
  .option(
    '--mbit <rate>',
    'thin-link: only this rate; default: 2, 20 and 100. neighbour: default 20',
    positive,
  )
  .addOption(
    new Option('--only <system>', 'scale and --headline: measure one system').choices([
      'samsa',
      'kafka',
    ]),
  )
  .option(
    '--limit <seconds>',
    'scale, thin-link and neighbour: a size that takes longer is given up',
    positive,
    300,
  )
  .option('--against <build...>', 'day: earlier commits, which are built once, or built checkouts')
  .option('--build <build>', 'day: judge this commit or checkout; default: this checkout')
  .addOption(
    new Option('--phases <name...>', `day: only these; default: all but ${NEIGHBOURS}`).choices([
      ...phases.map(({ name }) => name),
      NEIGHBOURS,
    ]),
  )
  .addOption(
    new Option(
      '--neighbours <name...>',
      `day: the phase ${NEIGHBOURS}, with only these noisy clients`,
    ).choices(noisyClients.map(({ name }) => name)),
  )
  .addOption(
    new Option(
      '--processors <state...>',
      `day: the phase ${NEIGHBOURS}, only without or only with busy loops`,
    ).choices(PROCESSORS),
  )
  .addOption(
    new Option(
      '--systems <name...>',
      'day: the clusters to measure (default: embedded nats)',
    ).choices(SYSTEMS),
  )
  .option(
    '--rounds <n>',
    'day and --headline: exactly this many runs of each load and system',
    countOption(1, 100),
  )
  .option(
    '--seconds <n>',
    'day and --headline: how long a phase or a keyed load measures',
    positive,
  )
  .option('--unsynced', 'day: log.flush.before.commit=false, to compare with builds that lack it')
  .addHelpText(
    'after',
    `
Needs Java 25 and Maven (Kafka's jars are fetched once) and Go (the load generator and a NATS server
are built once): tests/support/peers/install.sh brings what is missing. The clusters keep their
data below TMPDIR, and Samsa syncs it as it does by default.

--headline also needs a C compiler, librdkafka, a commit without changes, and its build. With --quick or
--workload, it writes its pages to a temporary directory, unless --add is given. Its workloads are:
${trialNames.join(', ')}

  npm run build && npm run bench -- --headline
  npm run bench -- --headline --workload mock-test mock-bulk
  npm run bench -- --headline --workload busy busy-60 busy-6 slow-syncs compaction --add
  npm run bench -- --headline --workload busy --only samsa --rounds 2
  npm run bench -- --embedded --quick
  npm run bench -- --workload produce-100 kill-leader --heat warm
  npm run bench -- --both --tcp
  npm run bench -- --embedded --workload mixed-memory --hour --pairs 1
  npm run bench -- --workload scale --only samsa --sizes 0 10000
${DAY_HELP}`,
  )

const options = program.parse().opts<Options>()

/** Prints one line that says what to do. */
function reject(why: string): never {
  console.error(`${pc.red('error')}  ${why}`)
  process.exit(1)
}

const say = (line: string) => console.error(pc.dim(line))
const output = { isJson: options.json === true, told: say }

function workloadOf(given: string): Workload {
  const [name, suffix] = given.split(':')
  const workload =
    workloads.find((one) => one.name === name) ??
    reject(
      trialNames.includes(given)
        ? `${given} is a trial of the headline: add --headline`
        : `no workload ${name}: npm run bench -- --help lists them`,
    )
  if (suffix === undefined) return workload
  const form = forms.find((one) => one.form === suffix && isOf(workload, one.form))?.form
  if (form === undefined)
    reject(
      `${given}: a name may end in :embedded or :processes with --both, and in :tcp with --tcp`,
    )
  return { ...workload, forms: [form] }
}

const quickOnes = ['produce-100', 'rate-4000', 'start-fresh']
const heats = options.heat ?? (options.quick ? 'warm' : 'both')

function chosen(): readonly Workload[] {
  const names = options.workload
  if (!['cold', 'warm', 'both'].includes(heats)) reject('--heat is cold, warm or both')
  if (names !== undefined) return names.map(workloadOf)
  return options.quick ? quickOnes.map(workloadOf) : workloads
}

const rejectWithout = (what: string): never =>
  reject(`${what} is missing: tests/support/peers/install.sh brings it`)

function need(command: string, args: string[], what: string): void {
  try {
    execFileSync(command, args, { stdio: 'ignore' })
  } catch {
    rejectWithout(what)
  }
}

function prepareKafka(): void {
  need('java', ['-version'], 'Java 25')
  if (!existsSync(join(kafkaLibs, `kafka_2.13-${kafkaVersion}.jar`))) {
    need('mvn', ['--version'], 'Maven')
    say(`fetching the jars of Apache Kafka ${kafkaVersion}`)
    execFileSync(join(root, 'tests/support/peers/kafka.sh'), {
      stdio: ['ignore', 'ignore', 'inherit'],
    })
  }
}

async function prepare(needs: { kafka: boolean; nats: boolean; mocks?: true }): Promise<void> {
  need('go', ['version'], 'Go')
  if (needs.kafka) prepareKafka()
  say('building Samsa and what Go builds')
  if (options.build === undefined && !isBuildCurrent(root)) {
    execFileSync('npm', ['run', 'build', '--silent'], {
      cwd: root,
      stdio: ['ignore', 'ignore', 'inherit'],
    })
  }
  mkdirSync(join(root, '.cache/bench'), { recursive: true })
  await buildLoad()
  if (needs.nats) await buildNatsServer()
  if (needs.mocks) await Promise.all([buildKfake(), buildLibrdkafkaMock()])
  // Node would read these certificates at each start, which takes up to 100 ms.
  delete process.env['NODE_EXTRA_CA_CERTS']
}

// End all started processes and delete the directories.
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(130))

/** @param schedule resolves with whether every run succeeded */
async function exitAfter(schedule: Promise<boolean>): Promise<never> {
  // The load of a run that has failed may fail later, when nobody waits for it.
  process.on('unhandledRejection', (why) => say(`after a failed run: ${why}`))
  const isComplete = await schedule
  // A pipe may not have taken the whole output yet.
  await new Promise((resolve) => process.stdout.write('', resolve))
  process.exit(isComplete ? 0 : 1)
}

function rejectOthers(
  option: keyof Options,
  allowed: (keyof Options)[],
  what = `--${option}`,
): void {
  const given = Object.keys(options).filter((name) => program.getOptionValueSource(name) === 'cli')
  const other = given.find((name) => ![option, ...allowed].some((each) => each === name))
  if (other !== undefined) reject(`--${other} does not apply to ${what}: omit it`)
}

if (options.pages !== undefined) {
  rejectOthers('pages', [])
  const file = options.pages === true ? join(root, RESULTS_FILE) : options.pages
  if (!existsSync(file)) reject(`${file} does not exist: --headline writes it`)
  const results = readResults(file)
  if (results.sizes.scale !== 1) reject(`${file} is from --quick: give the results of a full run`)
  publish(root, results)
  say('written: README.md and docs/benchmark')
  process.exit(0)
}

if (options.add && (!options.headline || !options.workload || options.quick || options.only))
  reject('--add needs --headline and --workload, without --quick and --only')

if (options.headline) {
  rejectOthers('headline', ['quick', 'workload', 'json', 'add', 'only', 'rounds', 'seconds'])
  const { quick, workload: names, add: isAdded = false, only, rounds, seconds } = options
  if (only && !names) reject('--only needs --workload, since the pages show all systems')
  if (!quick && isOnFileSystem(tmpdir(), ['tmpfs']))
    reject(
      `${tmpdir()} is in memory, where syncs cost nothing: set TMPDIR to a directory on a disk`,
    )
  const unknown = names?.find((name) => !trialNames.includes(name))
  if (unknown) reject(`--headline has no workload ${unknown}: it has ${trialNames.join(', ')}`)
  if (isAdded || (!quick && names === undefined)) {
    if (hasChanges()) reject('the page names a commit: commit your changes, or add --quick')
    if (!isBuildCurrent(root)) reject('dist is not the build of this commit: run npm run build')
  }
  need('cc', ['--version'], 'A C compiler')
  if (!existsSync(librdkafkaFolder)) rejectWithout('librdkafka')
  await prepare({ kafka: true, nats: true, mocks: true })
  await exitAfter(
    measureHeadline({ isQuick: quick === true, names, isAdded, only, rounds, seconds, ...output }),
  )
}

/** Prepares a workload that has a schedule of its own. @returns whether it was chosen */
async function preparesAlone(name: string, allowed: (keyof Options)[]): Promise<boolean> {
  if (!options.workload?.includes(name)) return false
  if (options.workload.length > 1) reject(`${name} runs alone: omit the other workloads`)
  rejectOthers('workload', ['json', ...allowed], name)
  const problem = [options.build ?? [], options.against ?? []]
    .flat()
    .map(problemOfBuild)
    .find(Boolean)
  if (problem !== undefined) reject(problem)
  const { systems = ['nats'] } = options
  await prepare({ kafka: systems.includes('kafka'), nats: systems.includes('nats') })
  return true
}

const OF_DAY = [
  'against',
  'build',
  'phases',
  'neighbours',
  'processors',
  'systems',
  'rounds',
  'seconds',
  'unsynced',
] as const
if (await preparesAlone(DAY, [...OF_DAY])) {
  const { against = [], build, systems = ['embedded', 'nats'], rounds, seconds } = options
  const hasVisits = Boolean(
    options.neighbours ?? options.processors ?? options.phases?.includes(NEIGHBOURS),
  )
  const visits = hasVisits ? visitsOf(options.neighbours, options.processors) : []
  const played = phases.filter(({ name }) => options.phases?.includes(name) ?? !hasVisits)
  if (
    !hasVisits &&
    played.every(({ needsProcesses }) => needsProcesses) &&
    systems.join() === 'embedded'
  )
    reject('this phase needs a process for each node: use --systems nats')
  const built = (name: string) => buildOf(name, say).catch((why: Error) => reject(why.message))
  const ours = build === undefined ? { name: 'this build', folder: root } : await built(build)
  const config = options.unsynced ? WITHOUT_SYNCS : {}
  const others = []
  for (const name of against) others.push(await built(name))
  await exitAfter(
    playDay({ ours, others, phases: played, visits, systems, rounds, seconds, config, ...output }),
  )
}
for (const name of OF_DAY)
  if (name in options) reject(`--${name} belongs to --workload ${DAY}: omit it`)

if (await preparesAlone(COLD_READERS, ['scale'])) {
  await measureColdReaders({ scale: options.scale, ...output })
  process.exit(0)
}

if (await preparesAlone(THIN_LINK, ['scale', 'mbit', 'limit'])) {
  const installed = ['nats-server', '/usr/sbin/nats-server'].find(
    (name) => spawnSync(name, ['-v']).status === 0,
  )
  const { mbit, scale, limit } = options
  const natsServers = installed ? [installed, natsServer] : [natsServer]
  const rates = mbit ? [mbit] : [2, 20, 100]
  await measureThinLinks({ natsServers, rates, scale, limit, ...output })
  process.exit(0)
}

if (await preparesAlone(NEIGHBOUR, ['scale', 'mbit', 'limit'])) {
  if (!hasHosts()) reject(`${NEIGHBOUR} needs network namespaces: run it as root on Linux`)
  const { mbit = 20, scale, limit } = options
  await measureNeighbour({ mbit, scale, limit, ...output })
  process.exit(0)
}
if (options.mbit) reject(`--mbit belongs to --workload ${THIN_LINK} or ${NEIGHBOUR}: omit it`)

const forms = [
  ...(options.both || options.embedded ? [samsaEmbedded] : []),
  ...(options.both || !options.embedded ? [samsaProcesses] : []),
  ...(options.tcp ? [samsaOverTcp] : []),
]

const sized = sizedWorkloads.find(({ name }) => options.workload?.includes(name))
if (sized !== undefined) {
  if (options.workload?.length !== 1) reject(`${sized.name} runs alone: omit the other workloads`)
  if (options.tcp) reject(`${sized.name} has no form over TCP: omit --tcp`)
  const systems = sized.systems.filter(
    (name) => (options.only ?? name.toLowerCase()) === name.toLowerCase(),
  )
  if (systems.length === 0) reject(`${sized.name} measures only Samsa: omit --only`)
  await prepare({ kafka: systems.includes('Kafka'), nats: sized.needsNats })
  const { sizes = sized.sizes, limit, scale } = options
  await measureSizes(sized, { systems, sizes, limit, scale, ...output })
  process.exit(0)
}
if (options.sizes ?? options.only)
  reject('--sizes and --only belong to --workload scale: omit them')

const picked = chosen()
await prepare({ kafka: true, nats: forms.includes(samsaProcesses) })
await exitAfter(
  compare(picked, {
    ours: forms,
    config: options.session ? { 'broker.session.timeout.ms': String(options.session) } : {},
    heats: heats === 'both' ? ['cold', 'warm'] : [heats],
    pairs: options.quick ? Math.min(3, options.pairs) : options.pairs,
    size: { scale: options.scale, isHour: options.hour === true },
    isShared: options.shared === true,
    ...output,
  }),
)
