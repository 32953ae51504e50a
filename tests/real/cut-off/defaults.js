/** KafkaJS with its default timeouts. clients.ts describes its arguments and output. */
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import kafkajs from 'kafkajs'

const [topic, group, copierGroup, transactionalId] = process.argv.slice(2)
const { BROKERS, CA_FILE, PASSWORD } = process.env
const kafka = new kafkajs.Kafka({
  brokers: BROKERS.split(','),
  logCreator: () => (entry) => console.error(JSON.stringify(entry.log)),
  ...(CA_FILE && {
    ssl: { ca: readFileSync(CA_FILE) },
    sasl: { mechanism: 'scram-sha-512', username: 'load', password: PASSWORD },
  }),
})

async function connected(client) {
  await client.connect()
  return client
}

/** KafkaJS gives up after five retries, so its applications must begin again themselves. */
async function keep(work) {
  for (; ; await sleep(500)) await work().catch((why) => console.error(String(why)))
}

/** Rejects when the consumer has crashed. */
async function consume(groupId, autoCommit, onBatch) {
  const consumer = kafka.consumer({ groupId, retry: { restartOnFailure: async () => false } })
  const crash = new Promise((resolve) => consumer.on(consumer.events.CRASH, resolve))
  try {
    await consumer.connect()
    await consumer.subscribe({ topic })
    await consumer.run({ autoCommit, eachBatch: ({ batch }) => onBatch(batch, consumer) })
    throw (await crash).payload.error
  } finally {
    await consumer.disconnect()
  }
}

let transactor
/** After a failure, a new producer repeats the batch. */
async function copy({ partition, messages }, consumer) {
  try {
    transactor ??= await connected(kafka.producer({ transactionalId }))
    const transaction = await transactor.transaction()
    const copies = messages.map(({ value }) => ({ value, partition }))
    await transaction.send({ topic: `${topic}-copy`, messages: copies })
    const partitions = [{ partition, offset: String(Number(messages.at(-1).offset) + 1) }]
    await transaction.sendOffsets({ consumerGroupId: copierGroup, topics: [{ topic, partitions }] })
    await transaction.commit()
    console.log(`copier ${partition}`)
  } catch (why) {
    console.error(String(why))
    void transactor?.disconnect()
    transactor = undefined
    consumer.seek({ topic, partition, offset: messages[0].offset })
  }
}

keep(() => consume(group, true, ({ partition }) => console.log(`group ${partition}`)))
keep(() => consume(copierGroup, false, copy))
const producer = kafka.producer()
for (const partition of [0, 1, 2]) {
  keep(async () => {
    await producer.connect()
    await producer.send({ topic, messages: [{ value: 'x', partition }] })
    console.log(`producer ${partition}`)
  })
}
