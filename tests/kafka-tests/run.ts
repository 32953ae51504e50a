/** `npm run kafka-tests`: runs Apache Kafka's own integration tests against this checkout. */
import { execFileSync } from 'node:child_process'
import { appendFileSync, existsSync, readFileSync, rmSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import Table from 'cli-table3'
import { Command } from 'commander'
import { root } from '../real/support/processes.ts'
import { firstPortOf, PORT_RANGES, range } from '../support/ports.ts'
import {
  cache,
  compileAdapter,
  kafkaCommand,
  listMethods,
  type Module,
  modules,
  play,
  type Run,
  type Share,
  samsaCommand,
} from './suite.ts'
import { judge, PAGE, readReasons, shortName, staleEntries, type Verdict } from './verdicts.ts'

type Method = { module: Module; method: string }
/** The runs of each method. */
type Results = Map<string, Run[]>

const JOBS_MAX = 8
/** A JVM needs seconds to start, and a long share would be left over at the end. */
const METHODS_PER_JVM = 20

const program = new Command('npm run kafka-tests --')
  .description(
    "Runs Apache Kafka's own integration tests against this checkout. Needs Java 17 and Maven.",
  )
  .argument('[words...]', 'only these modules, and the tests whose Class#method contains a word')
  .option('--resume', 'keep the results of the last run, and run only the missing methods')
  .option('--again', 'like --resume, but also repeat the methods that have failed')
  .option('--kafka', 'start real Kafka nodes, to see whether a failure is the fault of Samsa')
  .option(
    '--jobs <n>',
    `JVMs at a time, up to ${JOBS_MAX}; with several, failed methods are repeated alone`,
    Number,
    Math.min(JOBS_MAX, 2 * availableParallelism() + 1),
  )
  .option('--json', 'print each run as a line of JSON, instead of the table')
  .addHelpText('after', '\nExample:\n  npm run kafka-tests -- TopicCommandTest#testCreate')
  .parse()
const options = program.opts<{
  resume?: true
  again?: true
  kafka?: true
  jobs: number
  json?: true
}>()
if (!Number.isInteger(options.jobs) || options.jobs < 1 || options.jobs > JOBS_MAX) {
  program.error(`error: --jobs takes a number from 1 to ${JOBS_MAX}`)
}

const folder = join(cache, options.kafka ? 'kafka' : 'samsa')
const resultsFile = join(folder, 'results.jsonl')
const listed = readReasons()
/** Kafka has the plug-ins that Samsa lacks, so its outcomes are shown as they are. */
const reasons = options.kafka ? new Map() : listed
const hasFailed = (run: Run) => judge(reasons, run).verdict === 'failed'

/** A line has all runs of one method, and replaces the earlier lines of that method. */
function keptResults(): Results {
  const lines = existsSync(resultsFile)
    ? readFileSync(resultsFile, 'utf8').split('\n').slice(0, -1)
    : []
  const all = new Map(lines.map((line) => JSON.parse(line) as [string, Run[]]))
  return new Map([...all].filter(([, runs]) => !(options.again && runs.some(hasFailed))))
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

async function playAll(methods: Method[], jobs: number, results: Results): Promise<void> {
  const nodeCommand = options.kafka ? kafkaCommand : samsaCommand
  const queue = sharesOf(methods, jobs)
  let done = 0
  function onMethod(method: string, runs: Run[]) {
    results.set(method, runs)
    appendFileSync(resultsFile, `${JSON.stringify([method, runs])}\n`)
    const hasPassed = runs.some((run) => judge(reasons, run).verdict === 'passed')
    const verdict = runs.some(hasFailed) ? 'FAILED' : hasPassed ? 'ok' : 'n/a'
    console.error(`${++done}/${methods.length}  ${verdict.padEnd(6)}  ${shortName(method)}`)
  }
  async function work(job: number) {
    const firstPort = firstPortOf((range + job) % PORT_RANGES)
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
      await play(next, { folder, nodeCommand, firstPort }, onMethod)
    }
  }
  await Promise.all(Array.from({ length: jobs }, (_, job) => work(job)))
}

function report(methods: Method[], results: Results, repeated: Method[]): void {
  const judged = methods.flatMap((each) =>
    (results.get(each.method) ?? []).map((run) => ({
      module: each.module.name,
      ...run,
      ...judge(reasons, run),
      wasRepeated: repeated.includes(each),
    })),
  )
  const failed = judged.filter(({ verdict }) => verdict === 'failed')
  if (failed.length > 0) process.exitCode = 1
  if (options.json) {
    for (const run of judged) console.log(JSON.stringify(run))
    return
  }
  for (const { method, run, cluster, why, folder: nodes } of failed) {
    console.log(`\n${shortName(method)}[${run}] ${cluster}\n  ${why.split('\n')[0]?.slice(0, 300)}`)
    if (nodes !== '') console.log(`  logs: ${nodes}`)
  }
  for (const { method } of repeated) {
    if (!results.get(method)?.some(hasFailed))
      console.log(`passed only alone: ${shortName(method)}`)
  }
  const verdicts: Verdict[] = ['passed', 'failed', 'not applicable']
  const table = new Table({ head: ['module', ...verdicts], style: { head: [], border: [] } })
  for (const name of [...new Set(judged.map(({ module }) => module)), 'all']) {
    const own = judged.filter(({ module }) => name === 'all' || module === name)
    table.push([
      name,
      ...verdicts.map((each) => own.filter(({ verdict }) => verdict === each).length),
    ])
  }
  console.log(
    `\n${table}\nA test counts once for each of its clusters. --json prints whole stack traces.`,
  )
}

console.error('Preparing the jars and the adapter.')
execFileSync(join(root, 'tests/support/peers/kafka.sh'), { stdio: ['ignore', 'ignore', 2] })
for (const { version } of modules) compileAdapter(version)
const all = modules.flatMap((module) => listMethods(module).map((method) => ({ module, method })))
const stale = staleEntries(
  listed,
  all.map(({ method }) => method),
)
if (stale.length > 0)
  program.error(`error: ${PAGE} lists tests that do not exist: ${stale.join(', ')}`)
const words = program.args
const has = (word: string, { module, method }: Method) =>
  module.name === word || shortName(method).includes(word)
const unknown = words.find((word) => !all.some((each) => has(word, each)))
if (unknown !== undefined) program.error(`error: no test has ${unknown} in its name`)
const chosen = all.filter((each) => words.length === 0 || words.some((word) => has(word, each)))

if (!options.resume && !options.again) rmSync(folder, { recursive: true, force: true })
const results = keptResults()
const missing = chosen.filter(({ method }) => !results.has(method))
await playAll(missing, options.jobs, results)
// Some tests allow a broker only a second, which a machine that runs several clusters cannot promise.
const wasCrowded = options.jobs > 1 && missing.length > 1
const repeated = missing.filter(({ method }) => wasCrowded && results.get(method)?.some(hasFailed))
if (repeated.length > 0) console.error('Repeating the failed methods alone.')
await playAll(repeated, 1, results)
report(chosen, results, repeated)
