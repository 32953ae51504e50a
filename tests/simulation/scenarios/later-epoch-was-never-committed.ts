import { quietScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'P27: a leader commits a record of an earlier epoch, writes none of its own, and crashes as the ' +
    'last in-sync replica. Another replica has an uncommitted record of an epoch in between. That ' +
    'log looks newer, but the last replica must keep its own.',
  script: quietScript(418, {
    controllers: 1,
    replicas: [3, 2, 1],
    config: { 'min.insync.replicas': '1' },
  }),
  async play(harness) {
    const { cluster } = harness
    const { until, untilWhole, write, start } = restarts(harness)
    const [last, between] = [cluster.node(1), cluster.node(2)]
    await write('a')
    harness.intercept(({ what, from, to }) => what === 'Fetch answer' && [from, to].includes(2))
    const sent = harness.send(['sent three times'])
    await until('broker 1 has the record', () => harness.entries(last).length === 2)
    cluster.kill(cluster.node(3))
    await until('broker 2 has it in its own epoch', () => harness.entries(between).length === 2)
    cluster.kill(between)
    const { acked } = await harness.within(20_000, 'broker 1 answers', sent)
    harness.require(acked, 'the record is committed')

    cluster.kill(last)
    harness.intercept(() => false)
    start(2)
    await until('broker 2 runs', () => harness.isUnfenced(between))
    start(1)
    await until('broker 1 runs', () => harness.isUnfenced(last))
    harness.require(harness.entries(last)[1]?.epoch === 0, 'the committed record stays')
    start(3)
    await untilWhole()
  },
}
