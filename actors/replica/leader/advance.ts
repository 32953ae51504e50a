/**
 * Moves the high watermark of partitions that this broker leads, and completes the requests that
 * waited for it in the same turn. So `acks=all` is acknowledged only for replicated records (P3, O5).
 *
 * Source: Kafka's Partition (maybeIncrementLeaderHW); KIP-497, 966.
 */
import { invariant } from '../../common/invariant.ts'
import type { Config } from '../../config/config.ts'
import type { Log } from '../../ports/partition-log.ts'
import { type Follower, isCaughtUp, isEligible, isStored } from '../state/isr.ts'
import {
  countedEnd,
  hasDueWaiter,
  hasMinIsr,
  isSynced,
  leaderLog,
  type Partition,
} from '../state/partition.ts'
import type { PortsOf } from '../state/ports.ts'
import { wakeConsumerFetches } from '../state/wake-fetches.ts'
import { highWatermark } from './high-watermark.ts'

type Ports = PortsOf<'clock' | 'config' | 'image' | 'halt' | 'progress'>

export const lagMsMax = (config: Config): number => config.int('replica.lag.time.max.ms')

export function createAdvance({ clock, config, image, halt, progress }: Ports) {
  const syncing = new Set<Partition>()
  const completing: Partition[] = []

  /** The maximal ISR, and caught-up replicas that are about to be proposed (P1, P8; KIP-497, 966). */
  function counted(partition: Partition, own: Log): readonly Follower[] {
    const { followers, maximalIsr } = partition
    if (maximalIsr.length > followers.length) return followers
    const end = own.endOffset()
    const now = clock.monotonic()
    return followers.filter(
      (follower) =>
        maximalIsr.includes(follower.id) || isAboutToJoin(partition, follower, end, now),
    )
  }

  function isAboutToJoin(partition: Partition, follower: Follower, end: number, now: number) {
    return (
      isEligible(follower, image().brokers().get(follower.id)) &&
      isStored(image(), partition, follower) &&
      isCaughtUp(follower, end, now, lagMsMax(config))
    )
  }

  /** Moves the high watermark as far as all counted replicas allow. */
  function advance(partition: Partition): void {
    const own = leaderLog(partition)
    if (own === undefined || !hasMinIsr(partition)) return
    if (!isSynced(own)) syncOwn(partition, own)
    const from = partition.highWatermark
    const to = highWatermark(countedEnd(own), counted(partition, own), from)
    if (!raise(partition, to)) return
    if (progress.hasListeners) progress.report({ step: 'committed', partition, from, to })
    completeWaiters(partition)
    wakeConsumerFetches(partition)
  }

  /**
   * A callback may append, and its records may be committed at once. So the other waiters stay in the list
   * until it is their turn, and only the outermost call completes them.
   */
  function completeWaiters(partition: Partition): void {
    if (!hasDueWaiter(partition) || completing.includes(partition)) return
    completing.push(partition)
    try {
      while (hasDueWaiter(partition)) {
        const waiter = partition.commitWaiters.shift()
        if (waiter?.gone === false) waiter.done(true)
      }
    } finally {
      completing.pop()
    }
  }

  /** Records that are appended meanwhile share the next sync. */
  function syncOwn(partition: Partition, own: Log): void {
    if (syncing.has(partition)) return
    syncing.add(partition)
    own.flush().then(
      () => {
        syncing.delete(partition)
        try {
          advance(partition)
        } catch (why) {
          halt(why)
        }
      },
      // The directory's own listener reports its failure.
      () => syncing.delete(partition),
    )
  }

  return advance
}

/** @returns whether the high watermark has moved */
function raise(partition: Partition, next: number): boolean {
  if (next === partition.highWatermark) return false
  invariant(next > partition.highWatermark, 'P5: the high watermark never goes back', { next })
  partition.highWatermark = next
  partition.isHighWatermarkInDoubt = false
  return true
}
