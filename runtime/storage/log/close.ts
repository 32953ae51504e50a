/** Closes a log so that the next start need not read its batches. */

import { closeIndexes } from '../segment/segment.ts'
import { abortCleaning } from './cleaning.ts'
import { flush, syncIndexes } from './flush.ts'
import { writeProducerSnapshot } from './producer-snapshot.ts'
import { producerSnapshotOffsets } from './reload-producers.ts'
import { activeSegment, type LogState } from './state.ts'

export async function closeLogCleanly(log: LogState): Promise<void> {
  if (!log.hasFolder) return
  const segment = activeSegment(log)
  abortCleaning(log)
  await flush(log)
  if (segment.indexesDirty) {
    segment.indexesDirty = false
    closeIndexes(segment, log.shared.files)
    await syncIndexes(log, segment, () => !log.isGone)
  }
  if (!producerSnapshotOffsets(log).includes(log.endOffset)) {
    writeProducerSnapshot(log, log.endOffset, log.producers)
  }
}
