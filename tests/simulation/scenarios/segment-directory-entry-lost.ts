import { quietScript, type Scenario } from '../world/harness.ts'

const script = quietScript(48, { controllers: 3 })
const batches = 12

export const scenario: Scenario = {
  lesson:
    'KAFKA-3968, S5: new segments are created, and their records are acknowledged. Later the ' +
    'brokers lose power one after the other. A file whose bytes count as synced must not be ' +
    'missing afterwards.',
  script: {
    ...script,
    workload: {
      ...script.workload,
      topics: [{ name: 'first', partitions: 1, configs: { 'segment.bytes': '1048576' } }],
    },
  },
  async play(harness) {
    const { cluster, checker } = harness
    const filesOf = (id: number) => [
      ...new Set((checker.logs.view(id, 'first-0')?.entries ?? []).map(({ file }) => file)),
    ]
    for (let batch = 0; batch < batches; batch++) {
      const sent = harness.send([`${batch}-${'x'.repeat(300_000)}`])
      const { acked } = await harness.within(9_000, 'the record is answered', sent)
      harness.require(acked, 'the record is acknowledged', { batch })
    }
    await harness.pass(2_000)
    for (const id of [1, 2, 3]) {
      const node = cluster.node(id)
      const files = filesOf(id)
      harness.require(files.length >= 4, 'the log has several segments', { files })
      for (const file of files) {
        const isNamed = node.disk.file(file)?.durable !== undefined
        harness.require(isNamed, 'the directory entry of each segment is durable', {
          node: id,
          file,
        })
      }
      const rolled = checker.logs.view(id, 'first-0')!.entries.filter(({ file }) => {
        return file !== files.at(-1)
      })
      for (const entry of rolled) {
        harness.require(
          checker.logs.isDurable(id, entry),
          'the records of closed segments are durable',
          { entry },
        )
      }
      harness.act({ do: 'powerCut', node: id, forMs: 1_000 })
      harness.require(node.end === undefined, 'the broker is down', { node: id })
      const left = new Set(node.disk.files())
      const missing = files.filter((file) => !left.has(file))
      harness.require(missing.length === 0, 'no segment is missing', { node: id, missing })
      await harness.pass(1_000)
      await harness.until('L1', 'the broker is unfenced', 20_000, () => harness.isUnfenced(node))
      const state = () => cluster.newestImage()!.topicByName('first')!.partition(0)!
      await harness.until('L2', 'the broker is back in the ISR', 20_000, () =>
        state().isr.includes(id),
      )
      await harness.pass(1_000)
    }
  },
}
