/** Decides whether a figure of the day differs between two builds by more than its noise. */
import { median } from '../statistics.ts'
import type { Measures } from '../workloads/workload.ts'

type Figure = {
  title: string
  /** Medians are level unless they differ by both this factor and this amount. Without it, they always are. */
  noise?: { factor: number; amount: number }
  isMoreBetter?: true
  /** It should be 0, so one run without it excuses nothing. */
  isIncident?: true
  /** Once both builds have `DECIDING_RUNS` runs, the medians decide, even if the runs overlap. */
  isAlwaysDecided?: true
}

export const DECIDING_RUNS = 5

const within = (factor: number, amount: number) => ({ noise: { factor, amount } })
const rate = { ...within(1.15, 0), isMoreBetter: true } as const
const incident = { ...within(1.5, 0), isIncident: true } as const
const quiet = { ...within(1.25, 10), isAlwaysDecided: true } as const

export const FIGURES: Record<string, Figure> = {
  backlog: { title: 'until all is read, s', ...within(1.5, 0.2) },
  rejoinSmall: { title: 'until it is in the 300 ISRs, s', ...within(1.5, 1) },
  rejoin: { title: 'until it is in all ISRs, s', ...within(1.5, 1) },
  firstWrite: { title: 'write of 900 kB, ms', ...within(1.5, 30) },
  burst: { title: 'write of 5 MB, ms', ...within(1.5, 50) },
  growth: { title: 'growth of the leader, MB', ...within(1.2, 30) },
  thaw: { title: 'until all is acknowledged, s', ...within(1.5, 1) },
  throughput: { title: 'writes, thousand/s', ...rate },
  best: { title: 'writes of 10 producers, thousand/s' },
  ofBest: { title: 'share of the best rate, %', isMoreBetter: true },
  reads: { title: 'reads of a group, thousand/s', ...rate },
  p50: { title: 'call to read, median, ms', ...within(1.5, 20) },
  p99: { title: 'call to read, p99, ms', ...within(1.5, 100) },
  ackP50: { title: 'ack to read, median, ms', ...within(1.5, 20) },
  ackP99: { title: 'ack to read, p99, ms', ...within(1.5, 100) },
  unread: { title: 'unread at the end, %', ...within(1.5, 1) },
  cpu: { title: 'CPU for a record, µs', ...within(1.15, 0) },
  peak: { title: 'peak memory, MB', ...within(1.2, 30) },
  natsPeak: { title: 'peak memory of NATS, MB', ...within(1.5, 50) },
  elections: { title: 'elections', ...incident },
  shrinks: { title: 'ISR shrinks', ...incident },
  smallLeader: { title: 'write of 100 B, broker 1 leads, ms', ...quiet },
  smallFollower: { title: 'write of 100 B, broker 1 follows, ms', ...quiet },
  largeLeader: { title: 'write of 70 kB, broker 1 leads, ms', ...quiet },
  largeFollower: { title: 'write of 70 kB, broker 1 follows, ms', ...quiet },
  readLeader: { title: 'call to read, broker 1 leads, ms', ...quiet },
  readFollower: { title: 'call to read, broker 1 follows, ms', ...quiet },
  transaction: { title: 'transaction, ms', ...quiet },
  worstP99: { title: 'worst p99 of these, ms' },
  ownRate: { title: 'noisy client: operations/s' },
  ownCpu: { title: 'CPU for one of them, ms' },
  besideRate: { title: 'beside it: writes/s' },
  coresBefore: { title: 'before it: CPU, cores' },
  cores: { title: 'CPU, cores' },
  coresAfter: { title: 'after it: CPU, cores' },
  writeBefore: { title: 'before it: the slower write of 100 B, ms' },
  writeAfter: { title: 'after it: the slower write of 100 B, ms', ...quiet },
}

/** `unclear`: the median is worse, but the runs of the two builds overlap. */
export type Verdict = 'worse' | 'unclear' | 'level' | 'better'
export type Finding = { figure: string; ours: number; theirs: number; verdict: Verdict }

export const valuesOf = (runs: readonly Measures[], figure: string): number[] =>
  runs.flatMap((measures) => measures[figure] ?? [])

function verdictOn(figure: Figure, ours: number[], theirs: number[]): Verdict {
  const { noise, isMoreBetter, isIncident, isAlwaysDecided } = figure
  if (noise === undefined) return 'level'
  const exceeds = (high: number[], low: number[]) =>
    median(high) > Math.max(median(low) * noise.factor, median(low) + noise.amount)
  const hasEnoughRuns = isAlwaysDecided && Math.min(ours.length, theirs.length) >= DECIDING_RUNS
  const isApart = (high: number[], low: number[]) =>
    isIncident || hasEnoughRuns || Math.min(...high) > Math.max(...low)
  const [badIfHigh, goodIfHigh] = isMoreBetter ? [theirs, ours] : [ours, theirs]
  if (exceeds(badIfHigh, goodIfHigh)) return isApart(badIfHigh, goodIfHigh) ? 'worse' : 'unclear'
  return exceeds(goodIfHigh, badIfHigh) && isApart(goodIfHigh, badIfHigh) ? 'better' : 'level'
}

/** A comparison alone would accept what has always been bad. */
export const missedLimits = (runs: readonly Measures[], limits: Measures) =>
  Object.entries(limits).flatMap(([figure, limit]) => {
    const ours = median(valuesOf(runs, figure))
    const isMissed = FIGURES[figure]?.isMoreBetter ? ours < limit : ours > limit
    return isMissed ? { figure, ours, limit } : []
  })

/** Judges each figure that both builds have. */
export const judge = (ourRuns: readonly Measures[], theirRuns: readonly Measures[]): Finding[] =>
  Object.entries(FIGURES).flatMap(([name, figure]) => {
    const [ours, theirs] = [valuesOf(ourRuns, name), valuesOf(theirRuns, name)]
    if (ours.length === 0 || theirs.length === 0) return []
    const verdict = verdictOn(figure, ours, theirs)
    return { figure: name, ours: median(ours), theirs: median(theirs), verdict }
  })
