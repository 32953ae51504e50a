/** A start never destroys what it does not understand (S16). */
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path/posix'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { endMarker } from '../../../../actors/coordinators/transaction/end-marker.ts'
import { writeCleanMarker } from '../../../../runtime/storage/files/clean-shutdown-file.ts'
import { SET_ASIDE_MAX } from '../../../../runtime/storage/log/set-aside.ts'
import { openQuorumStore } from '../../../../runtime/storage/quorum/store.ts'
import { offsetName } from '../../../../runtime/storage/segment/segment.ts'
import { nodeDisk } from '../../../../runtime/system/disk/node-disk.ts'
import { batchLayout } from '../../../../transport/records/batch.ts'
import { encodeControlRecord } from '../../../../transport/records/control.ts'
import { withFaults } from '../../../support/disk.ts'
import { until } from '../../../support/hang.ts'
import { type LogLine, loggedTo } from '../../../support/logger.ts'
import { oldMessages } from '../../../support/old-messages.ts'
import {
  append,
  type Bench,
  batchOf,
  logConfig,
  of,
  readAll,
  refused,
  temporaryStorage,
  topicId,
} from '../../../support/storage.ts'
import { decoded, writeSegments } from './old-log.ts'

const at = (baseOffset: number, value = `value ${baseOffset}`) =>
  batchOf([value], { baseOffset, leaderEpoch: 0 })
const run = (...offsets: number[]) => Buffer.concat(offsets.map((offset) => at(offset)))
const limits = {
  mapBytesMax: 1e6,
  mapLoadFactor: 0.9,
  mapSecret: Buffer.alloc(16),
  bytesPerSecondMax: Number.MAX_VALUE,
}
const segment = (offset: number) => `${offsetName(offset)}.log`

function changed(bytes: Buffer, position: number, byte: number): Buffer {
  const copy = Buffer.from(bytes)
  copy[position] = byte
  return copy
}
const flipped = (bytes: Buffer) => changed(bytes, bytes.length - 3, 0x7e)

function write({ folder }: Bench, files: Record<string, Buffer | string>): string {
  const path = writeSegments(folder, [])
  for (const [name, content] of Object.entries(files)) writeFileSync(join(path, name), content)
  return path
}

const namesAside = (path: string) =>
  readdirSync(path).filter((name) => name.startsWith('set-aside'))
const aside = (path: string) => namesAside(path).map((name) => readFileSync(join(path, name)))

type Case = { rest: Buffer; later?: Record<string, Buffer>; recoveryPoint?: number }

/** Starts with offsets 0 and 1, and `rest` behind them. */
function recovers(name: string, { rest, later = {}, recoveryPoint = 0 }: Case, isKept: boolean) {
  test(name, async () => {
    const lines: LogLine[] = []
    const scenario = async (bench: Bench) => {
      const path = write(bench, { [segment(0)]: Buffer.concat([run(0, 1), rest]), ...later })
      const checkpoint = join(bench.folder, 'recovery-point-offset-checkpoint')
      writeFileSync(checkpoint, `0\n1\norders 0 ${recoveryPoint}\n`)
      const kept = isKept ? [rest, ...Object.values(later)].filter(({ length }) => length > 0) : []
      const log = (await bench.start()).get(of)!
      assert.equal(readAll(log), run(0, 1))
      assert.equal(aside(path), kept)
      const told = lines.flatMap(({ fields }) => fields['keptAs'] ?? [])
      assert.equal(
        told,
        namesAside(path).map((each) => join(path, each)),
      )
      if (!isKept) assert.equal(lines, [], 'without fuss')

      append(log, batchOf(['next']))
      bench.crash()
      assert.is((await bench.start()).get(of)!.endOffset(), 3)
      assert.equal(aside(path), kept, 'the next start leaves the files alone')
    }
    await using bench = temporaryStorage({ logger: loggedTo(lines) })
    await scenario(bench)
  })
}

const keeps = (what: string, found: Case) => recovers(`set aside: ${what}`, found, true)
const heals = (what: string, found: Case) => recovers(`a torn tail heals: ${what}`, found, false)
const zeros = (bytes: number) => Buffer.alloc(bytes)
const old = (offset: number) =>
  oldMessages({ magic: 1 }, [{ offset, key: null, value: Buffer.from('value'), timestamp: 1 }])

keeps('a batch of a newer format', { rest: changed(at(2), batchLayout.magic, 3) })
keeps('text', { rest: Buffer.from('this is no batch, and it never was one') })
keeps('damage before intact batches', { rest: Buffer.concat([flipped(at(2)), run(3, 4)]) })
keeps('a wrong length before intact batches', {
  rest: changed(run(2, 3), batchLayout.batchLength, 1),
})
keeps('a wrong length before old messages', {
  rest: changed(Buffer.concat([old(2), old(3)]), batchLayout.batchLength, 1),
})
keeps('a hole before intact batches', { rest: Buffer.concat([zeros(5_000_000), at(9)]) })
keeps('an intact batch with an earlier offset', { rest: at(1) })
keeps('a last batch behind a gap', { rest: at(7) })
keeps('a damaged last batch that had been synced', { rest: flipped(at(2)), recoveryPoint: 3 })
keeps('the segments after a torn one', {
  rest: at(2).subarray(0, 30),
  later: { [segment(3)]: run(3, 4), [segment(5)]: at(5) },
})
keeps('the segments after a missing one', { rest: zeros(0), later: { [segment(5)]: at(5) } })

heals('half a header', { rest: at(2).subarray(0, 10) })
heals('half a batch', { rest: at(2).subarray(0, 66) })
heals('half an old message', { rest: old(2).subarray(0, 36) })
heals('a last batch with a wrong CRC', { rest: flipped(at(2)) })
heals('zeros', { rest: zeros(100) })
heals('in a preallocated file', { rest: Buffer.concat([at(2).subarray(0, 66), zeros(5e6)]) })
heals('before an empty segment', { rest: at(2).subarray(0, 66), later: { [segment(3)]: zeros(0) } })

test('a newer format is noticed after a clean stop, too', async () => {
  await using bench = temporaryStorage()
  const path = write(bench, { [segment(0)]: run(0, 1) })
  await bench.start()
  await bench.stop()
  const newer = changed(at(2), batchLayout.magic, 3)
  appendFileSync(join(path, segment(0)), newer)
  assert.is((await bench.start()).get(of)!.endOffset(), 2)
  assert.equal(aside(path), [newer])
})

test('a log with gaps stays whole although no checkpoint says that it was compacted', async () => {
  await using bench = temporaryStorage()
  const path = write(bench, { [segment(0)]: run(3, 4, 9), [segment(10)]: run(10, 20) })
  const log = (await bench.start()).get(of)!
  assert.equal(readAll(log), run(3, 4, 9, 10, 20))
  assert.equal([log.damage(), aside(path)], [undefined, []])
})

/** Gaps between segments stay, also through a crash after the log has gone on. */
function keepsGaps(what: string, segments: Record<number, number[]>, more = {}, isClean = false) {
  test(`gaps between segments stay without checkpoints: ${what}`, async () => {
    await using bench = temporaryStorage()
    const files = Object.entries(segments).map(([base, held]) => [segment(+base), run(...held)])
    const path = write(bench, { ...Object.fromEntries(files), ...more })
    if (isClean) writeCleanMarker(nodeDisk, bench.folder, { brokerEpoch: 7 })
    const all = run(...Object.values(segments).flat())
    for (let starts = 0; starts < 2; starts++) {
      const log = (await bench.start()).get(of)!
      assert.equal([log.damage(), log.hasHole, aside(path)], [undefined, undefined, []])
      assert.equal(readAll(log), all)
      log.roll()
      bench.crash()
    }
  })
}

keepsGaps('an earlier segment was compacted', { 0: [0, 3], 10: [10, 11] })
keepsGaps('a later segment was compacted', { 0: [], 10: [10], 20: [22, 23], 24: [24] })
keepsGaps('Kafka stopped cleanly', { 0: [0, 1], 10: [10, 11] }, {}, true)
keepsGaps(
  'Kafka was killed',
  { 0: [0, 1], 10: [10, 11] },
  { [`${offsetName(10)}.index`]: zeros(logConfig.segmentIndexBytes) },
)

test('a gap in synced records stays if the whole log has to be read again', async () => {
  await using bench = temporaryStorage()
  const unknownIndex = { [`${offsetName(0)}.txnindex`]: 'of a newer Kafka' }
  write(bench, { [segment(0)]: run(0, 1), [segment(10)]: run(10), ...unknownIndex })
  writeFileSync(join(bench.folder, 'recovery-point-offset-checkpoint'), '0\n1\norders 0 11\n')
  writeFileSync(join(bench.folder, 'cleaner-offset-checkpoint'), '0\n1\norders 0 0\n')
  assert.equal(readAll((await bench.start()).get(of)!), run(0, 1, 10))
})

test('a wrapper that cannot be unpacked stays in the log', async () => {
  await using bench = temporaryStorage()
  const record = { offset: 0, key: null, value: null, timestamp: 1 }
  // Its only message claims a later offset than the wrapper has.
  const odd = oldMessages({ magic: 1, codec: 'gzip' }, [record, { ...record, offset: 5 }])
  odd.writeBigInt64BE(1n)
  assert.throws(() => decoded(odd))
  write(bench, { [segment(0)]: Buffer.concat([odd, at(2)]) })
  assert.equal(readAll((await bench.start()).get(of)!), Buffer.concat([odd, at(2)]))
})

test('records that a stray segment hides are set aside', async () => {
  await using bench = temporaryStorage()
  const path = write(bench, { [segment(0)]: run(0, 1, 2, 3), [segment(2)]: '' })
  writeFileSync(join(bench.folder, 'recovery-point-offset-checkpoint'), '0\n1\norders 0 4\n')
  assert.ok((await bench.start()).get(of)!.isSuspect())
  assert.equal(aside(path), [run(2, 3)])
})

test('half a batch that comes back before the next segment does not stop compaction', async () => {
  await using bench = temporaryStorage()
  const half = at(2).subarray(0, 66)
  const path = write(bench, { [segment(0)]: Buffer.concat([run(0, 1), half]), [segment(2)]: '' })
  writeFileSync(join(bench.folder, 'recovery-point-offset-checkpoint'), '0\n1\norders 0 2\n')
  const log = (await bench.start({ cleanupPolicy: ['compact'] })).get(of)!
  assert.equal(aside(path), [half])
  assert.is((await log.clean(2, bench.clock.now(), limits))?.cleanedTo, 2)
})

test('only the newest finds are kept', async () => {
  await using bench = temporaryStorage()
  const texts = Array.from({ length: SET_ASIDE_MAX + 3 }, (_, n) => `unknown bytes, number ${n}`)
  const path = write(bench, {})
  for (const text of texts) {
    write(bench, { [segment(0)]: text })
    await bench.start()
    await until(() => namesAside(path).length <= SET_ASIDE_MAX, 'the oldest is gone')
    bench.crash()
  }
  assert.equal(aside(path).map(String).sort(), texts.slice(3).sort())
})

test('if the copy cannot be written, nothing is cut, and a later start goes on', async () => {
  let isFull = true
  const disk = withFaults(nodeDisk, {
    before({ what, path }) {
      if (!isFull || what !== 'write' || !path.includes('set-aside')) return
      throw Object.assign(new Error('no space left on device'), { code: 'ENOSPC' })
    },
  })
  const scenario = async (bench: Bench) => {
    const bytes = Buffer.concat([flipped(at(0)), at(1)])
    const path = write(bench, { [segment(0)]: bytes })
    await refused(bench.start(), /space/)
    bench.crash()
    assert.equal(readFileSync(join(path, segment(0))), bytes)
    isFull = false
    await bench.start()
    assert.equal(aside(path), [bytes])
  }
  await using bench = temporaryStorage({ disk })
  await scenario(bench)
})

test('the metadata log sets bytes aside, and accepts no gaps', async () => {
  await using bench = temporaryStorage()
  const { clock, directories, folder, start } = bench
  await start()
  const path = join(folder, '__cluster_metadata-0')
  mkdirSync(path)
  writeFileSync(join(path, segment(0)), run(0, 5, 6))
  const lines: LogLine[] = []
  const logger = loggedTo(lines)
  const store = await openQuorumStore({ directories: directories(), clock, logger })
  assert.equal([store.log.endOffset(), store.log.isSuspect()], [1, true])
  assert.equal(aside(path), [run(5, 6)])
  assert.match(lines[0]!.message, 'set aside')
  store.abandon()
})

test('files and directories of other programs are left alone', async () => {
  await using bench = temporaryStorage()
  const names = ['backup.log.swap', 'notes.tmp', 'mine.deleted', 'mine.cleaned', 'old.log']
  const strays = Object.fromEntries(names.map((name) => [name, 'text']))
  const path = write(bench, { [segment(0)]: run(0, 1), ...strays })
  const dirs = ['do-not-delete', 'backup-007'].map((name) => join(bench.folder, name))
  const deleted = join(bench.folder, `zoo-0.${'0'.repeat(32)}-delete`)
  for (const dir of [...dirs, deleted]) mkdirSync(dir)
  assert.equal(readAll((await bench.start()).get(of)!), run(0, 1))
  await until(() => !existsSync(deleted), 'a deleted partition is gone')
  for (const each of [...names.map((name) => join(path, name)), ...dirs]) {
    assert.ok(existsSync(each), each)
  }
})

test('a damaged swap file does not replace its segments', async () => {
  await using bench = temporaryStorage()
  const swap = Buffer.concat([flipped(at(1)), at(3)])
  const files = { [segment(0)]: run(0, 1), [segment(2)]: run(2, 3), [`${segment(0)}.swap`]: swap }
  const path = write(bench, files)
  assert.equal(readAll((await bench.start()).get(of)!), run(0, 1, 2, 3))
  assert.equal(aside(path), [swap])
})

test('a replacement by several segments that Kafka did not finish is undone', async () => {
  await using bench = temporaryStorage()
  const halves = { [`${segment(0)}.cleaned`]: run(0, 1), [`${segment(2)}.swap`]: run(2, 3) }
  write(bench, { [segment(0)]: run(0, 1, 2, 3), ...halves })
  const log = (await bench.start()).get(of)!
  assert.equal([readAll(log), log.damage()], [run(0, 1, 2, 3), undefined])
})

test('checkpoints and producer snapshots of unknown versions are copied before they are rewritten', async () => {
  await using bench = temporaryStorage()
  const path = write(bench, { [segment(0)]: run(0, 1) })
  await bench.start()
  await bench.stop()
  const snapshot = `${offsetName(2)}.snapshot`
  const copies = [
    [bench.folder, 'log-start-offset-checkpoint', 'log-start-offset-checkpoint.damaged'],
    [path, 'leader-epoch-checkpoint', 'leader-epoch-checkpoint.damaged'],
    [path, snapshot, 'producers.snapshot.damaged'],
  ] as const
  for (const [dir, name] of copies) writeFileSync(join(dir, name), `9\nnewer ${name}`)
  const log = (await bench.start()).get(of)!
  assert.equal([readAll(log), log.epochAt(1)], [run(0, 1), 0])
  await bench.stop()
  for (const [dir, name, copy] of copies) {
    assert.is(readFileSync(join(dir, copy), 'utf8'), `9\nnewer ${name}`)
  }
})

const producer = { producerId: 7, producerEpoch: 0, isTransactional: true }
const inTransaction = batchOf([], {
  ...producer,
  leaderEpoch: 0,
  baseSequence: 0,
  records: [{ key: Buffer.from('key'), value: Buffer.from('aborted'), timestamp: 1 }],
})
const control = (baseOffset: number, key: Buffer, value: Buffer) =>
  batchOf([], {
    ...producer,
    baseOffset,
    leaderEpoch: 0,
    isControl: true,
    records: [{ key, value, timestamp: 1 }],
  })
const abort = encodeControlRecord({ type: 'abort', coordinatorEpoch: 0 })
const aborted = [{ producerId: 7, firstOffset: 0 }]
const shortly = (all: { producerId: number; firstOffset: number }[]) =>
  all.map(({ producerId, firstOffset }) => ({ producerId, firstOffset }))

test('an abort marker of a newer version aborts', async () => {
  await using bench = temporaryStorage()
  const newer = changed(Buffer.concat([abort.value, Buffer.from('more')]), 1, 1)
  write(bench, { [segment(0)]: Buffer.concat([inTransaction, control(1, abort.key, newer)]) })
  assert.equal(shortly((await bench.start()).get(of)!.abortedTransactions(0, 2)), aborted)
})

test('an unknown control record ends no transaction, and compaction keeps it', async () => {
  await using bench = temporaryStorage()
  const unknown = control(1, changed(abort.key, 3, 99), Buffer.from('newer'))
  const marker = control(2, abort.key, abort.value)
  write(bench, { [segment(0)]: Buffer.concat([inTransaction, unknown, marker]) })
  const log = (await bench.start({ cleanupPolicy: ['compact'] })).get(of)!
  assert.equal(shortly(log.abortedTransactions(0, 3)), aborted)
  for (let round = 0; round < 4; round++) {
    append(log, batchOf([], { records: [{ key: Buffer.from('k'), value: null, timestamp: 1 }] }))
    log.roll()
    await log.flush()
    await log.clean(log.endOffset(), bench.clock.now(), limits)
    bench.clock.advance(logConfig.deleteRetentionMs)
  }
  assert.equal(
    decoded(readAll(log)).filter(({ offset }) => offset < 3),
    decoded(unknown),
  )
})

test('an index of aborted transactions of an unknown version is rebuilt from the log', async () => {
  await using bench = temporaryStorage()
  const log = (await bench.start()).create(of, topicId, logConfig)
  append(log, Buffer.from(inTransaction))
  const end = { ...producer, transactionResult: false, coordinatorEpoch: 0 }
  log.appendAsLeader(endMarker(end, 1), { leaderEpoch: 0, nowMs: 1, origin: 'coordinator' })
  log.roll()
  await bench.stop()
  const index = join(bench.folder, 'orders-0', `${offsetName(0)}.txnindex`)
  writeFileSync(index, Buffer.alloc(34, 1))
  assert.equal(shortly((await bench.start()).get(of)!.abortedTransactions(0, 2)), aborted)
})

test.run()
