/** `npm run bench -- --headline`: measures every figure of the README in one run, and writes the pages. */
import { mkdtempSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { root } from '../../support/processes.ts'
import { isKafka, runSchedule, type Trial } from '../schedule.ts'
import { sessionsBesideKafka } from './beside-kafka.ts'
import { trialsBesideMocks } from './beside-mocks.ts'
import { pageOf } from './page.ts'
import { publish, RESULTS_FILE, readResults, writeResults } from './publish.ts'
import { type Results, type Sizes, type WarmUps, withAdded } from './results.ts'
import { describeSetUp } from './set-up.ts'

const FULL: Sizes = {
  scale: 1,
  bulkRecords: 3_000_000,
  singleRecords: 10_000,
  loadSeconds: 60,
  keyedSeconds: 6,
  // Kafka needs minutes for 10,000.
  partitions: 2_000,
  mostPartitions: 1_000_000,
}

const QUICK: Sizes = {
  scale: 0.01,
  bulkRecords: 30_000,
  singleRecords: 500,
  loadSeconds: 6,
  keyedSeconds: 1,
  partitions: 100,
  mostPartitions: 5_000,
}

export const BUDGET_SECONDS = 80 * 60
const LIMIT_SECONDS = 6 * 60

const sessionsOf = (sizes: Sizes, warmUps: WarmUps = {}): Trial[][] => [
  trialsBesideMocks(sizes),
  ...sessionsBesideKafka(sizes, warmUps),
]

export const trials: readonly Trial[] = sessionsOf(FULL).flat()

type Plan = {
  isQuick: boolean
  /** These trials only. */
  names: readonly string[] | undefined
  /** They join the stored results. */
  isAdded: boolean
  /** Leaves out the forms of the other one. */
  only: 'samsa' | 'kafka' | undefined
  /** These replace the rounds of each trial, and the duration of the keyed loads. */
  rounds: number | undefined
  seconds: number | undefined
  isJson: boolean
  told(line: string): void
}

const once = (trial: Trial): Trial => ({
  ...trial,
  rounds: 1,
  seconds: { prepare: trial.seconds.prepare / 10, round: trial.seconds.round / 2 },
})

const narrowed = (trial: Trial, { only, rounds = trial.rounds }: Plan): Trial => ({
  ...trial,
  rounds,
  contenders: trial.contenders.filter((each) => !only || isKafka(each) === (only === 'kafka')),
})

const builtAt = () => statSync(join(root, 'dist/sources.txt'), { throwIfNoEntry: false })?.mtimeMs

/** @returns whether every run succeeded */
export async function measureHeadline(plan: Plan): Promise<boolean> {
  const { isQuick, names, isAdded, isJson, seconds, told } = plan
  const sizes = { ...(isQuick ? QUICK : FULL), ...(seconds && { keyedSeconds: seconds }) }
  const warmUps: WarmUps = {}
  const sessions = sessionsOf(sizes, warmUps).map((session) =>
    session
      .filter(({ name }) => names?.includes(name) ?? true)
      .map((trial) => narrowed(isQuick ? once(trial) : trial, plan)),
  )
  const results: Results = { ...describeSetUp(sizes), minutes: 0, runs: {}, failures: [], warmUps }
  const [beganAt, build] = [performance.now(), builtAt()]
  const scratch = mkdtempSync(join(tmpdir(), 'samsa-headline-'))
  told(`each result goes to ${join(scratch, RESULTS_FILE)} at once`)
  function changed(): void {
    results.minutes = Math.round((performance.now() - beganAt) / 6_000) / 10
    writeResults(scratch, results)
  }
  const limits = { budgetSeconds: BUDGET_SECONDS, limitSeconds: LIMIT_SECONDS }
  await runSchedule({ sessions, ...limits, told, changed }, results)

  const isOneBuild = builtAt() === build
  if (!isOneBuild) told('Samsa was built again during the run, so the figures are of no commit')
  const into = isQuick || (names !== undefined && !isAdded) || !isOneBuild ? scratch : root
  publish(into, isAdded ? withAdded(readResults(join(root, RESULTS_FILE)), results) : results)
  console.log(isJson ? JSON.stringify(results) : pageOf(results))
  told(`written: README.md and docs/benchmark in ${into}`)
  return isOneBuild && results.failures.length === 0
}
