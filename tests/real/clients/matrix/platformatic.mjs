/** `@platformatic/kafka` in the client matrix: node platformatic.mjs BOOTSTRAP */
import { bootstrap, hangMs, peer, print, serve } from './serve.mjs'

const { Admin, Consumer, Producer, findErrorBy, stringDeserializers, stringSerializers, version } =
  peer('@platformatic/kafka')

const common = {
  clientId: 'matrix',
  bootstrapBrokers: bootstrap.split(','),
  connectTimeout: hangMs,
  retries: hangMs / 100,
  // The client looks for a new leader only after all retries of ListOffsets have gone to the old one.
  retryDelay: (_, operation) => (operation === 'listOffsets' ? 0 : 100),
}
const admin = new Admin(common)
const producer = new Producer({ ...common, idempotent: true, serializers: stringSerializers })
const members = new Map()

const transactional = new Map()
async function begin(transactionalId) {
  if (!transactional.has(transactionalId)) {
    const options = { ...common, idempotent: true, serializers: stringSerializers }
    transactional.set(transactionalId, new Producer({ ...options, transactionalId }))
  }
  return transactional.get(transactionalId).beginTransaction()
}

const consumerOf = (groupId, groupProtocol = 'classic') =>
  new Consumer({
    ...common,
    groupId,
    deserializers: stringDeserializers,
    ...(groupProtocol === 'classic'
      ? { heartbeatInterval: 500, sessionTimeout: hangMs, rebalanceTimeout: hangMs }
      : { groupProtocol }),
    maxWaitTime: 100,
  })

/** Returns the offsets at a timestamp. -2 means the beginning and -1 the end. */
async function offsetsOf(topic, partitions, timestamp) {
  const wanted = partitions.map((partitionIndex) => ({ partitionIndex, timestamp }))
  const [found] = await admin.listOffsets({ topics: [{ name: topic, partitions: wanted }] })
  return new Map(
    found.partitions.map(({ partitionIndex, offset }) => [partitionIndex, Number(offset)]),
  )
}

/** Closes the stream first, because it commits. The consumer would leave before the commit. */
async function leave(member) {
  const { consumer, stream } = members.get(member)
  members.delete(member)
  await stream.close().catch((error) => {
    // The closed stream ends the subscription, so a heartbeat may revoke the partitions of its last commit.
    if (!findErrorBy(error, 'apiId', 'STALE_MEMBER_EPOCH')) throw error
  })
  await consumer.close()
}

/**
 * Prints the records of a group member. When a broker has stopped and its partitions have moved to different leaders,
 * the stream ends with an error. So start another one, as an application has to.
 */
async function follow(member, consumer, topic) {
  const stream = await consumer.consume({
    topics: [topic],
    mode: 'committed',
    fallbackMode: 'earliest',
    autocommit: 200,
  })
  stream.on('data', ({ partition, offset, value }) =>
    print({ member, partition, offset: Number(offset), value }),
  )
  stream.on('error', async (error) => {
    console.error(error.message)
    const joined = members.get(member)
    if (joined !== undefined) joined.stream = await follow(member, consumer, topic)
  })
  return stream
}

const commands = {
  async create({ topic, partitions, replicas }) {
    await admin.createTopics({ topics: [topic], partitions, replicas })
  },

  topics: async () => ({ topics: await admin.listTopics() }),

  async produce({ topic, codec, records }) {
    const messages = records.map(({ timestamp, key, ...message }) => ({
      topic,
      ...message,
      ...(key === null ? {} : { key }),
      ...(timestamp === undefined ? {} : { timestamp: BigInt(timestamp) }),
    }))
    await producer.send({ messages, compression: codec, acks: -1 })
  },

  async read({ topic, partition, timestamp, count }) {
    const starts = await offsetsOf(topic, [partition], BigInt(timestamp ?? -2))
    const start = starts.get(partition)
    const consumer = consumerOf(`read-${topic}-${Date.now()}`)
    const stream = await consumer.consume({
      topics: [topic],
      mode: 'manual',
      offsets: [{ topic, partition, offset: BigInt(start) }],
      autocommit: false,
    })
    const records = []
    for await (const one of stream) {
      if (one.partition !== partition) continue
      records.push({
        offset: Number(one.offset),
        timestamp: Number(one.timestamp),
        key: one.key ?? null,
        value: one.value ?? null,
        headers: Object.fromEntries(one.headers),
      })
      if (records.length === count) break
    }
    await consumer.close(true)
    return { start, records }
  },

  async transact({ transactionalId, topic, records, commit }) {
    const transaction = await begin(transactionalId)
    const messages = records.map(({ partition, value }) => ({ topic, partition, value }))
    await transaction.send({ messages })
    await (commit ? transaction.commit() : transaction.abort())
  },

  async transform({ transactionalId, group, topic, to, count, commit }) {
    const consumer = consumerOf(group)
    const stream = await consumer.consume({
      topics: [topic],
      mode: 'committed',
      fallbackMode: 'earliest',
      autocommit: false,
    })
    const transaction = await begin(transactionalId)
    await transaction.addConsumer(consumer)
    let seen = 0
    for await (const message of stream) {
      await transaction.send({
        messages: [{ topic: to, partition: 0, value: message.value.toUpperCase() }],
      })
      await transaction.addOffset(message)
      if (++seen === count) break
    }
    await (commit ? transaction.commit() : transaction.abort())
    await consumer.close(true)
  },

  async join({ member, group, topic, protocol }) {
    const consumer = consumerOf(group, protocol)
    consumer.on('consumer:group:join', ({ assignments }) =>
      print({ member, owns: assignments?.find((one) => one.topic === topic)?.partitions ?? [] }),
    )
    members.set(member, { consumer, stream: await follow(member, consumer, topic) })
  },

  leave: ({ member }) => leave(member),

  async lag({ group, topic, partitions }) {
    const [{ topics }] = await admin.listConsumerGroupOffsets({ groups: [group] })
    const committed = topics.find(({ name }) => name === topic).partitions
    const all = Array.from({ length: partitions }, (_, partition) => partition)
    const ends = await offsetsOf(topic, all, -1n)
    const lag = committed.map(({ partitionIndex, committedOffset }) => ({
      partition: partitionIndex,
      committed: Number(committedOffset),
      end: ends.get(partitionIndex),
    }))
    return { lag }
  },

  async deleteRecords({ topic, partition, offset }) {
    const partitions = [{ partition, offset: BigInt(offset) }]
    await admin.deleteRecords({ topics: [{ name: topic, partitions }] })
  },
}

serve(
  {
    client: '@platformatic/kafka',
    version,
    codecs: ['none', 'gzip', 'snappy', 'lz4', 'zstd'],
    lacks: [],
    idempotent: true,
  },
  commands,
  async () => {
    await Promise.all([...members.keys()].map(leave))
    await Promise.all([producer, admin, ...transactional.values()].map((one) => one.close()))
  },
)
