/** Serves the quorum's APIs on this node's link, in their latest versions. */

import type { Api, Request, Response } from '../../../transport/protocol/api.ts'
import { refuse } from '../../../transport/protocol/errors.ts'
import { Vote } from '../../../transport/schemas/52-vote.ts'
import { BeginQuorumEpoch } from '../../../transport/schemas/53-begin-quorum-epoch.ts'
import { EndQuorumEpoch } from '../../../transport/schemas/54-end-quorum-epoch.ts'
import { FetchSnapshot } from '../../../transport/schemas/59-fetch-snapshot.ts'
import { AddRaftVoter } from '../../../transport/schemas/80-add-raft-voter.ts'
import { RemoveRaftVoter } from '../../../transport/schemas/81-remove-raft-voter.ts'
import { UpdateRaftVoter } from '../../../transport/schemas/82-update-raft-voter.ts'
import { FETCH_VERSION, MetadataFetch } from '../../quorum/fetch-wire.ts'
import type { QuorumRpc } from '../../quorum/rpc.ts'
import { serveFetch } from '../../quorum/serve-fetch.ts'
import type { Handler } from '../../requests/handler.ts'
import { nodeCaller } from '../../requests/node-caller.ts'
import { vote } from '../52-vote.ts'
import { beginQuorumEpoch } from '../53-begin-quorum-epoch.ts'
import { endQuorumEpoch } from '../54-end-quorum-epoch.ts'
import { fetchSnapshot } from '../59-fetch-snapshot.ts'
import { addRaftVoter } from '../80-add-raft-voter.ts'
import { removeRaftVoter } from '../81-remove-raft-voter.ts'
import { updateRaftVoter } from '../82-update-raft-voter.ts'

type Served = { readonly rpc: QuorumRpc }

export function serveQuorum(quorum: Served): void {
  const { replica, leadership } = quorum.rpc
  const { link, logger } = replica
  const host = { quorum }

  function ready(api: string): void {
    if (!replica.running())
      refuse(
        'BROKER_NOT_AVAILABLE',
        `${api}: the metadata quorum replica of this node is not running`,
      )
  }

  function serve<A extends Api>(api: A, of: Handler<typeof host>): void {
    const [, latest] = of.versions
    link.serve(api, [latest, latest], (request: Request<A>, called) => {
      ready(api.name)
      const answer = of.answer(request, nodeCaller(called, 'CONTROLLER'), host, logger)
      return answer as Response<A> | Promise<Response<A>>
    })
  }

  serve(Vote, vote)
  serve(BeginQuorumEpoch, beginQuorumEpoch)
  serve(EndQuorumEpoch, endQuorumEpoch)
  serve(FetchSnapshot, fetchSnapshot)
  serve(AddRaftVoter, addRaftVoter)
  serve(RemoveRaftVoter, removeRaftVoter)
  serve(UpdateRaftVoter, updateRaftVoter)
  const fetch = serveFetch(replica, leadership)
  link.serve(MetadataFetch, [FETCH_VERSION, FETCH_VERSION], (request, { from }) => {
    ready(MetadataFetch.name)
    return fetch(request, from)
  })
}
