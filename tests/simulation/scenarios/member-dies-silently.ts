import { sessionTimeoutMs } from '../clients/group-requests.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

const group = 'readers'
const script = quietScript(72, { partitions: 2 })
script.workload.groups = [{ id: group, topic: 'first' }]

export const scenario: Scenario = {
  lesson:
    'L5, KIP-62: one of two members of a classic group dies without leaving. When its session ' +
    'expires, the other member must get its partition.',
  script,
  async play(harness) {
    const settled = () =>
      harness.until('L5', 'the group settles', 3 * sessionTimeoutMs, harness.clients.areSettled)
    for (const member of ['member-0', 'member-1']) harness.act({ do: 'joinGroup', group, member })
    await settled()
    harness.act({ do: 'killMember', group, member: 'member-1' })
    harness.require(!harness.clients.areSettled(), 'the dead member had a partition')
    await settled()
  },
}
