/** @kafkajs/confluent-schema-registry does the work that `job.ts` describes. */
import { job, peer, statusOf, work } from './kafka.mjs'

const { SchemaRegistry } = peer('@kafkajs/confluent-schema-registry')

const connect = (password = job.password) =>
  new SchemaRegistry({ host: job.url, auth: { username: job.username, password } })
const registry = connect()
// It has a cache of its own, so it must fetch every schema.
const reader = connect()

await work('kafkajs', {
  async write(topic, type, { name, address, order }) {
    await registry.register({ type, schema: address }, { subject: name })
    const references = [{ name, subject: name, version: 1 }]
    const subject = `${topic}-value`
    const { id } = await registry.register({ type, schema: order, references }, { subject })
    return [{ key: 'id', value: await registry.encode(id, job.order) }]
  },

  async admin(subject) {
    const register = (schema) => registry.register({ type: 'AVRO', schema }, { subject })
    const first = await register(job.first)
    const second = await register(job.compatible)
    const found = await registry.getRegistryIdBySchema(subject, { type: 'AVRO', schema: job.first })
    return {
      incompatible: await statusOf(register(job.incompatible)),
      isFound: found === first.id && (await registry.getRegistryId(subject, 1)) === first.id,
      isLatest: (await registry.getLatestSchemaId(subject)) === second.id,
      unknown: await statusOf(registry.getLatestSchemaId('unknown')),
      wrongPassword: await statusOf(connect('wrong').getLatestSchemaId(subject)),
    }
  },

  decode: (_topic, { value }) => reader.decode(value),
})
