/** A KafkaJS service for the tests of `samsa check`. Its arguments name its habits. */
import { spawn } from 'node:child_process'
import { appendFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { Kafka, logLevel, Partitioners } from 'kafkajs'

const has = (habit) => process.argv.includes(habit)
const { KAFKA_BROKERS, PIDS, SOCKET } = process.env

if (PIDS) appendFileSync(PIDS, `${process.pid}\n`)
if (has('crashes')) throw new Error('no database \u001b[31mred\u001b[39m \u0007')
if (has('starts-slowly')) await sleep(3_500)
if (has('has-child')) spawn('sleep', ['600'], { stdio: 'inherit' })
if (SOCKET) await new Promise((resolve) => createServer().listen(`\0${SOCKET}`, resolve))

const brokers = KAFKA_BROKERS.split(',')
const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING, connectionTimeout: 30_000 })
const retry = has('never-retries')
  ? { retries: 0 }
  : { initialRetryTime: has('retries-slowly') ? 3_000 : 100 }
const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner, retry })
const send = (topic, { key, value }) => producer.send({ topic, messages: [{ key, value }] })
await producer.connect()
if (has('ends-at-once')) process.exit(0)
if (has('job') || has('joins-late')) await send('invoices', { key: 'first', value: 'started' })
if (has('job')) process.exit(0)
if (has('joins-late')) await sleep(3_500)

const consumer = kafka.consumer({
  groupId: has('new-group') ? `billing-${process.pid}` : 'billing',
  maxWaitTimeInMs: 100,
})

async function bill({ topic, partition, message }) {
  const offset = String(Number(message.offset) + 1)
  if (has('commits-first')) await consumer.commitOffsets([{ topic, partition, offset }])
  if (has('dead-letters') && String(message.value) === 'o2') return send('failed', message)
  await send(has('underscores') ? '__invoices' : 'invoices', message).catch(async () => {
    if (has('dead-letters')) await send('failed', message)
    else if (has('logs')) await send('failed', { value: 'something went wrong' })
    else if (has('hangs')) await new Promise(() => {})
    else process.exit(1)
  })
}

await consumer.connect()
const topics = has('refunds') ? ['orders', 'refunds'] : ['orders']
await consumer.subscribe({ topics, fromBeginning: !has('latest') })
await consumer.run({ eachMessage: has('idle') ? async () => {} : bill })
