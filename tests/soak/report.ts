/** Judges a run, prints its result, and writes `result.json` and `latency.svg`. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { median } from '../bench/statistics.ts'
import { type Finding, RESENT } from './check/anomalies.ts'
import { type History, isPromised } from './check/history.ts'
import { BULK_RECORD_BYTES } from './clients/workload.ts'
import { type Mark, plot } from './plot.ts'
import type { Sample } from './site/sample.ts'

export type Plan = {
  folder: string
  commit: string
  minutes: number
  seed: number
  /** The faults to draw from. */
  names: string[]
  upgrades: boolean
  json: boolean
}

export type Step = Mark & { title: string; writesAfterMs: number; inSyncAfterMs: number }
export type Observed = {
  steps: Step[]
  samples: Sample[]
  findings: Finding[]
  burstRecords: number
  /** The longest pause of each client with default settings, in each step that had them. */
  defaultPausesMs: number[]
}

const WRITES_WITHIN_MS = 15_000
const GROWTH_MAX = 1.1
/** In a shorter run, the second quarter still belongs to the warm-up. */
const FLAT_FROM_MINUTES = 30
const EXAMPLES = 3

/** The median of each quarter. A node has fewer files beside a fourth broker, so all descriptors count at their peak. */
function quartersOf(samples: Sample[], key: keyof Sample): number[] {
  const quarters = Map.groupBy(samples.entries(), ([at]) => Math.floor((4 * at) / samples.length))
  const of = key === 'descriptors' ? (all: number[]) => Math.max(...all) : median
  return [...quarters.values()].map((all) => of(all.map(([, sample]) => sample[key])))
}

function* missedLimits(minutes: number, { steps, samples }: Observed): Generator<Finding> {
  for (const { title, writesAfterMs } of steps) {
    if (writesAfterMs > WRITES_WITHIN_MS)
      yield { kind: 'late writes', text: `${writesAfterMs} ms after ${title}` }
  }
  for (const key of ['megabytes', 'descriptors', 'otherDescriptors'] as const) {
    const [, early = 0, , late = 0] = quartersOf(samples, key)
    if (minutes >= FLAT_FROM_MINUTES && late > early * GROWTH_MAX)
      yield { kind: 'growth', text: `from ${early} to ${late} ${key}` }
  }
}

/** @returns whether the run has passed */
export function report(plan: Plan, observed: Observed, history: History): boolean {
  const { steps, samples } = observed
  const kinds = Map.groupBy(
    [...observed.findings, ...missedLimits(plan.minutes, observed)],
    ({ kind }) => kind,
  )
  const resent = kinds.get(RESENT)?.length ?? 0
  kinds.delete(RESENT)
  const writes = [...history.writes.values()]
  const promised = writes.filter(isPromised)
  const bulk = promised.filter(({ client }) => client === 'bulk')
  const seconds = steps.map(({ writesAfterMs }) => Math.round(writesAfterMs / 100) / 10)
  const figures = {
    commit: plan.commit,
    seed: plan.seed,
    faults: steps.flatMap((step) => step.kinds).length,
    'acknowledged records': promised.length,
    'further records in bursts of overload': observed.burstRecords,
    'committed transactions': new Set(promised.flatMap(({ transaction }) => transaction ?? []))
      .size,
    'gigabytes written': Math.round((bulk.length * BULK_RECORD_BYTES) / 1e7) / 100,
    [`records ${RESENT}`]: resent,
    'seconds until all write, median': median(seconds),
    'seconds until all write, at most': Math.max(0, ...seconds),
    'longest pause with default settings, seconds':
      Math.round(Math.max(0, ...observed.defaultPausesMs) / 100) / 10,
    'megabytes of one node, by quarter': quartersOf(samples, 'megabytes'),
    'peak of its descriptors, by quarter': quartersOf(samples, 'descriptors'),
    'those without its files and clients': quartersOf(samples, 'otherDescriptors'),
  }
  const findings = [...kinds].map(([kind, all]) => ({
    kind,
    count: all.length,
    examples: all.slice(0, EXAMPLES).map(({ text }) => text),
  }))
  const hasPassed = findings.length === 0
  const result = { hasPassed, folder: plan.folder, figures, findings }
  writeFileSync(join(plan.folder, 'result.json'), JSON.stringify({ ...result, steps, samples }))
  if (steps.length > 0) writeFileSync(join(plan.folder, 'latency.svg'), plot(writes, steps))

  const lines = [
    ...Object.entries(figures).map(
      ([name, value]) => `${name.padEnd(46)}${[value].flat().join(', ')}`,
    ),
    ...findings.flatMap(({ kind, count, examples }) => [
      `${kind}: ${count}`,
      ...examples.map((text) => `  ${text}`),
    ]),
    hasPassed ? 'The run has passed.' : 'The run has failed.',
  ]
  console.log(plan.json ? JSON.stringify(result) : `\n${lines.join('\n')}`)
  return hasPassed
}
