/** A billing service with KafkaJS. Its argument names one of the handlers. */
import { randomUUID } from 'node:crypto'
import { Kafka, logLevel, Partitioners } from 'kafkajs'

const brokers = process.env.KAFKA_BROKERS.split(',')
const kafka = new Kafka({ clientId: 'billing', brokers, logLevel: logLevel.WARN })
const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })
const consumer = kafka.consumer({ groupId: 'billing' })

function sendInvoice({ message }) {
  const order = JSON.parse(message.value)
  const invoice = { id: randomUUID(), order: order.id, cents: order.cents }
  const messages = [{ key: message.key, value: JSON.stringify(invoice) }]
  return producer.send({ topic: 'invoices', messages })
}

const commit = ({ topic, partition, message }) =>
  consumer.commitOffsets([{ topic, partition, offset: String(Number(message.offset) + 1) }])

const handlers = {
  'commit-then-send': {
    autoCommit: false,
    async eachMessage(order) {
      await commit(order)
      await sendInvoice(order)
    },
  },
  'send-then-commit': {
    autoCommit: false,
    async eachMessage(order) {
      await sendInvoice(order)
      await commit(order)
    },
  },
  'no-await': {
    async eachMessage(order) {
      sendInvoice(order)
    },
  },
  await: {
    async eachMessage(order) {
      await sendInvoice(order)
    },
  },
  'log-error': {
    async eachMessage(order) {
      try {
        await sendInvoice(order)
      } catch (error) {
        console.error(`could not send an invoice: ${error.message}`)
      }
    },
  },
  'rethrow-error': {
    async eachMessage(order) {
      try {
        await sendInvoice(order)
      } catch (error) {
        console.error(`could not send an invoice: ${error.message}`)
        throw error
      }
    },
  },
}

// After an error that it cannot retry, KafkaJS stops the consumer and leaves the process running.
consumer.on(consumer.events.CRASH, ({ payload }) => {
  if (!payload.restart) process.exit(1)
})
process.once('SIGTERM', async () => {
  await consumer.disconnect()
  await producer.disconnect()
  process.exit(0)
})

await producer.connect()
await consumer.connect()
await consumer.subscribe({ topic: 'orders', fromBeginning: true })
await consumer.run(handlers[process.argv[2]])
