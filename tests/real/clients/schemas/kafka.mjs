/** The Kafka side of the two Node programs. `job.ts` describes their work. */
import { createRequire } from 'node:module'
import { Kafka, logLevel } from 'kafkajs'

export const job = JSON.parse(process.argv[2])

/** A package that `clients.sh` installed outside the project. */
export const peer = createRequire(`${process.env.PEER_FOLDER}/`)

const hangMs = Number(process.env.SAMSA_WAIT_TIMEOUT_MS)
const kafka = new Kafka({
  brokers: job.bootstrap.split(','),
  sasl: { mechanism: 'plain', username: job.username, password: job.password },
  logLevel: logLevel.NOTHING,
  connectionTimeout: hangMs,
  authenticationTimeout: hangMs,
  requestTimeout: hangMs,
})

export const statusOf = (call) =>
  call.then(
    () => 200,
    (error) => error.status ?? String(error),
  )

/**
 * @param write gives the messages for one format
 * @param decode gives the value of a message
 */
export async function work(client, { write, admin, decode }) {
  const producer = kafka.producer()
  await producer.connect()
  for (const [format, schemas] of Object.entries(job.formats)) {
    const topic = `${client}-${format}`
    await producer.send({ topic, messages: await write(topic, format, schemas) })
  }
  const report = { admin: await admin(`${client}-admin`), read: {} }
  const consumer = kafka.consumer({ groupId: client })
  await consumer.subscribe({ topics: job.topics, fromBeginning: true })
  await consumer.run({
    async eachMessage({ topic, message }) {
      report.read[`${topic} ${message.key}`] = await decode(topic, message).catch(String)
      if (Object.keys(report.read).length < job.count) return
      process.stdout.write(`${JSON.stringify(report)}\n`, () => process.exit(0))
    },
  })
}
