/**
 * KafkaJS clients for tests: they retry for long, log nothing, and count only acknowledged records.
 */
import { type Admin, type ITopicConfig, logLevel } from 'kafkajs'
import { openClient } from '../../../../../runtime/client/client.ts'
import { eventually } from '../../../../support/hang.ts'
import { Kafka } from '../../../../support/patient/kafkajs.ts'

export const kafkaOf = (bootstrapServers: string): Kafka =>
  new Kafka({
    brokers: bootstrapServers.split(','),
    logLevel: logLevel.NOTHING,
  })

export async function withAdmin<T>(bootstrap: string, work: (admin: Admin) => Promise<T>) {
  await using admin = await kafkaOf(bootstrap).connectedAdmin()
  return await work(admin)
}

export const createTopic = (bootstrap: string, topic: ITopicConfig): Promise<boolean> =>
  withAdmin(bootstrap, (admin) => admin.createTopics({ topics: [topic], waitForLeaders: true }))

export type Row = { partition: number; leader: number; isr: number[] }

/** The leader and ISR of each partition. */
export const describe = (bootstrap: string, topic: string): Promise<Row[]> =>
  withAdmin(bootstrap, async (admin) => {
    const { topics } = await admin.fetchTopicMetadata({ topics: [topic] })
    return topics[0]!.partitions
      .map(({ partitionId, leader, isr }) => ({
        partition: partitionId,
        leader,
        isr: isr.sort((a, b) => a - b),
      }))
      .sort((a, b) => a.partition - b.partition)
  })

/** Asks one broker only. */
async function describeAt(address: string, topic: string): Promise<Row[]> {
  const client = openClient({ bootstrapServers: address, skipsUnlistedBrokers: true })
  const { topics } = await client.metadata([topic]).finally(() => client.close())
  return (topics[0]?.partitions ?? [])
    .map(({ partitionIndex, leaderId, isrNodes }) => ({
      partition: partitionIndex,
      leader: leaderId,
      isr: isrNodes.sort((a, b) => a - b),
    }))
    .sort((a, b) => a.partition - b.partition)
}

/** All brokers must agree, because one that was cut off still reports the ISR from before. */
export async function fullIsr(bootstrap: string, topic: string, replicas = 3): Promise<Row[]> {
  const isFull = ({ isr, leader }: Row) => isr.length === replicas && leader > 0
  const [rows = []] = await eventually(
    `at each broker, every ISR of ${topic} holds ${replicas}`,
    () => Promise.all(bootstrap.split(',').map((address) => describeAt(address, topic))),
    (views) => views.every((rows) => rows.length > 0 && rows.every(isFull)),
  )
  return rows
}

/**
 * Writes numbered records continuously until `end`, and records which were acknowledged. All
 * records of one send have the same key, so they go to one partition. Otherwise one send could go
 * to several brokers. If one of them fails and its partitions move to another of them, KafkaJS
 * reports success without repeating the lost part.
 */
export async function startWriting(bootstrap: string, topic: string) {
  const producer = await kafkaOf(bootstrap).connectedProducer()
  const acknowledged: string[] = []
  let count = 0
  let going = true
  const writing = (async () => {
    while (going) {
      const key = String(count)
      const messages = Array.from({ length: 20 }, () => ({ key, value: `${topic} ${count++}` }))
      await producer.send({ topic, acks: -1, messages })
      for (const { value } of messages) acknowledged.push(value)
    }
  })()
  writing.catch(() => {})
  return {
    acknowledged,
    /** Resolves when `more` further records were acknowledged. */
    async goesOn(more = 200) {
      const from = acknowledged.length
      await Promise.race([
        writing,
        eventually(
          `${more} more records`,
          async () => acknowledged.length - from,
          (n) => n >= more,
        ),
      ])
    },
    /** @throws the error with which the producer gave up */
    async end(): Promise<string[]> {
      going = false
      await writing
      await producer.disconnect()
      return acknowledged
    },
  }
}

/**
 * Reads `topic` from the beginning until all `wanted` records were read. Otherwise it fails and
 * lists the missing ones.
 */
export async function readAll(bootstrap: string, topic: string, wanted: Iterable<string>) {
  const read: string[] = []
  const missing = new Set(wanted)
  const groupId = `readers-of-${topic}-${Math.random()}`
  const consumer = await kafkaOf(bootstrap).connectedConsumer({ groupId, maxWaitTimeInMs: 100 })
  await consumer.subscribe({ topic, fromBeginning: true })
  await consumer.run({
    eachMessage: async ({ message }) => {
      const value = message.value!.toString()
      read.push(value)
      missing.delete(value)
    },
  })
  try {
    await eventually(
      `all acknowledged records of ${topic}`,
      async () => [...missing].slice(0, 5),
      (some) => some.length === 0,
    )
  } finally {
    await consumer.disconnect()
  }
  return read
}
