import { workers } from '../clients/share-group.ts'
import type { Scenario } from '../world/harness.ts'
import { processAndLeave, shareScript } from '../world/share-setup.ts'
import { elect, onSlowDisks, slowDiskOf } from '../world/slow-disk-setup.ts'

const script = shareScript(77)
script.workload.topics[0]!.configs = { 'segment.ms': '500' }

export const scenario: Scenario = {
  lesson:
    'S26: a share group gets several segments from a slow disk, and the leader does not stand ' +
    'still. During the first read, it is deposed and elected again.',
  script: onSlowDisks(script),
  async play(harness) {
    await elect(harness, 'first', [2, 1, 3])
    await processAndLeave(harness)
    for (const value of 'abcd') {
      await harness.write(5_000, [value.repeat(30_000)])
      await harness.pass(600)
    }
    const disk = slowDiskOf(harness, harness.node(1), 'first')
    await elect(harness, 'first', [1, 2, 3])
    await disk.untilOld()
    disk.evict()
    harness.act({ do: 'joinGroup', group: workers.id, member: 'late' })
    await disk.untilReading()
    await elect(harness, 'first', [2, 1, 3])
    await elect(harness, 'first', [1, 2, 3])
    await harness.clients.shareGroup!.comeRight()
  },
}
