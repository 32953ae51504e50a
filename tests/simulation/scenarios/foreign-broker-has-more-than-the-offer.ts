import { asForeignBroker } from '../world/foreign-broker.ts'
import { replicaScript, type Scenario } from '../world/harness.ts'
import { shortLog } from '../world/short-log-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S22: the last in-sync replica loses its folder, and its checkpoints show only the first record. ' +
    'Broker 2 offers that record. Broker 3 has all three, but runs Kafka, from which no log can be ' +
    'copied. A copy would look whole, so a crash before the controller knows of the damage would end the wait.',
  script: replicaScript(418, [1, 2, 3], { 'min.insync.replicas': '1' }),
  async play(harness) {
    const { cluster } = harness
    const steps = shortLog(harness)
    const { last } = steps
    async function kill(id: number) {
      cluster.kill(cluster.node(id))
      await steps.until(`broker ${id} is fenced`, () => !harness.isUnfenced(cluster.node(id)))
      await steps.until('it is out of the ISR', () => !harness.partition().isr.includes(id))
    }
    await steps.write('a')
    // The checkpoints are written meanwhile.
    await harness.pass(6_000)
    await kill(2)
    await steps.write('b')
    await steps.write('c')
    await kill(3)
    await kill(1)
    steps.remove(last, /^first-0$|cleanshutdown/)

    let hasReported = false
    harness.intercept(({ what, from, bytes, alter }) => {
      if (from === 3 && what === 'BrokerRegistration') alter(asForeignBroker(bytes))
      if (hasReported || from !== 1 || what !== 'AssignReplicasToDirs') return false
      hasReported = true
      return true
    })
    steps.start(2, 3)
    await steps.until('the others run', () => [2, 3].map(cluster.node).every(harness.isUnfenced))
    steps.start(1)
    await steps.until('the report of the damage is lost', () => hasReported)
    cluster.kill(last)
    steps.start(1)
    await steps.until('broker 1 runs', () => harness.isUnfenced(last))
    await harness.pass(5_000)
    harness.require(harness.partition().leader < 0, 'S22: no replica leads')
    await steps.untilIn('waitsForOperator')
    const isAdvised = harness.trace
      .recent()
      .some(({ what }) => what.includes('cannot copy the log of broker 3'))
    harness.require(isAdvised, 'S28: the advice names broker 3')
    await steps.requireElects(3)
    await steps.untilWhole()
    harness.require(harness.entries(last).length === 3, 'S22: all records are back')
  },
}
