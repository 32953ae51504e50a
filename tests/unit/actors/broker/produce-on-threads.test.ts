/** Produce: real threads validate large compressed batches, with the same results as the node's own (W13). */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { handleProduce } from '../../../../actors/apis/00-produce.ts'
import type { LogConfig } from '../../../../actors/ports/partition-log.ts'
import { createBudgets, openBudget } from '../../../../actors/requests/budget.ts'
import { createKillSwitch, killableClock } from '../../../../runtime/node/killable.ts'
import { systemValidationThreads } from '../../../../runtime/storage/validation/system-threads.ts'
import {
  createBatchValidator,
  runValidationJob,
} from '../../../../runtime/storage/validation/validation-job.ts'
import { systemClock } from '../../../../runtime/system/clock.ts'
import { Produce } from '../../../../transport/messages/00-produce.ts'
import { errorName } from '../../../../transport/protocol/errors.ts'
import {
  BATCH_HEADER_BYTES,
  batchLayout,
  LOG_OVERHEAD,
} from '../../../../transport/records/batch.ts'
import { type Compression, compress } from '../../../../transport/records/compression.ts'
import { crc32c } from '../../../../transport/records/crc32c.ts'
import { fakeClock } from '../../../support/clock.ts'
import { until } from '../../../support/hang.ts'
import { type LogLine, loggedTo } from '../../../support/logger.ts'
import { batchOf, type Rig, startBrokers } from '../replica/rig.ts'

const test = suite('Produce on threads')

const codecs = ['gzip', 'snappy', 'lz4', 'zstd'] as const
const lines = Array.from({ length: 4_000 }, (_, index) => `line ${index} `.padEnd(100, 'x'))
const large = (compression: Compression) => batchOf(lines, { compression })

function countedThreads(threadBytesMax = systemValidationThreads.threadBytesMax) {
  const counted = { jobs: 0 }
  const validator = createBatchValidator(
    {
      ...systemValidationThreads,
      threadBytesMax,
      async run(job) {
        const result = await systemValidationThreads.run(job)
        if (result !== undefined) counted.jobs++
        return result
      },
    },
    { ...systemClock, now: () => 1_700_000_000_000 },
    loggedTo([]),
  )
  return { counted, validator }
}

/** @param meanwhile runs after the handler has returned, and before a thread can have a result */
async function write(rig: Rig, batches: Buffer[], meanwhile = () => {}) {
  const partitionData = batches.map((records) => ({ index: 0, records: Buffer.from(records) }))
  const topicData = [{ name: 'orders', partitionData }]
  const request = { transactionalId: null, acks: 1, timeoutMs: 1_000, topicData }
  const budget = openBudget(createBudgets(rig.clock), { isBlocking: false }, rig.clock.monotonic())
  let isDone = false
  const writing = rig.ask(1, handleProduce, Produce, 11, request, { budget }).finally(() => {
    isDone = true
  })
  meanwhile()
  await until(() => rig.clock.advance(0).then(() => isDone))
  return (await writing)!.responses[0]!.partitionResponses
}

function damaged(batch: Buffer): Buffer {
  batch.fill(0xff, BATCH_HEADER_BYTES, BATCH_HEADER_BYTES + 40)
  batch.writeUInt32BE(crc32c(batch, batchLayout.attributes), batchLayout.crc)
  return batch
}

const topics: Record<string, Record<string, string>> = {
  'a plain topic': {},
  'a compacted topic': { 'cleanup.policy': 'compact' },
  'a topic with its own codec': { 'compression.type': 'lz4' },
  'a topic that limits records': { 'max.decompressed.message.bytes': '50' },
  'a topic that stamps batches': { 'message.timestamp.type': 'LogAppendTime' },
}

for (const [name, configs] of Object.entries(topics)) {
  test(`${name} stores and rejects the same with and without threads`, async () => {
    const { counted, validator } = countedThreads()
    const batches = codecs.flatMap((codec) => [large(codec), damaged(large(codec))])
    const outcomes = []
    for (const ports of [{}, { validator }, { validator: countedThreads(1_000).validator }]) {
      await using rig = await startBrokers([1], {}, ports)
      rig.createTopic('orders', { configs })
      const responses = await write(rig, [batchOf(['first']), ...batches, large('none')])
      const log = rig.node(1).store.get({ topic: 'orders', partition: 0 })!
      const stored = log.read(0, 1e8, log.endOffset(), true)
      outcomes.push(JSON.stringify({ responses, stored: crc32c(stored) }))
    }
    assert.is(outcomes[1], outcomes[0])
    assert.is(outcomes[2], outcomes[0], 'large jobs give the same')
    assert.ok(counted.jobs > 0)
  })
}

for (const codec of codecs) {
  test(`only a large batch with ${codec} needs a thread`, async () => {
    const { counted, validator } = countedThreads()
    await using rig = await startBrokers([1], {}, { validator })
    rig.createTopic('orders')
    await write(rig, [batchOf(lines.slice(0, 500), { compression: codec })])
    assert.is(counted.jobs, 0)
    const [response] = await write(rig, [large(codec)])
    assert.equal([counted.jobs, response!.baseOffset], [1, 500])
  })
}

test('a batch that declares a false size is not decompressed beyond the limit of its job', () => {
  // The last member of a gzip stream declares only its own size.
  const honest = large('gzip')
  const batch = Buffer.concat([honest, compress('gzip', Buffer.from('x'))])
  batch.writeInt32BE(batch.length - LOG_OVERHEAD, LOG_OVERHEAD - 4)
  batch.writeUInt32BE(crc32c(batch, batchLayout.attributes), batchLayout.crc)
  const config = { maxMessageBytes: batch.length, compressionType: 'producer' } as LogConfig
  const batches = [{ length: batch.length, config }]
  assert.equal(runValidationJob({ bytes: batch, batches, nowMs: 0, inflatedBytesMax: 1_000 }), [])
})

test('uncompressed batches that the topic compresses count together', async () => {
  const { counted, validator } = countedThreads()
  await using rig = await startBrokers([1], {}, { validator })
  rig.createTopic('orders', { configs: { 'compression.type': 'gzip' } })
  await write(rig, Array(3).fill(batchOf(lines.slice(0, 1_000))))
  assert.is(counted.jobs, 1)
})

test('a node that has ended begins none of its waiting jobs, and only 500 wait', async () => {
  const [life, clock] = [createKillSwitch(), fakeClock()]
  let jobs = 0
  const threads = {
    inlineBytesMax: 0,
    threadBytesMax: 0,
    count: () => 1,
    run: async () => void jobs++,
  }
  const validator = createBatchValidator(threads, killableClock(clock, life), loggedTo([]))
  let returned = 0
  for (let count = 0; count < 600; count++)
    void validator.validate([], undefined).then(() => returned++)
  life.end()
  await clock.advance(1_000)
  assert.equal([jobs, returned], [1, 100])
})

test('if no thread can start, the batches are stored, and the broker warns once with the cause', async () => {
  const logged: LogLine[] = []
  const err = new Error('too many open files')
  const threads = { ...systemValidationThreads, run: async () => undefined, lastError: () => err }
  const validator = createBatchValidator(threads, systemClock, loggedTo(logged))
  await using rig = await startBrokers([1], {}, { validator })
  rig.createTopic('orders')
  await write(rig, [large('gzip')])
  const [second] = await write(rig, [large('gzip')])
  assert.is(second!.baseOffset, lines.length)
  assert.equal(
    logged.map(({ level, fields }) => [level, fields]),
    [['warn', { err }]],
  )
})

test('a topic that is deleted during the validation gets no more batches of the request', async () => {
  await using rig = await startBrokers([1], {}, countedThreads())
  const topicId = rig.createTopic('orders')
  const responses = await write(rig, [batchOf(['first']), large('gzip')], () => {
    rig.apply({ type: 'RemoveTopicRecord', topicId })
    rig.createTopic('orders')
  })
  const errors = responses.map(({ errorCode }) => errorName(errorCode))
  assert.equal(errors, ['NONE', 'NOT_LEADER_OR_FOLLOWER'])
  assert.is(rig.node(1).store.get({ topic: 'orders', partition: 0 })!.endOffset(), 0)
})

test.run()
