/**
 * The future log of a replica that moves to another log directory (KIP-113). It is an ordinary log in
 * `topic-N.<32 hex digits>-future`. As in Kafka, the checkpoints list it under the name of its
 * partition. It is never closed while the node runs, and it is not in the log list.
 */

import { type FutureLog, StorageError } from '../../../actors/ports/partition-log.ts'
import { KafkaError, reject } from '../../../transport/protocol/errors.ts'
import { invariant } from '../../../util/invariant.ts'
import { joinPath } from '../../system/disk/disk.ts'
import { ignoreOffline } from '../../system/disk/guarded-disk.ts'
import { compareCopy, cutCopy, extendCopy } from '../log/copy.ts'
import { abortCleaning, damageAccepted, mayHaveGaps } from '../log/integrity.ts'
import { latestEpoch } from '../log/leader-epochs.ts'
import { makePartitionDir } from '../log/partition-dir.ts'
import { futureOriginOf, isClosed, logOriginOf, openIfClosed } from './closed-log.ts'
import { createLog } from './load-log.ts'
import { uniqueName } from './partition-dirs.ts'
import {
  addFutureLog,
  type DirectoryLogs,
  discardLog,
  isLogDirOnline,
  type StoredLog,
  type StoredLogs,
} from './stored-logs.ts'
import { replaceLog } from './swap-future.ts'

const MIRRORED_BYTES_MAX = 1024 * 1024

/** @throws StorageError */
export function createFuture(
  logs: StoredLogs,
  log: StoredLog,
  logDir: DirectoryLogs,
  needsDir: boolean,
): FutureLog {
  const path = joinPath(logDir.directory.path, uniqueName(log, logs.random.uuid(), 'future'))
  const state = createLog(futureOriginOf(logOriginOf(logDir, log, log.config()), path))
  // The partition directory makes the move survive a restart.
  if (needsDir || log.hasDir()) makePartitionDir(state)
  return attachFuture(logs, log, addFutureLog(logDir, log, state))
}

/** From now on, `copy` follows the truncations and the log start of `log`. */
export function attachFuture(logs: StoredLogs, log: StoredLog, copy: StoredLog): FutureLog {
  invariant(copy.isFuture, 'only a future log follows another log', { name: copy.name })
  const state = openIfClosed(copy)
  let failure: Error | undefined
  let onMirrored: ((bytes: number) => void) | undefined
  /** How far a copy found at startup was compared with the log; undefined once that is done. */
  let comparedTo = state.endOffset > 0 ? 0 : undefined
  // The copy is not suspect: it can get lost records from the log again.
  damageAccepted(state)
  if (!isClosed(log.state)) abortCleaning(log.state)

  /** A failure of the copy must not fail the append or the truncation of the log. */
  function attempt(work: () => void) {
    try {
      if (failure === undefined) work()
    } catch (error) {
      if (!(error instanceof StorageError || error instanceof KafkaError)) throw error
      failure = error
    }
  }

  function align() {
    state.config = log.config()
    if (log.hasDir() && !state.hasDir) makePartitionDir(state)
    cutCopy(state, log.state)
    copy.advanceStartOffset(log.startOffset())
    copyHighWatermark()
  }

  function copyHighWatermark() {
    copy.highWatermark = log.highWatermark && Math.min(log.highWatermark, state.endOffset)
  }

  /** The copy is known to equal the log below this offset. */
  function knownEnd(): number {
    // Check this late, since the log gets its topic's configuration after the copy is attached.
    const doEpochsSuffice = !mayHaveGaps(log.state) && latestEpoch(state.epochs) !== undefined
    if (comparedTo === undefined || doEpochsSuffice) return state.endOffset
    return Math.min(Math.max(comparedTo, state.startOffset), state.endOffset)
  }

  function compare(bytesMax: number): number {
    const from = knownEnd()
    comparedTo = undefined
    if (from === state.endOffset) return 0
    const { equalTo, bytes } = compareCopy(state, openIfClosed(log), from, bytesMax)
    if (equalTo < state.endOffset) comparedTo = equalTo
    return bytes
  }

  function extend(bytesMax: number): number {
    let bytes = 0
    attempt(() => {
      align()
      bytes = compare(bytesMax) || extendCopy(state, openIfClosed(log), bytesMax)
    })
    return bytes
  }

  function complete(): number {
    let total = 0
    for (let bytes = -1; bytes !== 0; total += bytes) bytes = extend(MIRRORED_BYTES_MAX)
    return total
  }

  /** No CRC covers the offset of a batch. If it is damaged, the records behind it look like a gap. */
  function checkSize() {
    const bytesOf = (each: StoredLog) => each.bytesBetween(log.startOffset(), log.endOffset())
    const missing = bytesOf(log) - bytesOf(copy)
    if (missing > 0) reject('CORRUPT_MESSAGE', `${missing} bytes of ${log.name} cannot be read`)
  }

  log.future = {
    directoryId: copy.directoryId,
    sizeBytes: () => copy.sizeBytes(),
    lag: () => Math.max(0, log.endOffset() - knownEnd()),
    failure: () => failure ?? copy.logDir.directory.disk.failure(),
    copy: extend,
    mirror(listener) {
      onMirrored = listener
      attempt(checkSize)
    },
    follow() {
      if (onMirrored === undefined) attempt(align)
      else onMirrored(complete())
    },
    async sync() {
      const { recoveryPoints, highWatermarks } = copy.logDir.checkpoints
      if (!state.hasDir) return
      await copy.flush().catch(ignoreOffline)
      if (state.isGone) return
      // The copy may have grown since, which allows a higher high watermark.
      copyHighWatermark()
      await Promise.all([recoveryPoints.writeLater(), highWatermarks.writeLater()]).catch(
        ignoreOffline,
      )
    },
    replace() {
      complete()
      attempt(checkSize)
      attempt(() => replaceLog(logs, log, copy))
      return log.logDir === copy.logDir
    },
    drop() {
      if (state.isGone) return
      log.future = undefined
      // The log may never come back from its failed directory, so keep the records that were saved.
      discardLog(logs, copy, isLogDirOnline(log.logDir) ? 'delete' : 'stray')
    },
  }
  attempt(align)
  return log.future
}
