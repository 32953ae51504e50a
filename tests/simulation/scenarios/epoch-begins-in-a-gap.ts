import { produceTo } from '../clients/raw-produce.ts'
import { topic, valuesOn, withCompacted } from '../world/compacted-setup.ts'
import { quietScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'P4, I1: compaction removes the first records of a leader epoch, and a replica copies that log and ' +
    'leads. A former leader returns with uncommitted records at these offsets. It truncates them only ' +
    'if the copy knows where the epoch began, so the header of that batch must stay.',
  script: withCompacted(quietScript(448, { controllers: 1 }), [1, 2, 3], {
    'segment.ms': '100',
    'min.insync.replicas': '1',
  }),
  async play(harness) {
    const { cluster } = harness
    const { until, stop, start } = restarts(harness)
    const client = harness.client('keyed')
    const state = () => harness.partition(topic)
    let count = 0
    async function put(to: number, key: string) {
      const batch = { topic, partition: 0, records: [{ key, value: `value ${count++}` }] }
      const sent = produceTo(client, cluster.node(to).address, batch)
      await harness.within(9_000, 'the record is answered', sent)
      await harness.pass(200)
    }
    await stop(3)
    await put(1, 'committed')
    harness.intercept(({ from, what }) => from === 1 && what === 'Fetch answer')
    await put(1, 'never committed')
    cluster.kill(cluster.node(1))
    await until('broker 2 leads', () => state().leader === 2)
    harness.intercept(() => false)
    for (const key of ['replaced', 'replaced', 'last']) await put(2, key)
    await until('its log is compacted', () => valuesOn(cluster.node(2), 'replaced').length === 1)

    start(3)
    await until('broker 3 has copied the log', () => state().isr.includes(3))
    await stop(2)
    start(1)
    await until('broker 1 is in sync', () => state().isr.includes(1))
    const values = valuesOn(cluster.node(1), 'never committed')
    harness.require(values.length === 0, 'the uncommitted record is truncated', { values })
    start(2)
  },
}
