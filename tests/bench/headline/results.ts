/** The results of one headline run, as `results.json` holds them, and the figures that follow from them. */
import type { Contender, Outcome } from '../schedule.ts'
import { median, type Ratio, ratioOf } from '../statistics.ts'

export const MOCKS = ['kfake', 'librdkafka'] as const

/** The rate of the thin link. */
export const THIN_MBIT = 20

/** The keyed load also runs on these numbers of partitions. */
export const FEWER_PARTITIONS = [60, 6]

/** The trial `slow-syncs` adds this time to each sync, and writes this many records a second. */
export const SYNC_DELAY_MS = 4
export const PACED_RATE = 2_000

export type Sizes = {
  /** The part of its full size that each load has. */
  scale: number
  bulkRecords: number
  singleRecords: number
  loadSeconds: number
  keyedSeconds: number
  /** Both systems get this many. */
  partitions: number
  /** Only Samsa gets this many. */
  mostPartitions: number
}

export type SetUp = {
  commit: string
  day: string
  machine: string
  versions: Record<string, string>
  sizes: Sizes
}

/** The rate of each step before the trial `busy`, in thousands a second. */
export type WarmUps = { kafka?: number[] }

export type Results = SetUp &
  Outcome & {
    minutes: number
    warmUps?: WarmUps
    /** The trials that were measured with a Samsa that did not sync by default. */
    withoutSyncs?: string[]
    /** The trials that a separate run has measured. */
    added?: Record<string, SetUp>
  }

/** Replaces the trials of the later run, and keeps all others. */
export function withAdded(stored: Results, later: Results): Results {
  const { runs, failures, warmUps, minutes: _, ...setUp } = later
  const added = Object.fromEntries(Object.keys(runs).map((trial) => [trial, setUp]))
  return {
    ...stored,
    runs: { ...stored.runs, ...runs },
    failures: [...stored.failures.filter(({ trial }) => !(trial in runs)), ...failures],
    ...('busy' in runs && warmUps && { warmUps }),
    withoutSyncs: (stored.withoutSyncs ?? []).filter((trial) => !(trial in runs)),
    added: { ...stored.added, ...added },
  }
}

/** A figure of a trial, such as `['mock-bulk', 'writes']`. */
export type Source = readonly [trial: string, figure: string]

const valuesOf = ({ runs }: Results, [trial, figure]: Source, contender: Contender) =>
  (runs[trial]?.[contender] ?? []).map((measures) => measures?.[figure])

export function medianOf(results: Results, source: Source, contender: Contender) {
  const values = valuesOf(results, source, contender).filter((value) => value !== undefined)
  return values.length === 0 ? undefined : median(values)
}

/** Compares the runs of each round in which both have a figure that can be divided. */
export function pairsOf(
  results: Results,
  source: Source,
  ours: Contender,
  theirs: Contender,
): (Ratio & { count: number }) | undefined {
  const divisors = valuesOf(results, source, theirs)
  const pairs = valuesOf(results, source, ours).flatMap((value, round) => {
    const divisor = divisors[round]
    return value && divisor ? [{ value, divisor }] : []
  })
  if (pairs.length === 0) return undefined
  const side = (name: 'value' | 'divisor') => pairs.map((pair) => pair[name])
  return { ...ratioOf(side('value'), side('divisor')), count: pairs.length }
}
