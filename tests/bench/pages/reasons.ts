/** Finds the rows in which Samsa is behind Kafka or misses its aim, and their explanations. */
import type { Row } from '../table.ts'
import { figures } from '../workloads/workload.ts'

/** An entry of `reasons.json`. Its figures are named as `workload: figure`. */
export type Reason = { title: string; figures: string[]; why: string }

const UNEXPLAINED: Reason = {
  title: 'Not explained yet',
  figures: [],
  why: 'These figures have not been profiled.',
}

/** A smaller difference is usual between two runs of one system. */
export const MARGIN_PERCENT = 10

export function isKafkaAhead({ figure, ratio: { ratio } }: Row): boolean {
  // These describe the measurement, not the servers.
  if (['clientCpu', 'clientCores', 'minutes'].includes(figure)) return false
  return (figures[figure]?.isBetterHigher ? 1 / ratio : ratio) > 1 + MARGIN_PERCENT / 100
}

export const needsReason = (row: Row): boolean => row.isMet === false || isKafkaAhead(row)

export const reasonOf = ({ workload, figure }: Row, reasons: readonly Reason[]): Reason =>
  reasons.find((reason) => reason.figures.includes(`${workload}: ${figure}`)) ?? UNEXPLAINED

/** The reasons for these rows, each once, in the order of the file. */
export const reasonsFor = (rows: readonly Row[], reasons: readonly Reason[]): Reason[] =>
  [...reasons, UNEXPLAINED].filter((reason) =>
    rows.some((row) => reasonOf(row, reasons) === reason),
  )

export const anchorOf = ({ title }: Reason): string =>
  title
    .toLowerCase()
    .replaceAll(/[^\w -]/g, '')
    .replaceAll(' ', '-')
