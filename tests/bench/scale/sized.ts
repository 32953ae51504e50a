/** A workload that runs once at each of several numbers of partitions, and its results. */
import type { Machine } from '../machine.ts'
import type { System } from '../systems/system.ts'
import type { Measures } from '../workloads/workload.ts'
import type { Steps } from './steps.ts'

export const TOPIC_PARTITIONS = 1_000

export type SizedFigure = {
  title: string
  unit?: string
  isSamsaOnly?: true
  /** The most that Samsa may need at this size. `empty` is its figure without partitions. */
  aim?(partitions: number, empty: number | undefined): number | undefined
}

export type SizedRun = {
  system: System['name']
  partitions: number
  folder: string
  /** 1, or a fraction that shortens the waits of a quick run. */
  scale: number
  steps: Steps
}

export type SizedWorkload = {
  name: string
  systems: readonly System['name'][]
  sizes: readonly number[]
  needsNats: boolean
  /** In the order of the table. */
  figures: Record<string, SizedFigure>
  measure(run: SizedRun): Promise<void>
}

export type SizedResult = {
  workload: string
  system: System['name']
  partitions: number
  at: string
  machine: Machine
  /** After a failure, the figures of the steps before it. */
  measures: Measures
  failure?: string
}

export const labelOf = ({ title, unit }: SizedFigure): string =>
  unit === undefined ? title : `${title}, ${unit}`

export function aimOf(
  results: readonly SizedResult[],
  result: SizedResult,
  name: string,
  figure: SizedFigure,
) {
  if (result.system !== 'Samsa' || result.partitions === 0) return undefined
  const empty = results.find(({ system, partitions }) => system === 'Samsa' && partitions === 0)
  return figure.aim?.(result.partitions, empty?.measures[name])
}
