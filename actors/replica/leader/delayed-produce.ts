/**
 * The delayed produce (Kafka's DelayedProduce): a Produce whose batches are appended, and that waits for `acks`.
 *
 * There is no central purgatory. Each replica has its own `commitWaiters`, which `advance-high-watermark.ts`
 * completes.
 */
import type { ErrorName } from '../../../transport/protocol/errors.ts'
import { invariant, rethrowIfBroken } from '../../../util/invariant.ts'
import type { Clock } from '../../ports/clock.ts'
import type { MaybePromise } from '../../requests/budget.ts'
import {
  type CommitWaiter,
  dropGoneWaiters,
  isSynced,
  type Replica,
  syncsEachWrite,
  waitForCommit,
} from '../state/replica.ts'
import { type AppendOptions, type AppendResult, failedAppend } from '../state/types.ts'

/** One batch after the attempt to append it. */
export type LogAppendResult = {
  result: AppendResult
  /** The partition that has grown; undefined if the batch was rejected. */
  replica: Replica | undefined
  /** The exclusive end of the batch, or -1. */
  end: number
}

/**
 * The delayed produce of acks=all: waits until the high watermark has passed each batch, or its
 * leadership has ended, or the request has timed out (L3).
 */
export function delayProduce(
  clock: Clock,
  written: readonly LogAppendResult[],
  { timeoutMs, disconnectSignal }: AppendOptions,
): MaybePromise<AppendResult[]> {
  // The disk may have failed while a later batch of this request was appended. The earlier batches had no waiter
  // yet, so give them the error here.
  const results = written.map(({ result, replica }) =>
    replica?.role === 'offline' ? failedAppend('KAFKA_STORAGE_ERROR') : result,
  )
  let left = 0
  for (const { replica, end } of written) if (isPending(replica, end)) left++
  if (left === 0) return results
  return new Promise((resolve) => {
    const waiting = new Array<CommitWaiter | undefined>(written.length)
    const respond = (index: number, error: ErrorName) => {
      invariant(waiting[index] !== undefined, 'L3: a partition of a Produce completes once')
      waiting[index] = undefined
      if (error !== 'NONE') results[index] = failedAppend(error)
      if (--left > 0) return
      clock.clearTimeout(timer)
      stopWatching?.()
      resolve(results)
    }
    const giveUp = () => {
      for (const waiter of waiting) if (waiter !== undefined) waiter.gone = true
      for (const { replica } of written) if (replica !== undefined) dropGoneWaiters(replica)
      for (const [index, waiter] of waiting.entries())
        if (waiter !== undefined) respond(index, 'REQUEST_TIMED_OUT')
    }
    const timer = clock.setTimeout(giveUp, timeoutMs)
    let stopWatching: (() => void) | undefined
    written.forEach(({ replica, end }, index) => {
      if (!isPending(replica, end)) return
      const waiter: CommitWaiter = {
        offset: end,
        gone: false,
        // No check of min.insync.replicas is needed here. The high watermark advances only while the
        // ISR is large enough (P8).
        done(committed) {
          invariant(!committed || end <= replica.highWatermark, 'P1: acks=all waits for the commit')
          respond(index, committed ? 'NONE' : 'NOT_LEADER_OR_FOLLOWER')
        },
      }
      waiting[index] = waiter
      waitForCommit(replica, waiter)
    })
    stopWatching = disconnectSignal?.onDisconnect(giveUp)
  })
}

/** Whether the batch still waits for the high watermark. */
const isPending = (replica: Replica | undefined, end: number): replica is Replica =>
  replica !== undefined && replica.role !== 'offline' && replica.highWatermark < end

/** For acks=1: returns the results at once, unless a topic has flush.messages=1. */
export function whenSynced(written: readonly LogAppendResult[]): MaybePromise<AppendResult[]> {
  const results = written.map(({ result }) => result)
  const syncs = written.flatMap(({ replica }, index) => {
    const log = replica?.log
    if (log === undefined || !syncsEachWrite(log) || isSynced(log)) return []
    return log.flush().catch((error: unknown) => {
      rethrowIfBroken(error)
      results[index] = failedAppend('KAFKA_STORAGE_ERROR')
    })
  })
  return syncs.length === 0 ? results : Promise.all(syncs).then(() => results)
}
