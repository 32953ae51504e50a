/** A program that gives the reused zstd decoder good and damaged frames, and compares it with a new decoder for each. */
import assert from 'node:assert/strict'
import { buffer } from 'node:stream/consumers'
import { createZstdCompress, zstdCompressSync, zstdDecompressSync } from 'node:zlib'
import { decompressZstd } from '../../../transport/records/zstd.ts'
import { reusedZstdDecoder } from '../../../transport/records/zstd-decoder.ts'
import { seededRandom } from '../../support/random.ts'

const [CONTENT_SIZE_FLAG, CHECKSUM_FLAG] = [200, 201]
const WINDOW_AT = 5
const decompress = (frame: Buffer, maxBytes: number) => decompressZstd(frame, maxBytes, false)
const random = seededRandom(1)
const text = Buffer.from(Array.from({ length: 5_000 }, () => random.below(1e4)).join())

function unlessRejected(frame: Buffer): Buffer | undefined {
  try {
    return decompress(frame, 1e7)
  } catch {
    return undefined
  }
}

for (let count = 0; count < 1_000; count++) {
  const bytes = count % 250 === 0 ? 5e6 : random.pick([0, 1, 1_024, 2_048, 20_000, 300_000])
  const plain = Buffer.alloc(bytes, text.subarray(random.below(text.length)))
  const params = { [CONTENT_SIZE_FLAG]: random.below(2), [CHECKSUM_FLAG]: random.below(2) }
  const frame = zstdCompressSync(plain, { params })
  assert.ok(decompress(frame, bytes).equals(plain), `frame ${count}`)
  if (bytes > 0 && random.chance(0.3)) assert.throws(() => decompress(frame, bytes - 1))
  frame[random.below(Math.min(frame.length, random.pick([16, 1e6])))]! ^= 1 << random.below(8)
  const accepted = unlessRejected(frame)
  if (accepted) assert.ok(accepted.equals(zstdDecompressSync(frame)), `damaged frame ${count}`)
}

// The last of these small blocks repeats the first, which lies beyond a window of 1 KiB.
const blocks = Array.from({ length: 10 }, () => Buffer.alloc(900).map(() => random.below(256)))
const stream = createZstdCompress()
const streamed = buffer(stream)
for (const block of [...blocks, blocks[0]]) {
  stream.write(block)
  await new Promise<void>((resolve) => stream.flush(resolve))
}
stream.end()
const wide = await streamed
const narrow = Buffer.from(wide).fill(0, WINDOW_AT, WINDOW_AT + 1)
const reused = reusedZstdDecoder()
if (reused !== undefined) {
  const options = { chunkSize: 65_536, maxOutputLength: 1e6 }
  assert.equal(reused(wide, options).length, 9_900)
  assert.throws(() => reused(narrow, options))
}
console.log(reused ? 'reused' : 'not reused')
