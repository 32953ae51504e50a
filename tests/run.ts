/** `npm test` and `npm run test:all`. `npm test -- --help` tells how to use them. */

import { randomInt } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { constants } from 'node:os'
import { runChild } from './runner/child.ts'
import { parseOptions } from './runner/options.ts'
import { checkOutcomeOf, outcomeOf } from './runner/outcome.ts'
import { type Job, plan, root, suiteFiles } from './runner/plan.ts'
import { runQueue } from './runner/queue.ts'
import { jsonReport, type Result, tableOf, textReport } from './runner/report.ts'
import { bundleInBatches, bundleSamsa } from './support/bundles.ts'
import { SUITE_HANG_MS } from './support/hang.ts'
import { INSTALL_SCRIPT, missingPeers, node24 } from './support/peers.ts'
import { PORT_RANGES } from './support/ports.ts'
import { RUNS } from './support/run.ts'

const { options, words, refuse } = parseOptions()
const strict = process.env['CI'] === 'true'
const chosenRun =
  RUNS.find((name) => options[name]) ?? (options.node24 || words.length > 0 ? 'all' : 'short')
const isShort = chosenRun === 'short'

const jobs = plan(suiteFiles(), {
  words,
  run: chosenRun,
  hasNode24: !isShort && existsSync(node24),
  repeatsOnNode24: options.all ?? options.node24 ?? strict,
})
for (const word of words) {
  if (jobs.some(({ name }) => name.includes(word))) continue
  refuse(`no suite${chosenRun === 'all' ? '' : ` of the ${chosenRun} run`} has "${word}" in its path`)
}

const bundled = new Set(
  jobs.flatMap((job) =>
    job.kind === 'suite' && job.isBundled && !options.sources ? job.file : [],
  ),
)
const bundleOf = bundleInBatches([...bundled])
let samsa: Promise<string> | undefined

/** Most suites end within seconds, before V8's optimizing compiler has earned what it costs. */
function v8FlagsOf(file: string, isOnNode24: boolean): string[] {
  const flags = ['--max-inlined-bytecode-size=60', '--max-inlined-bytecode-size-cumulative=120']
  if (file.startsWith('tests/simulation/')) {
    return [...flags, '--always-sparkplug', '--no-flush-bytecode']
  }
  flags.push('--single-threaded-gc', '--min-semi-space-size=16')
  const isOnNode20 = !isOnNode24 && process.version.startsWith('v20.')
  return isOnNode20 ? [...flags, '--interrupt-budget=600000'] : flags
}

async function launchOf(job: Job): Promise<{ command: string[]; env: NodeJS.ProcessEnv }> {
  const env: NodeJS.ProcessEnv = { ...process.env, NO_COLOR: '1', FORCE_COLOR: '0' }
  if (job.kind === 'check') return { command: job.command, env }
  const { file, isOnNode24 } = job
  // With this variable, each Node process reads all certificates first, which doubles its start.
  if (!job.usesNpm) delete env['NODE_EXTRA_CA_CERTS']
  const args = bundled.has(file) ? [await bundleOf(file)] : ['--import', 'tsx/esm', file]
  samsa ??= bundleSamsa()
  return {
    command: [isOnNode24 ? node24 : process.execPath, ...v8FlagsOf(file, isOnNode24), ...args],
    env: { ...env, SAMSA_BUNDLE: await samsa, SAMSA_TEST_RUN: chosenRun },
  }
}

/** The first is random, so that two runs on one machine seldom meet. */
const firstRange = randomInt(PORT_RANGES)
const freeRanges = Array.from({ length: PORT_RANGES }, (_, at) => (firstRange + at) % PORT_RANGES)

/** Reads the note of `runner/named-tests.ts`. Only a bundle writes one. */
async function whereIs(job: Job): Promise<string | undefined> {
  if (job.kind === 'check' || !bundled.has(job.file)) return undefined
  const note = `${await bundleOf(job.file)}.running`
  return existsSync(note) ? readFileSync(note, 'utf8') : 'before its tests'
}

async function run(job: Job): Promise<Result> {
  const { command, env } = await launchOf(job)
  const range = freeRanges.shift()
  const exit = await runChild({
    command,
    env: { ...env, SAMSA_PORT_RANGE: range?.toString() },
    cwd: root,
    timeoutMs: options.timeout === undefined ? SUITE_HANG_MS : options.timeout * 1_000,
    // Other programs could starve such a suite, and the short run must pass on a busy machine.
    hasLowPriority: job.needs === 'spare' && !isShort,
  })
  if (range !== undefined) freeRanges.push(range)
  const where = exit.timedOut ? await whereIs(job) : undefined
  const outcome =
    job.kind === 'check' ? checkOutcomeOf(exit) : outcomeOf({ ...exit, strict, where })
  return { ...exit, ...outcome, job }
}

function list(): void {
  const rows = jobs.map(({ name, run, needs }) => ({ name, run, needs }))
  if (options.json) for (const row of rows) console.log(JSON.stringify(row))
  else console.log(tableOf(['suite', 'run', 'needs'], rows.map(Object.values)))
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
  const missing = options.all || options.ci ? missingPeers() : []
  if (missing.length > 0) {
    report.note(`Tests that need these are skipped: ${missing.join(', ')}.`)
    report.note(`${INSTALL_SCRIPT} installs them.`)
  }
  const results: Result[] = []
  try {
    await runQueue(jobs, options.jobs, async (job) => {
      report.started(job)
      const result = await run(job)
      results.push(result)
      report.ended(result)
    })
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
