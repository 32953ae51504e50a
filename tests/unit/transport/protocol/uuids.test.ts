/** The decoder reuses the strings of recent uuids. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { decodeRecord, record } from '../../../../transport/protocol/record.ts'
import { uuid } from '../../../../transport/protocol/schema.ts'

const Id = record({ name: 'Id', versions: [0, 0] }, { id: uuid })

test('uuids that differ in one bit are told apart', () => {
  for (const base of [0x00, 0xa5]) {
    for (let bit = 0; bit < 128; bit++) {
      const one = Buffer.alloc(16, base)
      const other = Buffer.from(one)
      other.writeUInt8(base ^ (1 << (bit % 8)), bit >> 3)
      for (const bytes of [one, other, other, one]) {
        assert.is(decodeRecord(Id, 0, bytes).id, bytes.toString('base64url'))
      }
    }
  }
})

test.run()
