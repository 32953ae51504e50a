/** Tunes V8 for a process that only runs Samsa's nodes. The library leaves the flags to its user. */
import { setFlagsFromString } from 'node:v8'

/**
 * Lets the heap grow to three times its live size before a full garbage collection.
 *
 * V8 counts the bytes of requests as a part of the heap. It collects a heap as small as ours again
 * after 16 MB of them, dead or not. The fast collection that frees them comes only after 32 MB, but
 * it must come first. V8 itself lets larger heaps grow to four times their live size.
 */
const GROWING_HEAP = '--heap-growing-percent=200'

/** Call it before the code cache is read, because V8 refuses code that was kept under other flags. */
export function tuneForNodes(): void {
  // That also holds for the code of Node's own modules, so those of a start come first. `listen` needs `cluster`.
  for (const name of ['cluster', 'crypto', 'http', 'os', 'perf_hooks']) require(`node:${name}`)
  setFlagsFromString(GROWING_HEAP)
}
