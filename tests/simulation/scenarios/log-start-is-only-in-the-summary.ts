import { replicaScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'P23: the checkpoint of the log starts is gone, and a start takes the log start from the ' +
    'summary of the log. A write outdates that summary, so the checkpoint must be back before.',
  script: replicaScript(446, [1]),
  async play(harness) {
    const { cluster } = harness
    const { untilWhole, write, deleteBefore, stop, start, remove } = restarts(harness)
    const node = cluster.node(1)
    await write('a')
    await write('b')
    await deleteBefore(node, 1)
    await stop(1)
    remove(node, /^log-start-offset-checkpoint$/)
    start(1)
    await write('c')
    harness.require(harness.replica(node).log?.startOffset() === 1, 'the summary has the log start')
    cluster.kill(node)
    start(1)
    await untilWhole()
    harness.require(harness.replica(node).log?.startOffset() === 1, 'the record stays deleted')
  },
}
