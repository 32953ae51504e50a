import { keyedWriter, topic, valuesOn, withCompacted } from '../world/compacted-setup.ts'
import { mustKeepRunning, quietScript, type Scenario } from '../world/harness.ts'
import { onSlowDisks, slowDiskOf } from '../world/slow-disk-setup.ts'

const config = { 'default.replication.factor': '1', 'min.insync.replicas': '1' }
const script = withCompacted(quietScript(75, { brokers: 2, config }), [1, 2], {
  'segment.ms': '1000',
})

export const scenario: Scenario = {
  lesson:
    'S26: one of two nodes compacts a log on a slow disk, and does not stand still. During a read of ' +
    'the next cleaning, its replica is removed.',
  script: onSlowDisks(script),
  async play(harness) {
    const node = harness.node(1)
    const { put } = keyedWriter(harness)
    const disk = slowDiskOf(harness, node, topic)
    mustKeepRunning(harness, node, 'S26: a cleaning ends with its log')
    async function beginCleaning(values: string) {
      for (const value of values) await put('key', value.repeat(20_000))
      await harness.pass(1_100)
      disk.evict()
      await put('closes the segment', values)
      await disk.untilReading()
    }
    await beginCleaning('abc')
    await harness.waitFor(5_000, 'L8: one value is left', () => valuesOn(node, 'key').length === 1)
    await beginCleaning('def')
    harness.act({ do: 'reassign', topic, partition: 0, replicas: [2] })
    await disk.untilRead()
    await harness.write(1_000, ['the node works on'])
  },
}
