/** Alters and deletes the start offsets of an empty share group. All reject with a KafkaError. */
import { refuse } from '../../../../transport/protocol/errors.ts'
import { changeNow, onceCommitted } from '../common/change.ts'
import type { Environment } from '../common/environment.ts'
import { claimGroup, existingGroup, findGroup } from '../common/namespace.ts'
import { raiseEpoch } from './assignment.ts'
import { firstEpoch, newGroup, noteDeleted, type Place, type ShareGroup } from './group.ts'
import { chartOf, tell } from './host.ts'
import { epochRecord } from './records.ts'
import { deleteState, initializeState, note, type Starts } from './state.ts'

/** Creates the group if it does not exist. */
export async function alterOffsets(env: Environment, groupId: string, starts: Starts) {
  const shard = env.shardFor(groupId)
  const known = findGroup<ShareGroup>(shard, groupId, 'share')
  if (starts.length === 0 && !shard.groups.has(groupId)) return
  const place = { env, shard, group: known ?? newGroup(env, groupId, firstEpoch(shard, groupId)) }
  await changingOffsets(place, () => {
    changeNow(shard, groupId, (c) => {
      // Kafka keeps the epoch. With a new one, late requests cannot overwrite the new offsets.
      if (known !== undefined) raiseEpoch(place, c)
      else c.write(epochRecord(claimGroup({ env, shard, c }, place.group)))
      note(place, c, { starts, as: 'initializing' })
    })
    return initializeState(place, starts, { isAltering: true })
  })
}

/** @returns the ids of those topics that had offsets */
export async function deleteOffsets(env: Environment, groupId: string, topicIds: string[]) {
  const shard = env.shardFor(groupId)
  const place = { env, shard, group: existingGroup<ShareGroup>(shard, groupId, 'share') }
  const known = new Set(topicIds.filter((topicId) => place.group.topics.has(topicId)))
  await changingOffsets(place, () => deleteState(place, [...known]))
  return known
}

/** Nobody can join or alter offsets until `removeGroup` has run. */
export const deleteWithState = (place: Place, removeGroup: () => void) =>
  changingOffsets(place, async () => {
    await deleteState(place, [...place.group.topics.keys()])
    removeGroup()
    noteDeleted(place.shard, place.group)
  })

async function changingOffsets(place: Place, operate: () => Promise<void>): Promise<void> {
  const { shard, group } = place
  const now = chartOf(place).getSnapshot()
  if (!now.hasTag('Empty')) refuse('NON_EMPTY_GROUP', 'The group is not empty.')
  if (now.hasTag('busy')) {
    refuse(
      'COORDINATOR_LOAD_IN_PROGRESS',
      `the offsets of ${group.groupId} are changing; try again`,
    )
  }
  tell(group, 'offsetsChanging')
  try {
    await operate()
    await onceCommitted(shard, group.groupId, undefined)
  } finally {
    tell(group, 'finished')
  }
}
