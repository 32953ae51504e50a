/** KafkaJS's clients. `../libraries.ts` describes the lines. */
import { createInterface } from 'node:readline'
import kafkajs from 'kafkajs'

const producers = new Map()
const transactions = new Map()
const tell = (...words) => console.log(words.join(' '))
/** The default gives up after about 10 s, and the cluster needs 9 s to notice a frozen broker. */
const retry = { retries: 60, maxRetryTime: 1_000 }

const kafka = (clientId) =>
  new kafkajs.Kafka({
    clientId,
    brokers: process.env.KAFKA_BROKERS.split(','),
    retry,
    logCreator:
      () =>
      ({ log }) =>
        tell(clientId, 'error', log.message, log.error),
    logLevel: kafkajs.logLevel.ERROR,
  })

const commands = {
  async producer(name, kind) {
    await producers.get(name)?.disconnect()
    const producer = kafka(name).producer({
      idempotent: kind !== 'plain',
      transactionalId: kind === 'transactional' ? name : undefined,
    })
    producers.set(name, producer)
    await producer.connect()
  },
  async consumer(name) {
    // When a broker dies, KafkaJS may join twice, and then waits until one of its sessions ends.
    const times = { sessionTimeout: 15_000, heartbeatInterval: 1_000, maxWaitTimeInMs: 500 }
    const consumer = kafka(name).consumer({ groupId: name, ...times })
    let owned = []
    // KafkaJS has no event for a revocation. It gives up all partitions whenever it joins.
    consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => {
      for (const partition of owned) tell(name, 'revoked', partition)
      owned = payload.memberAssignment[name] ?? []
      for (const partition of owned) tell(name, 'assigned', partition)
    })
    consumer.on(consumer.events.CRASH, ({ payload }) => {
      if (!payload.restart) tell(name, 'ended', payload.error)
    })
    await consumer.subscribe({ topic: name, fromBeginning: true })
    await consumer.run({ eachMessage: async ({ message }) => tell(name, 'read', message.value) })
  },
  // A retry of KafkaJS skips the brokers that have answered. So one call for several partitions loses
  // records if a leader has moved to such a broker.
  async write(name, ...values) {
    const sender = transactions.get(name) ?? producers.get(name)
    for (const [partition, value] of values.entries())
      await sender.send({ topic: name, messages: [{ value, partition }] })
  },
  begin: async (name) => transactions.set(name, await producers.get(name).transaction()),
  commit: (name) => transactions.get(name).commit(),
  abort: (name) => transactions.get(name).abort(),
}

createInterface({ input: process.stdin })
  .on('close', () => process.exit(0))
  .on('line', async (line) => {
    const [name, command, ...words] = line.split(' ')
    try {
      await commands[command](name, ...words)
      tell(name, 'answer', 'ok')
    } catch (why) {
      tell(name, 'answer', why, why.retriable ? '(retriable)' : '')
    }
  })
