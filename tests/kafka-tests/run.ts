/** `npm run kafka-tests`: runs Apache Kafka's own integration tests against this checkout. */
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { availableParallelism, constants } from 'node:os'
import { join } from 'node:path'
import { Command } from 'commander'
import { lockFile } from '../../runtime/system/disk/node-lock.ts'
import { signals } from '../../runtime/system/signals.ts'
import { describeCommit, WITH_CHANGES } from '../support/commit.ts'
import { samsaFile } from '../support/launch/samsa.ts'
import { firstPortOf, PORT_RANGES, range } from '../support/ports.ts'
import { root } from '../support/processes.ts'
import { isNamed, type Method, meantBy } from './names.ts'
import { type Judged, printReport } from './report.ts'
import { openResults, type Results } from './results.ts'
import { publish, SCORE_FILE, scoreOf } from './score.ts'
import {
  cache,
  changedMs,
  compileAdapter,
  kafkaCommand,
  listMethods,
  modules,
  play,
  type Run,
  type Share,
  samsaCommand,
} from './suite.ts'
import { isListed, judge, PAGE, readReasons, shortName, staleEntries } from './verdicts.ts'

const JOBS_MAX = 8
/** A JVM needs seconds to start, and a long share would be left over at the end. */
const METHODS_PER_JVM = 20

const MORE_HELP = `
Modules: ${modules.map(({ name }) => name).join(', ')}

Exit code: 0 if no test has failed, 1 if one has, 2 if the tests could not start.

Examples:
  npm run kafka-tests -- MetadataRequestTest#testClusterIdIsValid
  npm run -s kafka-tests -- --resume --json > results.jsonl`

const program = new Command('npm run kafka-tests --')
  .description(
    "Runs Apache Kafka's own integration tests against this checkout. Needs a JDK 25 and Maven.",
  )
  .argument('[words...]', 'only these modules, and the tests whose Class#method contains a word')
  .option('--list', 'print the names of the methods, and run nothing')
  .option('--not-applicable', 'only the tests that the manual lists as not applicable')
  .option('--resume', 'keep the earlier results, and run only the missing methods')
  .option('--again', 'like --resume, but also repeat the methods that have failed')
  .option('--kafka', 'start real Kafka nodes, to see whether a failure is the fault of Samsa')
  .option(
    '--jobs <n>',
    `JVMs at a time, up to ${JOBS_MAX}; with several, failed methods are repeated alone`,
    Number,
    Math.min(JOBS_MAX, 2 * availableParallelism() + 1),
  )
  .option('--json', 'print a line of JSON for each test and cluster, instead of the table')
  .addHelpText('after', MORE_HELP)
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))
  .parse()
const options = program.opts<{
  list?: true
  notApplicable?: true
  resume?: true
  again?: true
  kafka?: true
  jobs: number
  json?: true
}>()

function reject(why: string): never {
  return program.error(`error: ${why}`)
}

// npm keeps an option that stands before `--`. Without its --resume, a run would delete the results.
for (const option of program.options) {
  const name = option.name()
  const isTaken = process.env[`npm_config_${name.replaceAll('-', '_')}`] === 'true'
  if (isTaken && program.getOptionValueSource(option.attributeName()) !== 'cli')
    reject(`npm has taken --${name} for itself. Write: npm run kafka-tests -- --${name}`)
}
if (!Number.isInteger(options.jobs) || options.jobs < 1 || options.jobs > JOBS_MAX) {
  reject(`--jobs takes a number from 1 to ${JOBS_MAX}`)
}

const dir = join(cache, options.kafka ? 'kafka' : 'samsa')
const [commit, builtMs] = [describeCommit(), changedMs(samsaFile)]
/** The nodes may run `dist/`, which a build replaces during the run. */
const testedCommit = () => (changedMs(samsaFile) === builtMs ? commit : commit + WITH_CHANGES)
const listed = readReasons()
/** Kafka has the plug-ins that Samsa lacks, so its outcomes are shown as they are. */
const reasons = options.kafka ? new Map() : listed
const hasFailed = (run: Run) => judge(reasons, run).verdict === 'failed'
const counted = ({ length }: Method[]) => `${length} ${length === 1 ? 'method' : 'methods'}`

/** The program that fails has printed its own message. */
function attempt<T>(step: () => T, advice: string): T {
  try {
    return step()
  } catch (error) {
    if (!(error instanceof Error && 'status' in error)) throw error
    if (error.status === null || error.status === 130) process.exit(130)
    return reject(advice)
  }
}

function prepare(): Method[] {
  for (const tool of ['java', 'javac']) {
    if (spawnSync(tool, ['-version']).status !== 0)
      reject(`${tool} is not on the PATH, or does not start. Install a JDK 25.`)
  }
  console.error('Preparing the jars and the adapter. The first time, this takes some minutes.')
  const download = join(root, 'tests/support/peers/kafka.sh')
  attempt(
    () => execFileSync(download, { stdio: ['ignore', 'ignore', 2] }),
    "could not download Kafka's jars. This needs Maven (mvn), and access to Maven Central.",
  )
  return attempt(() => {
    for (const { version } of modules) compileAdapter(version)
    return modules.flatMap((module) => listMethods(module).map((method) => ({ module, method })))
  }, 'could not build the adapter. It needs java and javac of a JDK 25.')
}

function choose(all: Method[], words: string[]): Method[] {
  const stale = staleEntries(
    listed,
    all.map(({ method }) => method),
  )
  if (stale.length > 0) reject(`${PAGE} lists tests that do not exist: ${stale.join(', ')}`)
  const unknown = words.find((word) => !all.some((each) => isNamed(word, each)))
  if (unknown !== undefined) {
    const meant = meantBy(unknown, all)
    const advice = meant ? `Did you mean ${meant}?` : '--list prints the names.'
    reject(`no test with a cluster has ${unknown} in its name. ${advice}`)
  }
  return all
    .filter(({ method }) => !options.notApplicable || isListed(listed, method))
    .filter((each) => words.length === 0 || words.some((word) => isNamed(word, each)))
}

function sharesOf(methods: Method[], jobs: number): Share[] {
  const size = Math.min(METHODS_PER_JVM, Math.ceil(methods.length / jobs))
  const shares: Share[] = []
  for (const { module, method } of methods) {
    const last = shares.at(-1)
    if (last?.version === module.version && last.methods.length < size) last.methods.push(method)
    else shares.push({ version: module.version, methods: [method] })
  }
  return shares
}

async function playAll(methods: Method[], results: Results, wasRepeated: boolean): Promise<void> {
  if (methods.length === 0) return
  const nodeCommand = options.kafka ? kafkaCommand : samsaCommand
  const jobsMax = wasRepeated ? 1 : options.jobs
  const queue = sharesOf(methods, jobsMax)
  const jobs = Math.min(jobsMax, queue.length)
  const verb = wasRepeated ? 'Repeating' : 'Running'
  console.error(
    `${verb} ${counted(methods)} on ${options.kafka ? 'Kafka' : `Samsa ${commit}`}, ${jobs} at a time.`,
  )
  let done = 0
  function onMethod(method: string, runs: Run[]) {
    results.set(
      method,
      runs.map((run) => ({ ...run, commit: testedCommit(), wasCrowded: jobs > 1, wasRepeated })),
    )
    const hasPassed = runs.some((run) => judge(reasons, run).verdict === 'passed')
    const verdict = runs.some(hasFailed) ? 'FAILED' : hasPassed ? 'ok' : 'n/a'
    console.error(`${++done}/${methods.length}  ${verdict.padEnd(6)}  ${shortName(method)}`)
  }
  async function work(job: number) {
    const firstPort = firstPortOf((range + job) % PORT_RANGES)
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
      await play(next, { folder: dir, nodeCommand, firstPort }, onMethod)
    }
  }
  await Promise.all(Array.from({ length: jobs }, (_, job) => work(job)))
}

async function runAll(chosen: Method[]): Promise<Results> {
  mkdirSync(cache, { recursive: true })
  const lock = lockFile(`${dir}.lock`)
  if (typeof lock === 'string') reject(`${lock} already runs the tests in this checkout`)
  process.once('exit', () => lock.release())
  for (const signal of signals) {
    process.once(signal, () => {
      console.error('\nStopped. To continue, give the same command with --resume.')
      process.exit(128 + constants.signals[signal])
    })
  }

  // The results of other methods stay, because a long run may still be continued.
  const names = new Set(chosen.map(({ method }) => method))
  const results = openResults(
    dir,
    (method, runs) =>
      !names.has(method) || (options.again ? !runs.some(hasFailed) : options.resume === true),
  )
  const kept = chosen.filter(({ method }) => results.of(method))
  if (kept.length > 0) console.error(`Keeping the earlier results of ${counted(kept)}.`)
  const missing = chosen.filter(({ method }) => !results.of(method))
  await playAll(missing, results, false)
  // Some tests allow a broker only a second, which a machine that runs several clusters cannot promise.
  const doubtful = chosen.filter(({ method }) =>
    results.of(method)?.some((run) => run.wasCrowded && hasFailed(run)),
  )
  await playAll(doubtful, results, true)
  return results
}

const judgeAll = (methods: Method[], results: Results): Judged[] =>
  methods.flatMap(({ module, method }) =>
    (results.of(method) ?? []).map((run) => ({
      module: module.name,
      ...run,
      ...judge(reasons, run),
    })),
  )

/** Earlier commands count, so a whole run can go module by module. */
function storeScore(all: Method[], results: Results): void {
  const names = all.map(({ method }) => method)
  const score = scoreOf(commit, names, judgeAll(all, results))
  if (score) publish(root, score)
  console.error(
    score
      ? `Wrote the score to ${SCORE_FILE}, ${PAGE} and README.md.`
      : 'The score is stored once all tests have run at one commit without changes.',
  )
  if (score?.failed)
    console.error('Restore these files before --again, because a run with changes stores no score.')
}

// A reader such as `head` may leave early.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE') throw error
})

const all = prepare()
const chosen = choose(all, program.args)
if (options.list) {
  for (const { method } of chosen) console.log(shortName(method))
} else {
  const results = await runAll(chosen)
  const judged = judgeAll(chosen, results)
  if (judged.some(({ verdict }) => verdict === 'failed')) process.exitCode = 1
  if (options.json) for (const run of judged) console.log(JSON.stringify(run))
  else printReport(judged)
  if (!options.kafka) storeScore(all, results)
}
