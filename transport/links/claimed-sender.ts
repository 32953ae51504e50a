/**
 * Some of Kafka's requests name their sender, such as the broker of a heartbeat or the candidate of a
 * vote. Over a link, this must be the node that sent the message.
 */
import type { Api, Request } from '../protocol/api.ts'
import { Fetch } from '../schemas/01-fetch.ts'
import { ListOffsets } from '../schemas/02-list-offsets.ts'
import { Vote } from '../schemas/52-vote.ts'
import { BeginQuorumEpoch } from '../schemas/53-begin-quorum-epoch.ts'
import { EndQuorumEpoch } from '../schemas/54-end-quorum-epoch.ts'
import { AlterPartition } from '../schemas/56-alter-partition.ts'
import { FetchSnapshot } from '../schemas/59-fetch-snapshot.ts'
import { BrokerRegistration } from '../schemas/62-broker-registration.ts'
import { BrokerHeartbeat } from '../schemas/63-broker-heartbeat.ts'
import { AllocateProducerIds } from '../schemas/67-allocate-producer-ids.ts'
import { ControllerRegistration } from '../schemas/70-controller-registration.ts'
import { AssignReplicasToDirs } from '../schemas/73-assign-replicas-to-dirs.ts'
import { UpdateRaftVoter } from '../schemas/82-update-raft-voter.ts'

const claim = <A extends Api>(api: A, idsOf: (request: Request<A>) => number[]) =>
  [api.key, idsOf as (request: unknown) => number[]] as const

const partitionsOf = <P>({ topics }: { topics: { partitions: P[] }[] }): P[] =>
  topics.flatMap(({ partitions }) => partitions)

const claims = new Map([
  claim(Fetch, ({ replicaId, replicaState }) => [replicaId, replicaState.replicaId]),
  claim(ListOffsets, ({ replicaId }) => [replicaId]),
  claim(Vote, (request) => partitionsOf(request).map(({ replicaId }) => replicaId)),
  claim(BeginQuorumEpoch, (request) => partitionsOf(request).map(({ leaderId }) => leaderId)),
  claim(EndQuorumEpoch, (request) => partitionsOf(request).map(({ leaderId }) => leaderId)),
  claim(AlterPartition, ({ brokerId }) => [brokerId]),
  claim(FetchSnapshot, ({ replicaId }) => [replicaId]),
  claim(BrokerRegistration, ({ brokerId }) => [brokerId]),
  claim(BrokerHeartbeat, ({ brokerId }) => [brokerId]),
  claim(AllocateProducerIds, ({ brokerId }) => [brokerId]),
  claim(ControllerRegistration, ({ controllerId }) => [controllerId]),
  claim(AssignReplicasToDirs, ({ brokerId }) => [brokerId]),
  claim(UpdateRaftVoter, ({ voterId }) => [voterId]),
])

/**
 * @returns the id of another node that the request names as its sender. Negative ids name no node.
 */
export const foreignClaim = (api: Api, request: unknown, senderId: number): number | undefined =>
  claims
    .get(api.key)?.(request)
    .find((id) => id >= 0 && id !== senderId)
