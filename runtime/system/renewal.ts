/** Lets a server use the certificates that replace its files, or that an administrator names while it runs. */

import type { Clock } from '../../actors/ports/clock.ts'
import { isDeepStrictEqual } from '../../transport/platform/values.ts'

/** Reading the files for each of many connections would hold up the others. */
const LOOK_EVERY_MS = 1_000

type Ports<Settings> = {
  clock: Clock
  read(): Settings
  renew(settings: Settings): void
  /** `read` or `renew` has thrown, so the old settings stay. */
  failed(why: unknown): void
}

/** @returns a function to call before each handshake */
export function renewalOf<Settings>(first: Settings, ports: Ports<Settings>): () => void {
  const { clock, read, renew, failed } = ports
  let current = first
  let lookedAt = clock.monotonic()
  return () => {
    if (clock.monotonic() - lookedAt < LOOK_EVERY_MS) return
    lookedAt = clock.monotonic()
    try {
      const now = read()
      if (isDeepStrictEqual(now, current)) return
      renew(now)
      current = now
    } catch (why) {
      failed(why)
    }
  }
}
