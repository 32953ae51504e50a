/**
 * The delayed fetch (Kafka's DelayedFetch): a fetch that waits for `minBytes`, for the disk or for its timeout.
 *
 * There is no central purgatory. A fetch waits in its session, whose entries watch their replicas, and
 * `state/wake-fetches.ts` calls `tryComplete`. It completes in the turn of the event loop in which the records
 * become readable, unless a busy leader gathers more of them (`overload/gathering.ts`).
 */

import { type FetchWaitEvent, fetchWait } from '../../../machines/fetch-wait.ts'
import type { ErrorName } from '../../../transport/protocol/errors.ts'
import { invariant } from '../../../util/invariant.ts'
import { plainTransitionTable } from '../../hosting/table.ts'
import { isGathered, shouldGather } from '../../overload/gathering.ts'
import type { DelayedFetch, FetchEntry, FetchSession } from '../state/replica.ts'
import { isCold, isFollowerSyncing, prefetchResponse } from './cold-reads.ts'
import { passDirectly } from './direct-fetch.ts'
import { isHeldBack } from './read-partition.ts'
import {
  currentPosition,
  type FetchOptions,
  type FetchPorts,
  type FetchResult,
  readResponse,
} from './read-response.ts'

/**
 * A fetch that has no response yet. `isEnough` recounts the available bytes of the `changed` entries,
 * and returns whether all entries together now reach `minBytes`.
 */
export type OpenFetch = {
  session: FetchSession
  options: FetchOptions
  isFull: boolean
  errors: Map<FetchEntry, ErrorName>
  /**
   * The number of `errors` that are for unknown or forbidden partitions. These errors do not end the
   * wait.
   */
  rejected: number
  isEnough(changed: Iterable<FetchEntry>): boolean
}

type WaitEvent = FetchWaitEvent['type']
const waitTable = plainTransitionTable(fetchWait)

const amountOf = (
  { errors, rejected, isEnough }: OpenFetch,
  { state }: DelayedFetch,
  changed: Iterable<FetchEntry>,
): WaitEvent =>
  state === 'overdue' || errors.size > rejected || isEnough(changed) ? 'enough' : 'tooLittle'

/** Delays a fetch until its chart (`machines/fetch-wait.ts`) decides to respond. */
export function delayFetch(
  ports: FetchPorts,
  fetch: OpenFetch,
  waitMs: number,
  first: WaitEvent,
): Promise<FetchResult> {
  const { clock, sessions, order } = ports
  const { session, options, isFull, errors } = fetch
  invariant(session.delayed === undefined, 'a session has at most one delayed fetch')
  return new Promise((resolve, reject) => {
    let stopWatching: (() => void) | undefined
    const finish = () => {
      clock.clearTimeout(timer)
      stopWatching?.()
      invariant(session.delayed === delayed, 'a delayed fetch completes once')
      session.delayed = undefined
      if (delayed.state === 'abandoned') return resolve({ sessionId: session.id, partitions: [] })
      try {
        resolve(readResponse(ports, session, options, isFull, errors))
      } catch (error) {
        reject(error)
      }
    }
    /** @returns whether the state has changed */
    const send = (event: WaitEvent): boolean => {
      const from = delayed.state
      if (from === 'completed' || from === 'abandoned') return false
      const to = waitTable(from, event)
      if (to === from) return false
      delayed.state = to
      if (to === 'completed' || to === 'abandoned') finish()
      else if (to === 'gathered') delayed.tryComplete(session.dirty)
      else if (to === 'gathering') order?.respondLater(() => send('turn'))
      return true
    }
    const delayed: DelayedFetch = {
      state: 'arrived',
      tryComplete: (changed, isUrgent) => {
        if (isUrgent && send('partitionChanged')) return
        if (delayed.state === 'gathering' || awaitsDisk(ports, fetch, changed)) return
        const amount = amountOf(fetch, delayed, changed)
        const isThin =
          amount === 'enough' &&
          delayed.state === 'waiting' &&
          !isUrgent &&
          shouldGather(order, session, options.maxBytes)
        send(isThin ? 'thin' : amount)
      },
      prefetched: () => {
        if (!send(amountOf(fetch, delayed, session.dirty)))
          prefetchIfCold(ports, session, session.dirty, options)
      },
      passDirectly: (entry, grown) =>
        !isGathered(order, grown) && passDirectly(ports, entry, options, errors),
      giveUp: () => send('givenUp'),
    }
    const timer = clock.setTimeout(() => {
      send('timeUp')
      delayed.tryComplete(session.dirty)
    }, waitMs)
    session.delayed = delayed
    send(first)
    stopWatching = options.disconnectSignal?.onDisconnect(() => {
      delayed.giveUp()
      // The client has disconnected. Close the session if it exists only for this request. Keep a
      // cached session, because the client can reconnect and use it again.
      sessions.release(session, isFull)
    })
  })
}

export function awaitsDisk(
  ports: FetchPorts,
  fetch: OpenFetch,
  changed: Iterable<FetchEntry>,
): boolean {
  const { session, options, isFull, isEnough } = fetch
  prefetchIfCold(ports, session, changed, options)
  if (!session.isPrefetching) return false
  if (session.replicaId < 0 || session.id === 0) return true
  // A follower's fetch does not wait for the prefetch, because producers wait for the replication of
  // its other partitions. A later response carries the cold partitions. The exception is a fetch with
  // `maxWaitMs` 0 that is a full fetch, or has too few other records.
  return options.maxWaitMs <= 0 && (isFull || !isEnough(changed)) && !isFollowerSyncing(session)
}

function prefetchIfCold(
  ports: FetchPorts,
  session: FetchSession,
  changed: Iterable<FetchEntry>,
  options: FetchOptions,
): void {
  if (session.isPrefetching) return
  let isAnyCold = false
  for (const entry of changed) {
    // Called for its side effect: it looks up the replica of a new entry.
    if (entry.replica?.removed !== false) currentPosition(ports, entry, options)
    isAnyCold ||=
      isCold(entry) && session.dirty.has(entry) && logToRead(ports, entry, options) !== undefined
  }
  if (!isAnyCold) return
  const logOf = (entry: FetchEntry) => logToRead(ports, entry, options)
  prefetchResponse(ports, session, options.maxBytes, logOf).catch(ports.halt)
}

function logToRead(ports: FetchPorts, entry: FetchEntry, options: FetchOptions) {
  // If the session was closed meanwhile, the entry has no replica. Return early, because
  // `currentPosition` would make the entry watch its replica again.
  if (entry.replica?.removed !== false || ports.isStopped()) return undefined
  const position = currentPosition(ports, entry, options)
  if (position.kind !== 'readable' || position.upTo <= entry.fetchOffset) return undefined
  if (position.log.areReadsHanging?.()) return undefined
  return isHeldBack(ports.throttle, entry, position.replica) ? undefined : position.log
}
