import { replicaScript, type Scenario } from '../world/harness.ts'
import { syncedCommits } from '../world/quiet-script.ts'
import { restarts } from '../world/restart-setup.ts'

const script = replicaScript(441, [1, 2, 3], syncedCommits, { 'segment.ms': '100' })

export const scenario: Scenario = {
  lesson:
    'S32: after a crash, an old segment is shortened. The start writes the batches of the journal ' +
    'to the last segment again, behind the hole. That is no append with a gap, and the log must ' +
    'become whole again.',
  script,
  async play(harness) {
    const { cluster, checker } = harness
    const { untilWhole, write, stop, start } = restarts(harness)
    const node = cluster.node(2)
    async function fillSegment(value: string) {
      await harness.pass(200)
      for (const count of [1, 2]) await write(`${value}${count}`)
    }
    for (const value of ['a', 'b', 'c']) await fillSegment(value)
    // The clean stop raises the recovery point.
    await stop(2)
    start(2)
    await untilWhole()
    await fillSegment('d')
    cluster.kill(node)
    const { file, position } = harness.entries(node).find(({ base }) => base === 3)!
    node.disk.writeFile(file, Buffer.from(node.disk.file(file)!.data.subarray(0, position + 20)))
    node.isSuspect = true
    checker.lost(node.id)
    await harness.pass(100)
    start(2)
    await untilWhole()
    harness.require(harness.entries(node).length === 8, 'the log is whole')
  },
}
