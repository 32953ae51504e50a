/**
 * Advances the high watermark of partitions that this broker leads, and completes each delayed produce
 * that waited for it, in the same turn of the event loop. `acks=all` is therefore acknowledged only for
 * replicated records (P3, O5).
 *
 * Source: Kafka's Partition (maybeIncrementLeaderHW); KIP-497, 966.
 */
import { invariant } from '../../../util/invariant.ts'
import type { Config } from '../../config/config.ts'
import { isOutrun } from '../../overload/fast-followers.ts'
import type { Log } from '../../ports/partition-log.ts'
import {
  type Follower,
  hasOnlineLogDir,
  isFollowerCaughtUp,
  isIsrEligible,
  staysOutOfIsr,
} from '../state/isr.ts'
import type { PortsOf } from '../state/ports.ts'
import {
  countedEnd,
  hasDueWaiter,
  hasMinIsr,
  isSynced,
  leaderLog,
  type Replica,
} from '../state/replica.ts'
import { wakeConsumerFetches } from '../state/wake-fetches.ts'
import { highWatermark } from './compute-high-watermark.ts'
import type { LeaderSyncs } from './leader-syncs.ts'

type Ports = PortsOf<'clock' | 'config' | 'image' | 'progress'>

export const lagMsMax = (config: Config): number => config.int('replica.lag.time.max.ms')

export function createHighWatermarkAdvancer(ports: Ports, syncs: LeaderSyncs) {
  const { clock, config, image, progress } = ports
  const completing: Replica[] = []

  /**
   * The followers that the high watermark waits for: the maximal ISR, and caught-up replicas that are
   * about to be proposed (P1, P8; KIP-497, 966).
   */
  function counted(replica: Replica, own: Log): readonly Follower[] {
    const { followers, maximalIsr } = replica
    if (maximalIsr.length > followers.length) return followers
    const end = own.endOffset()
    const now = clock.monotonic()
    return followers.filter(
      (follower) => maximalIsr.includes(follower.id) || isAboutToJoin(replica, follower, end, now),
    )
  }

  /**
   * Whether this follower is outside the ISR, but will join it soon, so that the high watermark waits for it.
   * Samsa waits for a lagging follower only if the follower cannot catch up otherwise, because producers write
   * too fast. Kafka has no such condition.
   */
  function isAboutToJoin(replica: Replica, follower: Follower, end: number, now: number) {
    return (
      (follower.keepsUp || isOutrun(follower, now)) &&
      !staysOutOfIsr(follower, now) &&
      isIsrEligible(follower, image().brokers().get(follower.id)) &&
      hasOnlineLogDir(image(), replica, follower) &&
      isFollowerCaughtUp(follower, end, now, lagMsMax(config))
    )
  }

  /** Advances the high watermark as far as all counted replicas allow, if the ISR has min.insync.replicas. */
  function advance(replica: Replica): void {
    const own = leaderLog(replica)
    if (own === undefined || !hasMinIsr(replica)) return
    if (!isSynced(own)) syncs.begin(replica, own)
    const from = replica.highWatermark
    const to = highWatermark(countedEnd(own), counted(replica, own), from)
    invariant(to <= own.endOffset(), 'P15: the high watermark is within the log')
    if (!raise(replica, to)) return
    if (progress.hasListeners) progress.report({ step: 'committed', replica, from, to })
    completeWaiters(replica)
    wakeConsumerFetches(replica)
  }

  /**
   * A waiter's callback can append, and thereby call this function again. That inner call returns at once, so
   * that the waiters complete in the order of their offsets.
   */
  function completeWaiters(replica: Replica): void {
    if (!hasDueWaiter(replica) || completing.includes(replica)) return
    completing.push(replica)
    try {
      while (hasDueWaiter(replica)) {
        const waiter = replica.commitWaiters.shift()
        if (waiter?.gone === false) waiter.done(true)
      }
    } finally {
      completing.pop()
    }
  }

  return advance
}

/** @returns whether the high watermark has moved */
function raise(replica: Replica, next: number): boolean {
  if (next === replica.highWatermark) return false
  invariant(next > replica.highWatermark, 'P5: the high watermark never goes back', { next })
  replica.highWatermark = next
  replica.isHighWatermarkInDoubt = false
  return true
}
