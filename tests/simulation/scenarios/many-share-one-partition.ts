import { workers } from '../clients/share-group.ts'
import type { Scenario } from '../world/harness.ts'
import { shareScript } from '../world/share-setup.ts'

export const scenario: Scenario = {
  lesson:
    'G13, G15, G16: four members of a share group read one partition, and three of them hang with ' +
    'their connections open. No record is held twice, and the last member gets all that the others held.',
  script: shareScript(73),
  async play(harness) {
    const members = ['a', 'b', 'c', 'd'].map((member) => ({ group: workers.id, member }))
    for (const member of members) harness.act({ do: 'joinGroup', ...member })
    await harness.pass(2_000)
    const sending = harness.keepSending(15)
    await harness.pass(2_000)
    for (const member of members.slice(1)) harness.act({ do: 'killMember', ...member })
    await harness.pass(200)
    sending.stop()
  },
}
