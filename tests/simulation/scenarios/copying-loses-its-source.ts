import { replicaScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'P27: the last in-sync replica has lost its folder in a crash. The replica with all records ' +
    'answers, and then goes silent. The shorter log of the third one would make the damaged log ' +
    'look whole, so it must not be copied. The partition waits for an unclean election instead.',
  script: replicaScript(415, [1, 2, 3], {
    'min.insync.replicas': '1',
    'unclean.leader.election.interval.ms': '1000',
  }),
  async play(harness) {
    const { cluster } = harness
    const { until, untilWhole, write, stop, start, remove } = restarts(harness)
    const last = cluster.node(1)
    await write('a')
    await harness.pass(6_000)
    await stop(3)
    await write('b')
    await stop(2)
    cluster.kill(last)
    remove(last, /^first-0$/)
    start(2, 3)
    await until('the others run', () => [2, 3].map(cluster.node).every(harness.isUnfenced))

    let asked = 0
    harness.intercept(({ to, what }) => what === 'ReadReplicas' && to === 2 && ++asked > 1)
    start(1)
    await harness.pass(59_000)
    harness.require(!harness.isUnfenced(last), 'it waits a minute for the offered records')
    await until('broker 1 is back', () => harness.isUnfenced(last))
    await harness.pass(2_000)
    harness.require(harness.partition().leader < 0, 'the damaged replica does not lead')
    const key = 'unclean.leader.election.enable'
    harness.act({ do: 'alterConfig', topic: 'first', key, value: 'true' })
    await untilWhole()
    harness.require(harness.replica(last).log?.endOffset() === 2, 'it has all records again')
  },
}
