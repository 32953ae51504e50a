/** `npm test` and `npm run test:all`. `npm test -- --help` tells how to use them. */

import { constants } from 'node:os'
import { table } from '../cli/output/table.ts'
import { launcherOf } from './runner/launch.ts'
import { parseOptions } from './runner/options.ts'
import { checkOutcomeOf } from './runner/outcome.ts'
import { type Job, plan, suiteFiles } from './runner/plan.ts'
import { inOrder, pooled, poolOf } from './runner/pools.ts'
import { runQueue } from './runner/queue.ts'
import { jsonReport, type Result, textReport } from './runner/report.ts'
import { TEST_HANG_MS } from './support/hang.ts'
import { installCommand, missingPeers } from './support/peers.ts'
import { RUNS } from './support/run.ts'

const { options, words, refuse } = parseOptions()
const strict = process.env['CI'] === 'true'
const chosenRun = RUNS.find((name) => options[name]) ?? (words.length > 0 ? 'all' : 'short')
const isShort = chosenRun === 'short'

const jobs = plan(suiteFiles(), { words, run: chosenRun })
for (const word of words) {
  if (jobs.some(({ name }) => name.includes(word))) continue
  refuse(
    `no suite${chosenRun === 'all' ? '' : ` of the ${chosenRun} run`} has "${word}" in its path`,
  )
}

function list(): void {
  const rows = jobs.map(({ name, run, needs }) => ({ name, run, needs }))
  if (options.json) for (const row of rows) console.log(JSON.stringify(row))
  else console.log(table(['suite', 'run', 'needs'], rows.map(Object.values)))
}

async function runAll(): Promise<void> {
  const rest = 'npm run test:all adds the long tests, and those that need more than Node.'
  const report = options.json
    ? jsonReport()
    : textReport(jobs.length, {
        table: options.table ?? false,
        lastNote: isShort ? rest : undefined,
      })
  const checks = jobs.filter(({ kind }) => kind === 'check').map(({ name }) => name)
  const suites = jobs.length - checks.length
  const parts = suites === 0 ? checks : [...checks, suites === 1 ? '1 suite' : `${suites} suites`]
  report.note(`Running ${parts.join(', ')}.`)
  const missing = options.all || options.ci ? missingPeers(options.all === true) : []
  if (missing.length > 0) {
    report.note(`Tests that need these are skipped: ${missing.join(', ')}.`)
    report.note(`${installCommand(missing)} installs them.`)
  }
  const results: Result[] = []
  try {
    const pools = inOrder(options.isolate || options.sources ? jobs.map(poolOf) : pooled(jobs))
    const launch = launcherOf(pools, {
      run: chosenRun,
      strict,
      bundles: !options.sources,
      timeoutMs: options.timeout === undefined ? TEST_HANG_MS : options.timeout * 1_000,
    })
    const ended = (result: Result) => {
      results.push(result)
      report.ended(result)
    }
    await runQueue(pools, options.jobs, (pool) => launch(pool, { ...report, ended }))
  } catch (why) {
    // A file cannot be bundled, or no process can be started. Scripts still get their last line.
    const job: Job = { ...jobs[0]!, name: 'the start of the suites' }
    const exit = { output: String(why), code: 1, timedOut: false, seconds: 0, cpuSeconds: 0 }
    const result = { ...exit, ...checkOutcomeOf(exit), job }
    report.ended(result)
    report.summary([...results, result])
    process.stdout.write('', () => process.exit(1))
    return
  }
  report.summary(results)
  process.exitCode = results.some(({ failed }) => failed > 0) ? 1 : 0
}

// Suites have process groups of their own, so Ctrl-C does not reach them. They end on 'exit'.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.on(signal, () => process.exit(128 + constants.signals[signal]))
}
/** Windows does not define it. */
const SIGPIPE = 13
process.stdout.on('error', () => process.exit(128 + SIGPIPE))

if (options.list) list()
else await runAll()
