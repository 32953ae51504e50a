import { HIGH_WATERMARKS } from '../../../runtime/storage/files/checkpoints.ts'
import { replicaScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'P5, S21: after a clean stop of a large cluster, the leader loses its checkpoint of high ' +
    'watermarks. If it resumed, its high watermark would fall within the leader epoch.',
  script: replicaScript(467, [1, 2, 3], { 'internal.slice.partitions': '2' }),
  async play(harness) {
    const { until, write, stopAll, start } = restarts(harness)
    const leader = harness.node(1)
    await harness.within(8_000, 'the topic is answered', harness.createTopic('wide', 3))
    await write('a')
    const { leaderEpoch } = harness.partition()
    await stopAll()
    leader.disk.writeFile(`${leader.directory}/${HIGH_WATERMARKS}`, Buffer.alloc(0))
    start(4, 1, 2)
    await until('broker 1 serves', () => leader.parts?.broker?.state() === 'running')
    harness.require(harness.partition().leaderEpoch > leaderEpoch, 'S21: a new leader epoch begins')
  },
}
