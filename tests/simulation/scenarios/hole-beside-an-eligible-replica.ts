import { quietScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

const script = quietScript(442, { controllers: 1, replicas: [1, 2] })
script.workload.topics[0]!.configs = { 'segment.ms': '100' }

export const scenario: Scenario = {
  lesson:
    'S22: the last leader lacks a segment, and starts while an eligible replica is stopped. ' +
    'That one leads later, so the log must not keep its hole and join the ISR with it.',
  script,
  async play(harness) {
    const { cluster, checker } = harness
    const { until, untilWhole, write, stop, start } = restarts(harness)
    const last = cluster.node(1)
    for (const value of ['a', 'b', 'c']) {
      await write(value)
      await harness.pass(200)
    }
    // The clean stop raises the recovery point.
    await stop(2, 1)
    start(1)
    await until('broker 1 leads', () => harness.partition().leader === 1)
    cluster.kill(last)
    last.disk.wipe(harness.entries(last)[1]!.file)
    last.isSuspect = true
    checker.lost(last.id)
    start(1)
    await until('broker 1 runs', () => harness.isUnfenced(last))
    harness.require(harness.partition().elr.includes(2), 'broker 2 is eligible')
    start(2)
    await untilWhole()
    harness.require(harness.entries(last).length === 3, 'the log is whole')
  },
}
