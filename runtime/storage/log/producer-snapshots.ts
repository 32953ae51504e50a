/**
 * The producer snapshots of a log. The producer state is loaded from the newest intact snapshot at or below the
 * log end, and from the batches after it (I4; Kafka's ProducerStateManager).
 *
 * As in Kafka, a missing snapshot at the start of a segment is written again. It is needed when
 * retention deletes the earlier segments.
 */

import { nextOffset, storedOffset } from '../../../transport/records/batch.ts'
import { joinPath } from '../../system/disk/disk.ts'
import { keepUnreadable, MalformedFileError, replaceFile } from '../files/small-files.ts'
import { setLeaderEpochs } from '../producers/batches.ts'
import {
  encodeSnapshot,
  readProducerSnapshot,
  SNAPSHOT_SUFFIX,
  snapshotName,
} from '../producers/snapshot-file.ts'
import { type ProducerChange, type Producers, updateProducers } from '../producers/state.ts'
import { type DurableLog, snapshotWritten } from './durability.ts'
import type { CheckedLog } from './integrity.ts'
import { epochAt } from './leader-epochs.ts'
import { firstSegment, type LocalLog, segmentIndexAt } from './local-log.ts'
import { snapshotDeleted } from './unsynced-snapshots.ts'
import { findPosition, walkLog } from './walk.ts'

/**
 * Writes a snapshot, which the next flush syncs. If a power cut damages the snapshot before that, the producer state is
 * rebuilt from the batches. Retention keeps those batches until the snapshot is durable.
 */
export function writeProducerSnapshot(log: DurableLog, offset: number, producers: Producers) {
  log.directory.disk.writeFile(joinPath(log.path, snapshotName(offset)), encodeSnapshot(producers))
  snapshotWritten(log, offset)
}

/** Writes a snapshot that is durable when the function returns. */
export function replaceProducerSnapshot(log: DurableLog, offset: number, producers: Producers) {
  replaceFile(log.directory.disk, log.path, snapshotName(offset), encodeSnapshot(producers))
}

/** The offsets of the producer snapshots in the partition directory, in rising order. */
export function producerSnapshotOffsets(log: LocalLog): number[] {
  return log.directory.disk
    .readdir(log.path)
    .filter((name) => /^\d{20}\.snapshot$/.test(name))
    .map((name) => Number(name.slice(0, -SNAPSHOT_SUFFIX.length)))
}

/** @returns the offsets of the remaining snapshots */
export function dropProducerSnapshots(log: DurableLog, isUnwanted: (offset: number) => boolean) {
  const offsets = producerSnapshotOffsets(log)
  for (const offset of offsets.filter(isUnwanted)) {
    snapshotDeleted(log, offset)
    log.directory.disk.unlink(joinPath(log.path, snapshotName(offset)))
  }
  return offsets.filter((offset) => !isUnwanted(offset))
}

/** The newest intact snapshot at or below an offset. Without one, the state is empty. */
export function newestSnapshot(
  log: LocalLog,
  upTo: number,
): { offset: number; producers: Producers; isFound: boolean } {
  // Ignore snapshots from before the first segment: the log was emptied since, or the batches after
  // the snapshot are gone.
  const begin = firstSegment(log).baseOffset
  const usable = producerSnapshotOffsets(log).filter((offset) => begin <= offset && offset <= upTo)
  for (const offset of usable.reverse()) {
    try {
      const producers = readProducerSnapshot(log.directory.disk, log.path, offset)
      return { offset, producers: withEpochs(log, producers), isFound: true }
    } catch (error) {
      if (!(error instanceof MalformedFileError)) throw error
      keepUnreadable(log.directory.disk, error, log.shared.logger)
    }
  }
  return { offset: begin, producers: new Map(), isFound: false }
}

/** Adds the leader epochs, which Kafka's snapshot format lacks. */
export function withEpochs({ epochs }: LocalLog, producers: Producers): Producers {
  for (const { batches } of producers.values())
    setLeaderEpochs(batches, (offset) => epochAt(epochs, offset))
  return producers
}

/** Applies the batches of a range to `producers`. @returns the undo records of the last ones */
export function replay(log: CheckedLog, producers: Producers, from: number, to: number) {
  const changes: ProducerChange[] = []
  const first = Math.max(0, segmentIndexAt(log, from))
  for (const segment of log.segments.slice(first)) {
    if (segment.baseOffset > from) {
      writeProducerSnapshot(log, segment.baseOffset, producers)
    }
    if (segment.baseOffset >= to) break
    const position = from > segment.baseOffset ? findPosition(log, segment, from) : 0
    walkLog(log, segment, position, 'headers', (b, at) => {
      if (nextOffset(b, at) > to) return false
      if (storedOffset(b, at) >= from) updateProducers(producers, changes, b, at)
      return true
    })
  }
  return changes
}
