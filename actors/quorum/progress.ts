/**
 * Tracks how far each replica has fetched, and when. The leader needs this for the high watermark, for check
 * quorum, and to choose its preferred successors.
 *
 * Source: KIP-595.
 *
 * A fetch acknowledges that all records below its offset are durable on the replica (S4). Over NATS, a fetch that
 * arrives late does not lower the end offset that is recorded for the replica. Over TCP it can, as in Kafka. The
 * lower offset is harmless: it only delays a commit.
 */
import {
  includes,
  isSame,
  keyOf,
  majorityOf,
  unknownDirectory,
} from '../../machines/quorum/votes.ts'
import { invariant } from '../../util/invariant.ts'
import type { ReplicaKey, Voter } from './types.ts'

/** A process that has not fetched for this long, and for so many fetch timeouts, has ended. */
const SILENT_MS = 10_000
const SILENT_FETCH_TIMEOUTS = 5

export type ObservedFetch = {
  replica: ReplicaKey
  /**
   * Identifies the replica's process. Undefined over TCP. A connection cannot serve as the id,
   * because one process opens many connections.
   */
  incarnationId: string | undefined
  /** The fetch offset; undefined for a replica that downloads a snapshot. */
  offset: number | undefined
  /** The fetch position lies on the leader's log, so the replica has all records below it. */
  isValid: boolean
  leaderEndOffset: number
  /**
   * The time of the fetch. `nowMs` is monotonic. `wallMs` is the wall clock time, for
   * DescribeQuorum.
   */
  nowMs: number
  wallMs: number
}

/** The leader's view of one voter or observer in this epoch (Kafka's LeaderState.ReplicaState). */
export type ReplicaState = {
  replica: ReplicaKey
  incarnationId: string | undefined
  /**
   * The replica has synced all records below this offset. The offset never decreases for a known
   * incarnation.
   */
  endOffset: number
  lastFetchMs: number
  lastFetchWallMs: number
  /** When the replica last had the leader's whole log, if that has happened in this epoch. */
  lastCaughtUp: Pick<ObservedFetch, 'nowMs' | 'wallMs'> | undefined
  /** The leader's log end offset at the replica's last fetch, for `lastCaughtUp`. */
  leaderEndAtFetch: number
}

export type ReplicaStates = {
  /**
   * Records a fetch.
   * @returns the replica's former end offset if it has lost records in a restart, otherwise undefined
   */
  fetched(seen: ObservedFetch): number | undefined
  /**
   * The high watermark: the end offset that a majority of the voters has reached. Undefined until
   * that includes a record of this epoch.
   */
  committed(voters: Voter[], durableEndOffset: number): number | undefined
  /** Check quorum: whether a majority of the voters has fetched since this last returned true. */
  majorityFetched(voters: Voter[]): boolean
  lastFetchMs(replica: ReplicaKey): number | undefined
  /**
   * A static voter has no directory id, so several replicas can match it. This returns the matching
   * replica that fetched last.
   */
  stateOf(replica: ReplicaKey): ReplicaState | undefined
  /** The other voters, the one with the longest log first. */
  successors(voters: Voter[]): ReplicaKey[]
  states(): ReplicaState[]
  /** Forgets observers that have not fetched since `before`. */
  forgetIdle(voters: Voter[], before: number): void
}

/**
 * Whether the replica still has all records that it has acknowledged. It may have lost some in a
 * restart.
 */
const isIntact = (
  last: ReplicaState | undefined,
  { incarnationId, offset }: ObservedFetch,
): boolean =>
  last === undefined ||
  (incarnationId !== undefined && last.incarnationId === incarnationId) ||
  offset === undefined ||
  offset >= last.endOffset

/**
 * Whether a replica's fetch counts for `voter`. A fetch before v17 has no directory id, so it
 * counts only for a static voter, which has none either (R12).
 */
const countsFor = (voter: ReplicaKey, { id, directoryId }: ReplicaKey): boolean =>
  id === voter.id && (directoryId === voter.directoryId || voter.directoryId === unknownDirectory)

/** The highest offset that `majority` of these replicas have reached. */
function reachedByMajority(endOffsets: number[], majority: number): number {
  const offset = endOffsets.sort((a, b) => b - a)[majority - 1]
  invariant(offset !== undefined, 'a majority is part of the voters', { majority })
  return offset
}

export function createReplicaStates(
  self: ReplicaKey,
  epochStartOffset: number,
  fetchTimeoutMs: number,
): ReplicaStates {
  const states = new Map<string, ReplicaState>()
  /** Incarnations that another process of their replica has replaced. */
  const retired = new Set<string>()
  const silentMs = Math.max(SILENT_MS, SILENT_FETCH_TIMEOUTS * fetchTimeoutMs)
  let fetchedReplicas: ReplicaKey[] = [self]

  const stateOf = (replica: ReplicaKey): ReplicaState | undefined =>
    states.get(keyOf(replica)) ??
    [...states.values()]
      .filter((state) => countsFor(replica, state.replica))
      .sort((a, b) => b.lastFetchMs - a.lastFetchMs)[0]

  /**
   * A replaced process is ignored, because its fetches may be older than a restart. It counts again once the other
   * process is silent, which happens if that was a second process with the same id (N6).
   */
  const isReplaced = (last: ReplicaState, { incarnationId, nowMs }: ObservedFetch): boolean =>
    incarnationId !== undefined &&
    incarnationId !== last.incarnationId &&
    retired.has(incarnationId) &&
    nowMs - last.lastFetchMs < silentMs

  const hasFetched = (voter: ReplicaKey): boolean =>
    fetchedReplicas.some((each) => countsFor(voter, each))

  const endOffsets = (voters: Voter[], ownEndOffset: number): number[] =>
    voters.map((voter) => (isSame(voter, self) ? ownEndOffset : (stateOf(voter)?.endOffset ?? 0)))

  /** Records of former epochs are committed only together with one of this epoch (R9; Raft §5.4.2, KIP-853). */
  const hasEntryOfThisEpoch = (endOffset: number): boolean => endOffset > epochStartOffset

  return {
    fetched(seen) {
      const { replica, incarnationId, offset, isValid, leaderEndOffset, nowMs, wallMs } = seen
      const last = states.get(keyOf(replica))
      if (last !== undefined && isReplaced(last, seen)) return undefined
      invariant(leaderEndOffset >= (last?.leaderEndAtFetch ?? 0), "R6: a leader's log only grows")
      const former = incarnationId === undefined ? undefined : last?.incarnationId
      if (former !== undefined && former !== incarnationId) retired.add(former)
      // If the replica has lost records in a restart, forget what it had acknowledged before.
      const before = isIntact(last, seen) ? last : undefined
      const acknowledged = isValid && offset !== undefined ? offset : 0
      const caughtUpNow = acknowledged >= leaderEndOffset
      const caughtUpThen = before !== undefined && acknowledged >= before.leaderEndAtFetch
      states.set(keyOf(replica), {
        replica,
        incarnationId,
        endOffset: Math.max(acknowledged, before?.endOffset ?? 0),
        lastFetchMs: nowMs,
        lastFetchWallMs: wallMs,
        lastCaughtUp: caughtUpNow
          ? { nowMs, wallMs }
          : caughtUpThen
            ? { nowMs: before.lastFetchMs, wallMs: before.lastFetchWallMs }
            : before?.lastCaughtUp,
        leaderEndAtFetch: leaderEndOffset,
      })
      if (!hasFetched(replica)) fetchedReplicas.push(replica)
      return before === last || former === undefined ? undefined : last?.endOffset
    },
    committed(voters, durableEndOffset) {
      if (voters.length === 0) return undefined
      const ends = endOffsets(voters, durableEndOffset)
      const offset = reachedByMajority(ends, majorityOf(voters))
      return hasEntryOfThisEpoch(offset) ? offset : undefined
    },
    majorityFetched(voters) {
      const count = voters.filter(hasFetched).length
      // `count` includes the leader only if it is a voter. Otherwise the others must form the
      // majority.
      if (count < majorityOf(voters)) return false
      fetchedReplicas = [self]
      return true
    },
    lastFetchMs: (replica) => stateOf(replica)?.lastFetchMs,
    stateOf,
    successors: (voters) =>
      voters
        .filter((voter) => !isSame(voter, self))
        .map(({ id, directoryId }) => ({ id, directoryId }))
        .sort((a, b) => (stateOf(b)?.endOffset ?? 0) - (stateOf(a)?.endOffset ?? 0)),
    states: () => [...states.values()],
    forgetIdle(voters, before) {
      for (const [key, { replica, lastFetchMs }] of states) {
        if (lastFetchMs < before && !includes(voters, replica)) states.delete(key)
      }
    },
  }
}
