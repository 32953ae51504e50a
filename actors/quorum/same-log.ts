/**
 * Checks that the leader has the log of this replica's cluster.
 *
 * A second cluster can get the same cluster id: from voters that were added to `controller.quorum.voters` and are a
 * majority, or from a new disk that was formatted with `--standalone` (R10). Epochs and offsets do not reveal this, so
 * the replica compares one of its batches with the leader's batch.
 *
 * Kafka does not check this, and mixes the two logs.
 */
import { KafkaError } from '../../transport/protocol/errors.ts'
import { crc, partitionLeaderEpoch } from '../../transport/records/batch.ts'
import { warnLimited } from '../../util/warnings.ts'
import { sendFetch } from './elections.ts'
import { fetchRequest } from './fetch-wire.ts'
import type { MetadataLog } from './metadata-log.ts'
import { currentVoters, followsForeignLeader, type RaftReplica } from './replica.ts'

export const TWO_CLUSTERS =
  'Keep the data directories of all nodes, and follow the runbook "Two clusters with one id"'

const FOREIGN_LEADER = `this node does not follow a leader that has other metadata, as after a lost disk was formatted for a new cluster. ${TWO_CLUSTERS}`

/** With a `maxBytes` of 1, the leader would send no batch. An older Kafka sends more than one. */
const ONE_BATCH = 2
const NO_BATCH = 1
/**
 * The leader gets no fetch that counts while a follower compares. On a slow link, a larger batch would make each new
 * leader resign (R14).
 */
const COMPARED_BYTES_MAX = 64 * 1024
const AT_THE_START = { currentLeaderEpoch: 0, fetchOffset: 0, lastFetchedEpoch: 0 }

/** How a follower waits for its leader's responses. */
type Waiting = { timeoutMs: number; onPart(): void }

/** Fetches without a replica id, so that the fetch neither counts as this replica's progress nor waits for its disk. */
async function fetchOneBatch(
  replica: RaftReplica,
  to: number,
  position: typeof AT_THE_START,
  waiting?: Waiting,
  maxBytes = ONE_BATCH,
) {
  const request = fetchRequest(replica, { epoch: 0, maxWaitMs: 0 })
  Object.assign(request, { maxBytes, replicaState: { replicaId: -1, replicaEpoch: -1 } })
  for (const { partitions } of request.topics)
    for (const partition of partitions) Object.assign(partition, position)
  const { timeoutMs = replica.config.requestTimeoutMs, ...more } = waiting ?? {}
  const response = await sendFetch(replica, to, request, timeoutMs, { ...more, isAnonymous: true })
  return response?.responses[0]?.partitions[0]
}

/** @returns undefined if the batch is damaged. A running replica needs it for nothing else. */
function headerAt(log: MetadataLog, offset: number) {
  try {
    const batch = log.read(offset, ONE_BATCH, log.endOffset())
    const isLarge = batch.length > COMPARED_BYTES_MAX
    return { crc: crc(batch, 0), epoch: partitionLeaderEpoch(batch, 0), isLarge }
  } catch (error) {
    if (error instanceof KafkaError) return undefined
    throw error
  }
}

/**
 * 'foreign' is certain, because logs of one cluster cannot differ like this (R5). With 'differs', this replica's batch
 * may also be one that was never committed, or too large for a follower to compare.
 */
type Comparison = 'same' | 'differs' | 'foreign' | 'unknown'

/**
 * The last batch costs least, because an older Kafka also sends the records after a batch. But a log that diverges from
 * the leader's can only have its old batches in common with it.
 *
 * @returns undefined if no batch is to be compared
 */
function offsetToCompare(replica: RaftReplica, continuesLog: boolean): number | undefined {
  // Ask for the batch of the second record, because the leader may respond to a fetch of the first one with a snapshot.
  const oldest = replica.log.startOffset() + 1
  const last = replica.log.endOffset() - 1
  if (last < oldest) return undefined
  if (!continuesLog) return oldest
  if (!headerAt(replica.log, last)?.isLarge) return last
  // A leader that was found foreign must not pass only because its log has grown, or because it has restarted.
  return replica.foreignEpoch === undefined ? undefined : oldest
}

/** A follower also passes `continuesLog`: whether the leader has answered its fetch without a divergence or a snapshot. */
export async function compareLogs(
  replica: RaftReplica,
  leaderId: number,
  epoch: number,
  follower?: { waiting: Waiting; continuesLog: boolean },
): Promise<Comparison> {
  const { log } = replica
  const { waiting, continuesLog = false } = follower ?? {}
  const fetchOffset = offsetToCompare(replica, continuesLog)
  if (fetchOffset === undefined) return 'same'
  const [before, own] = [headerAt(log, fetchOffset - 1), headerAt(log, fetchOffset)]
  if (before === undefined || own === undefined) return 'unknown'
  const lastFetchedEpoch = before.epoch
  if (lastFetchedEpoch > epoch) return 'differs'
  const position = { currentLeaderEpoch: epoch, fetchOffset, lastFetchedEpoch }
  // After a refusal, the replica needs a match, so it downloads even a large batch.
  const maxBytes =
    follower && own.isLarge && replica.foreignEpoch === undefined ? NO_BATCH : ONE_BATCH
  const response = await fetchOneBatch(replica, leaderId, position, waiting, maxBytes)
  if (response?.errorCode !== 0) return 'unknown'
  // The leader has already replaced these records by a snapshot. A newly started cluster would not have
  // done that yet, so assume that it is the same cluster.
  if (response.snapshotId.endOffset >= 0) return 'same'
  // A leader that continues this log has all of it (R5). Every leader of this cluster has the records below the log
  // start, because they are committed.
  const { divergingEpoch, records } = response
  if (divergingEpoch.epoch >= 0 && (continuesLog || divergingEpoch.endOffset < log.startOffset()))
    return 'foreign'
  if (!records?.length) return 'differs'
  if (crc(records, 0) === own.crc) return 'same'
  const leaderEpoch = partitionLeaderEpoch(records, 0)
  return continuesLog || leaderEpoch === own.epoch || leaderEpoch < lastFetchedEpoch
    ? 'foreign'
    : 'differs'
}

export const isOtherLog = (comparison?: Comparison): boolean =>
  comparison === 'differs' || comparison === 'foreign'

/** The replica ignores such a leader, so the real voters can elect their own. */
export function reportForeignLeader(replica: RaftReplica, leaderId: number): void {
  const { logger, clock } = replica
  warnLimited({ log: logger, clock }, { leaderId }, FOREIGN_LEADER, String(leaderId))
}

/** The replica's own leader is foreign, so its broker must not take producer ids from that node. */
export function disownLeader(replica: RaftReplica): void {
  const { leaderId, epoch } = replica.role().context
  replica.foreignEpoch = epoch
  reportForeignLeader(replica, leaderId)
}

/** A leader that serves fetches but no comparison may have a damaged batch, which must not cut off its followers. */
const COMPARISONS_MAX = 3

type LeaderProcess = { leaderId: number; incarnationId: string | undefined }
type Followed = { epoch: number; isCurrent(): boolean }

/** Compares the logs once for each process of a leader, before its follower takes a record or truncates one. */
export function createLeaderCheck(replica: RaftReplica) {
  let checked: LeaderProcess | undefined
  let failures = 0
  /** The node that a comparison has proved foreign. Only a match lets it pass, in whatever epoch. */
  let foreignId: number | undefined

  return {
    /** Over TCP, a leader has no incarnation, so only a failed request shows that its process may be another one. */
    fetchFailed(): void {
      if (checked?.incarnationId === undefined) checked = undefined
    },
    isNeeded: (leader: LeaderProcess): boolean =>
      replica.foreignEpoch !== undefined ||
      checked?.leaderId !== leader.leaderId ||
      checked.incarnationId !== leader.incarnationId,
    /** @returns whether the replica may take the leader's records */
    passes(leader: LeaderProcess, comparison: Comparison, { epoch, isCurrent }: Followed): boolean {
      // A match counts even if it took so long that the epoch has ended. Otherwise it would cost each leader its epoch.
      if (comparison === 'same' && (replica.foreignEpoch ?? epoch) <= epoch)
        replica.foreignEpoch = undefined
      if (!isCurrent()) return false
      if (comparison === 'foreign') foreignId = leader.leaderId
      if (comparison !== 'same' && leader.leaderId === foreignId) {
        disownLeader(replica)
        failures = 0
        return false
      }
      if (
        comparison === 'unknown' &&
        (followsForeignLeader(replica) || ++failures < COMPARISONS_MAX)
      )
        return false
      replica.foreignEpoch = undefined
      foreignId = undefined
      checked = leader
      failures = 0
      return true
    },
  }
}

/**
 * Whether one of the voters leads another cluster. Call this before the chart starts: if both clusters have used the
 * same epoch, the chart would see two leaders in that epoch, and could halt the node (R4).
 */
export async function hasForeignLeader(replica: RaftReplica): Promise<boolean> {
  const others = currentVoters(replica).filter(({ id }) => id !== replica.self.id)
  const results = others.map(async ({ id }) => {
    const leader = (await fetchOneBatch(replica, id, AT_THE_START))?.currentLeader
    return leader?.leaderId === id ? compareLogs(replica, id, leader.leaderEpoch) : undefined
  })
  return (await Promise.all(results)).some(isOtherLog)
}
