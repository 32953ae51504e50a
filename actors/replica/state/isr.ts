/**
 * Tracks the fetches of followers, and decides which followers leave or join the ISR.
 *
 * Source: Kafka's Replica and Partition; KIP-497; KIP-841 (a fenced or stopping broker may not join); KIP-903 (a
 * follower may join only if it fetches with its registered broker epoch).
 */
import { invariant } from '../../../util/invariant.ts'
import { directoryOn, isOnlineDirectory } from '../../metadata/directory-ids.ts'
import type { BrokerState, MetadataImage } from '../../metadata/image.ts'
import { type FollowerPace, hasReachedGoalSince } from '../../overload/fast-followers.ts'
import { partitionInImage } from './assignments.ts'
import type { TopicIdPartition } from './partition-map.ts'

/**
 * The leader's view of one follower in the current leader epoch (Kafka's Replica). Times are monotonic ms.
 *
 * - Until its first fetch, the offsets, `brokerEpoch` and `lastFetchMs` are -1.
 * - `syncedOffset` <= `logEndOffset` <= `lastFetchLeaderEnd` <= the leader's log end offset.
 * - `lastCaughtUpMs` never decreases. `logEndOffset` may, after the follower has truncated.
 */
export type Follower = FollowerPace & {
  readonly id: number
  /** The fetch offset of its last fetch: it has all records before it. */
  logEndOffset: number
  /** The records before it count for the high watermark. It is below `logEndOffset` while the follower syncs. */
  syncedOffset: number
  /** Its last fetch said that the pending sync waits for a slow disk. */
  isSyncSlow: boolean
  /** When that was last true. */
  slowAtMs: number
  logStartOffset: number
  /** The broker epoch of its last fetch; -1 if its fetches have none (KIP-903). */
  brokerEpoch: number
  lastFetchMs: number
  /** The leader's log end offset at `lastFetchMs`. */
  lastFetchLeaderEnd: number
  /** The last time at which it had the leader's whole log. `replica.lag.time.max.ms` counts from here. */
  lastCaughtUpMs: number
  /** Its last fetch reached the log end that the leader had at the previous fetch. */
  keepsUp: boolean
  /**
   * The follower's fetch session. A fetch in it that omits this partition counts as a fetch at the
   * same offset as before.
   */
  session: { lastFetchMs: number } | undefined
}

/**
 * An ISR member starts as caught up, so it has `replica.lag.time.max.ms` to fetch from the new
 * leader. Other followers must catch up first.
 */
export const newFollower = (id: number, inIsr: boolean, nowMs: number): Follower => ({
  id,
  logEndOffset: -1,
  syncedOffset: -1,
  isSyncSlow: false,
  slowAtMs: Number.NEGATIVE_INFINITY,
  logStartOffset: -1,
  brokerEpoch: -1,
  lastFetchMs: -1,
  lastFetchLeaderEnd: -1,
  lastCaughtUpMs: inIsr ? nowMs : Number.NEGATIVE_INFINITY,
  keepsUp: false,
  goal: undefined,
  reachedGoalMs: undefined,
  sessionBytes: 0,
  fastUntilMs: 0,
  session: undefined,
})

/** A disk that stays slow would otherwise rejoin the ISR in each pause between writes, and delay the next one. */
const STAYS_OUT_MS = 30_000

export const staysOutOfIsr = ({ slowAtMs }: Pick<Follower, 'slowAtMs'>, nowMs: number): boolean =>
  nowMs - slowAtMs < STAYS_OUT_MS

/** Records a follower's fetch. The fetch offset must be within the leader's log. */
export function updateFetchState(
  follower: Follower,
  fetch: { offset: number; syncedOffset?: number; logStartOffset: number; brokerEpoch: number },
  leaderEnd: number,
  nowMs: number,
): void {
  invariant(fetch.offset >= 0, 'P15: a fetch that counts has an offset in the log')
  invariant(leaderEnd >= follower.lastFetchLeaderEnd, "a leader's log never shrinks")
  follower.keepsUp = fetch.offset >= follower.lastFetchLeaderEnd
  if (fetch.offset >= leaderEnd) follower.lastCaughtUpMs = nowMs
  else if (follower.keepsUp && follower.lastFetchMs >= 0) {
    follower.lastCaughtUpMs = Math.max(follower.lastCaughtUpMs, follower.lastFetchMs)
  }
  follower.logEndOffset = fetch.offset
  follower.syncedOffset = Math.min(fetch.offset, fetch.syncedOffset ?? fetch.offset)
  follower.logStartOffset = fetch.logStartOffset
  follower.brokerEpoch = fetch.brokerEpoch
  follower.lastFetchMs = nowMs
  follower.lastFetchLeaderEnd = leaderEnd
}

/**
 * Call this before the log grows. If the follower is at the log end, it counts as caught up at the
 * last fetch of its session, even if that fetch omitted this partition.
 */
export function updateBeforeAppend(follower: Follower, endBefore: number): void {
  invariant(follower.logEndOffset <= endBefore, 'P15: no follower is ahead of its leader')
  if (follower.logEndOffset !== endBefore || follower.session === undefined) return
  follower.lastCaughtUpMs = Math.max(follower.lastCaughtUpMs, follower.session.lastFetchMs)
  follower.lastFetchMs = Math.max(follower.lastFetchMs, follower.session.lastFetchMs)
}

export const isFollowerCaughtUp = (
  { logEndOffset, lastCaughtUpMs }: Follower,
  leaderEnd: number,
  nowMs: number,
  lagMsMax: number,
): boolean => logEndOffset === leaderEnd || nowMs - lastCaughtUpMs <= lagMsMax

/**
 * Whether the follower may be in the ISR: its broker is neither fenced nor stopping, and has
 * fetched with its current broker epoch.
 */
export const isIsrEligible = (follower: Follower, broker: BrokerState | undefined): boolean =>
  broker !== undefined &&
  !broker.fenced &&
  !broker.inControlledShutdown &&
  follower.logEndOffset >= 0 &&
  (follower.brokerEpoch === -1 || follower.brokerEpoch === broker.epoch)

/**
 * Whether the follower's log directory is online. Otherwise the controller would not let the
 * follower join the ISR (KIP-858).
 */
export function hasOnlineLogDir(
  image: MetadataImage,
  of: TopicIdPartition,
  { id }: Follower,
): boolean {
  const state = partitionInImage(image, of)
  const directory = state && directoryOn(state, id)
  if (directory === undefined) return true
  return isOnlineDirectory(directory, image.brokers().get(id)?.logDirs ?? [])
}

export type IsrView = {
  followers: readonly Follower[]
  isr: readonly number[]
  leaderEnd: number
  epochStart: number
  highWatermark: number
}

type Brokers = ReadonlyMap<number, BrokerState>

/** The follower has reached the high watermark and the start of this leader epoch (P10). */
const hasReachedCommitted = ({ syncedOffset }: Follower, view: IsrView): boolean =>
  syncedOffset >= view.highWatermark && syncedOffset >= view.epochStart

/** The replicas outside the ISR that may join it. */
export const isrCandidates = (view: IsrView, brokers: Brokers): Follower[] =>
  view.followers.filter(
    (follower) =>
      !view.isr.includes(follower.id) &&
      hasReachedCommitted(follower, view) &&
      isIsrEligible(follower, brokers.get(follower.id)),
  )

/**
 * The ISR members that have not had the leader's whole log for longer than `replica.lag.time.max.ms`. Fast followers
 * are exempt under the rules in `overload/fast-followers.ts`.
 */
export const outOfSyncReplicas = (view: IsrView, nowMs: number, lagMsMax: number): number[] =>
  view.followers
    .filter(
      (follower) =>
        view.isr.includes(follower.id) &&
        !isFollowerCaughtUp(follower, view.leaderEnd, nowMs, lagMsMax) &&
        !hasReachedGoalSince(follower, nowMs - lagMsMax),
    )
    .map(({ id }) => id)
