import type { Scenario } from '../world/harness.ts'
import { mover, movingScript } from '../world/log-move-setup.ts'
import { restarts } from '../world/restart-setup.ts'

const script = movingScript(413, [2, 1], { 'unclean.leader.election.interval.ms': '1000' })
script.workload.topics[0]!.configs['unclean.leader.election.enable'] = 'true'

export const scenario: Scenario = {
  lesson:
    'S8: a follower starts with the directory of its replica unreadable, while the leader is ' +
    'stopped. As in Kafka, the replica stays offline. An empty one in another directory would win ' +
    'an unclean election, and the former leader would truncate its log to nothing.',
  script,
  async play(harness) {
    const { until, untilWhole, write, stop, start } = restarts(harness)
    const replica = mover(harness)
    await write('a', 'b')
    await replica.move(1)
    await stop(1, 2)
    await replica.restartWithout(1)
    await harness.pass(3_000)
    harness.require(harness.partition().leader < 0, 'no empty replica is elected')
    start(2)
    await until('the former leader leads', () => harness.partition().leader === 2)
    await replica.repair()
    await untilWhole()
  },
}
