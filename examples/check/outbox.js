// Stores an order together with its event. A relay sends each event at least once.
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { Kafka, logLevel, Partitioners } from 'kafkajs'
import pg from 'pg'

const database = new pg.Pool({ connectionString: process.env.DATABASE_URL })
database.on('error', (error) => console.error(`an idle connection broke: ${error.message}`))

const brokers = process.env.KAFKA_BROKERS.split(',')
const kafka = new Kafka({ clientId: 'orders', brokers, logLevel: logLevel.WARN })
const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })
await producer.connect()

// One statement is one transaction, so PostgreSQL stores both rows or neither.
const STORE = `
  WITH stored AS (INSERT INTO orders (id) VALUES ($1) ON CONFLICT DO NOTHING RETURNING id)
  INSERT INTO outbox (key, value) SELECT id, $2 FROM stored`

createServer(async (request, response) => {
  try {
    const { id } = await json(request)
    await database.query(STORE, [id, JSON.stringify({ id })])
    response.writeHead(201).end()
  } catch (error) {
    console.error(`could not take an order: ${error.message}`)
    response.writeHead(500).end()
  }
}).listen(process.env.PORT ?? 3000, '127.0.0.1')

// An event is deleted only after the broker has acknowledged it.
async function relay() {
  const { rows } = await database.query('SELECT id, key, value FROM outbox ORDER BY id LIMIT 100')
  for (const { id, key, value } of rows) {
    await producer.send({ topic: 'orders', messages: [{ key, value }] })
    await database.query('DELETE FROM outbox WHERE id = $1', [id])
  }
}

while (true) {
  await relay().catch((error) => console.error(`the relay will try again: ${error.message}`))
  await sleep(200)
}
