/**
 * Real files in a temporary directory, a clock that only tests advance, and batches made from words.
 */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path/posix'
import * as assert from 'uvu/assert'
import type { Clock } from '../../actors/ports/clock.ts'
import type { LogManager } from '../../actors/ports/log-store.ts'
import type { Logger } from '../../actors/ports/logger.ts'
import type { Log, LogConfig } from '../../actors/ports/partition-log.ts'
import type { Random } from '../../actors/ports/random.ts'
import { writeMetaProperties } from '../../runtime/storage/files/meta-properties.ts'
import { type Directories, openDirectories } from '../../runtime/storage/store/log-dirs.ts'
import { openLogManager } from '../../runtime/storage/store/log-manager.ts'
import type { Disk } from '../../runtime/system/disk/disk.ts'
import { nodeDisk } from '../../runtime/system/disk/node-disk.ts'
import { silentLogger } from '../../runtime/system/logging.ts'
import type { NewBatch } from '../../transport/records/records.ts'
import type { Timer } from '../../util/timers.ts'
import { producedBatch } from './bytes.ts'
import { removeFolder } from './folders.ts'
import { sleep } from './hang.ts'
import { withSlashes } from './platform.ts'
import { failureOf } from './rejects.ts'

export const clusterId = 'AAAAAAAAQACAAAAAAAAAAQ'
export const topicId = 'b1c2d3e4QACAAAAAAAAAAQ'
export const of = { topic: 'orders', partition: 0 }
export const startedAt = 1_700_000_000_000

export type TestClock = Clock & { advance(ms: number): void }

export function testClock(): TestClock {
  let now = startedAt
  return {
    now: () => now,
    monotonic: () => now,
    advance(ms) {
      now += ms
    },
    setTimeout: (fn, ms) => setTimeout(fn, Math.min(ms, 1)) as unknown as Timer,
    clearTimeout: (timer) => clearTimeout(timer as unknown as NodeJS.Timeout),
  }
}

/** UUIDs that all differ and are the same in every run. */
export function countingRandom(): Random {
  let count = 0
  return {
    next: () => 0.5,
    below: (bound) => count++ % bound,
    uuid: () => Buffer.from(String(++count).padStart(16, '0')).toString('base64url'),
  }
}

export const logConfig: LogConfig = {
  segmentBytes: 1024 * 1024 * 1024,
  segmentMs: 7 * 86_400_000,
  segmentJitterMs: 0,
  segmentIndexBytes: 10 * 1024 * 1024,
  indexIntervalBytes: 4096,
  retentionBytes: -1,
  retentionMs: 7 * 86_400_000,
  maxMessageBytes: 1_048_588,
  cleanupPolicy: ['delete'],
  messageTimestampType: 'CreateTime',
  messageTimestampBeforeMaxMs: Number.MAX_SAFE_INTEGER,
  messageTimestampAfterMaxMs: 3_600_000,
  compressionType: 'producer',
  compressionLevel: undefined,
  fileDeleteDelayMs: 60_000,
  flushMessages: Number.MAX_SAFE_INTEGER,
  flushMs: Number.MAX_SAFE_INTEGER,
  deleteRetentionMs: 86_400_000,
  minCompactionLagMs: 0,
  maxCompactionLagMs: Number.MAX_SAFE_INTEGER,
  minCleanableDirtyRatio: 0.5,
  producerIdExpirationMs: 86_400_000,
}

export type Bench = {
  folder: string
  clock: TestClock
  /** Opens the store, also again after `stop` or `crash`. */
  start(config?: Partial<LogConfig>): Promise<LogManager>
  stop(brokerEpoch?: number): Promise<void>
  /** Ends like kill -9. */
  crash(): void
  directories(): Directories
}

/** The storage of one node in formatted temporary directories. Disposing of it removes them. */
export function temporaryStorage(
  options: {
    disk?: Disk
    names?: string[]
    openFilesMax?: number
    tailBytesMax?: number
    logger?: Logger
    isCordoned?: (path: string) => boolean
  } = {},
): Bench & AsyncDisposable {
  const { disk = nodeDisk, names = ['data'], openFilesMax = 100, tailBytesMax = 1e6 } = options
  const { logger = silentLogger, isCordoned = () => false } = options
  const root = withSlashes(mkdtempSync(join(tmpdir(), 'samsa-storage-')))
  const dirs = names.map((name) => join(root, name))
  dirs.forEach((dir, index) => {
    const directoryId = Buffer.from(`directory-${index}`.padEnd(16)).toString('base64url')
    writeMetaProperties(nodeDisk, dir, { clusterId, nodeId: 1, directoryId })
  })
  const clock = testClock()
  const random = countingRandom()
  let directories: Directories | undefined
  let store: LogManager | undefined
  const bench: Bench & AsyncDisposable = {
    folder: dirs[0]!,
    clock,
    directories: () => directories!,
    async start(config = {}) {
      directories = openDirectories({ disk, logDirs: dirs, nodeId: 1, clusterId })
      const configOf = () => ({ ...logConfig, ...config })
      store = await openLogManager({
        directories,
        clock,
        random,
        logger,
        configOf,
        isCordoned,
        openFilesMax,
        tailBytesMax,
      })
      return store
    },
    async stop(brokerEpoch = 7) {
      await store!.closeCleanly(brokerEpoch, [])
      directories!.release()
      store = undefined
    },
    crash() {
      store?.abandon()
      directories?.release()
      store = undefined
    },
    async [Symbol.asyncDispose]() {
      bench.crash()
      // Let running syncs end before their files are deleted.
      await sleep(5)
      removeFolder(root)
    },
  }
  return bench
}

/** The log after a start. Without records it had no directory, so it is created again. */
export const logIn = (store: LogManager, config: Partial<LogConfig> = {}): Log =>
  store.get(of) ?? store.create(of, topicId, { ...logConfig, ...config })

/** A batch with one record per value, as a producer sends it. */
export function batchOf(
  values: string[],
  more: Partial<NewBatch> & { time?: number } = {},
): Buffer {
  const { time = startedAt, ...rest } = more
  return producedBatch({
    records: values.map((value) => ({ key: null, value: Buffer.from(value), timestamp: time })),
    ...rest,
  })
}

export function append(log: Log, records: Buffer, leaderEpoch = 0) {
  return log.appendAsLeader(records, { leaderEpoch, nowMs: startedAt, origin: 'client' })
}

/** Checks that each epoch ends where the last of its batches ends (P14). */
export function checkEpochs(log: Log, held: readonly { epoch: number; next: number }[]) {
  for (const [epoch, endOffset] of new Map(held.map(({ epoch, next }) => [epoch, next]))) {
    assert.equal(log.endOffsetFor(epoch), { epoch, endOffset }, `epoch ${epoch}`)
  }
}

export const readAll = (log: Log) => readFrom(log, log.startOffset(), log.endOffset())

/** Everything between two offsets, however many reads it takes. */
export function readFrom(log: Log, from: number, upTo: number): Buffer {
  const parts: Buffer[] = []
  for (let next = from; next < upTo;) {
    const bytes = log.read(next, 64 * 1024, upTo, true)
    if (bytes.length === 0) break
    parts.push(bytes)
    next = endOf(bytes)
  }
  return Buffer.concat(parts)
}

function endOf(records: Buffer): number {
  let at = 0
  let next = 0
  while (at < records.length) {
    const lastOffsetDelta = records[at + 16] === 2 ? records.readInt32BE(at + 23) : 0
    next = Number(records.readBigInt64BE(at)) + lastOffsetDelta + 1
    at += 12 + records.readInt32BE(at + 8)
  }
  return next
}

/** A crashed log with `count` batches: its bytes, and where each batch ends in them. */
export async function crashedLog({ start, crash }: Bench, count: number, config = {}) {
  const store = await start(config)
  const log = store.create(of, topicId, { ...logConfig, ...config })
  const ends: number[] = []
  for (let i = 0; i < count; i++) {
    const batch = batchOf([`value ${i}`, 'more'], {
      producerId: 5,
      producerEpoch: 0,
      baseSequence: i * 2,
    })
    append(log, batch, Math.floor(i / 3))
    ends.push((ends.at(-1) ?? 0) + batch.length)
  }
  const bytes = Buffer.from(readAll(log))
  crash()
  return { bytes, ends }
}

/** Expects an attempt to fail with a reason in one line. */
export async function refused(attempt: Promise<unknown>, why: RegExp) {
  const message = await failureOf(attempt)
  assert.match(message, why)
  assert.not.match(message, '\n', 'one line')
}
