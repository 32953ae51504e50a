/**
 * Asks the controller for ISR changes. One AlterPartition carries all current proposals, and the
 * broker sends one at a time. Each proposal is a compare-and-set on leader epoch and partition
 * epoch (P11).
 *
 * Source: KIP-497, KIP-903 (members with their broker epochs). The replica's chart decides what a
 *         lost or late answer means. This module reports one outcome for each proposal.
 */
import type { AlterPartitionOutcome } from '../../machines/replica.ts'
import type { Response } from '../../transport/protocol/api.ts'
import { type ErrorName, errorName } from '../../transport/protocol/errors.ts'
import { AlterPartition } from '../../transport/schemas/56-alter-partition.ts'
import type { Logger } from '../ports/logger.ts'
import type { ControllerChannel } from '../requests/controller-channel.ts'
import type { SendToReplica } from './charts.ts'
import type { Partition } from './partition.ts'

type Ports = {
  nodeId: number
  brokerEpoch(): number
  controller: ControllerChannel
  log: Logger
  send: SendToReplica
  timeoutMs(): number
  halt(why: unknown): void
}

type Proposal = {
  partition: Partition
  leaderEpoch: number
  partitionEpoch: number
  isr: { brokerId: number; brokerEpoch: number }[]
  kind: keyof IsrChanges
}

/** The proposals of this broker that the controller has committed. */
export type IsrChanges = { shrinks: number; expands: number }

type PartitionResult = {
  error: ErrorName
  isr: number[]
  partitionEpoch: number
  leaderEpoch: number
}

const VERSION = 3
const PARTITIONS_MAX = 10_000

/** The outcome of a proposal for each error code, as in Kafka. */
export function outcomeOf(error: ErrorName): AlterPartitionOutcome {
  switch (error) {
    case 'NONE':
      return 'committed'
    case 'OPERATION_NOT_ATTEMPTED':
    case 'INELIGIBLE_REPLICA':
      return 'refused'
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

export function createAlterPartitions(ports: Ports) {
  const { nodeId, brokerEpoch, controller, log, send, timeoutMs, halt } = ports
  /** Proposals that are not sent yet. A newer proposal of a partition replaces the older one. */
  const wanted = new Map<Partition, Proposal>()
  const committed: IsrChanges = { shrinks: 0, expands: 0 }
  let asking = false
  let stopped = false

  function proposalOf(partition: Partition): Proposal {
    const { leaderEpoch, partitionEpoch, proposedIsr } = partition.context
    const known = (id: number): number => {
      if (id === nodeId) return brokerEpoch()
      const joining = partition.joining.find((each) => each.id === id)
      return joining?.brokerEpoch ?? partition.followers.find((f) => f.id === id)?.brokerEpoch ?? -1
    }
    const isr = proposedIsr.map((id) => ({ brokerId: id, brokerEpoch: known(id) }))
    const kind = isr.length < partition.context.isr.length ? 'shrinks' : 'expands'
    return { partition, leaderEpoch, partitionEpoch, isr, kind }
  }

  function report(proposal: Proposal, result: PartitionResult) {
    const { partition, leaderEpoch, partitionEpoch } = proposal
    const outcome =
      result.error === 'NONE' && result.leaderEpoch !== leaderEpoch
        ? 'superseded'
        : outcomeOf(result.error)
    if (outcome === 'committed') committed[proposal.kind]++
    else {
      const { topic, partition: index } = partition
      log.info(
        { topic, partition: index, error: result.error, outcome },
        'the controller did not commit the ISR change',
      )
    }
    send(partition, {
      type: 'AlterPartition',
      askedIn: { leaderEpoch, partitionEpoch },
      outcome,
      isr: result.isr,
      partitionEpoch: result.partitionEpoch,
    })
  }

  async function ask(proposals: Proposal[]): Promise<void> {
    const unknown = (error: ErrorName): PartitionResult => ({
      error,
      isr: [],
      partitionEpoch: -1,
      leaderEpoch: -1,
    })
    let results: Map<string, PartitionResult> | undefined
    let error: ErrorName = 'NETWORK_EXCEPTION'
    try {
      const answer = await controller.call(
        AlterPartition,
        VERSION,
        { brokerId: nodeId, brokerEpoch: brokerEpoch(), topics: topicsOf(proposals) },
        timeoutMs(),
      )
      error = errorName(answer.errorCode)
      if (error === 'NONE') results = resultsOf(answer)
    } catch (cause) {
      log.info({ err: cause }, 'the controller did not answer AlterPartition')
    }
    if (stopped) return
    for (const proposal of proposals) {
      const { topicId, partition: index } = proposal.partition
      report(
        proposal,
        results?.get(`${topicId} ${index}`) ?? unknown(results ? 'UNKNOWN_SERVER_ERROR' : error),
      )
    }
  }

  async function askAll(): Promise<void> {
    asking = true
    // Collect all proposals of this turn in one request.
    await null
    while (wanted.size > 0 && !stopped) {
      const proposals = [...wanted.values()].slice(0, PARTITIONS_MAX)
      for (const { partition } of proposals) wanted.delete(partition)
      const due = proposals.filter(isStillWanted)
      if (due.length > 0) await ask(due)
    }
    asking = false
  }

  return {
    committed,
    /** Sends the proposal that is in the partition's context now. */
    propose(partition: Partition): void {
      wanted.set(partition, proposalOf(partition))
      if (!asking) askAll().catch(halt)
    },
    stop(): void {
      stopped = true
      wanted.clear()
    },
  }
}

/** While a proposal waited, the leadership may have ended, or a newer image arrived. */
const isStillWanted = ({ partition, leaderEpoch, partitionEpoch }: Proposal): boolean =>
  partition.role === 'leader' &&
  !partition.removed &&
  partition.context.leaderEpoch === leaderEpoch &&
  partition.context.partitionEpoch === partitionEpoch

function topicsOf(proposals: Proposal[]) {
  const topics = new Map<string, Proposal[]>()
  for (const proposal of proposals) {
    const { topicId } = proposal.partition
    const of = topics.get(topicId)
    if (of) of.push(proposal)
    else topics.set(topicId, [proposal])
  }
  return [...topics].map(([topicId, of]) => ({
    topicId,
    partitions: of.map(({ partition, leaderEpoch, partitionEpoch, isr }) => ({
      partitionIndex: partition.partition,
      leaderEpoch,
      newIsr: [],
      newIsrWithEpochs: isr,
      // This broker needs no recovery beyond truncation, so its first change reports "recovered".
      leaderRecoveryState: 0,
      partitionEpoch,
    })),
  }))
}

function resultsOf({ topics }: Response<typeof AlterPartition>): Map<string, PartitionResult> {
  const results = new Map<string, PartitionResult>()
  for (const { topicId, partitions } of topics) {
    for (const { partitionIndex, errorCode, isr, partitionEpoch, leaderEpoch } of partitions) {
      const error = errorName(errorCode)
      results.set(`${topicId} ${partitionIndex}`, { error, isr, partitionEpoch, leaderEpoch })
    }
  }
  return results
}
