/** Old records are brought into the page cache while their log may change (S26). */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Log } from '../../../../actors/ports/partition-log.ts'
import { nodeDisk } from '../../../../runtime/system/disk/node-disk.ts'
import {
  append,
  type Bench,
  batchOf,
  logConfig,
  logIn,
  of,
  temporaryStorage,
  topicId,
} from './support.ts'

const large = () => batchOf(['x'.repeat(200_000)])

function storageWith(prefetch: (position: number, length: number) => Promise<void>) {
  return temporaryStorage({
    names: ['one', 'two'],
    tailBytesMax: 0,
    disk: { ...nodeDisk, prefetch: (_, at, length) => prefetch(at, length) },
  })
}

test('readers take turns, and each prefetches a whole batch even above its limit', async () => {
  let [running, most, bytes] = [0, 0, 0]
  await using bench = storageWith(async (_, length) => {
    most = Math.max(most, ++running)
    bytes += length
    await new Promise(setImmediate)
    running--
  })
  const log = logIn(await bench.start())
  append(log, large())
  await Promise.all([log.prefetch(0, 1), log.prefetch(0, 1)])
  assert.equal({ most, bytes }, { most: 1, bytes: 2 * log.sizeBytes() })
})

test('reads that hang in one log directory do not hold up another', async () => {
  const lengths: number[] = []
  await using bench = storageWith((_, length) => new Promise(() => lengths.push(length)))
  const store = await bench.start()
  const [stuck, other] = [logIn(store), store.create({ ...of, partition: 1 }, topicId, logConfig)]
  append(stuck, batchOf(['a']))
  append(other, batchOf(['a', 'b']))
  for (const log of [stuck, stuck, other]) void log.prefetch(0, 1)
  await new Promise(setImmediate)
  assert.equal(lengths, [stuck.sizeBytes(), other.sizeBytes()])
})

test('records are prefetched before they are set aside', async () => {
  let bytes = 0
  await using bench = storageWith(async (_, length) => {
    bytes += length
  })
  const log = logIn(await bench.start())
  append(log, large())
  await log.saveTail(0, () => true)
  assert.is(bytes, log.sizeBytes())
})

const changes: Record<string, (log: Log, bench: Bench) => unknown> = {
  'is truncated': (log) => log.truncateTo(0),
  'begins anew': (log) => log.truncateFullyAndStartAt(9),
  'loses the segment': (log) => log.advanceStartOffset(1),
  'is closed': (_, bench) => bench.stop(),
}

for (const [name, change] of Object.entries(changes)) {
  test(`a prefetch ends if its log ${name} meanwhile`, async () => {
    let reads = 0
    await using bench: Bench = storageWith(async () => {
      reads++
      await change(log, bench)
    })
    const log: Log = logIn(await bench.start())
    append(log, large())
    log.roll()
    assert.equal([await log.prefetch(0, 1), reads], [0, 1])
  })
}

test.run()
