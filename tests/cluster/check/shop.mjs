/**
 * Services with a database, for the tests of `samsa check`. The first argument names one.
 * The database is the folders `box` and `rows`, or the HTTP server in `STORE_URL`.
 */
import { existsSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { Kafka, logLevel, Partitioners } from 'kafkajs'

const { SHOP_KAFKA, STORE_URL, PRIMARY_URL, PORT } = process.env
const kafka = new Kafka({
  brokers: [SHOP_KAFKA],
  logLevel: logLevel.NOTHING,
  connectionTimeout: 30_000,
})
const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })
const consumer = kafka.consumer({ groupId: 'billing' })
const send = (id, acks = -1) =>
  producer.send({ topic: 'invoices', messages: [{ key: id, value: id }], acks })
const store = (id) => fetch(`${STORE_URL}/rows/${id}`, { method: 'PUT' })

/** A protocol without words. Like MongoDB's drivers, it repeats a request once if the connection breaks. */
function storeInBinary(table, id) {
  const attempt = () =>
    new Promise((resolve, reject) => {
      const socket = connect(new URL(STORE_URL).port, '127.0.0.1')
      socket.on('data', resolve).on('error', reject).on('close', reject)
      socket.write(Buffer.alloc(table * 50, Buffer.of(table, Number(id.slice(1)))))
    })
  return attempt().catch(attempt)
}
const exit = () => process.exit(1)
const touch = (path) => writeFileSync(path, '')

async function run(options) {
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run(options)
}
const consume = (work) => run({ eachMessage: async ({ message }) => work(String(message.value)) })

async function forEachInBox(pauseMs, work) {
  while (true) {
    await sleep(pauseMs)
    for (const id of readdirSync('box')) await work(id)
  }
}

const serve = (work) =>
  createServer(({ url }, response) =>
    work(url.slice(1)).then(
      () => response.writeHead(202).end(),
      () => response.writeHead(500).end(),
    ),
  ).listen(PORT, '127.0.0.1')

const services = {
  'acks-1': () => consume((id) => send(id, 1)),
  'fills-box': () => consume((id) => ['box', 'rows'].map((folder) => touch(`${folder}/${id}`))),
  'deletes-then-sends': () =>
    forEachInBox(3_000, (id) => {
      rmSync(`box/${id}`)
      return send(id)
    }),
  async inbox() {
    await consume((id) => touch(`box/${id}`))
    await forEachInBox(4_000, (id) => renameSync(`box/${id}`, `rows/${id}`))
  },
  /** Only a restart would send the rest of the box. */
  async 'relay-ends'() {
    await consume((id) => touch(`box/${id}`))
    await forEachInBox(300, (id) => send(id).then(() => rmSync(`box/${id}`))).catch(() => {})
  },
  'marks-then-sends': () =>
    consume(async (id) => {
      if (existsSync(`box/${id}`)) return
      touch(`box/${id}`)
      // Slow work must not be taken for a relay.
      await sleep(1_100)
      await send(id)
    }),
  async 'commits-by-timer'() {
    let offset
    async function eachBatch({ batch }) {
      offset = String(Number(batch.lastOffset()) + 1)
      for (const { value } of batch.messages) await sleep(500).then(() => touch(`rows/${value}`))
    }
    await run({ autoCommit: false, eachBatch })
    setInterval(
      () => offset && consumer.commitOffsets([{ topic: 'orders', partition: 0, offset }]),
      3_000,
    )
  },
  'swallows-errors': () => consume((id) => store(id).catch(() => {})),
  'ignores-status': () => consume((id) => store(id).catch(() => process.exit(1))),
  'checks-status': () => consume(async (id) => (await store(id)).ok || process.exit(1)),
  'swallows-binary-errors': () =>
    consume(async (id) => {
      await storeInBinary(1, id).catch(() => {})
      await storeInBinary(2, id).catch(exit)
    }),
  'checks-binary-errors': () => consume((id) => storeInBinary(1, id).catch(exit)),
  /** Like the driver of a replica set, it only greets at the given address. */
  async 'bypasses-proxy'() {
    await fetch(STORE_URL)
    await consume((id) => fetch(`${PRIMARY_URL}/rows/${id}`, { method: 'PUT' }))
  },
  'retries-late': () => consume((id) => send(id).catch(() => sleep(10_000).then(() => send(id)))),
  /** It repeats a failed send only when the next record comes. */
  'retries-with-next'() {
    const unsent = []
    async function eachMessage({ topic, partition, message }) {
      unsent.push(String(message.value))
      while (unsent.length > 0 && (await send(unsent[0]).catch(() => false))) unsent.shift()
      const offset = String(Number(message.offset) + 1)
      if (unsent.length === 0) await consumer.commitOffsets([{ topic, partition, offset }])
    }
    return run({ autoCommit: false, eachMessage })
  },
  'returns-errors': () => serve(send),
  waits: () => sleep(600_000),
  'answers-first': () => serve(async (id) => void send(id)),
}

if (process.argv.includes('late')) await sleep(8_000)
await producer.connect()
await services[process.argv[2]]()
