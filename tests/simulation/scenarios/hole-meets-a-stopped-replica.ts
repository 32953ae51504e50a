import { quietScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

const script = quietScript(443, { controllers: 1, replicas: [1, 2] })
script.workload.topics[0]!.configs = { 'segment.ms': '100' }

export const scenario: Scenario = {
  lesson:
    'S22: the last leader lacks a segment, and starts while the other replica is down after a ' +
    'crash. It must not lead without these records, and copies them at its next start.',
  script,
  async play(harness) {
    const { cluster, checker } = harness
    const { until, untilWhole, write, stop, start } = restarts(harness)
    const [last, other] = [cluster.node(1), cluster.node(2)]
    for (const value of ['a', 'b', 'c']) {
      await write(value)
      await harness.pass(200)
    }
    cluster.kill(other)
    await until('broker 2 has left the ISR', () => harness.partition().isr.length === 1)
    // The clean stop raises the recovery point.
    await stop(1)
    start(1)
    await until('broker 1 leads', () => harness.partition().leader === 1)
    cluster.kill(last)
    last.disk.wipe(harness.entries(last)[1]!.file)
    last.isSuspect = true
    checker.lost(last.id)
    for (const node of [last, other]) {
      start(node.id)
      await until('the broker runs', () => harness.isUnfenced(node))
    }
    harness.require(harness.partition().leader !== 1, 'the log with the hole does not lead')
    await stop(1)
    start(1)
    await untilWhole()
    harness.require(harness.entries(last).length === 3, 'the log is whole')
  },
}
