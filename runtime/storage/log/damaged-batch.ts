/** Tells the operator of a damaged batch. Its readers get only an error code, and followers retry silently. */

import { KafkaError } from '../../../transport/protocol/errors.ts'
import { partitionName } from '../files/checkpoints.ts'
import { type LogState, segmentAt, segmentIndexAt } from './state.ts'

const REPEAT_MS = 60_000

const reportedAtMs = new WeakMap<LogState, number>()

/** @param error what a read from `offset` has thrown */
export function reportIfDamaged(log: LogState, offset: number, error: unknown): void {
  if (!(error instanceof KafkaError) || error.code !== 'CORRUPT_MESSAGE') return
  const { clock, logger } = log.shared
  const nowMs = clock.monotonic()
  if (nowMs - (reportedAtMs.get(log) ?? -REPEAT_MS) < REPEAT_MS) return
  reportedAtMs.set(log, nowMs)
  const { path } = segmentAt(log, segmentIndexAt(log, offset)).log
  logger.error(
    { log: partitionName(log), offset, path, why: error.message },
    'a stored batch is damaged, so consumers and followers cannot read beyond it',
  )
}
