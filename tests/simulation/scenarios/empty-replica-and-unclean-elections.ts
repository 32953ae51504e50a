import { replicaScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

const script = replicaScript(
  476,
  [1, 2, 3],
  { 'min.insync.replicas': '1' },
  { 'unclean.leader.election.enable': 'true' },
)

export const scenario: Scenario = {
  lesson:
    'P27: a follower has lost its folder, and an unclean election would choose it, since it is the ' +
    'first replica. It must copy the records of a running replica before, whether or not it knows ' +
    'which log is missing.',
  script,
  async play(harness) {
    const { until, untilWhole, write, stop, stopAll, start, remove } = restarts(harness)
    const first = harness.node(1)
    await write('a', 'b')
    for (const lost of [/^first-0$/, /-/]) {
      await stop(1, 2)
      // The metadata still names broker 3 as the leader, until its session ends.
      await stopAll()
      remove(first, lost)
      start(4, 1, 2)
      await until('another broker leads', () => {
        const leader = harness.cluster.newestImage() && harness.partition().leader
        return leader === 1 || leader === 2
      })
      await harness.pass(1_000)
      for (const id of [1, 2]) {
        const { log } = harness.replica(harness.node(id))
        harness.require(log?.endOffset() === 2, `broker ${id} has the records`)
      }
      start(3)
      await untilWhole()
    }
  },
}
