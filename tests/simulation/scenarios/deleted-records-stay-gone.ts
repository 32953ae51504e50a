import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'P23: a DeleteRecords request is acknowledged, and all brokers are killed right after the ' +
    'answer. When they are back, the records must still be deleted. Kafka itself forgets log ' +
    'start offsets that it stored less than a minute ago.',
  script: quietScript(58, { controllers: 3 }),
  async play(harness) {
    const { cluster } = harness
    const brokers = [1, 2, 3].map((id) => cluster.node(id))
    for (let each = 0; each < 5; each++) {
      await harness.within(9_000, 'the record is acknowledged', harness.send([`old-${each}`]))
    }
    await harness.pass(1_000)
    harness.act({ do: 'deleteRecords', topic: 'first', partition: 0, share: 0.6 })
    const starts = () => brokers.map((node) => harness.replica(node).log?.startOffset())
    const isDeleted = () => starts().every((start) => start === 3)
    await harness.waitFor(9_000, 'three of five records are deleted', isDeleted)
    for (const node of brokers) cluster.kill(node)
    for (const node of brokers) cluster.start(node)
    const isLed = () => brokers.every(harness.isUnfenced) && harness.partition().leader > 0
    await harness.waitFor(40_000, 'the partition has a leader again', isLed)
    await harness.pass(500)
    harness.require(isDeleted(), 'the records are still deleted', { starts: starts() })
  },
}
