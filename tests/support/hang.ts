/**
 * The one time limit of the tests, and the waits that it ends. The limit only guards against a
 * hang, so it is far above what any step needs on a slow and busy machine.
 */

const seconds = process.env['SAMSA_HANG_SECONDS'] || '540'
if (!/^[1-9]\d{0,5}$/.test(seconds)) {
  console.error(
    `SAMSA_HANG_SECONDS is ${JSON.stringify(seconds)}; give a whole number from 1 to 999999`,
  )
  process.exit(2)
}

/** `SAMSA_HANG_SECONDS=20 npm test -- WORD` shows sooner where a broken test hangs. */
export const HANG_MS = 1_000 * Number(seconds)

/** The runner ends a test after this time, also one that waits without a limit. A wait fails first, and says why. */
export const TEST_HANG_MS = Math.max(590_000, HANG_MS + 50_000)

export const HOUR_MS = 3_600_000

/** For a timeout that must not be the cause of what a test sees. The hang limit comes first. */
export const NEVER_MS = 24 * HOUR_MS

// `cluster.until`, `fault.used` and the programs that tests start get the same limit.
process.env['SAMSA_WAIT_TIMEOUT_MS'] = String(HANG_MS)

const PAUSE_MS_MAX = 100

export const hangError = (what: string): Error =>
  new Error(`the hang limit of ${HANG_MS / 1_000} s ended the test; it waited for: ${what}`)

/** Paces a load, or gives something that must not happen the time to happen. */
export const sleep = (ms: number) => new Promise<void>((resolve) => setTimeout(resolve, ms))

/** Returns the same promise, but fails at the hang limit. */
export async function within<T>(what: string | (() => string), promise: Promise<T>): Promise<T> {
  let timer: NodeJS.Timeout | undefined
  const hung = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(hangError(typeof what === 'string' ? what : what())), HANG_MS)
  })
  try {
    return await Promise.race([promise, hung])
  } finally {
    clearTimeout(timer)
  }
}

type Found<T> = T | false | undefined

/**
 * Repeats `look` until it returns something but false or undefined, and returns that. An error of `look` ends the wait.
 *
 * @param what for the error; by default the source text of `look`
 */
export async function until<T extends NonNullable<unknown>>(
  look: () => Found<T> | Promise<Found<T>>,
  what: string | (() => string) = String(look),
): Promise<T> {
  let isOver = false
  async function repeat(): Promise<T> {
    for (let pauseMs = 1; !isOver; pauseMs = Math.min(pauseMs + 1, PAUSE_MS_MAX)) {
      const found = await look()
      if (found !== false && found !== undefined) return found
      await sleep(pauseMs)
    }
    throw new Error('the wait is over')
  }
  return within(what, repeat()).finally(() => {
    isOver = true
  })
}

/** Repeats a query, also after an error, until its response is good. A failure shows the last one. */
export async function eventually<T>(
  what: string,
  ask: () => Promise<T>,
  isGood: (response: T) => boolean,
): Promise<T> {
  let last: unknown
  async function look() {
    try {
      const response = await ask()
      last = response
      return isGood(response) && { answer: response }
    } catch (why) {
      last = why
      return false
    }
  }
  const shown = () => (last instanceof Error ? last.message : JSON.stringify(last))
  return (await until(look, () => `${what}; last: ${shown()}`)).answer
}

/** Like `eventually`, for a count. */
export const untilAbove = (what: string, limit: number, count: () => number) =>
  eventually(
    what,
    async () => count(),
    (now) => now > limit,
  )

/** Like `eventually`, for a value that `===` compares. */
export const untilIs = <T>(what: string, expected: T, look: () => T | Promise<T>) =>
  eventually(
    what,
    async () => look(),
    (now) => now === expected,
  )

/** Like `eventually`, for a text. */
export const untilIncludes = (what: string, part: string, text: () => string) =>
  eventually(
    what,
    async () => text(),
    (now) => now.includes(part),
  )
