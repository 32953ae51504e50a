/** Answers ReadReplicas: offers this broker's records to a replica that starts and may lack them (P27). */
import type { Request, Response } from '../../../transport/protocol/api.ts'
import { refuse } from '../../../transport/protocol/errors.ts'
import { ReadReplicas } from '../../../transport/schemas/read-replicas.ts'
import type { Log } from '../../ports/partition-log.ts'
import { beganAnewAfter, empty, endOfEpoch, readRecords } from '../reading/read.ts'
import { assignedTo } from '../state/assignments.ts'
import { checkSize, type TopicIdPartition } from '../state/partition-map.ts'
import type { PortsOf } from '../state/ports.ts'

type Ports = PortsOf<'nodeId' | 'image' | 'link' | 'store' | 'table' | 'isStopped'>

type End = { endOffset: number; lastEpoch: number }
export type Asking = End & { latestEpoch: number; leaderEpoch: number; isEmptied: boolean }
export type AskedTopic = Request<typeof ReadReplicas>['topics'][number]
export type Longer = Response<typeof ReadReplicas>['logs'][number]

export const NO_LOG: Asking = {
  endOffset: 0,
  lastEpoch: -1,
  latestEpoch: -1,
  leaderEpoch: -1,
  isEmptied: false,
}
export const PARTITIONS_MAX = 2_000
export const BYTES_MAX = 1024 * 1024

/** A log with a hole counts as empty: it needs the whole log of another replica, and serves none. */
export const endOf = (own: Log | undefined): End => {
  const endOffset = own === undefined || own.hasHole ? 0 : own.endOffset()
  return { endOffset, lastEpoch: own?.epochAt(endOffset - 1) ?? -1 }
}

/** Two logs with a record of the same epoch at the same offset are equal up to it (KIP-101). */
function continues(own: Log, other: Asking, isDeleted: boolean): boolean {
  const { endOffset, lastEpoch } = other
  if (endOf(own).endOffset <= endOffset) return false
  // A log that has begun anew has nothing to compare, and nothing to lose.
  if (endOffset === 0 || (other.isEmptied && lastEpoch < 0)) return true
  if (endOffset < own.startOffset()) return isDeleted
  if (lastEpoch < 0 || beganAnewAfter(own, lastEpoch)) return false
  // A log that was copied after a compaction does not know where its epochs began.
  const known = endOfEpoch(own, lastEpoch)
  return known.epoch === lastEpoch && known.endOffset >= endOffset
}

/**
 * The other log has only deleted or compacted records, unless an unclean election has let it go on
 * from there.
 */
function hasOnlyDeleted(own: Log, { endOffset, lastEpoch }: End): boolean {
  const start = own.startOffset()
  if (endOf(own).endOffset <= endOffset) return false
  if (endOffset > start) {
    const endsInFirstGap = own.epochAt(endOffset - 1) === undefined
    return lastEpoch >= 0 && endsInFirstGap && beganAnewAfter(own, lastEpoch)
  }
  return lastEpoch <= (own.epochAt(start) ?? own.latestEpoch() ?? -1)
}

/**
 * Whether this log proves that the end of the other one is outdated. A later epoch alone does not: a
 * still later leader may have committed that end, without a record of its own. So the later record must
 * be committed, or come from the last leader. `latestEpoch` shows an unclean election of the other log.
 */
function replaces(own: Log, highWatermark: number, other: Asking): boolean {
  if (own.hasHole || other.lastEpoch < 0 || other.leaderEpoch < 0) return false
  const { lastEpoch } = endOf(own)
  // The epoch has risen once more when the partition lost its leader.
  const isOfLastLeader = lastEpoch >= other.leaderEpoch - 1
  return (isOfLastLeader ? lastEpoch : (own.epochAt(highWatermark - 1) ?? -1)) > other.latestEpoch
}

/** Answers from the logs alone, since this broker may be starting, too. */
export function serveReplicas(ports: Ports): void {
  ports.link.serve(ReadReplicas, [0, 0], ({ maxBytes, topics }) => {
    const lists = topics.flatMap((each) => [each, { partitions: each.empty }])
    checkSize(lists, maxBytes > 0 ? 1 : PARTITIONS_MAX)
    if (ports.isStopped()) refuse('BROKER_NOT_AVAILABLE', 'the broker has stopped')
    const logs: Longer[] = []
    const offline: TopicIdPartition[] = []
    const hasOffline = ports.store.hasOfflineDirectory()
    const lostStarts = new Set(ports.store.lostStarts().map(({ log }) => log))
    function compare({ topic, topicId }: AskedTopic, partition: number, other: Asking) {
      if (hasOffline && mayBeOffline(ports, { topicId, partition }))
        offline.push({ topicId, partition })
      const own = ports.store.get({ topic, partition })
      if (own?.topicId !== topicId) return
      checkOffered(own, lostStarts)
      const committed =
        ports.table.find(own)?.highWatermark ?? ports.store.checkpointedHighWatermark(own)
      const offer = offerOf(own, committed, other, maxBytes)
      if (offer !== undefined) logs.push(offer)
    }
    for (const each of topics) {
      for (const other of each.partitions) compare(each, other.partition, other)
      for (const partition of each.empty) compare(each, partition, NO_LOG)
    }
    return { logs, offline }
  })
}

/** Until a broker has replayed its registration, it does not know the directory of a replica. */
function mayBeOffline({ nodeId, link, image, store }: Ports, of: TopicIdPartition): boolean {
  const isCaughtUp = image().brokers().get(nodeId)?.incarnationId === link.self.incarnationId
  const assigned = isCaughtUp ? assignedTo(nodeId, image(), of) : undefined
  if (assigned === undefined || store.get(assigned)?.isFuture) return true
  return store.mayBeOffline(assigned, of.topicId, assigned.directoryId)
}

/** The other replica would take the loss for the work of retention, and spread it as the leader (S22). */
function checkOffered(own: Log, lostStarts: ReadonlySet<Log>): void {
  if (lostStarts.has(own))
    refuse('BROKER_NOT_AVAILABLE', `${own.topic}-${own.partition} lacks its oldest segments`)
}

/** More records, or the offset from which the other log is outdated; undefined if there is neither. */
function offerOf(own: Log, highWatermark: number, other: Asking, maxBytes: number) {
  const isDeleted = hasOnlyDeleted(own, other)
  if (continues(own, other, isDeleted)) return longer(own, highWatermark, other, maxBytes)
  if (!isDeleted && !replaces(own, highWatermark, other)) return undefined
  const { epoch, endOffset } = endOfEpoch(own, other.lastEpoch)
  const divergingEnd = isDeleted ? Math.min(endOffset, own.startOffset()) : endOffset
  return { ...longer(own, highWatermark, other, 0), divergingEpoch: epoch, divergingEnd }
}

function longer(own: Log, highWatermark: number, other: End, maxBytes: number): Longer {
  const { topicId, partition } = own
  const startOffset = own.startOffset()
  const committedEnd = Math.min(highWatermark, own.endOffset())
  const from = Math.max(other.endOffset, startOffset)
  const bytes = Math.min(maxBytes, BYTES_MAX)
  const records = bytes > 0 ? readRecords(own, from, bytes, own.endOffset(), true).records : empty
  return {
    topicId,
    partition,
    ...endOf(own),
    startOffset,
    records,
    divergingEpoch: -1,
    divergingEnd: -1,
    committedEnd,
    committedEpoch: own.epochAt(committedEnd - 1) ?? -1,
  }
}
