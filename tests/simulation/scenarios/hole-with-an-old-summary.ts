import { quietScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

const script = quietScript(443, { controllers: 1, replicas: [1, 2] })
script.workload.topics[0]!.configs = { 'segment.ms': '100' }

export const scenario: Scenario = {
  lesson: 'S22: a summary from before a crash does not tell the epochs of later records.',
  script,
  async play(harness) {
    const { cluster, checker } = harness
    const { until, untilWhole, write, stop, start } = restarts(harness)
    const [last, other] = [cluster.node(1), cluster.node(2)]
    for (const value of ['a', 'b', 'c']) {
      await write(value)
      await harness.pass(200)
    }
    await stop(1)
    start(1)
    await untilWhole()
    await write('d')
    await harness.pass(600)
    cluster.kill(other)
    await until('broker 2 has left the ISR', () => harness.partition().isr.length === 1)
    await harness.pass(6_000)
    cluster.kill(last)
    last.disk.wipe(harness.entries(last)[1]!.file)
    last.isSuspect = true
    checker.lost(last.id)
    for (const node of [last, other]) {
      start(node.id)
      await until('the broker runs', () => harness.isUnfenced(node))
    }
    await stop(1)
    start(1)
    await untilWhole()
    harness.require(harness.entries(last).length === 4, 'the log is whole')
  },
}
