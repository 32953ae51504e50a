/** Indexes, producer snapshots and epochs of a crashed log are rebuilt from its batches. */
import { readdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  encodeSnapshot,
  snapshotName,
} from '../../../../runtime/storage/producers/snapshot-file.ts'
import {
  append,
  batchOf,
  crashedLog,
  logIn,
  of,
  readAll,
  temporaryStorage,
} from '../../../support/storage.ts'
import { writer } from './transaction-model.ts'

const small = { segmentBytes: 700, indexIntervalBytes: 100 }

test('if a crash leaves too many entries in an index, a clean stop removes them', async () => {
  await using bench = temporaryStorage()
  const config = { indexIntervalBytes: 50 }
  const { bytes, ends } = await crashedLog(bench, 200, config)
  const path = join(bench.folder, 'orders-0')
  const entries = () => statSync(join(path, '00000000000000000000.index')).size / 8
  const before = entries()
  truncateSync(join(path, '00000000000000000000.log'), ends[19]!)
  await bench.start(config)
  assert.is(entries(), before, 'truncating it would wait for the disk')
  await bench.stop()
  assert.is.not(entries(), 0)
  assert.ok(entries() < 20, `${entries()} entries for 20 batches`)
  const log = (await bench.start(config)).get(of)!
  assert.equal(readAll(log), bytes.subarray(0, ends[19]))
})

test('a damaged producer snapshot at the log end is written anew (S7)', async () => {
  await using bench = temporaryStorage()
  await crashedLog(bench, 60, small)
  await bench.start(small)
  await bench.stop()
  const dir = join(bench.folder, 'orders-0')
  const snapshots = readdirSync(dir).filter((name) => name.endsWith('.snapshot'))
  const path = join(dir, snapshots.sort().at(-1)!)
  const intact = readFileSync(path)
  writeFileSync(path, '')
  ;(await bench.start(small)).get(of)!.producers()
  await bench.stop()
  assert.equal(readFileSync(path), intact)
})

test('a damaged producer snapshot of a log without records is written anew (S7)', async () => {
  await using bench = temporaryStorage()
  await crashedLog(bench, 60, small)
  await bench.start(small)
  await bench.stop()
  const dir = join(bench.folder, 'orders-0')
  const names = readdirSync(dir).filter((name) => /^\d{20}\./.test(name))
  const path = join(dir, names.sort().findLast((name) => name.endsWith('.snapshot'))!)
  // As retention leaves it: an empty segment, and the snapshot at its start.
  for (const name of names) rmSync(join(dir, name))
  writeFileSync(path.replace(/snapshot$/, 'log'), '')
  writeFileSync(path, 'damaged')
  ;(await bench.start(small)).get(of)!.producers()
  await bench.stop()
  assert.equal(readFileSync(path), encodeSnapshot(new Map()))
})

test('missing and damaged indexes, snapshots and epochs are rebuilt (S7)', async () => {
  await using bench = temporaryStorage()
  await crashedLog(bench, 60, small)
  const path = join(bench.folder, 'orders-0')
  await bench.start(small)
  await bench.stop()
  const files = () =>
    Object.fromEntries(
      readdirSync(path)
        .filter((name) => /\.(log|index|timeindex)$|^leader/.test(name))
        .map((name) => [name, readFileSync(join(path, name)).toString('hex')]),
    )
  const before = files()
  const producers = (await bench.start(small)).get(of)!.producers()
  bench.crash()
  for (const name of readdirSync(path)) {
    if (!name.endsWith('.log') && name !== 'partition.metadata') rmSync(join(path, name))
  }
  const again = (await bench.start(small)).get(of)!
  assert.equal(again.producers(), producers)
  await bench.stop()
  assert.equal(files(), before)
  const derived = readdirSync(path).filter((name) =>
    /\.(index|timeindex|snapshot)$|^leader/.test(name),
  )
  for (const name of derived)
    writeFileSync(join(path, name), Buffer.alloc(24, Number(name.slice(0, 20)) % 7))
  const repaired = (await bench.start(small)).get(of)!
  assert.equal(repaired.producers(), producers)
  await bench.stop()
  assert.equal(files(), before)
})

test('an outdated snapshot inside a segment does not hide an aborted transaction (S7)', async () => {
  await using bench = temporaryStorage()
  const snapshotAt = (offset: number) => join(bench.folder, 'orders-0', snapshotName(offset))
  const write = writer()
  append(
    logIn(await bench.start()),
    batchOf(['a'], { producerId: 5, producerEpoch: 0, baseSequence: 0 }),
  )
  await bench.stop()
  const outdated = readFileSync(snapshotAt(1))
  write.data(logIn(await bench.start()), 1, 1)
  await bench.stop()
  write.end(logIn(await bench.start()), 1, 'abort')
  bench.crash()
  writeFileSync(snapshotAt(2), outdated)
  const [aborted] = logIn(await bench.start()).abortedTransactions(0, 3)
  assert.is(aborted?.firstOffset, 1)
})

test.run()
