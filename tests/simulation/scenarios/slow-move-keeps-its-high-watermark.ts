import { HIGH_WATERMARKS } from '../../../runtime/storage/files/checkpoints.ts'
import type { Scenario } from '../world/harness.ts'
import { mover, movingScript } from '../world/log-move-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S19: the high watermark of a log is checkpointed while its move waits for the controller. ' +
    'The broker dies just after the move. The new directory must name that high watermark, too.',
  script: movingScript(442, [1]),
  async play(harness) {
    const replica = mover(harness)
    await replica.move(1)
    await replica.send('a', 'b')
    await replica.moveUntilAssigned(2)
    await harness.pass(12_000)
    replica.deliverAll()
    await replica.settled(2)
    harness.cluster.kill(replica.node)
    const { disk, directories } = replica.node
    const text = `${disk.file(`${directories[2]!.path}/${HIGH_WATERMARKS}`)?.data.toString()}`
    harness.require(text.includes('first 0 2\n'), 'the checkpoint has moved, too', { text })
  },
}
