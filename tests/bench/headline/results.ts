/** The results of one headline run, as `results.json` holds them, and the figures that follow from them. */
import { median, type Ratio, ratioOf } from '../statistics.ts'
import type { Measures } from '../workloads/workload.ts'

export const CONTENDERS = {
  samsa: 'Samsa',
  oneReplica: 'Samsa with one replica',
  nats: 'Samsa over NATS',
  library: 'Samsa’s library',
  node: 'Node alone',
  kafka: 'Kafka',
  kfake: 'kfake',
  librdkafka: 'librdkafka’s mock',
}
export type Contender = keyof typeof CONTENDERS

export const MOCKS = ['kfake', 'librdkafka'] as const

export type TrialName =
  | 'mock-start'
  | 'mock-test'
  | 'mock-bulk'
  | 'mock-single'
  | 'start'
  | 'writes'
  | 'java-writes'
  | 'single'
  | 'reads'
  | 'failover'
  | 'memory'
  | 'partitions'
  | 'most-partitions'

export type Sizes = {
  /** The part of its full size that each load has. */
  scale: number
  bulkRecords: number
  singleRecords: number
  loadSeconds: number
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

export type Results = SetUp & {
  minutes: number
  /** Runs with the same index belong to one round. A run that failed is null. */
  runs: Partial<Record<TrialName, Partial<Record<Contender, (Measures | null)[]>>>>
  failures: { trial: TrialName; contender: Contender; why: string }[]
}

/** A figure of a trial, such as `['mock-bulk', 'writes']`. */
export type Source = readonly [trial: TrialName, figure: string]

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
