/** Starts the process of a pool, and turns its output into a result for each job. */
import { randomInt } from 'node:crypto'
import { bundleSamsa, bundleTogether, writeEntry } from '../support/bundles.ts'
import { PORT_RANGES } from '../support/ports.ts'
import type { Run } from '../support/run.ts'
import { type Exit, runChild } from './child.ts'
import { checkOutcomeOf, outcomeOf } from './outcome.ts'
import { type Job, root } from './plan.ts'
import type { Pool } from './pools.ts'
import type { Report } from './report.ts'

type Settings = { run: Run; strict: boolean; bundles: boolean; timeoutMs: number }

/** Most suites end within seconds, before V8's optimizing compiler has earned what it costs. */
function v8FlagsOf(file: string): string[] {
  const flags = ['--max-inlined-bytecode-size=60', '--max-inlined-bytecode-size-cumulative=120']
  if (file.startsWith('tests/simulation/')) {
    return [...flags, '--always-sparkplug', '--no-flush-bytecode']
  }
  return [...flags, '--single-threaded-gc', '--min-semi-space-size=16', '--no-flush-bytecode']
}

function entryOf({ files }: Pool, index: number): string {
  if (files.length === 1) return files[0]!
  const path = (file: string) => JSON.stringify(root + file)
  return writeEntry(
    `pool-${index}.ts`,
    `import { runInTurn } from ${path('tests/runner/in-turn.ts')}
     runInTurn([${files.map((file) => `() => import(${path(file)})`)}])`,
  )
}

export const fromSources = (file: string): string[] => [
  ...['--import', 'tsx/esm', '--import', './tests/runner/name-tests.mjs'],
  file,
]

/** The first is random, so that two runs on one machine seldom meet. */
const firstRange = randomInt(PORT_RANGES)
const freeRanges = Array.from({ length: PORT_RANGES }, (_, at) => (firstRange + at) % PORT_RANGES)

let samsa: Promise<string> | string | undefined = process.env['SAMSA_BUNDLE']

async function commandOf(job: Job, bundle: string | undefined, run: Run) {
  const env: NodeJS.ProcessEnv = { ...process.env, NO_COLOR: '1', FORCE_COLOR: '0' }
  if (job.kind === 'check') return { command: job.command, env }
  const { file } = job
  // With this variable, each Node process reads all certificates first, which doubles its start.
  if (!job.usesNpm) delete env['NODE_EXTRA_CA_CERTS']
  const args = bundle === undefined ? fromSources(file) : [bundle]
  samsa ??= bundleSamsa()
  return {
    command: [process.execPath, ...v8FlagsOf(file), ...args],
    env: { ...env, SAMSA_BUNDLE: await samsa, SAMSA_TEST_RUN: run },
  }
}

const maySplit = ({ jobs: [job] }: Pool) => job.kind === 'suite' && !job.needsImportOrder

/** @returns a function that runs one of these pools */
export function launcherOf(pools: Pool[], { run, strict, bundles, timeoutMs }: Settings) {
  const bundled = pools.filter(
    ({ jobs: [job] }) => bundles && job.kind === 'suite' && job.isBundled,
  )
  const entries = new Map(bundled.map((pool, index) => [pool, entryOf(pool, index)]))
  const entriesOf = (splitting: boolean) =>
    new Set([...entries].flatMap(([pool, entry]) => (maySplit(pool) === splitting ? entry : [])))
  const split = bundleTogether([...entriesOf(true)], { splitting: true })
  const whole = bundleTogether([...entriesOf(false)], { splitting: false })
  // Other programs can starve a suite with a low priority, so only a run that measures uses that.
  const hasMeasuring = pools.some(({ needs }) => needs === 'alone')

  return async (pool: Pool, report: Pick<Report, 'started' | 'ended'>): Promise<void> => {
    const hasLowPriority = pool.needs === 'spare' && hasMeasuring
    const { jobs } = pool
    const entry = entries.get(pool)
    const bundle = entry && (await (maySplit(pool) ? split : whole)(entry))
    const { command, env } = await commandOf(jobs[0], bundle, run)
    let done = 0
    function ended(exit: Exit): void {
      const job = jobs[done++]!
      const outcome = job.kind === 'check' ? checkOutcomeOf(exit) : outcomeOf({ ...exit, strict })
      report.ended({ ...exit, ...outcome, job })
      if (done < jobs.length) report.started(jobs[done]!)
    }
    const range = freeRanges.shift()
    report.started(jobs[0])
    // If a suite ends the process or hangs, a new process runs those that follow.
    while (done < jobs.length) {
      await runChild({
        command: jobs.length > 1 ? [...command, String(done)] : command,
        env: { ...env, SAMSA_PORT_RANGE: range?.toString() },
        cwd: root,
        timeoutMs,
        hasLowPriority,
        ended,
      })
    }
    if (range !== undefined) freeRanges.push(range)
  }
}
