import { write } from '../clients/topic-operations.ts'
import { retireDisk } from '../faults/file-changes.ts'
import { mustKeepRunning, type Scenario } from '../world/harness.ts'
import { mover, movingScript } from '../world/log-move-setup.ts'
import { restarts } from '../world/restart-setup.ts'

const script = movingScript(535, [1, 2])
script.workload.topics.push({ ...script.workload.topics[0]!, name: 'First' })

export const scenario: Scenario = {
  lesson:
    'S23: on macOS, the operator moves the folder of `first` to the log directory that has the ' +
    'one of `First`. It needs another name there, and the log must still be able to move later.',
  script: { ...script, shape: { ...script.shape, platform: 'macos' } },
  async play(harness) {
    const { untilWhole, stop, start } = restarts(harness)
    const node = harness.node(1)
    mustKeepRunning(harness, node, 'S23: two partitions never share a folder')
    await write(harness, 'first', ['a'])
    await write(harness, 'First', ['b'])
    await mover(harness).move(1)
    await mover(harness, 'First').move(0)
    await stop(1)
    retireDisk(harness.cluster, node, node.directories[1]!.path)
    harness.checker.restored(node)
    start(1)
    await untilWhole()
    await mover(harness).move(2)
    await mover(harness).move(0)
    harness.require(harness.entries(node).length === 1, 'it has its record')
  },
}
