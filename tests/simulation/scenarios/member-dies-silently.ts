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
  async play(stage) {
    const settled = () =>
      stage.until('L5', 'the group settles', 3 * sessionTimeoutMs, stage.clients.areSettled)
    for (const member of ['member-0', 'member-1']) stage.act({ do: 'joinGroup', group, member })
    await settled()
    stage.act({ do: 'killMember', group, member: 'member-1' })
    stage.require(!stage.clients.areSettled(), 'the dead member had a partition')
    await settled()
  },
}
