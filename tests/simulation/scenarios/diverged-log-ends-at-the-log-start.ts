import { quietScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

const config = { 'min.insync.replicas': '1' }
const script = quietScript(449, { controllers: 1, replicas: [1, 2], config })
script.workload.topics[0]!.configs = { 'segment.ms': '100' }

export const scenario: Scenario = {
  lesson:
    'P4: a former leader ends in an uncommitted record, exactly where the log of the leader starts ' +
    'with a new epoch. The leader cannot see that they differ, so the follower must begin anew.',
  script,
  async play(harness) {
    const { cluster } = harness
    const { until, untilWhole, write, deleteBefore, stop, start } = restarts(harness)
    const [former, leader] = [cluster.node(1), cluster.node(2)]
    await write('a')
    harness.intercept(({ what, from }) => what === 'Fetch answer' && from === 1)
    const sent = harness.send(['sent twice'])
    await until('broker 1 has the record', () => harness.entries(former).length === 2)
    cluster.kill(former)
    harness.intercept(() => false)
    await harness.within(20_000, 'broker 2 answers', sent)
    await stop(2)
    start(2)
    await write('b')
    await deleteBefore(leader, 2)
    start(1)
    await untilWhole()
  },
}
