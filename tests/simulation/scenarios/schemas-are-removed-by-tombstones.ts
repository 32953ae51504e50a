import { keys } from '../../../registry/state/records.ts'
import { Produce } from '../../../transport/messages/00-produce.ts'
import { producedBatch } from '../../support/bytes.ts'
import { createSchemasTopic, startSchemaClient } from '../clients/schemas.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'E1: a client empties _schemas with tombstones, and compaction removes all traces of its ids. A registry that ' +
    'starts later must not give them again.',
  script: quietScript(67, { config: { 'log.cleaner.backoff.ms': '200' } }),
  async play(harness) {
    const schemas = await startSchemaClient(harness)
    const done = <T>(work: Promise<T>) => harness.within(20_000, 'the request ends', work)
    const [node, client] = [harness.node(1), harness.client('emptier')]
    await done(createSchemasTopic(harness))
    await done(schemas.register(node, 'orders', 'first'))
    schemas.registries.close(node)

    const { disk, address } = harness.node('leader of _schemas-0')
    const isStored = () =>
      [...disk.files()]
        .filter((path) => /\/_schemas-0\/.*\.log$/.test(path))
        .some((path) => disk.file(path)!.data.includes('"id":1'))
    harness.require(isStored(), 'the schema is in the log at first')
    // Only closed segments are cleaned, and each tombstone closes one.
    for (let round = 0; round < 30 && isStored(); round++) {
      const key = Buffer.from(keys.schema('orders', 1))
      const records = producedBatch({
        records: [{ key, value: null, timestamp: client.machine.now() }],
      })
      const topicData = [{ name: '_schemas', partitionData: [{ index: 0, records }] }]
      const body = { transactionalId: null, acks: -1, timeoutMs: 5_000, topicData }
      await done(client.request(address, Produce, 11, body))
      await harness.pass(400)
    }
    harness.require(!isStored(), 'compaction removes the schema')

    for (const field of ['second', 'third']) {
      const next = await done(schemas.register(node, 'invoices', field))
      harness.require(next !== undefined, 'the new registry takes a schema')
    }
  },
}
