/** The handlers of a broker listener, which ApiVersions advertises, and those for other brokers. */

import { allocatePooled } from '../../../transport/buffer-pool.ts'
import type { CallInfo, Link } from '../../../transport/links/link.ts'
import { DescribeQuorum } from '../../../transport/messages/55-describe-quorum.ts'
import type { Api, Request, Response } from '../../../transport/protocol/api.ts'
import { errorCodes } from '../../../transport/protocol/errors.ts'
import { InvariantError } from '../../../util/invariant.ts'
import type { Tap } from '../../../util/tap.ts'
import { type HandlerTable, handlerTable } from '../../requests/dispatch.ts'
import type { Caller, Handler, ResponseOrNone } from '../../requests/handler.ts'
import { nodeCaller } from '../../requests/node-caller.ts'
import { handleProduce } from '../00-produce.ts'
import { handleFetch } from '../01-fetch.ts'
import { handleListOffsets } from '../02-list-offsets.ts'
import { handleMetadata } from '../03-metadata.ts'
import { handleOffsetCommit } from '../08-offset-commit.ts'
import { handleOffsetFetch } from '../09-offset-fetch.ts'
import { handleFindCoordinator } from '../10-find-coordinator.ts'
import { handleJoinGroup } from '../11-join-group.ts'
import { handleHeartbeat } from '../12-heartbeat.ts'
import { handleLeaveGroup } from '../13-leave-group.ts'
import { handleSyncGroup } from '../14-sync-group.ts'
import { handleDescribeGroups } from '../15-describe-groups.ts'
import { handleListGroups } from '../16-list-groups.ts'
import { handleSaslAuthenticate, handleSaslHandshake } from '../17-36-sasl.ts'
import { apiVersions } from '../18-api-versions.ts'
import { forwardCreateTopics } from '../19-create-topics.ts'
import { forwardDeleteTopics } from '../20-delete-topics.ts'
import { handleDeleteRecords } from '../21-delete-records.ts'
import { handleInitProducerId } from '../22-init-producer-id.ts'
import { handleOffsetForLeaderEpoch } from '../23-offset-for-leader-epoch.ts'
import { handleAddPartitionsToTxn } from '../24-add-partitions-to-txn.ts'
import { handleAddOffsetsToTxn } from '../25-add-offsets-to-txn.ts'
import { handleEndTxn } from '../26-end-txn.ts'
import { handleWriteTxnMarkers } from '../27-write-txn-markers.ts'
import { handleTxnOffsetCommit } from '../28-txn-offset-commit.ts'
import { forwardCreateAcls, forwardDeleteAcls, handleDescribeAcls } from '../29-31-acls.ts'
import { handleDescribeConfigs } from '../32-describe-configs.ts'
import { forwardAlterConfigs } from '../33-alter-configs.ts'
import { handleAlterReplicaLogDirs } from '../34-alter-replica-log-dirs.ts'
import { handleDescribeLogDirs } from '../35-describe-log-dirs.ts'
import { forwardCreatePartitions } from '../37-create-partitions.ts'
import { forwardTokenRequests, handleDescribeDelegationToken } from '../38-41-delegation-tokens.ts'
import { handleDeleteGroups } from '../42-delete-groups.ts'
import { forwardElectLeaders } from '../43-elect-leaders.ts'
import { forwardIncrementalAlterConfigs } from '../44-incremental-alter-configs.ts'
import { forwardAlterPartitionReassignments } from '../45-alter-partition-reassignments.ts'
import { forwardListPartitionReassignments } from '../46-list-partition-reassignments.ts'
import { handleOffsetDelete } from '../47-offset-delete.ts'
import { forwardAlterClientQuotas, handleDescribeClientQuotas } from '../48-49-client-quotas.ts'
import {
  forwardAlterUserScramCredentials,
  handleDescribeUserScramCredentials,
} from '../50-51-scram-credentials.ts'
import { forwardUpdateFeatures } from '../57-update-features.ts'
import { handleDescribeCluster } from '../60-describe-cluster.ts'
import { handleDescribeProducers } from '../61-describe-producers.ts'
import { forwardUnregisterBroker } from '../64-unregister-broker.ts'
import { handleDescribeTransactions, handleListTransactions } from '../65-66-transactions.ts'
import { handleConsumerGroupHeartbeat } from '../68-consumer-group-heartbeat.ts'
import { handleConsumerGroupDescribe } from '../69-consumer-group-describe.ts'
import {
  handleGetTelemetrySubscriptions,
  handlePushTelemetry,
  isTelemetry,
} from '../71-72-telemetry.ts'
import { handleListConfigResources } from '../74-list-config-resources.ts'
import { handleDescribeTopicPartitions } from '../75-describe-topic-partitions.ts'
import { handleShareGroupHeartbeat } from '../76-share-group-heartbeat.ts'
import { handleShareGroupDescribe } from '../77-share-group-describe.ts'
import { handleShareFetch } from '../78-share-fetch.ts'
import { handleShareAcknowledge } from '../79-share-acknowledge.ts'
import { forwardAddRaftVoter } from '../80-add-raft-voter.ts'
import { forwardRemoveRaftVoter } from '../81-remove-raft-voter.ts'
import { shareStateHandlers } from '../83-87-share-group-state.ts'
import { handleStreamsGroupHeartbeat } from '../88-streams-group-heartbeat.ts'
import { handleStreamsGroupDescribe } from '../89-streams-group-describe.ts'
import { handleDescribeShareGroupOffsets } from '../90-describe-share-group-offsets.ts'
import {
  handleAlterShareGroupOffsets,
  handleDeleteShareGroupOffsets,
} from '../91-92-change-share-group-offsets.ts'
import { handleStreamsGroupTopologyDescriptionUpdate } from '../93-streams-group-topology-description-update.ts'
import { forwardUnregisterController } from '../94-unregister-controller.ts'
import { describeVersion } from '../describe-version.ts'
import { handleDiagnoseGroup } from '../diagnose-group.ts'
import { forwardingHandler } from '../forwarding/forwarded.ts'
import type { BrokerHost } from '../hosts/broker.ts'
import { withCutOffRule } from './cut-off.ts'

const forwardDescribeQuorum = forwardingHandler(
  DescribeQuorum,
  [0, 2],
  (_, error, errorMessage): Response<typeof DescribeQuorum> => ({
    errorCode: errorCodes[error],
    errorMessage,
    topics: [],
    nodes: [],
  }),
)

const handlers: Handler<BrokerHost>[] = [
  handleProduce,
  handleFetch,
  handleListOffsets,
  handleMetadata,
  handleOffsetCommit,
  handleOffsetFetch,
  handleFindCoordinator,
  handleJoinGroup,
  handleHeartbeat,
  handleLeaveGroup,
  handleSyncGroup,
  handleDescribeGroups,
  handleListGroups,
  handleSaslHandshake,
  handleSaslAuthenticate,
  apiVersions<BrokerHost>(
    ({ telemetry }) =>
      [...brokerTable.values()].filter(
        ({ api }) => !isTelemetry(api) || telemetry.subscriptions().length > 0,
      ),
    (expected, { clusterId, nodeId }) =>
      expected.clusterId !== clusterId || expected.nodeId !== nodeId,
  ),
  forwardCreateTopics,
  forwardDeleteTopics,
  handleDeleteRecords,
  handleInitProducerId,
  handleOffsetForLeaderEpoch,
  handleAddPartitionsToTxn,
  handleAddOffsetsToTxn,
  handleEndTxn,
  handleWriteTxnMarkers,
  handleTxnOffsetCommit,
  handleDescribeTransactions,
  handleListTransactions,
  handleDescribeAcls,
  forwardCreateAcls,
  forwardDeleteAcls,
  handleDescribeConfigs,
  forwardAlterConfigs,
  handleAlterReplicaLogDirs,
  handleDescribeLogDirs,
  forwardCreatePartitions,
  ...forwardTokenRequests,
  handleDescribeDelegationToken,
  handleDeleteGroups,
  handleStreamsGroupHeartbeat,
  handleStreamsGroupDescribe,
  handleStreamsGroupTopologyDescriptionUpdate,
  forwardElectLeaders,
  forwardIncrementalAlterConfigs,
  forwardAlterPartitionReassignments,
  forwardListPartitionReassignments,
  handleOffsetDelete,
  handleDescribeClientQuotas,
  forwardAlterClientQuotas,
  handleDescribeUserScramCredentials,
  forwardAlterUserScramCredentials,
  forwardDescribeQuorum,
  forwardAddRaftVoter,
  forwardRemoveRaftVoter,
  forwardUpdateFeatures,
  handleDescribeCluster,
  handleDescribeProducers,
  forwardUnregisterBroker,
  handleGetTelemetrySubscriptions,
  handlePushTelemetry,
  handleListConfigResources,
  handleDescribeTopicPartitions,
  handleShareGroupHeartbeat,
  handleShareGroupDescribe,
  handleShareFetch,
  handleShareAcknowledge,
  ...shareStateHandlers,
  handleDescribeShareGroupOffsets,
  handleAlterShareGroupOffsets,
  handleDeleteShareGroupOffsets,
  forwardUnregisterController,
  handleConsumerGroupHeartbeat,
  handleConsumerGroupDescribe,
  handleDiagnoseGroup,
  describeVersion<BrokerHost>(),
]

export const brokerTable: HandlerTable<BrokerHost> = handlerTable(handlers.map(withCutOffRule))

/** Requests of followers to leaders, and between coordinators and leaders. */
export const betweenBrokers: readonly Handler<BrokerHost>[] = [
  handleProduce, // dead letters of share groups
  handleFetch,
  handleListOffsets,
  handleAddPartitionsToTxn,
  handleWriteTxnMarkers,
  handleDescribeCluster, // while no controller responds
  ...shareStateHandlers,
]

/** A request of another broker, at the moment when its response is ready. Times are monotonic ms. */
export type ServedToBroker = {
  api: Api
  request: Request<Api>
  response: ResponseOrNone<Api>
  caller: Caller
  begunAt: number
  /** When the handler began to wait; undefined if it responded at once. */
  waitedFrom: number | undefined
}

/** Serves the other brokers. Call it before the link connects. */
export function serveBrokers(
  link: Link,
  host: BrokerHost,
  halt: (why: unknown) => void,
  served: Tap<ServedToBroker>,
): void {
  function reported(handler: Handler<BrokerHost>, request: Request<Api>, caller: Caller) {
    const begunAt = host.clock.monotonic()
    const given = handler.handle(request, caller, host, host.log)
    const waitedFrom = given instanceof Promise ? host.clock.monotonic() : undefined
    const report = (response: ResponseOrNone<Api>) =>
      served.report({ api: handler.api, request, response, caller, begunAt, waitedFrom })
    // Report in a separate `then`, so that listeners do not delay the response. The caller gets a failure.
    if (given instanceof Promise) given.then(report, () => {})
    else report(given)
    return given
  }

  for (const handler of betweenBrokers) {
    const responseTo = (request: Request<Api>, called: CallInfo) => {
      const caller = nodeCaller(called, '')
      caller.allocate = allocatePooled
      const failed = (error: unknown): never => {
        if (error instanceof InvariantError) halt(error)
        throw error
      }
      try {
        const response = served.hasListeners
          ? reported(handler, request, caller)
          : handler.handle(request, caller, host, host.log)
        return (response instanceof Promise ? response.catch(failed) : response) as Response<Api>
      } catch (error) {
        return failed(error)
      }
    }
    link.serve(handler.api, handler.versions, responseTo, handler === handleFetch)
  }
}
