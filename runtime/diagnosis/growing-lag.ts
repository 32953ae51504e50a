/** Finds out whether a group that reads keeps up with its producers. That takes several samples. */
import { count } from '../../util/format.ts'
import type { Client } from '../client/client.ts'
import { groupLag, type PartitionLag } from '../client/lag.ts'
import type { ReceivedDiagnosis } from './ask.ts'

export type LagSample = { atMs: number; partitions: readonly PartitionLag[] }

/** Shorter times and smaller differences are often only a burst. */
const [WINDOW_MS, GROWTH_MIN, RATE_SHARE_MAX] = [4_000, 10, 0.9]

const sumOf = ({ partitions }: LagSample, name: 'end' | 'lag'): number =>
  partitions.reduce((sum, each) => sum + (each[name] ?? 0), 0)
const doneIn = (sample: LagSample): number => sumOf(sample, 'end') - sumOf(sample, 'lag')
const shown = (rate: number): string => (rate < 10 ? rate.toFixed(1) : count(Math.round(rate)))

type Finding = ReceivedDiagnosis['findings'][number]

function findingOf(
  first: LagSample,
  last: LagSample,
  rates: { written: number; done: number },
): Finding {
  const before = new Map(
    first.partitions.map((each) => [`${each.topic}-${each.partition}`, each.lag ?? 0]),
  )
  const grown = last.partitions.map(({ topic, partition, lag }) => {
    const name = `${topic}-${partition}`
    return { name, lag: lag ?? 0, growth: (lag ?? 0) - (before.get(name) ?? 0) }
  })
  const worst = grown.reduce((a, b) => (b.growth > a.growth ? b : a))
  const isAlone =
    grown.length > 1 && worst.growth >= 0.8 * (sumOf(last, 'lag') - sumOf(first, 'lag'))
  return {
    cause: 'growingLag',
    level: 'delays',
    title: `The group falls behind: producers write ${shown(rates.written)} records a second, and it commits ${shown(rates.done)}.`,
    evidence: [
      `The worst partition is ${worst.name}. Its lag grew by ${count(worst.growth)} in ${Math.round((last.atMs - first.atMs) / 1_000)} s, to ${count(worst.lag)}.`,
    ],
    advice: isAlone
      ? 'Only one member can read that partition. Spread its records over more keys, or make the consumer faster.'
      : 'Add members, up to the number of partitions, or make the consumer faster.',
    command: null,
  }
}

/** The lag rises between two commits even if the group keeps up, so this compares the samples just after commits. */
export function lagTrend(samples: readonly LagSample[]): Finding | 'keepsUp' | 'undecided' {
  const [start, now] = [samples[0], samples.at(-1)]
  if (start === undefined || now === undefined || now === start) return 'undecided'
  if (sumOf(now, 'lag') <= sumOf(start, 'lag')) return 'keepsUp'
  const commits = samples.filter((each, at) => doneIn(each) > doneIn(samples[at - 1] ?? each))
  const [first, last] = [commits[0], commits.at(-1)]
  if (first === undefined || last === undefined || last.atMs - first.atMs < WINDOW_MS)
    return 'undecided'
  const seconds = (last.atMs - first.atMs) / 1_000
  const [written, done] = [sumOf(last, 'end') - sumOf(first, 'end'), doneIn(last) - doneIn(first)]
  // A sample comes up to a second after its commit.
  const isGrowing =
    written - done >= GROWTH_MIN && done < RATE_SHARE_MAX * written - written / seconds
  return isGrowing
    ? findingOf(first, last, { written: written / seconds, done: done / seconds })
    : 'undecided'
}

/** @returns a function that takes a sample, and completes the diagnosis of a group that reads */
export function watchingLag(client: Client, group: string) {
  const samples: LagSample[] = []
  let trend: ReturnType<typeof lagTrend> = 'undecided'
  return async (
    diagnosis: ReceivedDiagnosis,
  ): Promise<ReceivedDiagnosis & { isUndecided?: boolean }> => {
    if (diagnosis.verdict !== 'reading') return diagnosis
    if (trend === 'undecided') {
      samples.push({
        partitions: (await groupLag(client, group)).partitions,
        atMs: client.clock.monotonic(),
      })
      trend = lagTrend(samples)
    }
    if (typeof trend === 'string') return { ...diagnosis, isUndecided: trend === 'undecided' }
    return {
      ...diagnosis,
      verdict: trend.level,
      summary: trend.title,
      findings: [trend, ...diagnosis.findings],
    }
  }
}
