/** The response of a broker about the partitions of a group that it leads, and about their readers. */

import type { Log } from '../../../../actors/ports/partition-log.ts'
import { replicaLastStableOffset } from '../../../../actors/replica/state/readable.ts'
import { leaderLog } from '../../../../actors/replica/state/replica.ts'
import {
  ACQUIRED,
  isFree,
  isLocked,
  offsetCount,
} from '../../../../actors/share-partition/in-flight.ts'
import type { SharePartition } from '../../../../actors/share-partition/types.ts'
import { nearestName } from '../../../../util/edit-distance.ts'
import type { MemberHistory } from '../../history/member-history.ts'
import { type PartitionSample, type StallTimes, timeStanding } from '../../history/stall-timer.ts'
import { type ShareFacts, topicPartitionKey } from '../../model/groups.ts'
import type { NodeParts } from '../../sources/node-parts.ts'
import type { GroupQueryHandler } from '../../sources/observed.ts'
import { fetchesOf } from './fetches.ts'
import { markerSkipper } from './unread.ts'

const LOCK_OWNERS_MAX = 10
const WATCHED_GROUPS_MAX = 256
const WATCHED_PARTITIONS_MAX = 50_000
const WATCH_MS = 5 * 60_000
const COMPARED_TOPICS_MAX = 5_000
const SIMILAR_MAX = 5

function shareFactsOf({ flight, settings, ports, resetTo }: SharePartition): ShareFacts {
  const { recordLocksMax, isolationLevel, deliveryCountLimit, lockDurationMs } = settings()
  const [first] = flight.batches
  const hasReturned = first !== undefined && first.deliveryCount > Number(first.state === ACQUIRED)
  const byMember = Map.groupBy(flight.batches.filter(isLocked), ({ memberId }) => memberId)
  const nowMs = ports.dataClock.monotonic()
  return {
    isReadCommitted: isolationLevel === 'read_committed',
    inFlight: flight.endOffset - flight.startOffset,
    inFlightMax: recordLocksMax,
    hasAvailable: flight.batches.some(isFree),
    returned: hasReturned
      ? { deliveries: first.deliveryCount, deliveriesMax: deliveryCountLimit }
      : null,
    lockMs: lockDurationMs,
    isAtFirstOffset: flight.endOffset === resetTo && settings().autoOffsetReset === 'latest',
    locks: [...byMember].slice(0, LOCK_OWNERS_MAX).map(([memberId, spans]) => ({
      memberId,
      records: spans.reduce((sum, span) => sum + offsetCount(span), 0),
      leftMs: Math.min(...spans.map(({ lockedUntilMs }) => lockedUntilMs)) - nowMs,
    })),
  }
}

const holderOf = (log: Log, lastStable: number): number | null =>
  log.producers().find((one) => one.currentTxnFirstOffset === lastStable)?.producerId ?? null

/** By node and group. The least recently queried group comes first. */
const watches = new WeakMap<MemberHistory, Map<string, StallTimes>>()

function watchOf({ journal, clock }: NodeParts, group: string): StallTimes {
  const all = watches.get(journal) ?? new Map<string, StallTimes>()
  watches.set(journal, all)
  const known = all.get(group)
  const watch = known !== undefined && clock.now() - (known.lookedAtMs ?? 0) < WATCH_MS ? known : {}
  all.delete(group)
  let partitions = 0
  for (const each of all.values()) partitions += each.partitions?.size ?? 0
  for (const [oldest, each] of all) {
    if (all.size < WATCHED_GROUPS_MAX && partitions < WATCHED_PARTITIONS_MAX) break
    partitions -= each.partitions?.size ?? 0
    all.delete(oldest)
  }
  all.set(group, watch)
  return watch
}

export const groupReading: GroupQueryHandler<'groupReading'> = (parts, input) => {
  const host = parts.broker?.host
  const skipMarkers = markerSkipper()
  const looks = input.partitions.flatMap(({ topic, partition, committed }): PartitionSample[] => {
    const replica = host?.replicas.peekByName({ topic, partition })
    const log = replica && leaderLog(replica)
    if (replica === undefined || log === undefined) return []
    const { highWatermark, minIsr } = replica
    const [logStart, logEnd, lastStable] = [
      log.startOffset(),
      log.endOffset(),
      replicaLastStableOffset(replica),
    ]
    const found = host?.shares.peek(input.group, replica)
    const share = found?.actor.getSnapshot().hasTag('delivers') ? found : undefined
    const from = share ? Math.max(logStart, share.flight.startOffset) : (committed ?? logStart)
    return [
      {
        topic,
        partition,
        logStart,
        lastStable,
        highWatermark,
        logEnd,
        minIsr,
        isr: [...replica.context.isr],
        next: skipMarkers(log, from, lastStable),
        heldBy: lastStable < highWatermark ? holderOf(log, lastStable) : null,
        share: share ? shareFactsOf(share) : null,
      },
    ]
  })
  const partitions = timeStanding(watchOf(parts, input.group), looks, {
    phase: input.phase,
    nowMs: parts.clock.now(),
    uncommitted: new Set(
      input.partitions.filter((one) => one.committed === null).map(topicPartitionKey),
    ),
  })
  return { partitions, ...fetchesOf(parts, input) }
}

const withoutDigits = (name: string): string => name.replace(/\d/g, '')

/** Names that differ only in their numbers, such as `orders-v1` and `orders-v2`, are no typing errors. */
export const similarTopics: GroupQueryHandler<'similarTopics'> = ({ broker, loader }, input) => {
  const names: string[] = []
  for (const { name } of loader.image().topics()) if (names.push(name) >= COMPARED_TOPICS_MAX) break
  function hasRecords(topic: string): boolean {
    const partitions = loader.image().topicByName(topic)?.partitionCount() ?? 0
    for (let partition = 0; partition < partitions; partition++)
      if (broker?.host.replicas.peekByName({ topic, partition })?.highWatermark) return true
    return false
  }
  return input.topics.slice(0, SIMILAR_MAX).flatMap((topic): [string, string][] => {
    const most = topic.length > 5 ? 2 : 1
    const others = names.filter(
      (name) =>
        Math.abs(name.length - topic.length) <= most &&
        withoutDigits(name) !== withoutDigits(topic) &&
        hasRecords(name),
    )
    const similar = nearestName(topic, others, most)
    return similar === undefined ? [] : [[topic, similar]]
  })
}
