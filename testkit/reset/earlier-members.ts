/**
 * The groups of earlier starts survive a reset with the members that they had then. The next consumer would
 * wait for the session timeout of those members.
 */
import type { Client } from '../../runtime/client/client.ts'
import { checkErrorCode } from '../../runtime/client/failures.ts'
import { describeGroup } from '../../runtime/client/group-members.ts'
import { type GroupListing, listGroups, sendToCoordinator } from '../../runtime/client/groups.ts'
import { LeaveGroup } from '../../transport/messages/13-leave-group.ts'
import { ShareGroupHeartbeat } from '../../transport/messages/76-share-group-heartbeat.ts'
import { StreamsGroupHeartbeat } from '../../transport/messages/88-streams-group-heartbeat.ts'
import { errorCodes } from '../../transport/protocol/errors.ts'

/** A heartbeat that leaves its group. Null means that a field has not changed. */
const LEAVING = {
  memberEpoch: -1,
  rackId: null,
  subscribedTopicNames: null,
  instanceId: null,
  topology: null,
  activeTasks: null,
  standbyTasks: null,
  warmupTasks: null,
  processId: null,
  userEndpoint: null,
  clientTags: null,
  taskOffsets: null,
  taskEndOffsets: null,
}

async function emptyGroup(client: Client, { group, type }: GroupListing): Promise<void> {
  const described = await describeGroup(client, group, type)
  const members = described.members.map(({ memberId }) => ({ memberId, groupInstanceId: null }))
  function checked({ errorCode }: { errorCode: number }): void {
    // Its session may have ended meanwhile.
    if (errorCode !== errorCodes.UNKNOWN_MEMBER_ID) checkErrorCode(errorCode, `group ${group}`)
  }
  if (type === 'classic' || type === 'consumer') {
    await sendToCoordinator(
      client,
      group,
      LeaveGroup,
      { groupId: group, members },
      { checked: (response) => [response, ...response.members].forEach(checked) },
    )
    return
  }
  const api = type === 'share' ? ShareGroupHeartbeat : StreamsGroupHeartbeat
  for (const { memberId } of members) {
    const body = { groupId: group, memberId, ...LEAVING }
    await sendToCoordinator(client, group, api, body, { checked })
  }
}

/** Call it while clients are paused. The groups keep their offsets. */
export async function removeMembers(client: Client): Promise<void> {
  for (const each of await listGroups(client))
    if (each.state !== 'Empty') await emptyGroup(client, each)
}
