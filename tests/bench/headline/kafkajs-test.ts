/** A typical test with KafkaJS: it creates a topic, writes ten records, and reads them in a group. */
import { Kafka, logLevel, Partitioners } from 'kafkajs'

export const TEST_PARTITIONS = 3
const RECORDS = 10

/** @returns the milliseconds until the last record is read, with and without the topic's creation */
export async function kafkaJsTest(bootstrap: string, topic: string, { createsTopic = true } = {}) {
  const kafka = new Kafka({ brokers: bootstrap.split(','), logLevel: logLevel.NOTHING })
  const admin = kafka.admin()
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })
  const consumer = kafka.consumer({
    groupId: topic,
    maxWaitTimeInMs: 100,
    retry: { retries: 5, restartOnFailure: async () => false },
  })
  const beganAt = performance.now()
  try {
    if (createsTopic) {
      await admin.connect()
      const topics = [{ topic, numPartitions: TEST_PARTITIONS, replicationFactor: 3 }]
      await admin.createTopics({ topics })
    }
    const createdAt = performance.now()
    await producer.connect()
    const messages = Array.from({ length: RECORDS }, (_, index) => ({ value: `record ${index}` }))
    await producer.send({ topic, messages })
    await consumer.connect()
    await consumer.subscribe({ topic, fromBeginning: true })
    await new Promise<void>((resolve, reject) => {
      let read = 0
      const eachMessage = async () => void (++read === RECORDS && resolve())
      consumer.on(consumer.events.CRASH, ({ payload }) => reject(payload.error))
      consumer.run({ eachMessage }).catch(reject)
    })
    const endedAt = performance.now()
    return { whole: endedAt - beganAt, withTopic: endedAt - createdAt }
  } finally {
    await Promise.all([consumer, producer, admin].map((client) => client.disconnect()))
  }
}
