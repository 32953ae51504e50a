/**
 * Fetches the log from the leader. Without a leader, it runs the search of `discovery.ts` instead.
 *
 * Source: KIP-595, 630. One request is in flight. The next one is sent only when the records below its offset
 *         are durable, because a fetch acknowledges them (S4; Raft §5.1). Responses that arrive after the
 *         chart has changed its state are ignored (X2).
 *
 * If a sync hangs, the replica continues with anonymous fetches, which have no replica id. It then counts for
 * no majority, but its broker still gets new metadata (L9). Kafka's broker keeps its old roles until the sync
 * ends.
 */
import type { Endpoint } from '../../transport/links/link.ts'
import { errorName, KafkaError } from '../../transport/protocol/errors.ts'
import { warnLimited } from '../../util/warnings.ts'
import { contactByParts } from './contact.ts'
import { createLeaderSearch, createSuccessorSearch, learnLeader } from './discovery.ts'
import { createDiskWait, type DiskWait } from './disk-wait.ts'
import { downloadSnapshot, isDownloadSyncing } from './download.ts'
import { sendFetch } from './elections.ts'
import {
  FETCH_MAX_WAIT_MS,
  fetchRequest,
  type RaftFetchPartition,
  withoutReplicaId,
} from './fetch-wire.ts'
import type { ReadAhead } from './read-ahead.ts'
import { followsForeignLeader, type RaftReplica } from './replica.ts'
import { compareLogs, createLeaderCheck, isOtherLog } from './same-log.ts'
import { createVoterUpdates } from './voter-updates.ts'

export type RaftFetcher = {
  follow(leaderId: number, epoch: number): void
  /** Queries one node after the other until the chart has a leader. */
  find(): void
  stop(): void
}

/** 'again': fetch again at once. 'failed': back off before the next fetch. */
type Outcome = 'again' | 'failed'

/** The state of a replica while it follows one leader in one epoch. */
type Following = {
  replica: RaftReplica
  syncing: DiskWait
  leaderId: number
  epoch: number
  isCurrent(): boolean
  /** The error code of the last response, so that a repeated error is logged only once. */
  errorCode?: number
  /** The log has reached a high watermark that does not rely on a former disk of this voter. */
  hasCaughtUp?: boolean
}

type Listeners = {
  /** Called with the incarnation of the leader after each successful fetch. */
  leaderSeen(leader: Endpoint, epoch: number): void
  readAhead: ReadAhead
  leaderCheck: ReturnType<typeof createLeaderCheck>
  updateVoter: ReturnType<typeof createVoterUpdates>
}

export function createRaftFetcher(
  replica: RaftReplica,
  readAhead: ReadAhead,
  leaderSeen: Listeners['leaderSeen'],
): RaftFetcher {
  const listeners = {
    leaderSeen,
    readAhead,
    leaderCheck: createLeaderCheck(replica),
    updateVoter: createVoterUpdates(replica),
  }
  const findSuccessor = createSuccessorSearch(replica)
  const findLoop = createLeaderSearch(replica)
  const syncing = createDiskWait(replica, () => replica.log.truncating() ?? replica.log.flush())
  /** Incremented by each start and stop. A loop ends when the value has changed. */
  let generation = 0

  function start(loop: (isCurrent: () => boolean) => Promise<void>): void {
    const mine = ++generation
    const isCurrent = () => mine === generation && replica.running()
    // Begin in a later turn of the event loop: a starting chart passes through states that it
    // leaves at once.
    replica.spawn(async () => {
      await replica.sleep(0)
      if (isCurrent()) await loop(isCurrent)
    })
  }

  async function followLoop(following: Following): Promise<void> {
    while (following.isCurrent()) {
      const outcome = await fetchOnce(following, listeners)
      if (outcome !== 'failed' || !following.isCurrent()) continue
      findSuccessor(following.leaderId)
      await replica.sleep(replica.config.retryBackoffMs)
    }
  }

  return {
    follow: (leaderId, epoch) =>
      start((isCurrent) => followLoop({ replica, syncing, leaderId, epoch, isCurrent })),
    find: () => start(findLoop),
    stop: () => void generation++,
  }
}

/** A fetch acknowledges all records below its offset, so they must be synced (S4). */
const mustSync = ({ log }: RaftReplica): boolean => log.durableEndOffset() < log.endOffset()

/** Waits until the log and the epoch are durable. @returns false if the disk takes too long */
async function becomesDurable({ replica, syncing, isCurrent }: Following): Promise<boolean> {
  while (isCurrent() && (replica.log.truncating() !== undefined || mustSync(replica))) {
    if (!(await syncing.start())) return false
  }
  return replica.storing() ?? true
}

/**
 * Limits the leader's high watermark to this log's end, because this replica may lack some
 * committed records.
 */
const committedHere = ({ log }: RaftReplica, highWatermark: number): number =>
  Math.min(highWatermark, log.endOffset())

async function fetchOnce(following: Following, listeners: Listeners): Promise<Outcome> {
  const { replica, leaderId, epoch, isCurrent } = following
  const { log, config, logger } = replica
  const { leaderCheck } = listeners
  if (replica.changedVoters !== undefined) {
    const comparison = await compareLogs(replica, leaderId, epoch)
    if (isOtherLog(comparison)) replica.halt(replica.changedVoters?.rejection)
    if (comparison !== 'same' || !isCurrent()) return 'failed'
    replica.changedVoters = undefined
  }
  const mayCount = replica.newVoter === undefined || (await replica.newVoter.confirmsEpoch(epoch))
  const isDurable = await becomesDurable(following)
  if (!isCurrent()) return 'failed'
  if (following.hasCaughtUp) replica.newVoter?.caughtUp()
  if (isDurable && replica.role().context.isSuspect && !log.isSuspect())
    replica.send({ type: 'refetched' })
  // Keep the long poll short, so that a leader without new records does not look like a silent one.
  const maxWaitMs = Math.min(FETCH_MAX_WAIT_MS, Math.floor(config.fetchTimeoutMs / 2))
  const own = fetchRequest(replica, { epoch, maxWaitMs })
  const request = isDurable && mayCount ? own : withoutReplicaId(own)
  // Give up on a response well before the fetch timeout, so that one lost response does not cause an
  // election.
  const attemptTimeoutMs = Math.min(config.requestTimeoutMs, Math.ceil(config.fetchTimeoutMs / 4))
  const timeoutMs = maxWaitMs + attemptTimeoutMs
  const onPart = contactByParts(replica, epoch, isCurrent)
  let leader: Endpoint | undefined
  const response = await sendFetch(replica, leaderId, request, timeoutMs, {
    isAnonymous: !isDurable,
    onPart,
    respondedBy: (from) => {
      leader = from
    },
  })
  if (response === undefined) leaderCheck.fetchFailed()
  if (!isCurrent() || response === undefined) return 'failed'
  const isNewError = response.errorCode !== following.errorCode
  following.errorCode = response.errorCode
  if (response.errorCode !== 0) {
    if (isNewError)
      logger.warn(
        { leaderId, error: errorName(response.errorCode) },
        'the leader of the metadata quorum rejected a fetch',
      )
    return 'failed'
  }
  const partition = response.responses[0]?.partitions[0]
  if (partition === undefined) return 'failed'
  learnLeader(replica, leaderId, partition)
  if (!isCurrent() || partition.errorCode !== 0) return 'failed'
  const leaderProcess = { leaderId, incarnationId: leader?.incarnationId }
  if (leaderCheck.isNeeded(leaderProcess)) {
    // The comparison must not use up the fetch timeout, but a foreign leader must not prevent an election.
    if (!followsForeignLeader(replica)) replica.send({ type: 'fetched', epoch })
    const continuesLog = partition.divergingEpoch.epoch < 0 && partition.snapshotId.endOffset < 0
    const waiting = { timeoutMs, onPart }
    const comparison = await compareLogs(replica, leaderId, epoch, { waiting, continuesLog })
    if (!leaderCheck.passes(leaderProcess, comparison, following)) return 'failed'
  }
  if (leader !== undefined) listeners.leaderSeen(leader, epoch)
  // Do not write the snapshot to disk while a sync is still running: if the disk hangs, each attempt
  // blocks another thread. Let `read-ahead.ts` download it into memory instead.
  if (partition.snapshotId.endOffset >= 0 && (!isDurable || isDownloadSyncing(replica))) {
    listeners.readAhead.start()
    return 'failed'
  }
  return applyResponse(following, partition, listeners, request === own)
}

async function applyResponse(
  following: Following,
  partition: RaftFetchPartition,
  { updateVoter, readAhead }: Listeners,
  wasCounted: boolean,
): Promise<Outcome> {
  const { replica, leaderId, epoch, isCurrent } = following
  const { log, logger } = replica
  const { divergingEpoch, snapshotId, records, highWatermark } = partition
  if (divergingEpoch.epoch >= 0) {
    const before = log.endOffset()
    log.truncateToDivergence(divergingEpoch, replica.highWatermark())
    const after = log.endOffset()
    logger.info(
      { epoch, before, after, divergingEpoch },
      'metadata log truncated: the leader does not have these records',
    )
    replica.send({ type: 'fetched', epoch })
    return after < before ? 'again' : 'failed'
  }
  if (snapshotId.endOffset >= 0) {
    replica.send({ type: 'fetched', epoch })
    const id = { offset: snapshotId.endOffset, epoch: snapshotId.epoch }
    return (await downloadSnapshot(replica, { leaderId, epoch, id }, isCurrent))
      ? 'again'
      : 'failed'
  }
  if (records !== null && records.length > 0) {
    try {
      log.appendAsFollower(records, epoch)
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error
      warnLimited(
        { log: logger, clock: replica.clock },
        { leaderId, epoch, why: error.message },
        'the records that the leader sent are invalid; fetching them again',
      )
      return 'failed'
    }
  }
  replica.send({ type: 'fetched', epoch })
  readAhead.stop()
  following.hasCaughtUp = wasCounted && highWatermark >= 0 && highWatermark <= log.endOffset()
  replica.raiseHighWatermark(committedHere(replica, highWatermark))
  updateVoter({ leaderId, epoch, highWatermark })
  return 'again'
}
