import { HIGH_WATERMARKS } from '../../../runtime/storage/files/checkpoints.ts'
import type { Scenario } from '../world/harness.ts'
import { mover, movingScript } from '../world/log-move-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S19: a log moves in one slice, and its broker dies before the next periodic checkpoint. The ' +
    'new directory must name its high watermark. With 0, the replica could neither prove another ' +
    'log outdated, nor would it set committed records aside before a truncation.',
  script: movingScript(431, [1]),
  async play(harness) {
    const replica = mover(harness)
    await replica.move(1)
    await replica.send('a', 'b')
    await harness.pass(6_000)
    function requireCheckpoint() {
      const { disk, directories } = replica.node
      const text = `${disk.file(`${directories[2]!.path}/${HIGH_WATERMARKS}`)?.data.toString()}`
      harness.require(text.includes('first 0 2\n'), 'the checkpoint has moved, too', { text })
    }
    // From now on, a start may take the future log.
    await replica.moveUntilAssigned(2)
    requireCheckpoint()
    replica.deliverAll()
    await replica.settled(2)
    harness.cluster.kill(replica.node)
    requireCheckpoint()
  },
}
