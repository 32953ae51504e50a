import { DeleteTopics } from '../../../transport/messages/20-delete-topics.ts'
import { IncrementalAlterConfigs } from '../../../transport/messages/44-incremental-alter-configs.ts'
import { createSchemasTopic, startSchemaClient } from '../clients/schemas.ts'
import { quietScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'E1: a client empties _schemas, and later deletes it. Each time, all registries start again, so none remembers ' +
    'an id. They must not give an old id to a new schema, whether they chose that id or it was imported.',
  script: quietScript(66),
  async play(harness) {
    const schemas = await startSchemaClient(harness)
    const done = <T>(work: Promise<T>) => harness.within(20_000, 'the request ends', work)
    const { brokers } = schemas
    await done(createSchemasTopic(harness))

    /** The client compares each id with all earlier ones. */
    async function registerAfresh(subject: string): Promise<number[]> {
      for (const node of brokers) schemas.registries.close(node)
      const racing = brokers.map((node) => schemas.register(node, subject, `${subject}${node.id}`))
      const ids = (await done(Promise.all(racing))).flatMap((each) => each?.id ?? [])
      harness.require(ids.length === brokers.length, 'each registry takes a schema', { ids })
      await harness.pass(500)
      return ids.sort((a, b) => a - b)
    }

    const first = await registerAfresh('first')
    const restarted = await registerAfresh('restarted')
    const ids = [...first, ...restarted]
    harness.require(ids.join() === '1,2,3,4,5,6', 'ids have no gaps while the topic is whole', {
      ids,
    })

    const admin = harness.client('admin')
    async function setPolicy(value: string): Promise<void> {
      const configs = [{ name: 'cleanup.policy', configOperation: 0, value }]
      const resources = [{ resourceType: 2, resourceName: '_schemas', configs }]
      await done(admin.request(harness.node(1).address, IncrementalAlterConfigs, 1, { resources }))
      await harness.pass(500)
    }

    await setPolicy('compact,delete')
    const leader = harness.node('leader of _schemas-0')
    const { lowWatermark } = await restarts(harness).deleteBefore(leader, ids.length, '_schemas')
    harness.require(lowWatermark === ids.length, 'the topic is empty', { lowWatermark })
    await setPolicy('compact')
    await registerAfresh('emptied')
    await done(schemas.importAs(leader, 'imported', 'imported', 2_001))

    const body = { topicNames: ['_schemas'], timeoutMs: 5_000 }
    const { responses } = await done(admin.request(leader.address, DeleteTopics, 4, body))
    harness.require(responses[0]?.errorCode === 0, 'the topic is deleted', { responses })
    await harness.pass(500)
    await registerAfresh('deleted')
  },
}
