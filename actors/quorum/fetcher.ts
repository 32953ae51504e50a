/**
 * Fetches the log from the leader. Without a leader it asks other nodes who leads.
 *
 * Source: KIP-595, 630. One request is in flight. The next one leaves only when the records below
 * its offset are durable, because a fetch acknowledges them (S4). Answers that arrive after the
 * chart has left the state that asked are ignored (X2).
 */
import { mayCampaign } from '../../machines/quorum/rules.ts'
import type { Endpoint } from '../../transport/links/link.ts'
import { errorName, KafkaError } from '../../transport/protocol/errors.ts'
import { downloadSnapshot } from './download.ts'
import { ask, askWhoLeads } from './elections.ts'
import {
  FETCH_MAX_WAIT_MS,
  FETCH_VERSION,
  type FetchedPartition,
  fetchRequest,
  MetadataFetch,
} from './fetch-wire.ts'
import { type Replica, voters } from './replica.ts'
import { createVoterUpdates } from './voter-updates.ts'

export type Fetcher = {
  follow(leaderId: number, epoch: number): void
  /** Asks one node after the other until the chart learns of a leader. */
  find(): void
  stop(): void
}

/**
 * 'again': fetch again at once, because there may be more. 'failed': wait before the next fetch.
 */
type Outcome = 'again' | 'failed'

const DISCOVERY_BACKOFF_MS = 50
const DISCOVERY_BACKOFF_MAX_MS = 500
/** After so many requests in vain, about 3 s, the known voters may all have been replaced. */
const REQUESTS_TO_KNOWN_VOTERS = 10

export function createFetcher(
  replica: Replica,
  /** Called with the incarnation of the leader that answered a fetch in its epoch. */
  leaderSeen: (leader: Endpoint, epoch: number) => void,
): Fetcher {
  const { log, config, logger, self } = replica
  /** Each start and stop raises it, so that earlier loops notice that they are over. */
  let generation = 0
  let asked = 0
  /** The value of `asked` when this replica last saw a commit. */
  let lastCommit = { highWatermark: -1, asked }
  const successor = { asked: 0, isAsking: false }
  const updateVoter = createVoterUpdates(replica)

  const start = (loop: (isCurrent: () => boolean) => Promise<void>): void => {
    const mine = ++generation
    const isCurrent = () => mine === generation && replica.running()
    // Begin in a later turn: a starting chart passes through states that it leaves at once.
    replica.spawn(async () => {
      await replica.sleep(0)
      if (isCurrent()) await loop(isCurrent)
    })
  }

  /** A fetch acknowledges all records below its offset, so they must be synced (S4). */
  const mustSync = (): boolean => log.durableEndOffset() < log.endOffset()

  /** The leader may have committed more records than this replica has. */
  const committedHere = (highWatermark: number): number => Math.min(highWatermark, log.endOffset())

  /** Tells the chart which epoch and leader the answer names. */
  function learn(fromId: number, { currentLeader }: FetchedPartition): void {
    const { leaderId, leaderEpoch: epoch } = currentLeader
    const { state, context } = replica.role()
    const isKnown = state === 'follower' && epoch === context.epoch && leaderId === context.leaderId
    // Every answer names the leader. Tell the chart only if it does not know that yet.
    if (epoch >= 0 && !isKnown) replica.send({ type: 'learned', leaderId, epoch, fromId })
  }

  async function fetchOnce(
    leaderId: number,
    epoch: number,
    isCurrent: () => boolean,
  ): Promise<Outcome> {
    const truncating = log.truncating()
    if (truncating !== undefined) {
      await truncating
      if (!isCurrent()) return 'failed'
    }
    while (mustSync()) {
      await log.flush()
      if (!isCurrent()) return 'failed'
    }
    if (replica.role().context.isSuspect && !log.isSuspect()) replica.send({ type: 'refetched' })
    // Keep the long poll short, so that a leader without new records does not look like a silent
    // one.
    const maxWaitMs = Math.min(FETCH_MAX_WAIT_MS, Math.floor(config.fetchTimeoutMs / 2))
    const request = fetchRequest(replica, { epoch, maxWaitMs })
    // Give up on an answer well before the fetch timeout, so that one lost answer costs no
    // election.
    const attemptTimeoutMs = Math.min(config.requestTimeoutMs, Math.ceil(config.fetchTimeoutMs / 4))
    const timeoutMs = maxWaitMs + attemptTimeoutMs
    let leader: Endpoint | undefined
    const answer = await ask(replica, MetadataFetch, FETCH_VERSION, leaderId, request, timeoutMs, {
      answeredBy: (from) => {
        leader = from
      },
    })
    if (!isCurrent() || answer === undefined) return 'failed'
    if (answer.errorCode !== 0) {
      logger.warn(
        { leaderId, error: errorName(answer.errorCode) },
        'the leader of the metadata quorum refused a fetch',
      )
      return 'failed'
    }
    const partition = answer.responses[0]?.partitions[0]
    if (partition === undefined) return 'failed'
    learn(leaderId, partition)
    if (!isCurrent() || partition.errorCode !== 0) return 'failed'
    if (leader !== undefined) leaderSeen(leader, epoch)
    return take(partition, leaderId, epoch, isCurrent)
  }

  async function take(
    partition: FetchedPartition,
    leaderId: number,
    epoch: number,
    isCurrent: () => boolean,
  ): Promise<Outcome> {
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
        logger.warn(
          { leaderId, epoch, why: error.message },
          'the records that the leader sent are invalid; fetching them again',
        )
        return 'failed'
      }
    }
    replica.send({ type: 'fetched', epoch })
    replica.raiseHighWatermark(committedHere(highWatermark))
    updateVoter({ leaderId, epoch, highWatermark })
    return 'again'
  }

  async function followLoop(
    leaderId: number,
    epoch: number,
    isCurrent: () => boolean,
  ): Promise<void> {
    while (isCurrent()) {
      const outcome = await fetchOnce(leaderId, epoch, isCurrent)
      if (outcome !== 'failed' || !isCurrent()) continue
      askForSuccessor(leaderId)
      await replica.sleep(config.retryBackoffMs)
    }
  }

  /** A new leader announces itself only to voters. So an observer asks them while its fetches fail. */
  function askForSuccessor(leaderId: number): void {
    if (successor.isAsking || mayCampaign(replica.role().context)) return
    const others = voters(replica).filter(({ id }) => id !== leaderId && id !== self.id)
    const to = others[successor.asked++ % Math.max(1, others.length)]?.id
    if (to === undefined) return
    successor.isAsking = true
    replica.spawn(async () => {
      const partition = await askWhoLeads(replica, to)
      if (partition !== undefined) learn(to, partition)
      await replica.sleep(DISCOVERY_BACKOFF_MS)
      successor.isAsking = false
    })
  }

  function idsToAsk(): number[] {
    const highWatermark = replica.highWatermark()
    if (highWatermark !== lastCommit.highWatermark) lastCommit = { highWatermark, asked }
    const known = voters(replica).map(({ id }) => id)
    const isLost = known.length === 0 || asked - lastCommit.asked >= REQUESTS_TO_KNOWN_VOTERS
    return isLost ? [...new Set([...known, ...replica.bootstrapIds()])] : known
  }

  async function askNext(): Promise<void> {
    const others = idsToAsk().filter((id) => id !== self.id)
    const to = others[asked++ % Math.max(1, others.length)]
    if (to === undefined) return
    const partition = await askWhoLeads(replica, to)
    if (partition === undefined || !replica.running()) return
    learn(to, partition)
    const { state, context } = replica.role()
    const isLeader = partition.currentLeader.leaderId === to && partition.errorCode === 0
    // An observer has found its leader again after a silence.
    if (isLeader && state === 'follower' && context.leaderId === to) {
      replica.send({ type: 'fetched', epoch: context.epoch })
    }
  }

  async function findLoop(isCurrent: () => boolean): Promise<void> {
    let waitMs = DISCOVERY_BACKOFF_MS
    while (isCurrent()) {
      await askNext()
      if (!isCurrent()) return
      await replica.sleep(waitMs)
      waitMs = Math.min(Math.round(waitMs * 1.5), DISCOVERY_BACKOFF_MAX_MS)
    }
  }

  return {
    follow: (leaderId, epoch) => start((isCurrent) => followLoop(leaderId, epoch, isCurrent)),
    find: () => start(findLoop),
    stop() {
      generation++
    },
  }
}
