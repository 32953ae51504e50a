import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createOffsetMap } from '../../../../runtime/storage/cleaner/offset-map.ts'
import { limits } from './compacted.ts'

test('few keys fit into one map, however far apart their offsets are', () => {
  const map = createOffsetMap(limits, 10)
  const records = Object.entries({ 0: 'a', 1: 'b', 1e9: 'a', 1.5e9: 'c', 2e9: 'a' }).map(
    ([offset, key]) => ({ offset: Number(offset), bytes: Buffer.from(key), keyAt: 0, keyBytes: 1 }),
  ) as Parameters<typeof map.put>[0][]
  assert.ok(records.every(map.put))
  assert.equal(records.map(map.isSuperseded), [true, false, true, false, false])
  assert.not(map.put({ ...records[0]!, offset: 3e9 }))
})

test.run()
