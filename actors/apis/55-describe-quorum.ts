/**
 * DescribeQuorum v0-2: the leader of the metadata quorum, and the progress of all replicas
 * (KIP-595, 836, 853).
 *
 * - As in Kafka, a response without an error has an empty message, not null.
 * - Before v2, the response has no directory ids and endpoints.
 * - Only the leader has the progress. Other nodes respond with NOT_LEADER_OR_FOLLOWER, after which
 *   a forwarding broker looks for the controller again.
 * - The leader itself is always caught up, so its timestamps are the time of the response.
 */
import { includes, isSame } from '../../machines/quorum/votes.ts'
import { DescribeQuorum } from '../../transport/messages/55-describe-quorum.ts'
import type { Request, Response } from '../../transport/protocol/api.ts'
import { type ErrorName, errorCodes } from '../../transport/protocol/errors.ts'
import { ZERO_UUID } from '../../transport/protocol/schema.ts'
import { METADATA_TOPIC } from '../metadata/topic-names.ts'
import type { LeaderState } from '../quorum/leader-state.ts'
import {
  advertisedLeader,
  currentVoters,
  type RaftReplica,
  voterEndpoints,
} from '../quorum/replica.ts'
import { onlyPartition, type QuorumHost } from '../quorum/rpc.ts'
import type { ReplicaKey } from '../quorum/types.ts'
import { handler } from '../requests/handler.ts'

type Reply = Response<typeof DescribeQuorum>
type Partition = Reply['topics'][number]['partitions'][number]
type ReplicaState = Partition['observers'][number]

export const handleDescribeQuorum = handler<typeof DescribeQuorum, QuorumHost>(
  DescribeQuorum,
  { versions: [0, 2], needs: { 'Cluster:Describe': true } },
  (request, { apiVersion }, host) => {
    const { replica, leadership } = host.quorum.rpc
    if (onlyPartition(request.topics) === undefined) {
      return rejection(request, 'UNKNOWN_TOPIC_OR_PARTITION')
    }
    const led = leadership()
    if (led === undefined) {
      const { leaderId, epoch: leaderEpoch } = advertisedLeader(replica)
      return respond({ ...emptyPartition('NOT_LEADER_OR_FOLLOWER'), leaderId, leaderEpoch })
    }
    const response = described(replica, led)
    return apiVersion < 2 ? withoutDirectories(response) : response
  },
  (_, error) => ({
    ...respond(emptyPartition('NONE')),
    errorCode: errorCodes[error],
    errorMessage: null,
    topics: [],
  }),
)

function described(replica: RaftReplica, led: LeaderState): Reply {
  const { self, clock, log } = replica
  const set = currentVoters(replica)
  const now = clock.now()
  const states = led.progress.states()
  const state = (key: ReplicaKey): ReplicaState => {
    if (isSame(key, self)) {
      const logEndOffset = log.endOffset()
      return { ...named(key), logEndOffset, lastFetchTimestamp: now, lastCaughtUpTimestamp: now }
    }
    const known = led.progress.stateOf(key)
    return {
      ...named(key),
      logEndOffset: known?.endOffset ?? -1,
      lastFetchTimestamp: known?.lastFetchWallMs ?? -1,
      lastCaughtUpTimestamp: known?.lastCaughtUp?.wallMs ?? -1,
    }
  }
  const observers = states.map((each) => each.replica).filter((key) => !includes(set, key))
  return respond(
    {
      ...emptyPartition('NONE'),
      leaderId: self.id,
      leaderEpoch: led.epoch,
      highWatermark: led.highWatermark(),
      currentVoters: set.map(state),
      observers: observers.map(state),
    },
    set.map(({ id }) => ({ nodeId: id, listeners: voterEndpoints(replica, id) })),
  )
}

const withoutDirectories = (response: Reply): Reply => {
  const older = (state: ReplicaState) => ({ ...state, replicaDirectoryId: ZERO_UUID })
  const topics = response.topics.map((topic) => ({
    ...topic,
    partitions: topic.partitions.map((partition) => ({
      ...partition,
      currentVoters: partition.currentVoters.map(older),
      observers: partition.observers.map(older),
    })),
  }))
  return { ...response, topics, nodes: [] }
}

const named = ({ id, directoryId }: ReplicaKey) => ({
  replicaId: id,
  replicaDirectoryId: directoryId,
})

const emptyPartition = (error: ErrorName): Partition => ({
  partitionIndex: 0,
  errorCode: errorCodes[error],
  errorMessage: error === 'NONE' ? '' : null,
  leaderId: -1,
  leaderEpoch: -1,
  highWatermark: -1,
  currentVoters: [],
  observers: [],
})

const respond = (partition: Partition, nodes: Reply['nodes'] = []): Reply => ({
  errorCode: errorCodes.NONE,
  errorMessage: '',
  topics: [{ topicName: METADATA_TOPIC, partitions: [partition] }],
  nodes,
})

const rejection = ({ topics }: Request<typeof DescribeQuorum>, error: ErrorName): Reply => ({
  ...respond(emptyPartition(error)),
  topics: topics.map((topic) => ({
    topicName: topic.topicName,
    partitions: topic.partitions.map(({ partitionIndex }) => ({
      ...emptyPartition(error),
      partitionIndex,
      // Kafka leaves these fields unset here.
      leaderId: 0,
      leaderEpoch: 0,
      highWatermark: 0,
    })),
  })),
})
