/** The handlers of a controller, on its listener and over the link. */

import type { Link } from '../../../transport/links/link.ts'
import type { Api, Request, Response } from '../../../transport/protocol/api.ts'
import { forwardedOnce } from '../../controller/forwarded-once.ts'
import type { Clock } from '../../ports/clock.ts'
import { type HandlerTable, handlerTable } from '../../requests/dispatch.ts'
import type { Handler } from '../../requests/handler.ts'
import { handlerLog } from '../../requests/handler-log.ts'
import { nodeCaller } from '../../requests/node-caller.ts'
import { handleSaslAuthenticate, handleSaslHandshake } from '../17-36-sasl.ts'
import { apiVersions } from '../18-api-versions.ts'
import { handleCreateTopics } from '../19-create-topics.ts'
import { handleDeleteTopics } from '../20-delete-topics.ts'
import { handleCreateAcls, handleDeleteAcls, handleDescribeAcls } from '../29-31-acls.ts'
import { handleDescribeConfigs } from '../32-describe-configs.ts'
import { handleAlterConfigs } from '../33-alter-configs.ts'
import { handleCreatePartitions } from '../37-create-partitions.ts'
import {
  handleCreateDelegationToken,
  handleDescribeDelegationToken,
  handleExpireDelegationToken,
  handleRenewDelegationToken,
} from '../38-41-delegation-tokens.ts'
import { handleElectLeaders } from '../43-elect-leaders.ts'
import { handleIncrementalAlterConfigs } from '../44-incremental-alter-configs.ts'
import { handleAlterPartitionReassignments } from '../45-alter-partition-reassignments.ts'
import { handleListPartitionReassignments } from '../46-list-partition-reassignments.ts'
import { handleAlterClientQuotas } from '../48-49-client-quotas.ts'
import {
  handleAlterUserScramCredentials,
  handleDescribeUserScramCredentials,
} from '../50-51-scram-credentials.ts'
import { handleDescribeQuorum } from '../55-describe-quorum.ts'
import { handleAlterPartition } from '../56-alter-partition.ts'
import { handleUpdateFeatures } from '../57-update-features.ts'
import { handleEnvelope } from '../58-envelope.ts'
import { handleDescribeClusterControllers } from '../60-describe-cluster.ts'
import { handleBrokerRegistration } from '../62-broker-registration.ts'
import { handleBrokerHeartbeat } from '../63-broker-heartbeat.ts'
import { handleUnregisterBroker } from '../64-unregister-broker.ts'
import { handleAllocateProducerIds } from '../67-allocate-producer-ids.ts'
import { handleControllerRegistration } from '../70-controller-registration.ts'
import { handleAssignReplicasToDirs } from '../73-assign-replicas-to-dirs.ts'
import { handleAddRaftVoter } from '../80-add-raft-voter.ts'
import { handleRemoveRaftVoter } from '../81-remove-raft-voter.ts'
import { handleUnregisterController } from '../94-unregister-controller.ts'
import { handleDescribeMigration } from '../describe-migration.ts'
import { describeVersion } from '../describe-version.ts'
import { withMutationQuota } from '../forwarding/mutation-quota.ts'
import type { ControllerHost } from '../hosts/controller.ts'
import { quorumHandlers } from './quorum.ts'

/** Requests of clients that brokers forward in an Envelope. */
const forwardable: HandlerTable<ControllerHost> = handlerTable<ControllerHost>([
  withMutationQuota(handleCreateTopics, { strictSince: 6 }),
  withMutationQuota(handleDeleteTopics, { strictSince: 5 }),
  handleCreateAcls,
  handleDeleteAcls,
  handleAlterConfigs,
  withMutationQuota(handleCreatePartitions, { strictSince: 3 }),
  handleCreateDelegationToken,
  handleRenewDelegationToken,
  handleExpireDelegationToken,
  handleAlterUserScramCredentials,
  handleElectLeaders,
  handleIncrementalAlterConfigs,
  handleAlterPartitionReassignments,
  handleListPartitionReassignments,
  handleAlterClientQuotas,
  handleDescribeQuorum,
  handleUpdateFeatures,
  handleUnregisterBroker,
  handleAddRaftVoter,
  handleRemoveRaftVoter,
  handleUnregisterController,
])

/** Requests of the nodes themselves. */
const ofNodes: Handler<ControllerHost>[] = [
  handleAlterPartition,
  handleEnvelope(() => forwardable),
  handleBrokerRegistration,
  handleBrokerHeartbeat,
  handleAllocateProducerIds,
  handleControllerRegistration,
  handleAssignReplicasToDirs,
  // The console of any node sends this to the active controller.
  handleDescribeMigration,
  describeVersion<ControllerHost>(),
  // The leader of the quorum sends this to a controller before it adds that controller as a voter.
  apiVersions<ControllerHost>(() => controllerTable.values()),
]

/** Requests on a controller listener. */
export const controllerTable: HandlerTable<ControllerHost> = handlerTable<ControllerHost>([
  ...forwardable.values(),
  ...ofNodes,
  ...quorumHandlers,
  handleDescribeAcls,
  handleSaslHandshake,
  handleSaslAuthenticate,
  handleDescribeDelegationToken,
  handleDescribeUserScramCredentials,
  handleDescribeConfigs,
  handleDescribeClusterControllers,
])

/** Serves the requests of nodes. Call it before the link connects. */
export function serveController(link: Link, host: ControllerHost, clock: Clock): void {
  const once = forwardedOnce(clock)
  for (const { api, versions } of forwardable.values()) link.announce?.(api, versions)
  // A broker whose controller may be Kafka's sends CreateTopics for its internal topics without an Envelope.
  // With DescribeAcls, a starting broker finds out whether this controller has an authorizer.
  for (const handler of [...ofNodes, handleCreateTopics, handleDescribeAcls]) {
    link.serve(handler.api, handler.versions, (request: Request<Api>, called) => {
      const caller = nodeCaller(called, 'CONTROLLER')
      const decide = () =>
        handler.handle(request, caller, host, handlerLog(host)) as
          | Response<Api>
          | Promise<Response<Api>>
      if (called.requestId === undefined) return decide()
      const unknown = () =>
        handler.errorResponse(request, 'REQUEST_TIMED_OUT', null, caller) as Response<Api>
      return once(called.from, called.requestId, decide, unknown)
    })
  }
}
