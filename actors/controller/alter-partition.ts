/**
 * Handles AlterPartition, by which a leader changes its ISR (KIP-497, 841, 903). It is a
 * compare-and-set on leader epoch and partition epoch (P11), and the controller checks every
 * proposed member itself (P10).
 */

import type { AlterPartition } from '../../transport/messages/56-alter-partition.ts'
import type { Request, Response } from '../../transport/protocol/api.ts'
import { type ErrorName, errorCodes } from '../../transport/protocol/errors.ts'
import type { MetadataRecord } from '../../transport/records/metadata.ts'
import { changedPartition } from '../metadata/apply.ts'
import { directoryOn } from '../metadata/directory-ids.ts'
import type { PartitionState } from '../metadata/image.ts'
import { bulkChanges } from './bulk-changes.ts'
import {
  type ClusterState,
  checkBrokerEpoch,
  type Decision,
  isReplicaOnline,
  mayLead,
} from './cluster.ts'
import { RECOVERED, RECOVERING } from './partition-change.ts'

type Results = Response<typeof AlterPartition>['topics']
type Altered = Results[number]['partitions'][number]
type RequestedChange = Request<typeof AlterPartition>['topics'][number]['partitions'][number]
type Member = { brokerId: number; brokerEpoch: number }

/** A member without a broker epoch, as before KIP-903, is accepted without this check. */
const ANY_EPOCH = -1

/** @throws KafkaError STALE_BROKER_EPOCH */
export function alterPartitions(
  cluster: ClusterState,
  { brokerId, brokerEpoch, topics }: Request<typeof AlterPartition>,
  apiVersion: number,
): Decision<Results> {
  checkBrokerEpoch(cluster, brokerId, brokerEpoch)
  const records: MetadataRecord[] = []
  const change = bulkChanges(cluster)
  const response = topics.map(({ topicId, partitions }) => {
    const topic = cluster.image.topicById(topicId)
    return {
      topicId,
      partitions: partitions.map((request): Altered => {
        if (topic === undefined) return rejected(request, 'UNKNOWN_TOPIC_ID')
        const before = topic.partition(request.partitionIndex)
        if (before === undefined) return rejected(request, 'UNKNOWN_TOPIC_OR_PARTITION')
        const isr =
          apiVersion >= 3
            ? request.newIsrWithEpochs
            : request.newIsr.map((id) => ({ brokerId: id, brokerEpoch: ANY_EPOCH }))
        const error = validate(cluster, brokerId, before, request, isr)
        if (error !== 'NONE') return rejected(request, error)
        const record = change(
          { topicId, topicName: topic.name, partition: before },
          {
            isr: isr.map((member) => member.brokerId),
            leaderRecoveryState: request.leaderRecoveryState,
          },
        )
        if (record === undefined) return accepted(request, before)
        records.push(record)
        const next = changedPartition(before, record)
        // The leader has resigned, or the change has completed a reassignment in which it leaves.
        if (next.leader !== before.leader) return rejected(request, 'NEW_LEADER_ELECTED')
        return accepted(request, next)
      }),
    }
  })
  return { records, response }
}

const rejected = ({ partitionIndex }: RequestedChange, error: ErrorName): Altered => ({
  partitionIndex,
  errorCode: errorCodes[error],
  leaderId: 0,
  leaderEpoch: 0,
  isr: [],
  leaderRecoveryState: RECOVERED,
  partitionEpoch: 0,
})

const accepted = ({ partitionIndex }: RequestedChange, now: PartitionState): Altered => ({
  partitionIndex,
  errorCode: errorCodes.NONE,
  leaderId: now.leader,
  leaderEpoch: now.leaderEpoch,
  isr: now.isr,
  leaderRecoveryState: now.leaderRecoveryState,
  partitionEpoch: now.partitionEpoch,
})

function validate(
  cluster: ClusterState,
  caller: number,
  before: PartitionState,
  request: RequestedChange,
  isr: readonly Member[],
): ErrorName {
  const { leaderEpoch, partitionEpoch, leaderRecoveryState } = request
  const ids = isr.map(({ brokerId }) => brokerId)
  // The leader has newer metadata than this controller, so another controller must be active by now.
  if (leaderEpoch > before.leaderEpoch || partitionEpoch > before.partitionEpoch) {
    return 'NOT_CONTROLLER'
  }
  if (leaderEpoch < before.leaderEpoch) return 'FENCED_LEADER_EPOCH'
  if (caller !== before.leader) return 'INVALID_REQUEST'
  if (partitionEpoch < before.partitionEpoch) return 'INVALID_UPDATE_VERSION'
  const isValid = ids.every((id, at) => before.replicas.includes(id) && ids.indexOf(id) === at)
  const hasSuccessor =
    request.resigns && ids.length > 0 && ids.every((id) => before.isr.includes(id))
  if (!isValid || !(ids.includes(caller) || hasSuccessor)) return 'INVALID_REQUEST'
  const known = leaderRecoveryState === RECOVERED || leaderRecoveryState === RECOVERING
  const isRecovering = leaderRecoveryState === RECOVERING
  if (!known || (isRecovering && ids.length > 1)) return 'INVALID_REQUEST'
  if (isRecovering && before.leaderRecoveryState === RECOVERED) return 'INVALID_REQUEST'
  const isOnline = ({ brokerId }: Member) => {
    const directory = directoryOn(before, brokerId)
    return (
      before.isr.includes(brokerId) ||
      (directory !== undefined && isReplicaOnline(cluster, brokerId, directory))
    )
  }
  return isr.every((member) => mayJoin(cluster, member) && isOnline(member))
    ? 'NONE'
    : 'INELIGIBLE_REPLICA'
}

function mayJoin(cluster: ClusterState, { brokerId, brokerEpoch }: Member): boolean {
  if (!mayLead(cluster, brokerId)) return false
  return brokerEpoch === ANY_EPOCH || brokerEpoch === cluster.image.brokers().get(brokerId)?.epoch
}
