/**
 * The cleaner's checkpoint lies beside the folders, so it stays when somebody restores an old copy of
 * one. Kafka believes it. The cleaner then never reads the keys below that offset, but still removes
 * the tombstones there, so deleted values come back (L8).
 */
import { expectGaps } from '../log/append.ts'
import { isClosed } from './closed-log.ts'
import type { StoredLogs } from './stored-logs.ts'

/** A log that is not as the last run left it may be such a copy, so all of it counts as dirty. */
export function distrustCleanerOffsets({ places }: StoredLogs): void {
  for (const { logs } of places) {
    for (const { form, hasHole } of logs) {
      if (isClosed(form) || form.cleanedTo === undefined) continue
      if (hasHole || form.damage !== undefined) expectGaps(form)
    }
  }
}
