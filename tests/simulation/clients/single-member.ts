/** Requests of a group with a single member, for scenarios. */
import { errorCodes } from '../../../transport/protocol/errors.ts'
import type { Harness } from '../world/harness.ts'
import type { GroupRequests, Identity } from './group-requests.ts'

/** Asks until a broker names the coordinator. */
export async function findCoordinator(
  harness: Harness,
  ask: GroupRequests,
  groupId: string,
): Promise<string> {
  for (let tries = 0; tries < 20; tries++) {
    const found = await harness.within(11_000, 'a coordinator is named', ask.find(groupId))
    if (found !== undefined) return found
    await harness.pass(500)
  }
  throw new Error(`nobody coordinates ${groupId}`)
}

/** Joins until the coordinator accepts the member, and takes partition 0. */
export async function joinAlone(
  harness: Harness,
  ask: GroupRequests,
  at: string,
  groupId: string,
): Promise<Identity> {
  let memberId = ''
  for (let tries = 0; tries < 20; tries++) {
    const joined = await harness.within(26_000, 'the member joins', ask.join(at, groupId, memberId))
    memberId = joined.memberId
    if (joined.errorCode === errorCodes.NONE) {
      const { generationId } = joined
      const self = { groupId, generationId, memberId, groupInstanceId: null }
      const all = [{ memberId, assignment: Buffer.from('[0]') }]
      const synced = await harness.within(
        26_000,
        'the member gets its assignment',
        ask.sync(at, self, all),
      )
      if (synced.errorCode === errorCodes.NONE) return self
    }
    await harness.pass(200)
  }
  throw new Error(`nobody gets into ${groupId}`)
}
