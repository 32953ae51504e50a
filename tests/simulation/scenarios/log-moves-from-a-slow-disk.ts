import type { Scenario } from '../world/harness.ts'
import { mover, movingScript } from '../world/log-move-setup.ts'
import { onSlowDisks, slowDiskOf } from '../world/slow-disk-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S26, S19: a follower moves several segments off a slow disk, and does not stand still. ' +
    'During a read, one move is cancelled, one gets new records, and one loses its source.',
  script: onSlowDisks(movingScript(76, [2, 1, 3], { 'log.roll.ms': '500' })),
  async play(harness) {
    const replica = mover(harness)
    for (const value of 'abc') {
      await replica.send(value.repeat(30_000))
      await harness.pass(600)
    }
    await replica.move(0)
    const disk = slowDiskOf(harness, replica.node, 'first')
    async function beginMove(directory: number) {
      disk.evict()
      await replica.begin(directory)
      await disk.untilReading()
    }

    await disk.untilOld()
    await beginMove(1)
    await replica.move(0)
    await disk.untilRead()
    await harness.pass(100)
    harness.require(replica.folders() === '0', 'S19: a cancelled move leaves no folder')

    await beginMove(1)
    await replica.send('during the move')
    await replica.settled(1)

    await disk.untilOld()
    await beginMove(2)
    replica.fail(1)
    await replica.send('fails the directory')
    await disk.untilRead()
    await harness.pass(100)
    harness.require(harness.isUnfenced(replica.node), 'S8: the broker runs on')
    await replica.repair()
  },
}
