/** A workload that runs once at each of several numbers of partitions, and its results. */
import type { System } from '../systems/system.ts'
import type { Measures } from '../workloads/workload.ts'
import type { Steps } from './steps.ts'

export const TOPIC_PARTITIONS = 1_000

export type SizedFigure = { title: string; unit?: string }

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
  /** After a failure, the figures of the steps before it. */
  measures: Measures
  failure?: string
}

export const labelOf = ({ title, unit }: SizedFigure): string =>
  unit === undefined ? title : `${title}, ${unit}`
