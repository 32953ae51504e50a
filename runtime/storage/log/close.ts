/** Closes a log so that it can be opened again without reading its batches. */

import { joinPath } from '../../system/disk/disk.ts'
import { LEADER_EPOCHS } from '../files/checkpoints.ts'
import { entryCount } from '../files/entry-file.ts'
import { closeIndexes } from '../segment/segment.ts'
import { flushLog, syncPartitionDir } from './durability.ts'
import { syncIndexes } from './file-syncs.ts'
import { writeChecksums } from './index-checksums.ts'
import { abortCleaning } from './integrity.ts'
import { activeSegment } from './local-log.ts'
import {
  dropProducerSnapshots,
  producerSnapshotOffsets,
  writeProducerSnapshot,
} from './producer-snapshots.ts'
import type { LogState } from './state.ts'

/**
 * @param isOneOfMany - many logs are being closed together. A tiny log then gets no indexes, leader epoch
 *   checkpoint or snapshot, because creating these files takes longer than reading the whole log. Kafka
 *   rebuilds all of them if the index is missing.
 * @param isWanted - returns false as soon as the log is used again, or removed
 */
export async function closeLogCleanly(
  log: LogState,
  isOneOfMany = false,
  isWanted = () => !log.isGone,
): Promise<void> {
  if (!log.hasDir || !isWanted()) return
  abortCleaning(log)
  if (isOneOfMany && isTiny(log)) return flushWithoutEpochs(log)
  await flushLog(log)
  if (!isWanted()) return
  const segment = activeSegment(log)
  if (segment.indexesDirty) {
    closeIndexes(segment, log.shared.files)
    await syncIndexes(log, segment, () => !log.isGone && !segment.isDropped)
    // The `.txnindex` may be a new file, so sync the directory. The next load rebuilds a lost offset index or time
    // index, but may not notice a lost `.txnindex`.
    if (segment.aborted !== undefined) await syncPartitionDir(log)
  }
  if (!isWanted()) return
  writeChecksums(log, [segment])
  replaceLastSnapshot(log)
}

/** The log has one segment, which is too short for an index entry, and no other files yet. */
function isTiny(log: LogState): boolean {
  const { baseOffset, offsets, times, aborted } = activeSegment(log)
  if (baseOffset > 0 || entryCount(offsets) > 0 || aborted !== undefined) return false
  if (offsets.exists || times.exists || log.flushing !== undefined) return false
  return log.directory.disk.stat(joinPath(log.path, LEADER_EPOCHS)) === undefined
}

/**
 * Flushes without writing the leader epoch checkpoint. The next load then reads the epochs from the
 * batches.
 */
async function flushWithoutEpochs(log: LogState) {
  log.epochs.changed = false
  await flushLog(log)
  log.epochs.changed = true
}

/** Writes a producer snapshot at the log end, and deletes the one of the previous close. */
function replaceLastSnapshot(log: LogState) {
  const { endOffset } = log
  const offsets = producerSnapshotOffsets(log)
  if (offsets.includes(endOffset)) return
  writeProducerSnapshot(log, endOffset, log.producers)
  const isOld = (offset: number) => offset > activeSegment(log).baseOffset && offset < endOffset
  if (offsets.some(isOld)) dropProducerSnapshots(log, isOld)
}
