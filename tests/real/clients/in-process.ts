/** KafkaJS in the test's own process: writes input for another program and reads its output. */
import { logLevel } from 'kafkajs'
import { Kafka } from '../../support/patient/kafkajs.ts'

export type Topics = {
  create(topic: string, partitions: number): Promise<void>
  /** While brokers are killed, name the partition: KafkaJS can lose records that it sends to several. */
  write(topic: string, values: string[], partition?: number): Promise<void>
  /**
   * Reads continuously in the background. Returns the key and value of each record, in order of
   * arrival. After a rebalance, KafkaJS reads some records again; these are left out.
   */
  follow(topic: string): Promise<{ key: string | null; value: string }[]>
  close(): Promise<void>
}

export async function openTopics(bootstrap: string): Promise<Topics> {
  const kafka = new Kafka({
    brokers: bootstrap.split(','),
    logLevel: logLevel.ERROR,
    retry: { retries: 100, initialRetryTime: 50, maxRetryTime: 500 },
  })
  const admin = kafka.admin()
  const producer = kafka.producer({ idempotent: true })
  const open: { disconnect(): Promise<void> }[] = [admin, producer]
  await Promise.all([admin.connect(), producer.connect()])
  return {
    async create(topic, partitions) {
      const wanted = { topic, numPartitions: partitions, replicationFactor: 3 }
      await admin.createTopics({ topics: [wanted], waitForLeaders: true })
    },
    async write(topic, values, partition) {
      const to = partition === undefined ? {} : { partition }
      await producer.send({ topic, messages: values.map((value) => ({ value, ...to })) })
    },
    async follow(topic) {
      const seen = new Set<string>()
      const read: { key: string | null; value: string }[] = []
      const consumer = kafka.consumer({ groupId: `followers of ${topic}`, maxWaitTimeInMs: 100 })
      open.push(consumer)
      await consumer.connect()
      await consumer.subscribe({ topic, fromBeginning: true })
      await consumer.run({
        eachMessage: async ({ partition, message: { key, value, offset } }) => {
          if (seen.has(`${partition}:${offset}`)) return
          seen.add(`${partition}:${offset}`)
          read.push({ key: key === null ? null : String(key), value: String(value) })
        },
      })
      return read
    },
    close: async () => void (await Promise.all(open.map((client) => client.disconnect()))),
  }
}
