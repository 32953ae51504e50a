/** Consumers that are slow, idle or restarted, but healthy. The diagnosis must find nothing. */
import { sleep } from '../../support/hang.ts'
import { type ClientKind, type Consumer, FLOW, type Healthy, type Stage } from './scene.ts'
import { newProtocol, reading } from './steps.ts'

const following =
  (client: ClientKind, consumer: Consumer = {}) =>
  ({ consume }: Stage) =>
    consume(client, { topics: [FLOW], ...consumer })

export const healthy: Healthy[] = [
  {
    name: 'backlog',
    about: 'KafkaJS with its defaults works on 1,000 records of 50 ms, and commits at the end',
    play: reading(1_000, 'kafkajs', { handlerMs: 50 }),
    shows: 'working',
  },
  {
    name: 'partitions-in-turn',
    about: 'KafkaJS takes three partitions in turn, each for 15 s',
    play: reading(300, 'kafkajs', { handlerMs: 50 }, 3),
    shows: 'working',
  },
  {
    name: 'steady',
    about: 'KafkaJS keeps up with a steady flow',
    play: following('kafkajs'),
    shows: 'caughtUp',
  },
  {
    name: 'after-transactions',
    about: 'KafkaJS has read all but aborted records and markers',
    async play(stage) {
      await stage.fill(1)
      await stage.transact('commit')
      await stage.transact('abort')
      await stage.consume('kafkajs')
    },
    shows: 'caughtUp',
  },
  {
    name: 'rolling-restart',
    about: 'two members of KafkaJS are replaced one after the other',
    async play(stage) {
      const start = () => following('kafkajs')(stage)
      const old = [await start(), await start()]
      stage.repeat(1_000, async () => {
        const stop = old.shift()
        await stop?.()
        await (stop ? start() : sleep(1_000))
      })
    },
    shows: 'caughtUp',
  },
  {
    name: 'same-client-id',
    about: 'three groups read one topic under the default client id, and this one is slow',
    async play(stage) {
      await reading(1_000, 'kafkajs', { clientId: 'kafkajs', handlerMs: 50 })(stage)
      for (const group of ['twin-1', 'twin-2'])
        await stage.consume('kafkajs', { clientId: 'kafkajs', group })
    },
    shows: 'working',
  },
  {
    name: 'prefetched-backlog',
    about: 'librdkafka has fetched a backlog at once, and works through it',
    play: reading(500, 'confluent', { handlerMs: 100 }, 2),
    shows: 'reading',
  },
  {
    name: 'growing-group',
    about: 'a second member joins a consumer group of librdkafka',
    async play(stage) {
      await following('confluent', { config: newProtocol })(stage)
      await stage.untilCommitted()
      await following('confluent', { config: newProtocol })(stage)
    },
    shows: 'reading',
  },
  {
    name: 'stream-of-records',
    about: '@platformatic/kafka keeps up with a steady flow',
    play: following('platformatic'),
    shows: 'caughtUp',
  },
  {
    name: 'commits-each-batch',
    about: 'Java commits after each batch of 500 records, which takes 20 s',
    play: reading(2_000, 'java', { handlerMs: 40, commitsEachBatch: true }),
    shows: 'working',
  },
  {
    name: 'long-jobs',
    about: 'Java takes 12 s for each record of a consumer group',
    play: reading(10, 'java', {
      handlerMs: 12_000,
      config: { ...newProtocol, 'max.poll.records': 1 },
    }),
    shows: 'working',
  },
  {
    name: 'assigns-itself',
    about: 'Java assigns its partition itself, so the group has no members',
    play: following('java', { assignsItself: true }),
    shows: 'reading',
  },
  {
    name: 'reads-uncommitted',
    about: 'Java reads past an open transaction, as it does by default',
    async play(stage) {
      await stage.fill(1)
      await stage.transact()
      await stage.consume('java')
    },
    shows: 'caughtUp',
  },
  {
    name: 'share-worker',
    about: 'a share consumer takes 12 s for each record',
    async play(stage) {
      const config = { 'share.acquire.mode': 'record_limit', 'max.poll.records': 1 }
      await reading(0, 'share', { handlerMs: 12_000, config })(stage)
      await stage.untilCommitted()
      for (let job = 0; job < 10; job++) await stage.produce(stage.name, [{ value: 'a' }])
    },
    shows: 'working',
  },
  {
    name: 'counting',
    about: 'Kafka Streams gets its internal topics, and commits every 30 s',
    play: following('streams'),
    shows: 'working',
  },
]
