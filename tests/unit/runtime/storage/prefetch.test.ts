/** Old records are brought into the page cache while their log may change (S26). */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Log } from '../../../../actors/ports/partition-log.ts'
import { nodeDisk } from '../../../../runtime/system/disk/node-disk.ts'
import { append, type Bench, batchOf, logIn, temporaryStorage } from './support.ts'

const large = () => batchOf(['x'.repeat(200_000)])

function storageWith(prefetch: (position: number, length: number) => Promise<void>) {
  return temporaryStorage({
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
