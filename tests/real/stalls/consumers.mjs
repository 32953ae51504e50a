/**
 * Runs any number of consumers of one Node client: node consumers.mjs BOOTSTRAP CLIENT
 * Each line of standard input starts or stops one. `scene.ts` describes the fields.
 */
import { createRequire } from 'node:module'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'

const [bootstrap, client] = process.argv.slice(2)
const hangMs = Number(process.env.SAMSA_WAIT_TIMEOUT_MS)
const require = createRequire(import.meta.url)

async function handle({ handlerMs }, value) {
  if (String(value) === 'poison' && handlerMs >= 0) throw new Error('cannot handle this record')
  if (handlerMs > 0) await sleep(handlerMs)
}

/** KafkaJS 2.2.4 checks the queue of each connection every millisecond, also when it is empty. */
function spareIdleChecks() {
  const { prototype } = require('kafkajs/src/network/requestQueue')
  const { scheduleCheckPendingRequests } = prototype
  prototype.scheduleCheckPendingRequests = function () {
    if (this.pending.length > 0) scheduleCheckPendingRequests.call(this)
  }
}
if (client === 'kafkajs') spareIdleChecks()

/** Each of these starts a consumer, and returns a function that stops it. */
const clients = {
  async kafkajs(spec) {
    const { Kafka } = require('kafkajs')
    const { group, clientId, topics, config, isLatest, commits, paused } = spec
    const brokers = bootstrap.split(',')
    const kafka = new Kafka({ brokers, clientId, logLevel: 0, connectionTimeout: hangMs })
    const consumer = kafka.consumer({ groupId: group, ...config })
    await consumer.connect()
    // The request that creates a topic may be answered before the topic exists.
    const subscribe = () => consumer.subscribe({ topics, fromBeginning: !isLatest })
    while (await subscribe().catch(() => true)) await sleep(500)
    if (paused !== undefined)
      consumer.on(consumer.events.GROUP_JOIN, () =>
        consumer.pause([{ topic: topics[0], partitions: [paused] }]),
      )
    await consumer.run({
      autoCommit: commits,
      eachMessage: ({ message }) => handle(spec, message.value),
    })
    return () => consumer.disconnect()
  },

  async confluent(spec) {
    const { KafkaConsumer } = require('@confluentinc/kafka-javascript')
    const { group, clientId, topics, pattern, config, isLatest, commits } = spec
    const consumer = new KafkaConsumer(
      {
        'bootstrap.servers': bootstrap,
        'group.id': group,
        'client.id': clientId,
        'enable.auto.commit': commits,
        'enable.auto.offset.store': false,
        'fetch.wait.max.ms': 4_000,
        'retry.backoff.ms': 1_000,
        'retry.backoff.max.ms': 4_000,
        ...config,
      },
      { 'auto.offset.reset': isLatest ? 'latest' : 'earliest' },
    )
    consumer.on('event.error', () => {})
    const connect = () => new Promise((done) => consumer.connect({ timeout: hangMs }, done))
    while (await connect()) await sleep(500)
    // A poll that waits would occupy one of Node's four threads.
    consumer.setDefaultConsumeTimeout(0)
    consumer.subscribe(pattern === undefined ? topics : [new RegExp(pattern)])
    const poll = () =>
      new Promise((done) => consumer.consume(1, (_, records = []) => done(records)))
    let isRunning = true
    async function run() {
      while (isRunning) {
        const [record] = await poll()
        if (record === undefined) await sleep(500)
        else {
          await handle(spec, record.value)
          const { topic, partition, offset } = record
          try {
            consumer.offsetsStore([{ topic, partition, offset: offset + 1 }])
          } catch {
            // The consumer has lost the partition meanwhile.
          }
        }
      }
    }
    const running = run()
    return async () => {
      isRunning = false
      await running
      await new Promise((resolve) => consumer.disconnect(resolve))
    }
  },

  async platformatic(spec) {
    const { Consumer } = require('@platformatic/kafka')
    const { group, clientId, topics, config, isLatest, commits } = spec
    const consumer = new Consumer({
      groupId: group,
      clientId,
      bootstrapBrokers: bootstrap.split(','),
      connectTimeout: hangMs,
      retries: hangMs / 100,
      retryDelay: 100,
      ...config,
    })
    const stream = await consumer.consume({
      topics,
      autocommit: commits,
      ...(!isLatest && { mode: 'committed', fallbackMode: 'earliest' }),
    })
    async function run() {
      for await (const { value } of stream) await handle(spec, value)
    }
    run().catch((error) => console.error(`${group}: ${error.message}`))
    return () => consumer.close(true)
  },
}

const running = new Map()
createInterface({ input: process.stdin })
  .on('line', async (line) => {
    const { id, stop, ...spec } = JSON.parse(line)
    try {
      if (stop) await (await running.get(id))()
      else await running.set(id, clients[client](spec)).get(id)
    } catch (error) {
      console.error(`${id}: ${error.message}`)
    }
    console.log(`${stop ? 'stopped' : 'started'} ${id}`)
  })
  .on('close', () => process.exit())
console.log('ready')
