/**
 * Decides at the start about the future logs that the last run has left, be it Samsa's or Kafka's.
 *
 * Source: Kafka's LogManager.recoverAbandonedFutureLogs. Kafka always prefers a future log in the
 * directory that the controller knows. Here an intact log comes first, because it cannot be behind.
 */
import type { Log } from '../../../actors/ports/partition-log.ts'
import { ignoreOffline } from '../../system/disk/guarded-disk.ts'
import { attachFuture } from './future-log.ts'
import { discard, isOnline, type StoredLog, type StoredLogs } from './stored-logs.ts'
import { promote } from './swap-future.ts'

/** @param directoryOf the directory that the controller knows for a log; undefined if it has none */
export function settleFutures(logs: StoredLogs, directoryOf: (copy: Log) => string | undefined) {
  for (const copy of logs.futures.splice(0)) {
    try {
      if (isOnline(copy.place)) settle(logs, copy, directoryOf(copy))
    } catch (error) {
      ignoreOffline(error)
    }
  }
}

function settle(logs: StoredLogs, copy: StoredLog, assigned: string | undefined) {
  if (assigned === undefined) return discard(logs, copy, 'delete')
  const found = logs.byName.get(copy.name)
  const log = found?.topicId === copy.topicId && isOnline(found.place) ? found : undefined
  const fields = { log: copy.name, directory: copy.place.directory.path }
  if (log?.place === copy.place || log?.future !== undefined) return discard(logs, copy, 'delete')
  if (assigned === copy.directoryId && isOnlyWholeOne(copy, log)) {
    logs.logger.warn(fields, 'the log of a replica that was moving is gone; its copy takes over')
    if (found !== undefined) discard(logs, found, 'stray')
    logs.byName.delete(copy.name)
    return promote(logs, copy)
  }
  if (log?.form.hasFolder) return void attachFuture(logs, log, copy)
  logs.logger.warn(fields, 'unfinished copy of a log set aside, because the log itself is gone')
  discard(logs, copy, 'stray')
}

/** A copy gets every append as long as the controller may know its directory (S19). */
const isOnlyWholeOne = (copy: StoredLog, log: StoredLog | undefined): boolean =>
  log === undefined || (log.isSuspect() && copy.endOffset() >= (log.damage()?.recoveryPoint ?? 0))
