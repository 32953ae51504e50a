/** Asks a server of `controller.quorum.bootstrap.servers` for the leader, as Kafka's nodes do: by a Fetch. */
import { FETCH_VERSION, MetadataFetch } from '../../../actors/quorum/fetch-wire.ts'
import { TOPIC_ID } from '../../../actors/quorum/replica.ts'
import type { Link } from '../../../transport/links/link.ts'
import type { Request } from '../../../transport/protocol/api.ts'
import type { Address } from '../../../transport/tcp/socket.ts'
import { completed } from '../../client/message.ts'

const NO_NODE = -1

/**
 * The link takes the leader's address from the answer.
 *
 * @returns the id of the leader, if the server knows one
 * @throws LinkError
 */
export async function leaderNamedAt(link: Link, address: Address, timeoutMs: number) {
  // Every leader has a higher epoch, so the server refuses the fetch at once and names the leader.
  const partitions = [{ currentLeaderEpoch: 0, lastFetchedEpoch: 0 }]
  const request = completed(MetadataFetch.request.struct, {
    clusterId: link.clusterId,
    topics: [{ topicId: TOPIC_ID, partitions }],
  }) as Request<typeof MetadataFetch>
  const options = { timeoutMs, lane: 'control', address } as const
  const { responses } = await link.call(MetadataFetch, FETCH_VERSION, NO_NODE, request, options)
  const leaderId = responses[0]?.partitions[0]?.currentLeader.leaderId ?? NO_NODE
  return leaderId >= 0 ? [leaderId] : []
}
