/** Reads the output of a suite's process: uvu's summary, and lines that begin with SKIP, LATER or ELSEWHERE. */

export type Outcome = { passed: number; failed: number; skipped: number; why: string | undefined }

export type Ended = {
  output: string
  code: number | null
  timedOut: boolean
  strict: boolean
  /** Where the suite was at its end, such as `in the test "a"`. */
  where?: string | undefined
}

const HUNG = 'the hang limit ended it'

const NO_TESTS = 'ran no tests; a suite uses uvu, and ends with test.run()'

const count = (output: string, label: string): number =>
  [...output.matchAll(new RegExp(`^ {2}${label}: +(\\d+)`, 'gm'))].reduce(
    (sum, [, digits]) => sum + Number(digits),
    0,
  )

// biome-ignore lint/suspicious/noControlCharactersInRegex: colours are made of control characters
const plain = (text: string): string => text.replace(/\u001b\[[0-9;]*m/g, '')

/**
 * A process that dies, hangs or runs no test has failed, whatever its summary says.
 * @param ended.strict count skipped tests as failed, because all peers should be installed
 */
export function outcomeOf({ output, code, timedOut, strict, where }: Ended): Outcome {
  const text = plain(output)
  const total = count(text, 'Total')
  const passed = count(text, 'Passed')
  const reasons = [...text.matchAll(/^SKIP (.+)$/gm)].map(([, reason]) => reason!)
  const skipped = count(text, 'Skipped') + reasons.length
  // No installation would help these, so they are no failure in strict mode.
  const elsewhere = text.match(/^ELSEWHERE /gm)?.length ?? 0
  const outcome = { passed, failed: total - passed, skipped: skipped + elsewhere, why: undefined }
  const broken = (why: string) => ({ ...outcome, failed: Math.max(1, outcome.failed), why })
  if (timedOut) return broken(where ? `${HUNG} ${where}` : HUNG)
  if (code !== 0 && outcome.failed === 0) return broken(`ended with code ${code}`)
  if (total === 0 && outcome.skipped === 0) {
    return /^LATER /m.test(text) ? { ...outcome, why: 'left to the longer runs' } : broken(NO_TESTS)
  }
  if (strict && skipped > 0) {
    return {
      ...outcome,
      failed: outcome.failed + skipped,
      skipped: elsewhere,
      why: `skipped with CI=true: ${reasons.join('; ') || 'a skipped test'}`,
    }
  }
  return outcome
}

/** Types and lint pass or fail as a whole. */
export const checkOutcomeOf = ({ code, timedOut }: Pick<Ended, 'code' | 'timedOut'>): Outcome => ({
  passed: code === 0 ? 1 : 0,
  failed: code === 0 ? 0 : 1,
  skipped: 0,
  why: timedOut ? HUNG : undefined,
})
