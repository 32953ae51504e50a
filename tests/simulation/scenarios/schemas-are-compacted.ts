import { createSchemasTopic, startSchemaClient } from '../clients/schemas.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'E1, E4: the schema with the highest id is deleted permanently, and compaction removes its record and its ' +
    'tombstone. A registry that was idle meanwhile must forget the schema. One that starts later must not give ' +
    'its id again.',
  script: quietScript(63, { config: { 'log.cleaner.backoff.ms': '200' } }),
  async play(harness) {
    const schemas = await startSchemaClient(harness)
    const [busy, restarted] = [harness.node(1), harness.node(2)]
    const done = <T>(work: Promise<T>) => harness.within(20_000, 'the request ends', work)
    await done(createSchemasTopic(harness, { 'delete.retention.ms': '200' }))
    await done(schemas.register(busy, 'orders', 'first'))
    const highest = await done(schemas.register(busy, 'brief', 'second'))
    await done(schemas.compare())
    await done(schemas.remove(busy, highest!))

    const isStored = () => {
      const { disk } = harness.node('leader of _schemas-0')
      const segments = [...disk.files()].filter((path) => /\/_schemas-0\/.*\.log$/.test(path))
      return segments.some((path) => disk.file(path)!.data.includes('"SCHEMA","subject":"brief"'))
    }
    harness.require(isStored(), 'the deleted schema is in the log at first')
    // Only closed segments are cleaned. A known schema in a new subject closes one, and takes no id.
    for (let round = 0; round < 30 && isStored(); round++) {
      await harness.pass(400)
      await done(schemas.register(busy, `copy-${round}`, 'first'))
    }
    harness.require(!isStored(), 'compaction removes the schema and its tombstone')

    schemas.registries.close(restarted)
    const next = await done(schemas.register(restarted, 'invoices', 'third'))
    harness.require(next !== undefined, 'the new registry takes a schema')
    await done(schemas.compare())
  },
}
