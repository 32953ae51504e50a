/** `npm run kafka-tests`: runs Apache Kafka's own integration tests against this checkout. */
import { execFileSync } from 'node:child_process'
import { appendFileSync, existsSync, readFileSync, rmSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import Table from 'cli-table3'
import { Command } from 'commander'
import { isBuildCurrent } from '../../build/sources.js'
import { firstPortOf, PORT_RANGES } from '../support/ports.ts'
import {
  compileAdapter,
  kafkaCommand,
  listMethods,
  type Module,
  modules,
  play,
  type Run,
} from './suite.ts'
import { judge, shortName, staleEntries, type Verdict } from './verdicts.ts'

type Method = { module: Module; method: string }

const JOBS_MAX = 8
/** A JVM needs seconds to start, and a long share would be left over at the end. */
const METHODS_PER_JVM = 20

const program = new Command('npm run kafka-tests --')
  .description(
    "Runs Apache Kafka's own integration tests against this checkout. Needs Java 17 and Maven.",
  )
  .argument('[words...]', 'only the tests whose module or Class#method contains one of these words')
  .option('--resume', 'keep the results of the last run, and run only the missing methods')
  .option('--again', 'like --resume, but also repeat the methods that have failed')
  .option('--kafka', 'start real Kafka nodes, to see whether a failure is the fault of Samsa')
  .option(
    '--jobs <n>',
    `JVMs at a time, up to ${JOBS_MAX}`,
    Number,
    Math.min(JOBS_MAX, 2 * availableParallelism()),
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

const root = fileURLToPath(new URL('../..', import.meta.url))
const folder = join(root, '.cache/kafka-tests', options.kafka ? 'kafka' : 'samsa')
const resultsFile = join(folder, 'results.jsonl')
const hasFailed = (run: Run) => judge(run).verdict === 'failed'

function samsaCommand(): string[] {
  if (!isBuildCurrent(root))
    execFileSync('npm', ['run', '--silent', 'build'], { cwd: root, stdio: ['ignore', 2, 2] })
  return [process.execPath, join(root, 'dist/runtime/cli/samsa.js'), 'node']
}

/** A line has all runs of one method, and replaces the earlier lines of that method. */
function keptResults(): Map<string, Run[]> {
  const lines = existsSync(resultsFile)
    ? readFileSync(resultsFile, 'utf8').split('\n').slice(0, -1)
    : []
  const all = new Map(lines.map((line) => JSON.parse(line) as [string, Run[]]))
  return new Map([...all].filter(([, runs]) => !(options.again && runs.some(hasFailed))))
}

function sharesOf(methods: Method[]): { version: string; methods: string[] }[] {
  const size = Math.min(METHODS_PER_JVM, Math.ceil(methods.length / options.jobs))
  const shares: ReturnType<typeof sharesOf> = []
  for (const { module, method } of methods) {
    const last = shares.at(-1)
    if (last?.version === module.version && last.methods.length < size) last.methods.push(method)
    else shares.push({ version: module.version, methods: [method] })
  }
  return shares
}

async function playAll(missing: Method[], results: Map<string, Run[]>): Promise<void> {
  const nodeCommand = options.kafka ? kafkaCommand : samsaCommand()
  const queue = sharesOf(missing)
  let done = 0
  function onMethod(method: string, runs: Run[]) {
    results.set(method, runs)
    appendFileSync(resultsFile, `${JSON.stringify([method, runs])}\n`)
    const verdicts = runs.map((run) => judge(run).verdict)
    const verdict = verdicts.includes('failed')
      ? 'FAILED'
      : verdicts.includes('passed')
        ? 'ok'
        : 'n/a'
    console.error(`${++done}/${missing.length}  ${verdict.padEnd(6)}  ${shortName(method)}`)
  }
  async function work(job: number) {
    const firstPort = firstPortOf(PORT_RANGES - 1 - job)
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
      await play(next, { folder, nodeCommand, firstPort }, onMethod)
    }
  }
  await Promise.all(Array.from({ length: options.jobs }, (_, job) => work(job)))
}

function report(methods: Method[], results: Map<string, Run[]>): void {
  const judged = methods.flatMap(({ module, method }) =>
    (results.get(method) ?? []).map((run) => ({ module: module.name, ...run, ...judge(run) })),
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
  const verdicts: Verdict[] = ['passed', 'failed', 'not applicable']
  const table = new Table({ head: ['module', ...verdicts], style: { head: [], border: [] } })
  for (const name of new Set(methods.map(({ module }) => module.name))) {
    const own = judged.filter(({ module }) => module === name)
    table.push([
      name,
      ...verdicts.map((each) => own.filter(({ verdict }) => verdict === each).length),
    ])
  }
  console.log(
    `\n${table}\nA test counts once for each of its clusters. --json prints whole stack traces.`,
  )
}

if (!options.resume && !options.again) rmSync(folder, { recursive: true, force: true })
console.error('Preparing the jars and the adapter.')
execFileSync(join(root, 'tests/support/peers/kafka.sh'), { stdio: ['ignore', 'ignore', 2] })
for (const version of new Set(modules.map((each) => each.version))) compileAdapter(folder, version)
const all = modules.flatMap((module) =>
  listMethods(folder, module).map((method) => ({ module, method })),
)
const stale = staleEntries(all.map(({ method }) => method))
if (stale.length > 0)
  program.error(`error: not-applicable.ts names no test with ${stale.join(', ')}`)
const isChosen = ({ module, method }: Method) =>
  program.args.length === 0 ||
  program.args.some((word) => `${module.name} ${shortName(method)}`.includes(word))
const chosen = all.filter(isChosen)
if (chosen.length === 0)
  program.error(`error: no test has ${program.args.join(' or ')} in its name`)
const results = keptResults()
await playAll(
  chosen.filter(({ method }) => !results.has(method)),
  results,
)
report(chosen, results)
