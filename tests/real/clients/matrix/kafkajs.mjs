/** KafkaJS in the client matrix: node kafkajs.mjs BOOTSTRAP */
import { createRequire } from 'node:module'
import { CompressionTypes, Kafka, logLevel } from 'kafkajs'
import { bootstrap, hangMs, print, serve, textOf } from './serve.mjs'

const { version } = createRequire(import.meta.url)('kafkajs/package.json')
const kafka = new Kafka({
  clientId: 'matrix',
  brokers: bootstrap.split(','),
  logLevel: logLevel.ERROR,
  connectionTimeout: hangMs,
  requestTimeout: hangMs,
  retry: { retries: hangMs / 500, initialRetryTime: 50, maxRetryTime: 500 },
})
const admin = kafka.admin()
const producer = kafka.producer({ idempotent: true })
await Promise.all([admin.connect(), producer.connect()])

const transactional = new Map()

const codecs = { none: CompressionTypes.None, gzip: CompressionTypes.GZIP }
const members = new Map()

const headersOf = (headers) =>
  Object.fromEntries(Object.entries(headers ?? {}).map(([name, value]) => [name, textOf(value)]))

async function begin(transactionalId) {
  if (!transactional.has(transactionalId)) {
    const one = kafka.producer({ transactionalId, maxInFlightRequests: 1, idempotent: true })
    await one.connect()
    transactional.set(transactionalId, one)
  }
  return transactional.get(transactionalId).transaction()
}

const commands = {
  async create({ topic, partitions, replicas }) {
    const topics = [{ topic, numPartitions: partitions, replicationFactor: replicas }]
    return { created: await admin.createTopics({ topics, waitForLeaders: true, timeout: hangMs }) }
  },

  topics: async () => ({ topics: await admin.listTopics() }),

  async produce({ topic, codec, records }) {
    const messages = records.map(({ timestamp, ...message }) => ({
      ...message,
      ...(timestamp === undefined ? {} : { timestamp: String(timestamp) }),
    }))
    await producer.send({ topic, messages, compression: codecs[codec], acks: -1 })
  },

  /** KafkaJS reads only in groups, so each read has its own group. */
  async read({ topic, partition, timestamp, count }) {
    const offsets = await (timestamp === undefined
      ? admin.fetchTopicOffsets(topic)
      : admin.fetchTopicOffsetsByTimestamp(topic, timestamp))
    const found = offsets.find((one) => one.partition === partition)
    const start = timestamp === undefined ? found.low : found.offset
    const groupId = `read-${topic}-${partition}-${timestamp ?? 'all'}-${count}-${Date.now()}`
    const consumer = kafka.consumer({ groupId, maxWaitTimeInMs: 100 })
    await consumer.connect()
    await consumer.subscribe({ topic, fromBeginning: true })
    const records = []
    await new Promise((resolve) => {
      consumer.run({
        autoCommit: false,
        eachMessage: async ({ partition: from, message }) => {
          if (from !== partition || records.length === count) return
          if (BigInt(message.offset) < BigInt(start)) return
          records.push({
            offset: Number(message.offset),
            timestamp: Number(message.timestamp),
            key: textOf(message.key),
            value: textOf(message.value),
            headers: headersOf(message.headers),
          })
          if (records.length === count) resolve()
        },
      })
      consumer.seek({ topic, partition, offset: start })
    })
    await consumer.disconnect()
    return { start: Number(start), records }
  },

  async transact({ transactionalId, topic, records, commit }) {
    const transaction = await begin(transactionalId)
    await transaction.send({ topic, messages: records })
    await (commit ? transaction.commit() : transaction.abort())
  },

  async transform({ transactionalId, group, topic, to, count, commit }) {
    const consumer = kafka.consumer({ groupId: group, maxWaitTimeInMs: 100 })
    await consumer.connect()
    await consumer.subscribe({ topic, fromBeginning: true })
    const transaction = await begin(transactionalId)
    const offsets = new Map()
    let seen = 0
    await new Promise((resolve, reject) => {
      const eachMessage = async ({ partition, message: { offset, key, value } }) => {
        if (seen === count) return
        await transaction.send({
          topic: to,
          messages: [{ key, value: String(value).toUpperCase() }],
        })
        offsets.set(partition, String(BigInt(offset) + 1n))
        if (++seen === count) resolve()
      }
      consumer.on(consumer.events.CRASH, ({ payload }) => reject(payload.error))
      consumer.run({ autoCommit: false, eachMessage }).catch(reject)
    })
    const partitions = Array.from(offsets, ([partition, offset]) => ({ partition, offset }))
    await transaction.sendOffsets({ consumerGroupId: group, topics: [{ topic, partitions }] })
    await (commit ? transaction.commit() : transaction.abort())
    await consumer.disconnect()
  },

  async join({ member, group, topic }) {
    const consumer = kafka.consumer({
      groupId: group,
      maxWaitTimeInMs: 100,
      sessionTimeout: hangMs,
      heartbeatInterval: 500,
    })
    members.set(member, consumer)
    consumer.on(consumer.events.GROUP_JOIN, ({ payload }) =>
      print({ member, owns: payload.memberAssignment[topic] ?? [] }),
    )
    await consumer.connect()
    await consumer.subscribe({ topic, fromBeginning: true })
    await consumer.run({
      eachMessage: async ({ partition, message: { offset, value } }) =>
        print({ member, partition, offset: Number(offset), value: textOf(value) }),
    })
  },

  async leave({ member }) {
    await members.get(member).disconnect()
    members.delete(member)
  },

  async lag({ group, topic }) {
    const [committed] = await admin.fetchOffsets({ groupId: group, topics: [topic] })
    const ends = await admin.fetchTopicOffsets(topic)
    const endOf = new Map(ends.map(({ partition, high }) => [partition, Number(high)]))
    const lag = committed.partitions.map(({ partition, offset }) => ({
      partition,
      committed: Number(offset),
      end: endOf.get(partition),
    }))
    return { lag }
  },

  async deleteRecords({ topic, partition, offset }) {
    await admin.fetchTopicOffsets(topic) // makes KafkaJS learn the leader of the partition
    await admin.deleteTopicRecords({
      topic,
      partitions: [{ partition, offset: String(offset) }],
    })
  },
}

serve(
  { client: 'KafkaJS', version, codecs: Object.keys(codecs), lacks: [], idempotent: true },
  commands,
  async () => {
    await Promise.all([...members.values()].map((consumer) => consumer.disconnect()))
    const open = [admin, producer, ...transactional.values()]
    await Promise.all(open.map((one) => one.disconnect()))
  },
)
