/** Tunes V8 for a process that only runs Samsa's nodes. The library leaves the flags to its user. */
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8'

/**
 * Lets the heap grow to three times its live size before a full garbage collection.
 *
 * V8 counts the bytes of requests as a part of the heap. It collects a heap as small as ours again
 * after 16 MB of them, dead or not. The fast collection that frees them comes only after 32 MB, but
 * it must come first. V8 itself lets larger heaps grow to four times their live size.
 */
const GROWING_HEAP = '--heap-growing-percent=200'

/** `from` has the bytes of V8's two generations. */
type Saving = { from: { old: number; young: number }; on: string; off: string; isOn?: boolean }

/**
 * These flags apply while the old generation is large. Without them, 100 producers on 600 partitions
 * take a node to about 500 MB, of which less than a fifth is live.
 */
const savings: Saving[] = [
  // A large heap has enough headroom even if it grows less than `GROWING_HEAP`. With 50 %, full
  // collections would take a fifth of an overloaded node's CPU time.
  { from: { old: 45e6, young: 0 }, on: '--heap-growing-percent=80', off: GROWING_HEAP },
  // Node lets the young generation grow beyond 32 MB, and its limit cannot be set after the start.
  // It shrinks while the node is idle, and must then be able to grow again.
  {
    from: { old: 30e6, young: 32e6 },
    on: '--semi-space-growth-factor=1',
    off: '--semi-space-growth-factor=2',
  },
]
const CHECK_MS = 2_000

/** Code that is cached under other flags than those of a start would be rejected by the next one. */
export const haveFlagsChanged = (): boolean => savings.some(({ isOn }) => isOn)

function checkHeap(beforeChange: () => void): void {
  const spaces = getHeapSpaceStatistics()
  const old = spaces.find(({ space_name }) => space_name === 'old_space')?.space_used_size ?? 0
  const young = spaces.find(({ space_name }) => space_name === 'new_space')?.space_size ?? 0
  adaptFlags({ old, young }, (flag) => {
    beforeChange()
    setFlagsFromString(flag)
  })
}

export function adaptFlags({ old, young }: Saving['from'], setFlag: (flag: string) => void): void {
  for (const saving of savings) {
    const { from, on, off, isOn: wasOn = false } = saving
    const isOn = old >= from.old * (wasOn ? 0.7 : 1) && young >= from.young
    if (isOn !== wasOn) setFlag(isOn ? on : off)
    saving.isOn = isOn
  }
}

/**
 * Call it before the code cache is read, because V8 rejects code that was kept under other flags.
 *
 * @param beforeChange - called before each later change of a flag
 */
export function tuneForNodes(beforeChange: () => void): void {
  // `listen` needs `cluster`.
  setAfter(['cluster'], GROWING_HEAP)
  // Bun and Deno may lack the statistics.
  if (!('Bun' in globalThis || 'Deno' in globalThis))
    setInterval(checkHeap, CHECK_MS, beforeChange).unref()
}

/** As `tuneForNodes`. The heap of a copy is smaller still, and all records pass it. */
export const tuneForCopy = (): void =>
  setAfter(['child_process', 'readline'], '--heap-growing-percent=700')

/** V8 also rejects the cache of Node's own modules after a change, so load those that are needed first. */
function setAfter(modules: string[], flag: string): void {
  for (const name of [...modules, 'crypto', 'http', 'os', 'perf_hooks']) require(`node:${name}`)
  setFlagsFromString(flag)
}
