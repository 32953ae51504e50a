/**
 * The callback API of confluent-kafka-javascript, as in node-rdkafka, in the client matrix:
 * node confluent-callbacks.mjs BOOTSTRAP
 */
import { promisify } from 'node:util'
import { bootstrap, peer, print, serve, textOf, hangMs as timeout } from './serve.mjs'

const RdKafka = peer('@confluentinc/kafka-javascript')

const common = { 'bootstrap.servers': bootstrap }
const admin = RdKafka.AdminClient.create(common)
/** Calls a method whose last argument is a callback. */
const call = (client, method, ...args) => promisify(client[method]).call(client, ...args)

const producers = new Map()
const members = new Map()

async function producerOf(codec) {
  if (!producers.has(codec)) {
    const producer = new RdKafka.Producer({
      ...common,
      'compression.type': codec,
      'enable.idempotence': true,
      'linger.ms': 1,
      dr_cb: true,
    })
    producer.setPollInterval(5)
    producer.on('delivery-report', (error, { opaque }) => opaque(error))
    await call(producer, 'connect', {})
    producers.set(codec, producer)
  }
  return producers.get(codec)
}

async function begin(transactionalId) {
  if (!producers.has(transactionalId)) {
    const producer = new RdKafka.Producer({ ...common, 'transactional.id': transactionalId })
    await call(producer, 'connect', {})
    await call(producer, 'initTransactions', timeout)
    producers.set(transactionalId, producer)
  }
  const producer = producers.get(transactionalId)
  await call(producer, 'beginTransaction')
  return producer
}

/** Waits for the records of the transaction, too. */
const end = (producer, commit) =>
  call(producer, commit ? 'commitTransaction' : 'abortTransaction', timeout)

async function consumerOf(config) {
  const consumer = new RdKafka.KafkaConsumer(
    { ...common, 'heartbeat.interval.ms': 500, ...config },
    { 'auto.offset.reset': 'earliest' },
  )
  await call(consumer, 'connect', {})
  return consumer
}

const bytesOf = (text) => (text === null ? null : Buffer.from(text))

const commands = {
  create: async ({ topic, partitions, replicas }) => {
    const wanted = { topic, num_partitions: partitions, replication_factor: replicas }
    await call(admin, 'createTopic', wanted, timeout)
  },

  topics: async () => ({ topics: await call(admin, 'listTopics', { timeout }) }),

  async produce({ topic, codec, records }) {
    const producer = await producerOf(codec)
    const delivered = records.map(
      ({ partition, key, value, timestamp = null, headers = {} }) =>
        new Promise((resolve, reject) => {
          const told = (error) => (error ? reject(error) : resolve())
          const list = Object.entries(headers).map(([name, text]) => ({ [name]: text }))
          producer.produce(topic, partition, bytesOf(value), key, timestamp, told, list)
        }),
    )
    await Promise.all(delivered)
  },

  async read({ topic, partition, timestamp, count }) {
    const consumer = await consumerOf({ 'group.id': 'readers', 'enable.auto.commit': false })
    let start
    if (timestamp === undefined) {
      const offsets = await call(consumer, 'queryWatermarkOffsets', topic, partition, timeout)
      start = offsets.lowOffset
    } else {
      const wanted = [{ topic, partition, offset: timestamp }]
      const [found] = await call(consumer, 'offsetsForTimes', wanted, timeout)
      start = found.offset
    }
    consumer.assign([{ topic, partition, offset: start }])
    const records = []
    while (records.length < count) {
      for (const one of await call(consumer, 'consume', count - records.length)) {
        records.push({
          offset: one.offset,
          timestamp: one.timestamp,
          key: textOf(one.key),
          value: textOf(one.value),
          headers: Object.fromEntries(
            (one.headers ?? []).flatMap(Object.entries).map(([name, text]) => [name, textOf(text)]),
          ),
        })
      }
    }
    await call(consumer, 'disconnect')
    return { start, records }
  },

  async transact({ transactionalId, topic, records, commit }) {
    const producer = await begin(transactionalId)
    for (const { partition, key, value } of records) {
      producer.produce(topic, partition, bytesOf(value), key)
    }
    await end(producer, commit)
  },

  async transform({ transactionalId, group, topic, to, count, commit }) {
    const consumer = await consumerOf({ 'group.id': group, 'enable.auto.commit': false })
    consumer.subscribe([topic])
    const producer = await begin(transactionalId)
    const offsets = new Map()
    for (let seen = 0; seen < count;) {
      for (const { partition, offset, key, value } of await call(consumer, 'consume', count)) {
        producer.produce(to, 0, bytesOf(String(value).toUpperCase()), key)
        offsets.set(partition, { topic, partition, offset: offset + 1 })
        seen++
      }
    }
    await call(producer, 'sendOffsetsToTransaction', [...offsets.values()], consumer, timeout)
    await end(producer, commit)
    await call(consumer, 'disconnect')
  },

  async join({ member, group, topic }) {
    const consumer = await consumerOf({ 'group.id': group, rebalance_cb: true })
    members.set(member, consumer)
    consumer.on('rebalance', ({ code }, assignment) => {
      const gained = code === RdKafka.CODES.ERRORS.ERR__ASSIGN_PARTITIONS
      print({ member, owns: gained ? assignment.map(({ partition }) => partition) : [] })
    })
    consumer.on('data', ({ partition, offset, value }) =>
      print({ member, partition, offset, value: textOf(value) }),
    )
    consumer.subscribe([topic])
    consumer.consume()
  },

  async leave({ member }) {
    await call(members.get(member), 'disconnect')
    members.delete(member)
  },

  async lag({ group, topic, partitions }) {
    const consumer = await consumerOf({ 'group.id': group })
    const wanted = Array.from({ length: partitions }, (_, partition) => ({ topic, partition }))
    const committed = await call(consumer, 'committed', wanted, timeout)
    const lag = []
    for (const { partition, offset } of committed) {
      const ends = await call(consumer, 'queryWatermarkOffsets', topic, partition, timeout)
      lag.push({ partition, committed: offset, end: ends.highOffset })
    }
    await call(consumer, 'disconnect')
    return { lag }
  },

  async deleteRecords({ topic, partition, offset }) {
    await call(admin, 'deleteRecords', [{ topic, partition, offset }], { timeout })
  },
}

serve(
  {
    client: 'confluent-kafka-javascript, callback API',
    version: RdKafka.version,
    codecs: ['none', 'gzip', 'snappy', 'lz4', 'zstd'],
    lacks: [],
    idempotent: true,
  },
  commands,
  async () => {
    const open = [...members.values(), ...producers.values()]
    await Promise.all(open.map((client) => call(client, 'disconnect')))
    admin.disconnect()
  },
)
