/**
 * Sends proposals to shrink or expand an ISR to the controller (Kafka's AlterPartitionManager). One
 * AlterPartition request carries the proposals of many partitions, and a partition has one proposal at a
 * time. Each proposal is a compare-and-set on leader epoch and partition epoch (P11).
 *
 * Source: KIP-497, KIP-903 (members with their broker epochs). This module reports one outcome for each
 *         proposal. The replica's chart decides what a lost or late response means.
 */
import type { AlterPartitionOutcome } from '../../../machines/replica.ts'
import { AlterPartition } from '../../../transport/messages/56-alter-partition.ts'
import type { Response } from '../../../transport/protocol/api.ts'
import { type ErrorName, errorName } from '../../../transport/protocol/errors.ts'
import { invariant, present, rethrowIfBroken } from '../../../util/invariant.ts'
import { type FailureStreak, warnLimited, withFailure } from '../../../util/warnings.ts'
import type { Config } from '../../config/config.ts'
import type { Clock } from '../../ports/clock.ts'
import {
  byTopic,
  createPartitionMap,
  type TopicIdPartition,
  takeFirst,
} from '../state/partition-map.ts'
import type { PortsOf } from '../state/ports.ts'
import type { Replica } from '../state/replica.ts'

type Ports = PortsOf<
  'nodeId' | 'image' | 'brokerEpoch' | 'controller' | 'log' | 'send' | 'halt' | 'isStopped'
> & {
  clock: Pick<Clock, 'monotonic'>
  config: Pick<Config, 'int'>
}

export type IsrProposal = TopicIdPartition & {
  leaderEpoch: number
  partitionEpoch: number
  isr: { brokerId: number; brokerEpoch: number }[]
  kind: keyof IsrChanges
  /** The leader leaves the ISR, because its disk is slow. */
  resigns?: boolean
}

type Proposal = IsrProposal & { replica: Replica }

/** Counts this broker's ISR changes that the controller has accepted. */
export type IsrChanges = { shrinks: number; expands: number }

type PartitionResult = Response<typeof AlterPartition>['topics'][number]['partitions'][number]

type Reply = {
  outcome: AlterPartitionOutcome
  error: ErrorName
  isr: number[]
  partitionEpoch: number
}

const KEEPS_REJECTING =
  'the controller keeps rejecting the ISR changes of this broker, so writes with acks=all may wait; check that the broker is registered, and has the permission ClusterAction'

const VERSION = 3
const TIMEOUT_MS = 5_000
/** The most partitions in one request. Their charts all get the response in one turn of the event loop. */
const PARTITIONS_MAX = 500

/**
 * A request that has timed out over TCP, but may still reach the controller until `goneAt`. The
 * controller cannot detect that this request and its retry are duplicates.
 */
type LeftCopy = { partitionEpoch: number; goneAt: number }

/**
 * Whether an earlier AlterPartition request for this proposal has timed out, but can still reach the
 * controller. The high watermark must then keep waiting for the proposed member, even after a rejection (P1).
 */
const mayBeGrantedLater = (
  copy: LeftCopy | undefined,
  proposal: IsrProposal,
  now: number,
): boolean =>
  proposal.kind === 'expands' &&
  copy?.partitionEpoch === proposal.partitionEpoch &&
  now < copy.goneAt

/** The outcome of a proposal for each error code, as in Kafka. */
export function alterPartitionOutcome(error: ErrorName): AlterPartitionOutcome {
  switch (error) {
    case 'NONE':
      return 'committed'
    case 'OPERATION_NOT_ATTEMPTED':
    case 'INELIGIBLE_REPLICA':
      return 'rejected'
    case 'UNKNOWN_TOPIC_OR_PARTITION':
    case 'UNKNOWN_TOPIC_ID':
    case 'FENCED_LEADER_EPOCH':
    case 'INVALID_UPDATE_VERSION':
    case 'INVALID_REQUEST':
    case 'NEW_LEADER_ELECTED':
      return 'superseded'
    default:
      return 'unknown'
  }
}

export type AlterPartitions = ReturnType<typeof createAlterPartitions>

export function createAlterPartitions(ports: Ports) {
  const { clock, config, log, send, isStopped, halt } = ports
  /** Proposals that are not sent yet. A newer proposal of a partition replaces the older one. */
  const unsent = new Map<Replica, Proposal>()
  const leftCopies = new WeakMap<Replica, LeftCopy>()
  /**
   * True while a request is in flight. New proposals then wait in `unsent`, and share the next request.
   */
  let isDraining = false
  const { ask, committed } = createRequests(ports)

  function isRejectionFinal(proposal: Proposal): boolean {
    const { replica } = proposal
    // If a proposed member has restarted, the rejection is final. The earlier requests have the
    // member's old broker epoch, so the controller rejects them, too.
    const hasRestarted = replica.joining.some(
      ({ id, brokerEpoch: named }) => named >= 0 && named < registeredEpoch(ports, id),
    )
    return hasRestarted || !mayBeGrantedLater(leftCopies.get(replica), proposal, clock.monotonic())
  }

  function recordLeftCopy(proposals: readonly Proposal[]): void {
    // The timeout has reset the TCP connection. Assume that the request cannot reach the controller
    // after `goneAt`.
    const goneAt = clock.monotonic() + config.int('request.timeout.ms')
    for (const { replica, partitionEpoch } of proposals)
      leftCopies.set(replica, { partitionEpoch, goneAt })
  }

  function report(proposal: Proposal, response: Reply) {
    const { replica, leaderEpoch } = proposal
    const { error, isr, partitionEpoch } = response
    const isOpen = response.outcome === 'rejected' && !isRejectionFinal(proposal)
    const outcome = isOpen ? 'unknown' : response.outcome
    if (outcome !== 'committed' && !isOpen) {
      const fields = { topic: replica.topic, partition: replica.partition, error, outcome }
      log.info(fields, 'the controller did not commit the ISR change')
    }
    const askedIn = { leaderEpoch, partitionEpoch: proposal.partitionEpoch }
    send(replica, { type: 'AlterPartition', askedIn, outcome, isr, partitionEpoch })
  }

  async function sendAll(): Promise<void> {
    isDraining = true
    // Collect all proposals of this turn in one request.
    await null
    while (unsent.size > 0 && !isStopped()) {
      const proposals = takeFirst(unsent, PARTITIONS_MAX).filter(isStillWanted)
      const responses =
        proposals.length > 0 ? await ask(proposals, () => recordLeftCopy(proposals)) : []
      for (const [index, proposal] of proposals.entries()) {
        if (!isStopped())
          report(proposal, present(responses[index], 'each proposal has a response'))
      }
    }
    isDraining = false
  }

  return {
    committed,
    ask,
    /** Sends the proposal that is in the partition's context now. */
    propose(replica: Replica): void {
      unsent.set(replica, proposalOf(ports, replica))
      if (!isDraining) sendAll().catch(halt)
    },
    stop: (): void => unsent.clear(),
  }
}

/** Sends the AlterPartition requests, both for loaded replicas and for unused replicas. */
function createRequests(ports: Ports) {
  const { nodeId, brokerEpoch, controller, clock, log, isStopped } = ports
  const committed: IsrChanges = { shrinks: 0, expands: 0 }
  let lastRequest: Promise<unknown> = Promise.resolve()
  let rejections: FailureStreak | undefined

  function noteResponse(error: ErrorName): void {
    rejections = error === 'NONE' ? undefined : withFailure(clock, rejections)
    if (rejections?.isLasting) warnLimited(ports, { error }, KEEPS_REJECTING, error)
  }

  /**
   * Sends one request at a time, as Kafka does. Two requests can carry the same proposal, and the leader must not get
   * the rejection of the second while the first can still succeed (P1).
   */
  function ask(proposals: readonly IsrProposal[], onCopyLeft?: () => void): Promise<Reply[]> {
    const responses = lastRequest.then(() => askNow(proposals, onCopyLeft))
    lastRequest = responses
    return responses
  }

  /** @returns a response for each proposal, in their order */
  async function askNow(
    proposals: readonly IsrProposal[],
    onCopyLeft?: () => void,
  ): Promise<Reply[]> {
    const results = createPartitionMap<PartitionResult>()
    let missing: ErrorName = 'NETWORK_EXCEPTION'
    // The broker may have stopped while this request waited for the one before it.
    if (isStopped()) return proposals.map((proposal) => responseTo(proposal, undefined, missing))
    try {
      const topics = byTopic(proposals, requestedChange)
      const request = { brokerId: nodeId, brokerEpoch: brokerEpoch(), topics }
      const response = await controller.call(
        AlterPartition,
        VERSION,
        request,
        TIMEOUT_MS,
        onCopyLeft,
      )
      noteResponse(errorName(response.errorCode))
      missing = response.errorCode === 0 ? 'UNKNOWN_SERVER_ERROR' : errorName(response.errorCode)
      for (const { topicId, partitions } of response.errorCode === 0 ? response.topics : []) {
        for (const each of partitions)
          results.set({ topicId, partition: each.partitionIndex }, each)
      }
    } catch (cause) {
      rethrowIfBroken(cause)
      log.info({ err: cause }, 'AlterPartition failed')
    }
    return proposals.map((proposal) => {
      const response = responseTo(proposal, results.get(proposal), missing)
      if (response.outcome === 'committed') committed[proposal.kind]++
      return response
    })
  }

  return { ask, committed }
}

const registeredEpoch = ({ image }: Ports, id: number) => image().brokers().get(id)?.epoch ?? -1

function proposalOf(ports: Ports, replica: Replica): Proposal {
  const { topicId, partition, leaderEpoch, partitionEpoch, proposedIsr } = replica.context
  invariant(replica.context.leader === ports.nodeId, 'P11: only the leader proposes an ISR')
  invariant(proposedIsr !== replica.context.isr, 'P11: only an open proposal is sent')
  const known = (id: number): number => {
    if (id === ports.nodeId) return ports.brokerEpoch()
    const joining = replica.joining.find((each) => each.id === id)
    if (joining !== undefined) return joining.brokerEpoch
    const fetchedIn = replica.followers.find((f) => f.id === id)?.brokerEpoch ?? -1
    // Send the broker epoch -1 for an ISR member that has restarted cleanly, but has not fetched since. The
    // controller then skips its check of that epoch. This is safe: an unclean restart raises the partition
    // epoch, so the controller would reject the proposal anyway.
    const hasResumed = replica.context.isr.includes(id) && fetchedIn < registeredEpoch(ports, id)
    return hasResumed ? -1 : fetchedIn
  }
  const isr = proposedIsr.map((id) => ({ brokerId: id, brokerEpoch: known(id) }))
  const kind = isr.length < replica.context.isr.length ? 'shrinks' : 'expands'
  const resigns = !proposedIsr.includes(ports.nodeId)
  return { replica, topicId, partition, leaderEpoch, partitionEpoch, isr, kind, resigns }
}

/** Whether a queued proposal is still valid: this broker still leads, with the same epochs. */
const isStillWanted = ({ replica, leaderEpoch, partitionEpoch }: Proposal): boolean =>
  replica.role === 'leader' &&
  !replica.removed &&
  replica.context.leaderEpoch === leaderEpoch &&
  replica.context.partitionEpoch === partitionEpoch

const requestedChange = ({
  partition,
  leaderEpoch,
  partitionEpoch,
  isr,
  resigns = false,
}: IsrProposal) => ({
  partitionIndex: partition,
  leaderEpoch,
  newIsr: [],
  newIsrWithEpochs: isr,
  // 0 means RECOVERED. A Samsa leader needs no recovery after an unclean election, so it always
  // reports 0.
  leaderRecoveryState: 0,
  partitionEpoch,
  resigns,
})

/** @param missing - the error if the controller has not responded for this partition */
function responseTo(
  proposal: IsrProposal,
  result: PartitionResult | undefined,
  missing: ErrorName,
): Reply {
  const error = result === undefined ? missing : errorName(result.errorCode)
  const isOvertaken = error === 'NONE' && result?.leaderEpoch !== proposal.leaderEpoch
  // The controllers of Kafka and of Samsa 0.7 let no leader resign.
  const isDenied = proposal.resigns === true && error === 'INVALID_REQUEST'
  const outcome = isOvertaken ? 'superseded' : isDenied ? 'rejected' : alterPartitionOutcome(error)
  return { outcome, error, isr: result?.isr ?? [], partitionEpoch: result?.partitionEpoch ?? -1 }
}
