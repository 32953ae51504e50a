import { workers } from '../clients/share-group.ts'
import { shareRequests } from '../clients/share-requests.ts'
import type { Scenario } from '../world/harness.ts'
import { processAndLeave, shareScript } from '../world/share-setup.ts'
import { elect, onSlowDisks, slowDiskOf } from '../world/slow-disk-setup.ts'

export const scenario: Scenario = {
  lesson:
    'A share fetch without a wait time asks for an old record. The leader answers after its ' +
    'background read, because an empty answer would suggest that there are no records.',
  script: onSlowDisks(shareScript(79)),
  async play(harness) {
    await elect(harness, 'first', [2, 1, 3])
    const { checker, key } = await processAndLeave(harness)
    await harness.write(5_000, ['old'.repeat(1_000)])
    // The first leader has the record in memory.
    await elect(harness, 'first', [1, 2, 3])
    const leader = harness.node(1)
    const disk = slowDiskOf(harness, leader, 'first')
    await disk.untilOld()
    disk.evict()
    const member = shareRequests(harness.client('hasty'), workers, checker)
    const at = { topicId: key.topicId, nodeId: leader.id }
    const before = leader.disk.prefetches()
    let delivered = 0
    // The first fetches may find that the share state is still being loaded.
    for (let count = 0; count < 200 && leader.disk.prefetches() === before; count++) {
      const fetching = member.fetch(at, [0], [], { maxWaitMs: 0 })
      delivered = (await harness.within(5_000, 'the fetch is answered', fetching)).held.length
    }
    harness.require(leader.disk.prefetches() > before, 'the disk reads old records')
    harness.require(delivered === 1, 'the answer has the record')
  },
}
