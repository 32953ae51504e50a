/** Compares the partitions and epochs that members of consumer groups use with the log: G9 to G11. */
import { errorCodes } from '../../../transport/protocol/errors.ts'
import type { Assigned } from '../clients/consumer-protocols.ts'
import type { Identity } from '../clients/group-requests.ts'
import type { World } from '../world/world.ts'
import { Violation } from './violation.ts'

export type OwnershipChecker = ReturnType<typeof checkOwnership>

export function checkOwnership({ checker: { offsets }, fail, trace }: World) {
  /** The member ids, by `group partition`. A fenced member goes on until it hears of that. */
  const users = new Map<string, Set<string>>()
  return {
    using({ self: { groupId, memberId }, partitions }: Assigned) {
      for (const partition of partitions) {
        const key = `${groupId} ${partition}`
        const all = users.get(key) ?? new Set()
        users.set(key, all.add(memberId))
        if (all.size === 1) continue
        const owners = [...all].filter((id) => offsets.isMember(groupId, id))
        if (owners.length > 1)
          fail(new Violation('G9', 'two members never use one partition', { key, owners }))
      }
    },
    released({ self, partitions }: Assigned) {
      for (const partition of partitions)
        users.get(`${self.groupId} ${partition}`)?.delete(self.memberId)
    },
    told(self: Identity, epochBefore: number) {
      trace.note('member epoch', self)
      if (self.generationId > epochBefore && offsets.isEpochReplicated(self)) return
      fail(
        new Violation('G10', 'a member epoch rises, and is replicated before it is told', {
          ...self,
          epochBefore,
        }),
      )
    },
    staleCommit(self: Identity, errors: number[]) {
      if (!errors.includes(errorCodes.NONE)) return
      fail(
        new Violation('G11', 'a commit with an epoch from before the assignment is refused', self),
      )
    },
  }
}
