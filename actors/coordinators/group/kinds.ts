/** The kinds of groups that a coordinator serves. Each has a folder of its own. */

import { classicGroups } from './classic/kind.ts'
import type { Group as ClassicGroup } from './classic/members.ts'
import type { Environment } from './common/environment.ts'
import type { ConsumerGroup } from './consumer/group.ts'
import { consumerGroups } from './consumer/kind.ts'
import type { ShareGroup } from './share/group.ts'
import { shareGroups } from './share/kind.ts'
import type { StreamsGroup } from './streams/group.ts'
import { streamsGroups } from './streams/kind.ts'

export type GroupsByType = {
  classic: ClassicGroup
  consumer: ConsumerGroup
  share: ShareGroup
  streams: StreamsGroup
}
export type Group = GroupsByType[keyof GroupsByType]

export const createKinds = (env: Environment) => ({
  classic: classicGroups(env),
  consumer: consumerGroups(env),
  share: shareGroups(env),
  streams: streamsGroups(env),
})
export type Kinds = ReturnType<typeof createKinds>
