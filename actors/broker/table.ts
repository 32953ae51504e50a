/**
 * The handlers of a broker listener, and of requests from other brokers over the link. An api is
 * listed once it works, because ApiVersions advertises this table.
 */

import type { Link } from '../../transport/links/link.ts'
import { type Called, serveApi } from '../../transport/links/rpc.ts'
import { roomFor } from '../../transport/message-memory.ts'
import type { Api, Request, Response } from '../../transport/protocol/api.ts'
import { errorCodes } from '../../transport/protocol/errors.ts'
import { DescribeQuorum } from '../../transport/schemas/55-describe-quorum.ts'
import { produce } from '../apis/00-produce.ts'
import { fetch } from '../apis/01-fetch.ts'
import { listOffsets } from '../apis/02-list-offsets.ts'
import { metadata } from '../apis/03-metadata.ts'
import { offsetCommit } from '../apis/08-offset-commit.ts'
import { offsetFetch } from '../apis/09-offset-fetch.ts'
import { findCoordinator } from '../apis/10-find-coordinator.ts'
import { joinGroup } from '../apis/11-join-group.ts'
import { heartbeat } from '../apis/12-heartbeat.ts'
import { leaveGroup } from '../apis/13-leave-group.ts'
import { syncGroup } from '../apis/14-sync-group.ts'
import { describeGroups } from '../apis/15-describe-groups.ts'
import { listGroups } from '../apis/16-list-groups.ts'
import { saslAuthenticate, saslHandshake } from '../apis/17-36-sasl.ts'
import { apiVersions } from '../apis/18-api-versions.ts'
import { forwardCreateTopics } from '../apis/19-create-topics.ts'
import { forwardDeleteTopics } from '../apis/20-delete-topics.ts'
import { deleteRecords } from '../apis/21-delete-records.ts'
import { initProducerId } from '../apis/22-init-producer-id.ts'
import { offsetForLeaderEpoch } from '../apis/23-offset-for-leader-epoch.ts'
import { addPartitionsToTxn } from '../apis/24-add-partitions-to-txn.ts'
import { addOffsetsToTxn } from '../apis/25-add-offsets-to-txn.ts'
import { endTxn } from '../apis/26-end-txn.ts'
import { writeTxnMarkers } from '../apis/27-write-txn-markers.ts'
import { txnOffsetCommit } from '../apis/28-txn-offset-commit.ts'
import { describeAcls, forwardCreateAcls, forwardDeleteAcls } from '../apis/29-31-acls.ts'
import { describeConfigs } from '../apis/32-describe-configs.ts'
import { forwardAlterConfigs } from '../apis/33-alter-configs.ts'
import { describeLogDirs } from '../apis/35-describe-log-dirs.ts'
import { forwardCreatePartitions } from '../apis/37-create-partitions.ts'
import { describeDelegationToken, forwardTokenRequests } from '../apis/38-41-delegation-tokens.ts'
import { deleteGroups } from '../apis/42-delete-groups.ts'
import { forwardElectLeaders } from '../apis/43-elect-leaders.ts'
import { forwardIncrementalAlterConfigs } from '../apis/44-incremental-alter-configs.ts'
import { forwardAlterPartitionReassignments } from '../apis/45-alter-partition-reassignments.ts'
import { forwardListPartitionReassignments } from '../apis/46-list-partition-reassignments.ts'
import { offsetDelete } from '../apis/47-offset-delete.ts'
import { describeClientQuotas, forwardAlterClientQuotas } from '../apis/48-49-client-quotas.ts'
import {
  describeUserScramCredentials,
  forwardAlterUserScramCredentials,
} from '../apis/50-51-scram-credentials.ts'
import { forwardUpdateFeatures } from '../apis/57-update-features.ts'
import { describeCluster } from '../apis/60-describe-cluster.ts'
import { describeProducers } from '../apis/61-describe-producers.ts'
import { forwardUnregisterBroker } from '../apis/64-unregister-broker.ts'
import { describeTransactions, listTransactions } from '../apis/65-66-transactions.ts'
import { consumerGroupHeartbeat } from '../apis/68-consumer-group-heartbeat.ts'
import { consumerGroupDescribe } from '../apis/69-consumer-group-describe.ts'
import { listConfigResources } from '../apis/74-list-config-resources.ts'
import { describeTopicPartitions } from '../apis/75-describe-topic-partitions.ts'
import { shareGroupHeartbeat } from '../apis/76-share-group-heartbeat.ts'
import { shareGroupDescribe } from '../apis/77-share-group-describe.ts'
import { shareFetch } from '../apis/78-share-fetch.ts'
import { shareAcknowledge } from '../apis/79-share-acknowledge.ts'
import { shareStateHandlers } from '../apis/83-87-share-group-state.ts'
import { streamsGroupHeartbeat } from '../apis/88-streams-group-heartbeat.ts'
import { streamsGroupDescribe } from '../apis/89-streams-group-describe.ts'
import { describeShareGroupOffsets } from '../apis/90-describe-share-group-offsets.ts'
import {
  alterShareGroupOffsets,
  deleteShareGroupOffsets,
} from '../apis/91-92-change-share-group-offsets.ts'
import { streamsGroupTopologyDescriptionUpdate } from '../apis/93-streams-group-topology-description-update.ts'
import { forwardUnregisterController } from '../apis/94-unregister-controller.ts'
import { forwarded } from '../apis/forwarded.ts'
import { InvariantError } from '../common/invariant.ts'
import { type HandlerTable, handlerTable } from '../connection/dispatch.ts'
import { askingNode } from '../requests/asker.ts'
import type { Asker, Handler } from '../requests/handler.ts'
import type { BrokerHost } from './types.ts'

const forwardDescribeQuorum = forwarded(
  DescribeQuorum,
  [0, 2],
  (_, error, errorMessage): Response<typeof DescribeQuorum> => ({
    errorCode: errorCodes[error],
    errorMessage,
    topics: [],
    nodes: [],
  }),
)

export const brokerTable: HandlerTable<BrokerHost> = handlerTable<BrokerHost>([
  produce,
  fetch,
  listOffsets,
  metadata,
  offsetCommit,
  offsetFetch,
  findCoordinator,
  joinGroup,
  heartbeat,
  leaveGroup,
  syncGroup,
  describeGroups,
  listGroups,
  saslHandshake,
  saslAuthenticate,
  apiVersions<BrokerHost>(
    () => brokerTable.values(),
    (meant, { clusterId, nodeId }) => meant.clusterId !== clusterId || meant.nodeId !== nodeId,
  ),
  forwardCreateTopics,
  forwardDeleteTopics,
  deleteRecords,
  initProducerId,
  offsetForLeaderEpoch,
  addPartitionsToTxn,
  addOffsetsToTxn,
  endTxn,
  writeTxnMarkers,
  txnOffsetCommit,
  describeTransactions,
  listTransactions,
  describeAcls,
  forwardCreateAcls,
  forwardDeleteAcls,
  describeConfigs,
  forwardAlterConfigs,
  describeLogDirs,
  forwardCreatePartitions,
  ...forwardTokenRequests,
  describeDelegationToken,
  deleteGroups,
  streamsGroupHeartbeat,
  streamsGroupDescribe,
  streamsGroupTopologyDescriptionUpdate,
  forwardElectLeaders,
  forwardIncrementalAlterConfigs,
  forwardAlterPartitionReassignments,
  forwardListPartitionReassignments,
  offsetDelete,
  describeClientQuotas,
  forwardAlterClientQuotas,
  describeUserScramCredentials,
  forwardAlterUserScramCredentials,
  forwardDescribeQuorum,
  forwardUpdateFeatures,
  describeCluster,
  describeProducers,
  forwardUnregisterBroker,
  listConfigResources,
  describeTopicPartitions,
  shareGroupHeartbeat,
  shareGroupDescribe,
  shareFetch,
  shareAcknowledge,
  ...shareStateHandlers,
  describeShareGroupOffsets,
  alterShareGroupOffsets,
  deleteShareGroupOffsets,
  forwardUnregisterController,
  consumerGroupHeartbeat,
  consumerGroupDescribe,
])

/** Requests of followers to leaders, and between coordinators and leaders. */
export const betweenBrokers: readonly Handler<BrokerHost>[] = [
  produce, // dead letters of share groups
  fetch,
  listOffsets,
  addPartitionsToTxn,
  writeTxnMarkers,
  ...shareStateHandlers,
]

/** Serves the other brokers. Call it before the link connects. */
export function serveBrokers(link: Link, host: BrokerHost, halt: (why: unknown) => void): void {
  for (const handler of betweenBrokers) {
    const answerTo = (request: Request<Api>, called: Called) => {
      const asker: Asker = { ...askingNode(called, ''), room: roomFor }
      const failed = (error: unknown): never => {
        if (error instanceof InvariantError) halt(error)
        throw error
      }
      try {
        const answer = handler.answer(request, asker, host, host.log)
        return (answer instanceof Promise ? answer.catch(failed) : answer) as Response<Api>
      } catch (error) {
        return failed(error)
      }
    }
    serveApi(link, handler.api, handler.versions, answerTo, handler === fetch)
  }
}
