// Reads orders and writes invoices. It can lose an invoice, because it does not wait for its send.
import { Kafka, logLevel, Partitioners } from 'kafkajs'

const brokers = process.env.KAFKA_BROKERS.split(',')
const kafka = new Kafka({ clientId: 'billing', brokers, logLevel: logLevel.WARN })
const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })
const consumer = kafka.consumer({ groupId: 'billing' })

// After an error that it cannot retry, KafkaJS stops the consumer and leaves the process running.
consumer.on(consumer.events.CRASH, ({ payload }) => {
  if (!payload.restart) process.exit(1)
})

await producer.connect()
await consumer.connect()
await consumer.subscribe({ topic: 'orders', fromBeginning: true })
await consumer.run({
  async eachMessage({ message }) {
    const order = JSON.parse(message.value)
    const value = JSON.stringify({ order: order.id, cents: order.cents })
    producer.send({ topic: 'invoices', messages: [{ key: message.key, value }] })
  },
})
