/**
 * Queues the reads that bring old records into the page cache (S26).
 *
 * A background read completes only in the next turn of the event loop, which takes long on a busy node.
 * Therefore one call of the disk gets all queued reads of a log directory, with the readers in round-robin
 * order. The call does all of them if they are cached, and returns after the first slow one.
 */

import type { Clock } from '../../../actors/ports/clock.ts'
import { invariant } from '../../../util/invariant.ts'
import type { Disk, FileRange } from '../../system/disk/disk.ts'
import { createSyncQueue } from './sync-queue.ts'

type Directory = { path: string; disk: Pick<Disk, 'prefetch'> }

/** Called again before each call of the disk. Returns undefined if the read is no longer wanted. */
type Locate = () => FileRange | undefined

export type PrefetchQueue = {
  /**
   * @param reader - any object. Its reads keep their order.
   * @returns whether the read was made
   */
  read(directory: Directory, reader: object, locate: Locate): Promise<boolean>
  isHanging(directory: string): boolean
}

type Read = { locate: Locate; resolve(isMade: boolean): void; reject(why: unknown): void }
/** The waiting reads of a directory by reader. The reader that has waited longest comes first. */
type Readers = Map<object, Read[]>

/** A read has about one MiB, and most clients give a fetch up after 30 s. */
const READ_MS_MAX = 5_000
/** Clients that time out leave their reads queued. Beyond this many, prefetches are skipped. */
const READERS_MAX = 10_000

/** The first read of each reader, then the second, and so on. */
function* roundRobin(readers: Readers) {
  let left = [...readers]
  for (let at = 0; left.length > 0; at++) {
    for (const [reader, reads] of left) yield { reader, read: reads[at] }
    left = left.filter(([, reads]) => at + 1 < reads.length)
  }
}

async function readSome({ disk }: Directory, readers: Readers, rangesMax: number): Promise<void> {
  const chosen: { reader: object; range: FileRange | undefined }[] = []
  const ranges: FileRange[] = []
  for (const { reader, read } of roundRobin(readers)) {
    const range = read?.locate()
    // Resolve a cancelled read at once, without waiting for the disk.
    if (range === undefined) read?.resolve(false)
    chosen.push({ reader, range })
    if (range !== undefined && ranges.push(range) >= rangesMax) break
  }
  let made = (ranges.length > 0 ? await disk.prefetch?.(ranges) : undefined) ?? ranges.length
  invariant(made > 0 || ranges.length === 0, 'a disk prefetches at least the first range')
  for (const { reader, range } of chosen) {
    if (range !== undefined && made-- === 0) return
    const reads = readers.get(reader) ?? []
    reads.shift()?.resolve(true)
    readers.delete(reader)
    if (reads.length > 0) readers.set(reader, reads)
  }
}

/**
 * A log directory uses at most one of two threads, so a hanging disk blocks neither other disks nor
 * syncs.
 *
 * @param rangesMax - how many files may be open for one call
 */
export function createPrefetchQueue(
  clock: Pick<Clock, 'monotonic'>,
  rangesMax: () => number,
): PrefetchQueue {
  const threads = createSyncQueue(2, clock)
  const busy = new Map<string, { readers: Readers; beganMs: number }>()

  async function work(directory: Directory, readers: Readers): Promise<void> {
    try {
      while (readers.size > 0) {
        busy.set(directory.path, { readers, beganMs: clock.monotonic() })
        await threads.run(directory, () => readSome(directory, readers, rangesMax()))
      }
    } catch (why) {
      // A file could not be opened, so the whole directory has failed.
      for (const reads of readers.values()) for (const { reject } of reads) reject(why)
    }
    busy.delete(directory.path)
  }

  return {
    isHanging(directory) {
      const running = busy.get(directory)
      return running !== undefined && clock.monotonic() - running.beganMs >= READ_MS_MAX
    },
    read: (directory, reader, locate) =>
      new Promise((resolve, reject) => {
        const readers: Readers = busy.get(directory.path)?.readers ?? new Map()
        if (readers.size >= READERS_MAX) return resolve(true)
        const reads = readers.get(reader) ?? []
        reads.push({ locate, resolve, reject })
        readers.set(reader, reads)
        if (!busy.has(directory.path)) void work(directory, readers)
      }),
  }
}
