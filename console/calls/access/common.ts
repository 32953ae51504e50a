import type { Listed } from '../../model/access.ts'

const ROWS_MAX = 2_000

export const listed = <Row>(all: Row[], passes: (row: Row) => boolean): Listed<Row> => {
  const matching = all.filter(passes)
  return { total: all.length, matching: matching.length, rows: matching.slice(0, ROWS_MAX) }
}

export const contains = (name: string, wanted: string): boolean =>
  name.toLowerCase().includes(wanted.trim().toLowerCase())
