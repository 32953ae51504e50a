/** The results of a workload as the cells of a table, with a column for each system and size. */
import { short } from '../table.ts'
import { labelOf, type SizedResult, type SizedWorkload } from './sized.ts'

export const columnTitle = ({ system, partitions }: Pick<SizedResult, 'system' | 'partitions'>) =>
  `${system}, ${partitions === 0 ? 'empty' : partitions.toLocaleString('en')}`

export function gridOf({ figures }: SizedWorkload, results: readonly SizedResult[]) {
  const lines = Object.entries(figures).map(([name, figure]) => [
    labelOf(figure),
    ...results.map((result) => {
      const value = result.measures[name]
      return value === undefined ? '–' : short(value)
    }),
  ])
  return { head: ['', ...results.map(columnTitle)], lines }
}

export const failuresOf = (results: readonly SizedResult[]): string[] =>
  results.flatMap((result) =>
    result.failure === undefined ? [] : `${columnTitle(result)} failed while ${result.failure}.`,
  )
