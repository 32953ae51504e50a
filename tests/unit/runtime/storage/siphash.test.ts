/** The hash of the cleaner's offset map. */
import { createHash } from 'node:crypto'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { sipHash } from '../../../../runtime/storage/cleaner/siphash.ts'

const counting = (length: number) => Buffer.from(Array.from({ length }, (_, at) => at))

/** The bytes around the input must not count. */
function hashOf(secret: Buffer, input: Buffer): string {
  const out = new Int32Array(4)
  sipHash(secret)(Buffer.concat([counting(3), input, counting(9)]), 3, input.length, out)
  return Buffer.from(out.buffer).toString('hex')
}

test('the results are those of `openssl mac SIPHASH`, for each length up to 300 bytes', () => {
  const all = Array.from({ length: 301 }, (_, length) => hashOf(counting(16), counting(length)))
  assert.is(all[0], 'a3817f04ba25a8e66df67214c7550293')
  assert.is(
    createHash('md5').update(all.join('')).digest('hex'),
    '89fa50022a9ad5891b2abc45fdd0be6d',
  )
})

test('another secret gives another result', () => {
  assert.is(hashOf(Buffer.alloc(16, 0xfe), Buffer.from('key')), 'a8dac0cef81793cfa8536441070f92c5')
})

test.run()
