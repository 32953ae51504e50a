import { replicaScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S18: a replica loses its folder, with a record that was never committed. It rejoins the ISR ' +
    'below its old end, and crashes as the last member. It lacks nothing, so it must lead at once.',
  script: replicaScript(447, [1, 2], { 'min.insync.replicas': '1' }),
  async play(harness) {
    const { cluster } = harness
    const { untilLeads, untilWhole, write, stop, start, remove } = restarts(harness)
    const node = cluster.node(1)
    await write('a')
    await stop(1)
    // The checkpoint is that of a log with one more record.
    const points = Buffer.from('0\n1\nfirst 0 2\n')
    node.disk.writeFile(`${node.directory}/recovery-point-offset-checkpoint`, points)
    remove(node, /^first-0$/)
    start(1)
    await untilWhole()
    await stop(2)
    cluster.kill(node)
    start(1)
    await untilLeads(1)
    start(2)
    await untilWhole()
  },
}
