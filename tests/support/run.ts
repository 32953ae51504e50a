/** The three test runs. Each contains the one before: `npm test`, `.ci/run` and `npm run test:all`. */
export const RUNS = ['short', 'ci', 'all'] as const
export type Run = (typeof RUNS)[number]

/** A suite that is started without the runner runs all its tests. */
const current = process.env['SAMSA_TEST_RUN'] ?? 'all'

export const isShortRun = current === 'short'

/** Whether tests are repeated on further runtimes, clients and seeds. Only `npm run test:all` does that. */
export const repeats = current === 'all'

/** The first rows of a matrix of clients, or all of them if the run repeats. */
export const rowsOf = <Row>(matrix: Record<string, Row>, first = 1): [string, Row][] =>
  Object.entries(matrix).slice(0, repeats ? undefined : first)
