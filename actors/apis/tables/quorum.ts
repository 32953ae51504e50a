/** The quorum's APIs. Each node serves them on its link, and a controller also on its listeners. */

import { baselineVersions } from '../../../transport/links/baseline.ts'
import type { Api, Request, Response } from '../../../transport/protocol/api.ts'
import { type ErrorName, reject } from '../../../transport/protocol/errors.ts'
import { MetadataFetch } from '../../quorum/fetch-wire.ts'
import type { QuorumHost } from '../../quorum/rpc.ts'
import type { Handler } from '../../requests/handler.ts'
import { nodeCaller } from '../../requests/node-caller.ts'
import { handleFetchMetadata } from '../01-fetch-metadata.ts'
import { handleVote } from '../52-vote.ts'
import { handleBeginQuorumEpoch } from '../53-begin-quorum-epoch.ts'
import { handleEndQuorumEpoch } from '../54-end-quorum-epoch.ts'
import { handleFetchSnapshot } from '../59-fetch-snapshot.ts'
import { handleAddRaftVoter } from '../80-add-raft-voter.ts'
import { handleRemoveRaftVoter } from '../81-remove-raft-voter.ts'
import { handleUpdateRaftVoter } from '../82-update-raft-voter.ts'

/** These responses name the epoch, the leader or the vote, so they wait until those are durable (R2 to R4). */
const onceDurable = (of: Handler<QuorumHost>): Handler<QuorumHost> => ({
  ...of,
  handle(request, caller, host, log) {
    const { storing, running } = host.quorum.rpc.replica
    const response = of.handle(request, caller, host, log)
    const hold = (ready: Awaited<typeof response>) =>
      storing()?.then((isDurable) =>
        isDurable && running()
          ? ready
          : of.errorResponse(request, 'BROKER_NOT_AVAILABLE', null, caller),
      ) ?? ready
    return response instanceof Promise ? response.then(hold) : hold(response)
  },
})

const ofReplicas = [
  handleFetchMetadata,
  handleVote,
  handleBeginQuorumEpoch,
  handleEndQuorumEpoch,
  handleFetchSnapshot,
  handleUpdateRaftVoter,
].map(onceDurable)

/**
 * If nodes use the listener, the ACL ClusterAction decides, as in Kafka. On other listeners all callers are
 * rejected: such a listener may be less protected than the link, and the metadata log holds secrets.
 */
const onlyForNodes = (of: Handler<QuorumHost>): Handler<QuorumHost> => ({
  ...of,
  handle(request, caller, host, log) {
    const rejection = (error: ErrorName) => of.errorResponse(request, error, null, caller)
    if (!caller.isOnListenerOfNodes) return rejection('CLUSTER_AUTHORIZATION_FAILED')
    if (!host.quorum.rpc.replica.running()) return rejection('BROKER_NOT_AVAILABLE')
    return of.handle(request, caller, host, log)
  },
})

export const quorumHandlers = ofReplicas.map(onlyForNodes)

/** Serves the link, from the versions of the baseline on. No node sends older versions there. */
export function serveQuorum(quorum: QuorumHost['quorum']): void {
  const { link, logger, running } = quorum.rpc.replica
  const host = { quorum }
  for (const of of [...ofReplicas, handleAddRaftVoter, handleRemoveRaftVoter]) {
    const api = of.api === handleFetchMetadata.api ? MetadataFetch : of.api
    const [lowest] = baselineVersions.get(api.name) ?? of.versions
    link.serve(api, [lowest, of.versions[1]], (request: Request<Api>, called) => {
      if (!running()) {
        reject(
          'BROKER_NOT_AVAILABLE',
          `${api.name}: the metadata quorum replica of this node is not running`,
        )
      }
      const response = of.handle(request, nodeCaller(called, ''), host, logger)
      return response as Response<Api> | Promise<Response<Api>>
    })
  }
}
