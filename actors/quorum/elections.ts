/**
 * Sends the requests of an election: Vote (also as a pre-vote), BeginQuorumEpoch and EndQuorumEpoch.
 * Responses go to the chart, which ignores outdated ones.
 *
 * Source: KIP-595, 853, 996. A vote request can safely be retried: a voter repeats its response.
 */
import type { QuorumContext } from '../../machines/quorum/types.ts'
import { keyOf } from '../../machines/quorum/votes.ts'
import { type CallOptions, LinkError, type RequestOrBuilder } from '../../transport/links/link.ts'
import { Vote } from '../../transport/messages/52-vote.ts'
import { BeginQuorumEpoch } from '../../transport/messages/53-begin-quorum-epoch.ts'
import { EndQuorumEpoch } from '../../transport/messages/54-end-quorum-epoch.ts'
import type { Api, Request, Response } from '../../transport/protocol/api.ts'
import { type ErrorName, errorName, KafkaError } from '../../transport/protocol/errors.ts'
import { METADATA_TOPIC } from '../metadata/topic-names.ts'
import { FETCH_VERSION, fetchRequest, MetadataFetch, withoutReplicaId } from './fetch-wire.ts'
import { otherVoters, type RaftReplica } from './replica.ts'
import type { ReplicaKey } from './types.ts'

const AFTER_NEW_DISK = 'a node with a new disk has no vote; samsa nodes tells how to give it one'

export type QuorumElections = {
  sendPreVotes(context: QuorumContext): void
  sendVoteRequests(context: QuorumContext): void
  /** Sends to voters that have neither confirmed this epoch nor fetched in it recently. */
  beginEpoch(context: QuorumContext, lastFetchMs: (of: ReplicaKey) => number | undefined): void
  endEpoch(context: QuorumContext, successors: ReplicaKey[]): void
  /** Resolves when all reachable voters have received EndQuorumEpoch. */
  epochEnded(): Promise<void>
}

const VOTE_VERSION = 2
const BEGIN_VERSION = 1
const END_VERSION = 1

/** The last warning about each node, so that it is logged only once. */
const oldNodes = new WeakMap<RaftReplica, Map<number, string>>()

function warnOfOldNode(replica: RaftReplica, to: number, why: string): void {
  const logged = oldNodes.get(replica) ?? new Map<number, string>()
  if (logged.get(to) === why) return
  oldNodes.set(replica, logged.set(to, why))
  replica.logger.warn({ to, why }, `node ${to} lacks the version of a request; upgrade it`)
}

type SendOptions = Partial<CallOptions> & {
  /** Called when nobody listens at the target, so no response will come. */
  onUnreachable?: () => void
  /** Called when the target supports no version that can carry the request. */
  tooOld?: (why: string) => void
  /** The request is a fetch without a replica id, so it need not wait for the disk. */
  isAnonymous?: boolean
}

/**
 * Sends one request of the quorum, once this replica's epoch and vote are durable (R3). A lost response
 * raises no error: the caller retries if it needs to.
 * @returns undefined if there is no response, or one that cannot be decoded
 */
export async function sendQuorumRequest<A extends Api>(
  replica: RaftReplica,
  api: A,
  version: number,
  to: number,
  request: RequestOrBuilder<A>,
  timeoutMs: number,
  more: SendOptions = {},
): Promise<Response<A> | undefined> {
  const { link, logger } = replica
  const { onUnreachable, tooOld, isAnonymous, ...options } = more
  const storing = isAnonymous ? undefined : replica.storing()
  if (storing !== undefined && !((await storing) && replica.running())) return undefined
  try {
    return await link.call(api, version, to, request, { timeoutMs, lane: 'control', ...options })
  } catch (error) {
    if (!(error instanceof LinkError || error instanceof KafkaError)) throw error
    if (error instanceof KafkaError && error.code === 'UNSUPPORTED_VERSION') {
      if (tooOld === undefined) warnOfOldNode(replica, to, error.message)
      else tooOld(error.message)
      return undefined
    }
    logger.debug(
      { api: api.name, to, why: error.message },
      'a node of the metadata quorum did not respond',
    )
    if (error instanceof LinkError && error.failure === 'noResponders') onUnreachable?.()
    return undefined
  }
}

export const sendFetch = (
  replica: RaftReplica,
  to: number,
  request: Request<typeof MetadataFetch>,
  timeoutMs: number,
  more?: SendOptions,
) => sendQuorumRequest(replica, MetadataFetch, FETCH_VERSION, to, request, timeoutMs, more)

export async function findLeaderAt(replica: RaftReplica, to: number) {
  const { requestTimeoutMs, electionTimeoutMs } = replica.config
  const { epoch } = replica.role().context
  const request = {
    ...withoutReplicaId(fetchRequest(replica, { epoch, maxWaitMs: 0 })),
    maxBytes: 1,
  }
  const timeoutMs = Math.min(requestTimeoutMs, electionTimeoutMs)
  const response = await sendFetch(replica, to, request, timeoutMs, { isAnonymous: true })
  return replica.running() ? response?.responses[0]?.partitions[0] : undefined
}

/**
 * A Kafka 3.9 voter does not support pre-votes. Count its pre-vote as granted, unless it follows a
 * leader. Kafka 4 skips the pre-vote instead, which can depose a healthy leader.
 */
async function inferPreVote(replica: RaftReplica, voter: ReplicaKey, epoch: number): Promise<void> {
  const partition = await findLeaderAt(replica, voter.id)
  if (partition === undefined || partition.currentLeader.leaderEpoch < 0) return
  const { leaderId, leaderEpoch } = partition.currentLeader
  replica.send({ type: 'learned', leaderId, epoch: leaderEpoch, fromId: voter.id })
  const granted = (leaderId < 0 || leaderEpoch < epoch) && supportsItself(replica, epoch)
  replica.send({ type: 'VoteResponse', from: voter, epoch, preVote: true, granted })
}

type AnyResponse = {
  errorCode: number
  topics: { partitions: { errorCode: number; leaderId: number; leaderEpoch: number }[] }[]
}

/** Sends the epoch and leader of a response to the chart. @returns the response's error and partition */
export function observeResponse<P extends AnyResponse>(
  replica: RaftReplica,
  fromId: number,
  response: P,
): { error: ErrorName; partition: P['topics'][number]['partitions'][number] | undefined } {
  const partition = response.topics[0]?.partitions[0]
  const error = errorName(
    response.errorCode !== 0 ? response.errorCode : (partition?.errorCode ?? 0),
  )
  if (partition !== undefined && partition.leaderEpoch >= 0) {
    const { leaderId, leaderEpoch: epoch } = partition
    replica.send({ type: 'learned', leaderId, epoch, fromId })
  }
  return { error, partition }
}

/** The topics of a request: the quorum has one topic with one partition. */
const onlyTopic = <P extends object>(partition: P) => [
  { topicName: METADATA_TOPIC, partitions: [{ partitionIndex: 0, ...partition }] },
]

const voteRequest = (
  { clusterId, self, log }: RaftReplica,
  voter: ReplicaKey,
  { epoch, preVote }: { epoch: number; preVote: boolean },
): Request<typeof Vote> => ({
  clusterId,
  voterId: voter.id,
  topics: onlyTopic({
    replicaEpoch: epoch,
    replicaId: self.id,
    replicaDirectoryId: self.directoryId,
    voterDirectoryId: voter.directoryId,
    lastOffsetEpoch: log.lastEpoch(),
    lastOffset: log.endOffset(),
    preVote,
  }),
})

const supportsItself = ({ newVoter, self, log }: RaftReplica, epoch: number): boolean =>
  newVoter?.supports({
    replicaId: self.id,
    replicaEpoch: epoch,
    lastOffsetEpoch: log.lastEpoch(),
    lastOffset: log.endOffset(),
    preVote: true,
  }) ?? true

const beginRequest = (
  { clusterId, self, endpoints }: RaftReplica,
  voter: ReplicaKey,
  epoch: number,
): Request<typeof BeginQuorumEpoch> => ({
  clusterId,
  voterId: voter.id,
  topics: onlyTopic({
    voterDirectoryId: voter.directoryId,
    leaderId: self.id,
    leaderEpoch: epoch,
  }),
  leaderEndpoints: endpoints,
})

const endRequest = (
  { clusterId, self, endpoints }: RaftReplica,
  epoch: number,
  successors: ReplicaKey[],
): Request<typeof EndQuorumEpoch> => ({
  clusterId,
  topics: onlyTopic({
    leaderId: self.id,
    leaderEpoch: epoch,
    preferredSuccessors: successors.map(({ id }) => id),
    preferredCandidates: successors.map(({ id, directoryId }) => ({
      candidateId: id,
      candidateDirectoryId: directoryId,
    })),
  }),
  leaderEndpoints: endpoints,
})

export function createElections(replica: RaftReplica): QuorumElections {
  const { config, logger } = replica
  /** Requests under way, by kind, voter and epoch. */
  const inFlight = new Set<string>()
  const begun = new Set<string>()
  /** The last error for each API and voter, so that a repeated error is logged only once. */
  const lastErrors = new Map<string, ErrorName>()
  let ending: Promise<void> = Promise.resolve()

  // Keep this below the election timeout: one lost response must not cost the whole election.
  const voteTimeoutMs = Math.min(config.requestTimeoutMs, Math.ceil(config.electionTimeoutMs / 2))
  const others = () => otherVoters(replica)
  const inEpoch = (epoch: number, ...states: string[]) => {
    const { state, context } = replica.role()
    return replica.running() && context.epoch === epoch && states.includes(state)
  }

  function rejected(api: string, to: number, error: ErrorName): void {
    const key = `${api} ${to}`
    if (error === 'FENCED_LEADER_EPOCH' || error === lastErrors.get(key)) return
    lastErrors.set(key, error)
    const advice = error === 'INVALID_VOTER_KEY' ? { advice: AFTER_NEW_DISK } : {}
    if (error !== 'NONE') logger.warn({ api, to, error, ...advice }, 'a voter rejected a request')
  }

  async function sendVote(voter: ReplicaKey, epoch: number, preVote: boolean): Promise<boolean> {
    const request = voteRequest(replica, voter, { epoch, preVote })
    // Count an unreachable voter as a rejection, so that a split vote ends without waiting for that
    // voter. The request is still retried, and may be granted later. Pre-votes do not need this,
    // because they are repeated anyway.
    const onUnreachable = () => {
      if (!preVote && replica.running())
        replica.send({ type: 'VoteResponse', from: voter, epoch, preVote, granted: false })
    }
    let isTooOld = false
    const response = await sendQuorumRequest(
      replica,
      Vote,
      VOTE_VERSION,
      voter.id,
      request,
      voteTimeoutMs,
      {
        onUnreachable,
        tooOld: () => (isTooOld = true),
      },
    )
    // An inferred pre-vote says nothing about that voter's log, which a new voter must know.
    if (isTooOld && preVote && replica.running() && !replica.newVoter)
      await inferPreVote(replica, voter, epoch)
    if (response === undefined || !replica.running()) return false
    const { error, partition } = observeResponse(replica, voter.id, response)
    rejected('Vote', voter.id, error)
    if (partition === undefined || error !== 'NONE') return error === 'FENCED_LEADER_EPOCH'
    // A candidate counts its own vote, so a new voter accepts votes only if it would support itself.
    const granted = partition.voteGranted && supportsItself(replica, preVote ? epoch : epoch - 1)
    replica.send({ type: 'VoteResponse', from: voter, epoch, preVote, granted })
    return true
  }

  async function requestVote(voter: ReplicaKey, epoch: number): Promise<void> {
    let waitMs = config.retryBackoffMs
    do {
      if (await sendVote(voter, epoch, false)) return
      await replica.sleep(waitMs)
      waitMs = Math.min(waitMs * 2, 10 * config.retryBackoffMs)
    } while (inEpoch(epoch, 'candidate'))
  }

  async function sendBeginQuorumEpoch(voter: ReplicaKey, epoch: number): Promise<void> {
    const request = beginRequest(replica, voter, epoch)
    const timeoutMs = Math.min(config.requestTimeoutMs, config.fetchTimeoutMs / 2)
    const response = await sendQuorumRequest(
      replica,
      BeginQuorumEpoch,
      BEGIN_VERSION,
      voter.id,
      request,
      timeoutMs,
    )
    if (response === undefined || !replica.running()) return
    const { error } = observeResponse(replica, voter.id, response)
    rejected('BeginQuorumEpoch', voter.id, error)
    if (error === 'NONE') begun.add(`${keyOf(voter)}@${epoch}`)
  }

  async function sendEndQuorumEpoch(voter: ReplicaKey, epoch: number, successors: ReplicaKey[]) {
    const request = endRequest(replica, epoch, successors)
    do {
      const response = await sendQuorumRequest(
        replica,
        EndQuorumEpoch,
        END_VERSION,
        voter.id,
        request,
        voteTimeoutMs,
      )
      if (response !== undefined) {
        rejected('EndQuorumEpoch', voter.id, observeResponse(replica, voter.id, response).error)
        return
      }
      await replica.sleep(5 * config.retryBackoffMs)
    } while (inEpoch(epoch, 'resigned'))
  }

  /** Runs `work` unless the same request is already under way. */
  function once(what: string, work: () => Promise<unknown>): void {
    if (inFlight.has(what)) return
    inFlight.add(what)
    replica.spawn(async () => {
      try {
        await work()
      } finally {
        inFlight.delete(what)
      }
    })
  }

  return {
    sendPreVotes({ epoch, responses }) {
      for (const voter of others()) {
        if (responses[keyOf(voter)] === true) continue
        once(`pre ${keyOf(voter)}@${epoch}`, () => sendVote(voter, epoch, true))
      }
    },
    sendVoteRequests({ epoch }) {
      // It has passed the pre-vote, so no voter has a better log.
      replica.newVoter?.release()
      for (const voter of others()) {
        once(`vote ${keyOf(voter)}@${epoch}`, () => requestVote(voter, epoch))
      }
    },
    beginEpoch({ epoch }, lastFetchMs) {
      const since = replica.clock.monotonic() - config.fetchTimeoutMs / 2
      for (const voter of others()) {
        const key = `${keyOf(voter)}@${epoch}`
        const silent = (lastFetchMs(voter) ?? Number.NEGATIVE_INFINITY) < since
        if (begun.has(key) && !silent) continue
        once(`begin ${key}`, () => sendBeginQuorumEpoch(voter, epoch))
      }
    },
    endEpoch({ epoch }, successors) {
      begun.clear()
      const callbacks = others().map((voter) => sendEndQuorumEpoch(voter, epoch, successors))
      ending = Promise.all(callbacks).then(() => {})
      replica.spawn(() => ending)
    },
    epochEnded: () => ending,
  }
}
