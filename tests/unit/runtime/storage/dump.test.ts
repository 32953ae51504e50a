/** Kafka's own dump tool reads Samsa's files without an error. */
import { spawnSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { endMarker } from '../../../../actors/coordinators/transaction/end-marker.ts'
import { partitionSetOf } from '../../../../actors/coordinators/transaction/partitions.ts'
import {
  transactionRecord,
  transactionTombstone,
} from '../../../../actors/coordinators/transaction/records.ts'
import { TRANSACTION_TOPIC } from '../../../../actors/metadata/topic-names.ts'
import { newTransaction, type Transaction } from '../../../../machines/transaction-rules.ts'
import { openQuorumStore } from '../../../../runtime/storage/quorum/store.ts'
import { javaArgs } from '../../../support/kafka-tools.ts'
import { skipUnless } from '../../../support/peers.ts'
import {
  append,
  batchOf,
  logConfig,
  of,
  temporaryStorage,
  topicId,
} from '../../../support/storage.ts'
import { oldLog, recordsOf, writeSegments } from './old-log.ts'

const small = { segmentBytes: 20_000, indexIntervalBytes: 500 }

function dump(files: string[], ...more: string[]): string {
  const { stdout, stderr, status } = spawnSync(
    'java',
    javaArgs('org.apache.kafka.tools.DumpLogSegments', ['--files', files.join(','), ...more]),
    { encoding: 'utf8', maxBuffer: 64 * 1024 * 1024 },
  )
  assert.is(status, 0, stderr)
  return stdout
}

const complaints = /mismatch|corrupt|non-secutive|not found|error|invalid|exception/i

if (skipUnless('java', 'kafka-jars')) {
  test('Kafka reads logs, indexes and producer snapshots', async () => {
    await using bench = temporaryStorage()
    const log = (await bench.start()).create(of, topicId, { ...logConfig, ...small })
    for (let i = 0; i < 400; i++) {
      const values = Array.from({ length: 3 }, (_, n) => `value ${i} ${n}`.repeat(i % 7))
      const producer = { producerId: 1000 + (i % 2), producerEpoch: 0 }
      const baseSequence = Math.floor(i / 2) * 3
      const time = 1_700_000_000_000 + ((i * 37) % 400) * 1000
      append(log, batchOf(values, { ...producer, baseSequence, time }), Math.floor(i / 100))
    }
    await bench.stop()
    const path = join(bench.folder, 'orders-0')
    const named = (suffix: string) =>
      readdirSync(path)
        .filter((name) => name.endsWith(suffix))
        .map((name) => join(path, name))
    assert.ok(named('.log').length >= 3)
    const all = ['.log', '.index', '.timeindex', '.snapshot'].flatMap(named)
    const output = dump(all, '--deep-iteration')
    assert.not.match(output, complaints)
    assert.is(output.match(/^\| offset: /gm)?.length, 1200)
    assert.match(output, /producerId: 1001 .*lastSequence: 599/)
    const checked = dump(named('.index'), '--index-sanity-check')
    assert.is(checked.match(/passed sanity check/g)?.length, named('.index').length)
  })

  test('Kafka reads a compacted log with gaps, delete horizons, empty and recompressed batches', async () => {
    await using bench = temporaryStorage()
    const config = { ...logConfig, ...small, cleanupPolicy: ['compact' as const] }
    const log = (await bench.start()).create(of, topicId, config)
    const codecs = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const
    for (let i = 0; i < 400; i++) {
      const time = 1_700_000_000_000 + ((i * 37) % 400) * 1000
      const keyed = Array.from({ length: 5 }, (_, n) => ({
        key: Buffer.from(`key ${(i * 7 + n) % 90}`),
        value: (i + n) % 9 === 0 ? null : Buffer.from(`value ${i} ${n}`.repeat(i % 7)),
        timestamp: time + n,
      }))
      const producer = { producerId: 1000 + (i % 50 === 0 ? i : 0), producerEpoch: 0 }
      append(
        log,
        batchOf([], {
          ...producer,
          baseSequence: producer.producerId > 1000 ? 0 : (i - Math.ceil(i / 50)) * 5,
          compression: codecs[i % 5]!,
          records: keyed,
        }),
        Math.floor(i / 100),
      )
    }
    log.roll()
    await log.flush()
    const limits = {
      mapBytesMax: 1e6,
      mapLoadFactor: 0.9,
      mapSecret: Buffer.alloc(16),
      bytesPerSecondMax: Number.MAX_VALUE,
    }
    await log.clean(2000, bench.clock.now(), limits)
    await bench.stop()
    const path = join(bench.folder, 'orders-0')
    const files = readdirSync(path)
      .filter((name) => /\.(log|index|timeindex|snapshot)$/.test(name))
      .map((name) => join(path, name))
    const output = dump(files, '--deep-iteration')
    assert.not.match(output, complaints)
    assert.is(output.match(/^\| offset: /gm)?.length, 90)
    assert.match(output, /deleteHorizonMs: OptionalLong\[1/)
    assert.match(output, /count: 0 /)
    for (const codec of codecs) assert.match(output, new RegExp(`compresscodec: ${codec}`, 'i'))
    const indexes = files.filter((name) => name.endsWith('.index'))
    assert.is(
      dump(indexes, '--index-sanity-check').match(/passed sanity check|is empty/g)?.length,
      indexes.length,
    )
  })

  test('Kafka reads markers, the index of aborted transactions and the log of their coordinator', async () => {
    await using bench = temporaryStorage()
    const store = await bench.start()
    const log = store.create(of, topicId, logConfig)
    for (const [producerId, isCommit] of [
      [1, false],
      [2, true],
      [3, false],
    ] as const) {
      const producer = { producerId, producerEpoch: 4 }
      append(log, batchOf(['a', 'b'], { ...producer, baseSequence: 0, isTransactional: true }))
      const end = { producerId, producerEpoch: 5, transactionResult: isCommit }
      log.appendAsLeader(endMarker({ ...end, coordinatorEpoch: 7 }, 1_700_000_000_000), {
        leaderEpoch: 0,
        nowMs: 0,
        origin: 'coordinator',
        transactionVersion: 2,
      })
    }
    const transaction: Transaction = {
      ...newTransaction(1, 1_700_000_000_000),
      producerEpoch: 5,
      timeoutMs: 60_000,
      version: 2,
      state: 'Ongoing',
    }
    const topic = { topic: TRANSACTION_TOPIC, partition: 0 }
    const coordinator = store.create(topic, topicId.replace('b', 'c'), logConfig)
    const stored = [0, 1].map((level) =>
      transactionRecord('transfers', transaction, partitionSetOf([of]), level),
    )
    const records = [...stored, transactionTombstone('transfers')]
    append(coordinator, batchOf([], { records: records.map((r) => ({ ...r, timestamp: 0 })) }))
    await bench.stop()
    const file = (of: string, suffix: string) =>
      join(bench.folder, of, `${'0'.repeat(20)}${suffix}`)

    const output = dump([file('orders-0', '.log')], '--deep-iteration')
    assert.not.match(output, complaints)
    assert.equal(output.match(/endTxnMarker: \w+ coordinatorEpoch: 7/g), [
      'endTxnMarker: ABORT coordinatorEpoch: 7',
      'endTxnMarker: COMMIT coordinatorEpoch: 7',
      'endTxnMarker: ABORT coordinatorEpoch: 7',
    ])
    const aborted = dump([file('orders-0', '.txnindex')]).match(/^version: .*$/gm)
    assert.equal(aborted, [
      'version: 0 producerId: 1 firstOffset: 0 lastOffset: 2 lastStableOffset: 3',
      'version: 0 producerId: 3 firstOffset: 6 lastOffset: 8 lastStableOffset: 9',
    ])
    const states = dump([file(`${TRANSACTION_TOPIC}-0`, '.log')], '--transaction-log-decoder')
    assert.match(states, '{"version":"0","data":{"producerId":1,"producerEpoch":5,')
    assert.match(states, '{"version":"1","data":{"producerId":1,"producerEpoch":5,')
    assert.match(states, '"transactionStatus":"Ongoing"')
    assert.match(states, '"clientTransactionVersion":2')
    assert.match(
      states,
      'key: {"type":"0","data":{"transactionalId":"transfers"}} payload: <DELETE>',
    )
  })

  test('Kafka reads the metadata log, and the old messages that other tests use', async () => {
    await using bench = temporaryStorage()
    const { clock, directories, folder, start } = bench
    await start()
    const store = await openQuorumStore({ directories: directories(), clock })
    for (let i = 0; i < 5; i++) {
      const how = { leaderEpoch: 1, nowMs: 0, origin: 'raft' } as const
      store.log.appendAsLeader(batchOf([`record ${i}`]), how)
    }
    await store.closeCleanly()
    const path = join(folder, '__cluster_metadata-0')
    const files = readdirSync(path).filter((name) => /\.(log|index|timeindex|snapshot)$/.test(name))
    const written = oldLog()
    const old = join(writeSegments(folder, [written]), `${'0'.repeat(20)}.log`)
    const output = dump([...files.map((name) => join(path, name)), old], '--print-data-log')
    assert.not.match(output, complaints)
    assert.match(output, /lastOffset: 4 .*partitionLeaderEpoch: 1/)
    const lines = output
      .slice(output.indexOf(old))
      .matchAll(/^\| offset: (\d+) .*?(?:Time|Type): (-?\d+) .* key: (\w+ \d+)/gm)
    assert.equal(
      [...lines].map((line) => line.slice(1).join()),
      recordsOf(written).map(({ offset, timestamp, key }) => [offset, timestamp, key].join()),
    )
    assert.not.match(output, /isvalid: false/i)
  })
}

test.run()
