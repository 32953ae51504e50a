import type { Scenario } from '../world/harness.ts'
import { mover, movingScript } from '../world/log-move-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S19, S8: the controller knows the new directory of the only replica of a partition, and the ' +
    'swap is still to come. If the new directory fails, the replica must go on in the old one. If ' +
    'the old one fails, the partition must lose its leader. If the old one is gone after a crash, ' +
    'the future log must take over with all records.',
  script: movingScript(343, [1]),
  async play(harness) {
    const { node, ...replica } = mover(harness)
    await replica.send('a')
    await replica.move(1)

    await replica.moveUntilAssigned(2)
    replica.fail(2)
    await replica.send('the new directory fails')
    replica.deliverAll()
    await replica.settled(1)
    await replica.send('b')
    // The future log comes back with its directory, and the move goes on.
    await replica.repair()
    await replica.settled(2)

    await replica.moveUntilAssigned(1)
    replica.fail(2)
    const retried = harness.send(['the old directory fails'])
    await replica.until('the replica is offline', () => replica.log() === undefined)
    replica.deliverAll()
    await replica.until('the partition has no leader', () => harness.partition().leader < 0)
    await replica.repair()
    await replica.settled(2)
    await harness.within(30_000, 'the record is answered', retried)

    await replica.moveUntilAssigned(1)
    await replica.send('c')
    const end = replica.log()!.endOffset()
    harness.cluster.replaceDirectory(node, node.directories[2]!.path)
    replica.deliverAll()
    await replica.restart()
    await replica.until('the future log takes over', () => replica.log()?.endOffset() === end)
    harness.checker.lost(node.id)
    await replica.settled(1)
  },
}
