/** Logs a damaged batch for the operator. Consumers get only an error code, and followers retry silently. */

import { KafkaError } from '../../../transport/protocol/errors.ts'
import { batchSize, nextOffset } from '../../../transport/records/batch.ts'
import { partitionDirName } from '../files/checkpoints.ts'
import { isWhole, passesCheck } from '../segment/read-batches.ts'
import { segmentIndexAt } from './local-log.ts'
import { beginRead } from './read.ts'
import type { LogState } from './state.ts'
import { walkLog } from './walk.ts'

const REPEAT_MS = 60_000

const reportedAtMs = new WeakMap<LogState, number>()

/** @param error - the exception of a read from `offset` */
export function reportIfDamaged(log: LogState, offset: number, error: unknown): void {
  if (!(error instanceof KafkaError) || error.code !== 'CORRUPT_MESSAGE') return
  const { clock, logger } = log.shared
  const nowMs = clock.monotonic()
  if (nowMs - (reportedAtMs.get(log) ?? -REPEAT_MS) < REPEAT_MS) return
  reportedAtMs.set(log, nowMs)
  const damage = damageBefore(log, offset)
  if (damage === undefined) return
  logger.error(
    { log: partitionDirName(log), offset, ...damage, why: error.message },
    'a stored batch is damaged, so consumers and followers cannot read beyond it',
  )
}

/**
 * Finds the file and position of the damaged batch. They must be exact, because the operator cuts the file
 * there. If compaction has left a gap at `offset`, the batch may be in a later segment.
 *
 * @returns undefined if no damage is found, which means that the read error was temporary
 */
function damageBefore(log: LogState, offset: number) {
  for (const segment of log.segments.slice(segmentIndexAt(log, offset))) {
    let position = beginRead(log, segment, offset)
    let isReached = false
    const visit = (bytes: Buffer, at: number) => {
      if (!isWhole(bytes, at) || nextOffset(bytes, at) > log.endOffset) return false
      position += batchSize(bytes, at)
      isReached = nextOffset(bytes, at) > offset
      return !isReached
    }
    // The walk throws at a batch with an impossible length. Ignore the error: `position` then
    // points to that batch.
    passesCheck(() => walkLog(log, segment, position, 'whole', visit) >= 0)
    if (isReached) return undefined
    if (position < segment.sizeBytes) return { path: segment.log.path, position }
  }
  return undefined
}
