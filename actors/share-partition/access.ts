/** Checks that a partition exists, that the client may read it, and that this broker leads it. */
import type { ErrorName } from '../../transport/protocol/errors.ts'
import { checkLeaderEpoch } from '../replica/fetch/read-checks.ts'
import type { ReadonlyReplica } from '../replica/state/replica.ts'
import type { Caller } from '../requests/handler.ts'
import { isAuthorized, maySee, type Requester } from '../security/authorizer/authorization.ts'
import type { PartitionId, SharePartition, SharePorts } from './types.ts'

export type ShareClient = Requester & Pick<Caller, 'bytesLeft' | 'allocate' | 'injectedError'>

export function checkShareAccess(
  { image, replicas }: Pick<SharePorts, 'image' | 'replicas'>,
  of: PartitionId,
  client: ShareClient,
): ReadonlyReplica | ErrorName {
  const topic = image().topicById(of.topicId)
  if (topic === undefined) return 'UNKNOWN_TOPIC_ID'
  if (!isAuthorized(client, 'Topic:Read', topic.name)) return 'TOPIC_AUTHORIZATION_FAILED'
  const replica = replicas.find(of)
  if (replica === undefined) {
    return topic.partition(of.partition) ? 'NOT_LEADER_OR_FOLLOWER' : 'UNKNOWN_TOPIC_OR_PARTITION'
  }
  const error = client.injectedError?.(of) ?? checkLeaderEpoch(replica, -1, true)
  return error === 'NONE' ? replica : error
}

/** An ACL may be removed while a fetch is delayed (A1). The next fetch then reports the error. */
export const mayStillRead = (client: ShareClient, { key, replica }: SharePartition): boolean =>
  maySee(client, 'Group:Read', key.groupId) && maySee(client, 'Topic:Read', replica.topic)
