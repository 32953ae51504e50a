/** Sets a copy of the last records of a log aside, before its replica truncates them (P28). */

import type { Log } from '../../../actors/ports/partition-log.ts'
import { KafkaError } from '../../../transport/protocol/errors.ts'
import { batchSize, nextOffset } from '../../../transport/records/batch.ts'
import { partitionDirName } from '../files/checkpoints.ts'
import type { StorageDirectory } from '../log/origin.ts'
import { finishSetAside, newSetAsidePath } from '../log/set-aside.ts'
import { type ManagedLog, openIfClosed } from './closed-log.ts'

const SLICE_BYTES = 1024 * 1024

function usableBytes({ disk, path }: StorageDirectory): number {
  try {
    return disk.space(path)?.usableBytes ?? Number.POSITIVE_INFINITY
  } catch {
    // Not every file system reports its size.
    return Number.POSITIVE_INFINITY
  }
}

const prefetchSlice = (log: Log, from: number) => log.prefetch(from, SLICE_BYTES)

export async function saveTail(
  log: ManagedLog & Log,
  offset: number,
  isWanted: () => boolean,
): Promise<void> {
  const state = openIfClosed(log)
  const { directory, shared } = state
  const { disk } = directory
  // The log may be removed, or move to another directory, between two slices.
  const isUnchanged = () => isWanted() && log.state === state && !state.isGone
  const warn = (why: string) =>
    shared.logger.warn({ log: partitionDirName(log), why }, 'records cannot be set aside')
  let from = offset
  let position = 0
  let path: string | undefined

  /** @returns whether it has copied records */
  async function copySlice(): Promise<boolean> {
    from = Math.max(from, state.startOffset)
    if (!isUnchanged() || from >= state.endOffset) return false
    // A full disk would take the whole log directory offline.
    const neededBytes = log.bytesBetween(from, state.endOffset) + state.config.segmentBytes
    if (usableBytes(directory) < neededBytes) {
      warn('the disk is too full')
      return false
    }
    const records = log.read(from, SLICE_BYTES, state.endOffset, true)
    if (records.length === 0) return false
    // An operator may delete the file at any time, and that must not fail the directory.
    if (path !== undefined && disk.stat(path) === undefined) return false
    path ??= newSetAsidePath(state, from)
    const fd = disk.open(path, position === 0 ? 'create' : 'write')
    try {
      disk.write(fd, records, position)
      position += records.length
      for (let at = 0; at < records.length; at += batchSize(records, at))
        from = nextOffset(records, at)
      await disk.datasync(fd)
    } finally {
      disk.close(fd)
    }
    return true
  }

  try {
    for (let hasMore = true; hasMore;) {
      if (log.isCold(from) && isUnchanged()) await prefetchSlice(log, from)
      await shared.syncs.run(directory, async () => {
        hasMore = await copySlice()
      })
    }
    if (path !== undefined && isUnchanged())
      finishSetAside(state, `the log of another replica differs from offset ${offset} on`, [path])
    // A log that has moved or was closed meanwhile still needs its copy.
    const wasInterrupted = log.state !== state && !log.state.isGone
    if (wasInterrupted && isWanted()) await saveTail(log, offset, isWanted)
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error
    warn(error.message)
  }
}
