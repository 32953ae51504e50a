/**
 * Truncates the records of a follower that its leader does not have (P4, O7), without losing the last copy of
 * committed records (P6).
 *
 * Source: KIP-101, 320 and 595 (truncation by leader epoch), Kafka's ReplicaFetcherThread.
 */

import { ListOffsets } from '../../../transport/messages/02-list-offsets.ts'
import { errorName, KafkaError } from '../../../transport/protocol/errors.ts'
import { EARLIEST, LATEST } from '../../../transport/protocol/timestamps.ts'
import { InvariantError, invariant } from '../../../util/invariant.ts'
import { sleep } from '../../../util/timers.ts'
import type { Logger } from '../../ports/logger.ts'
import { type Log, StorageError } from '../../ports/partition-log.ts'
import { type Divergence, endOfEpoch } from '../fetch/read-checks.ts'
import { orOffline } from '../state/assignments.ts'
import type { PortsOf } from '../state/ports.ts'
import { type Replica, truncateReplica } from '../state/replica.ts'
import { wakeAllFetches } from '../state/wake-fetches.ts'
import type { FetchedData, PartitionResult } from './fetch-response.ts'
import type { FetcherSettings } from './replica-fetcher.ts'

export type DivergencePorts = { settings: FetcherSettings; startFetching(replica: Replica): void }

type Ports = PortsOf<'nodeId' | 'link' | 'clock' | 'log' | 'send' | 'isStopped' | 'halt'> &
  DivergencePorts

const LIST_OFFSETS_VERSION = 9

export function truncateOnDivergence(
  ports: Ports,
  replica: Replica,
  own: Log,
  data: FetchedData,
  isPrefetched = false,
): PartitionResult {
  invariant(replica.context.leader !== ports.nodeId, 'P2: a leader never truncates its log')
  const offset = commonEnd(own, data.divergingEpoch)
  if (keepsCommitted(ports, replica, offset)) return 'gone'
  const still = stillFollows(ports, replica)
  function goOnAfter(waiting: Promise<void>, goOn: () => PartitionResult): PartitionResult {
    waiting
      .then(() => still() && goOn())
      .catch((cause: unknown) => {
        // The failure listener of the log directory reports the error.
        if (!(cause instanceof StorageError)) ports.halt(cause)
      })
    return 'gone'
  }
  const reading = isPrefetched ? undefined : own.prefetchTruncation?.(offset, still)
  // Repeat the checks after the prefetch, because the ISR may change meanwhile.
  if (reading)
    return goOnAfter(reading, () => truncateOnDivergence(ports, replica, own, data, true))
  if (!losesCommitted(replica, own, offset)) return truncateToLeader(ports, replica, own, data)
  return goOnAfter(own.saveTail(offset, still), () => truncateToLeader(ports, replica, own, data))
}

/** Returns a function that checks whether the replica is still a follower in the current leader epoch. */
function stillFollows({ isStopped }: Ports, replica: Replica): () => boolean {
  const { leaderEpoch } = replica.context
  return () =>
    !isStopped() &&
    !replica.removed &&
    replica.role === 'follower' &&
    replica.context.leaderEpoch === leaderEpoch
}

function truncateToLeader(
  ports: Ports,
  replica: Replica,
  own: Log,
  data: FetchedData,
): PartitionResult {
  const { log, send } = ports
  const end = own.endOffset()
  const epoch = own.latestEpoch()
  send(replica, { type: 'diverged', ...data.divergingEpoch })
  invariant(own.endOffset() <= end, 'a truncation never extends the log')
  if (liesBefore(own, data.logStartOffset)) truncateFully(log, replica, own, data.logStartOffset)
  const isCut = own.endOffset() !== end || own.latestEpoch() !== epoch
  return isCut ? 'nothingNew' : 'retry'
}

/**
 * Whether this log ends at or before the leader's log start. The follower then empties its log, and continues at the
 * leader's log start. An empty log must move its start, too. Otherwise it would assign old offsets again if it became
 * leader (P10).
 */
const liesBefore = (own: Log, leadersStart: number): boolean =>
  own.startOffset() < leadersStart && own.endOffset() <= leadersStart

/**
 * Keeps an ISR member from truncating committed records (P28). An unclean election could explain why the leader
 * lacks them, but it would have removed this replica from the ISR. So the leader has lost the records, and this log
 * may be their last copy.
 */
function keepsCommitted({ nodeId, log, send }: Ports, replica: Replica, commonEnd: number) {
  const { topic, highWatermark, context } = replica
  if (commonEnd >= highWatermark || !context.isr.includes(nodeId)) return false
  if (replica.isHighWatermarkInDoubt) return false
  log.error(
    { topic, partition: replica.partition, leader: context.leader, commonEnd, highWatermark },
    'the leader has lost committed records, so this replica keeps its log and stops fetching; stop the leader, and run an unclean election if no other replica is elected. To give up these records instead, restart this broker',
  )
  send(replica, { type: 'leaderLacksRecords' })
  return true
}

/** Handles OFFSET_OUT_OF_RANGE: this log ends after the leader's log end, or before its log start. */
export async function handleOffsetOutOfRange(
  ports: Ports,
  replica: Replica,
  own: Log,
): Promise<void> {
  const { clock, log, settings, halt } = ports
  const { leader } = replica.context
  const still = stillFollows(ports, replica)
  try {
    const end = await leaderOffset(ports, replica, LATEST)
    const start = await leaderOffset(ports, replica, EARLIEST)
    if (!still() || keepsCommitted(ports, replica, end)) return
    const reading = own.prefetchTruncation?.(end, still)
    if (reading) {
      await reading
      if (!still() || keepsCommitted(ports, replica, end)) return
    }
    if (losesCommitted(replica, own, end)) await own.saveTail(end, still)
    if (!still()) return
    if (end < own.endOffset()) truncateTo(log, replica, own, end)
    else if (start > own.endOffset()) truncateFully(log, replica, own, start)
  } catch (cause) {
    if (cause instanceof InvariantError) return halt(cause)
    if (cause instanceof StorageError) return
    log.info({ leader, err: cause }, 'the leader did not return its offsets; trying again')
    await sleep(clock, Math.min(1_000, settings.backoffMsMax))
  }
  if (still()) ports.startFetching(replica)
}

/**
 * Whether a truncation removes committed records. An election has then chosen a leader without
 * them, so this may be their last copy.
 */
const losesCommitted = ({ highWatermark }: Replica, own: Log, offset: number): boolean =>
  Math.max(offset, own.startOffset()) < highWatermark

/** @throws KafkaError or LinkError if the leader does not return the offset */
async function leaderOffset({ nodeId, link, settings }: Ports, of: Replica, timestamp: number) {
  const { leader, leaderEpoch: currentLeaderEpoch } = of.context
  const partitions = [{ partitionIndex: of.partition, currentLeaderEpoch, timestamp }]
  const topics = [{ name: of.topic, partitions }]
  const request = { replicaId: nodeId, isolationLevel: 0, topics, timeoutMs: 0 }
  const options = { timeoutMs: settings.timeoutMs, lane: 'bulk' } as const
  const response = await link.call(ListOffsets, LIST_OFFSETS_VERSION, leader, request, options)
  const result = response.topics[0]?.partitions[0]
  if (result === undefined || result.errorCode !== 0) {
    const error = errorName(result?.errorCode ?? -1)
    throw new KafkaError(error, `broker ${leader} rejected ListOffsets: ${error}`)
  }
  return result.offset
}

function truncateTo(log: Logger, replica: Replica, own: Log, offset: number): void {
  if (offset < own.endOffset()) {
    const { topic, partition: index, highWatermark } = replica
    const fields = { topic, partition: index, from: own.endOffset(), to: offset, highWatermark }
    if (offset < highWatermark) log.warn(fields, 'log truncated below the high watermark')
    else log.info(fields, 'log truncated where it differs from the leader')
  }
  truncateReplica(replica, own, offset)
  wakeAllFetches(replica)
}

function truncateFully(log: Logger, replica: Replica, own: Log, start: number): void {
  const { topic, partition: index } = replica
  const fields = { topic, partition: index, start, end: own.endOffset() }
  // This is normal for a new replica of a partition whose oldest records are deleted.
  if (own.endOffset() === own.startOffset()) log.info(fields, "log begins at the leader's start")
  else log.warn(fields, "log emptied, because it does not overlap with the leader's")
  invariant(own.endOffset() <= start, "P6: a log is emptied only below the leader's log start")
  own.truncateFullyAndStartAt(start)
  invariant(own.endOffset() === start, "P15: an emptied log ends at the leader's log start")
  replica.highWatermark = start
  wakeAllFetches(replica)
}

/**
 * Truncates a follower's log to the diverging epoch that its leader has sent.
 *
 * @param to - the diverging epoch. If it is absent, a log with leader epochs stays unchanged. An old log that
 *   has no leader epochs is truncated to its high watermark.
 */
export function truncateFollower(log: Logger, replica: Replica, to?: Divergence): void {
  const own = replica.log
  if (own === undefined) return
  orOffline(() => {
    // The logs may diverge below this log's start offset. Truncate to that offset even then: the records that
    // this log has already deleted also differed from the leader's, so the follower must fetch those offsets
    // again.
    if (to !== undefined) truncateTo(log, replica, own, commonEnd(own, to))
    else if (!hasLeaderEpochs(own)) truncateTo(log, replica, own, replica.highWatermark)
  })
}

/** The highest offset up to which this log and the leader's log can be equal. */
export const commonEnd = (own: Log, leaders: Divergence): number =>
  Math.min(endOfEpoch(own, leaders.epoch).endOffset, leaders.endOffset)

/** Logs of old versions have no leader epochs. */
const hasLeaderEpochs = (own: Log): boolean => own.latestEpoch() !== undefined
