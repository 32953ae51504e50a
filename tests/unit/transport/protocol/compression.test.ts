/**
 * The compression codecs: our own output can be decompressed, and invalid input from others does no
 * harm.
 */
import { readFileSync } from 'node:fs'
import * as fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { KafkaError } from '../../../../transport/protocol/errors.ts'
import { BATCH_HEADER_BYTES } from '../../../../transport/records/batch.ts'
import { compress, decompress } from '../../../../transport/records/compression.ts'

const codecs = ['gzip', 'snappy', 'lz4', 'zstd'] as const
const fixture = JSON.parse(
  readFileSync(new URL('./fixtures/batches.json', import.meta.url), 'utf8'),
) as Record<string, string>
const packedByKafka = (codec: string): Buffer =>
  Buffer.from(fixture[`wide-${codec}`]!, 'base64').subarray(BATCH_HEADER_BYTES)

/** Alternates random bytes and repeated words, so that the output has both literals and matches. */
const plain = fc
  .array(
    fc.oneof(
      fc.uint8Array({ maxLength: 80 }).map((bytes) => Buffer.from(bytes)),
      fc.nat(3_000).map((length) => Buffer.alloc(length, 'gregor samsa ')),
    ),
    { maxLength: 40 },
  )
  .map((parts) => Buffer.concat(parts))

const isCorrupt = (error: unknown) =>
  error instanceof KafkaError && error.code === 'CORRUPT_MESSAGE'

for (const codec of codecs) {
  test(`${codec}: compressed bytes are decompressed to the original`, async () => {
    await fc.assert(
      fc.property(plain, (bytes) => {
        const packed = compress(codec, bytes)
        assert.ok(decompress(codec, packed, bytes.length).equals(bytes))
      }),
      { numRuns: 60 },
    )
  })

  test(`${codec}: sizes near the limits of a block work`, () => {
    for (const size of [0, 1, 12, 13, 32_767, 32_768, 32_769, 65_535, 65_536, 65_537, 140_000]) {
      const noise = Buffer.from(
        Array.from({ length: size }, (_, i) => (i * i * 31 + (i >> 3)) & 255),
      )
      for (const bytes of [noise, Buffer.alloc(size, 'a')]) {
        const back = decompress(codec, compress(codec, bytes), size)
        assert.ok(back.equals(bytes), `${size} bytes`)
      }
    }
  })

  test(`${codec}: output beyond the limit is refused`, () => {
    const packed = compress(codec, Buffer.alloc(1_000_000))
    assert.is(decompress(codec, packed, 1_000_000).length, 1_000_000)
    assert.throws(() => decompress(codec, packed, 999_999), isCorrupt)
    assert.throws(() => decompress(codec, packed, 10), isCorrupt)
  })

  test(`${codec}: damaged bytes are refused, or give some output within the limit`, async () => {
    const whole = packedByKafka(codec)
    const bound = 100_000
    const unpack = (bytes: Buffer) => {
      try {
        assert.ok(decompress(codec, bytes, bound).length <= bound)
      } catch (error) {
        assert.ok(isCorrupt(error), String(error))
      }
    }
    for (let cut = 0; cut < Math.min(whole.length, 300); cut++) unpack(whole.subarray(0, cut))
    await fc.assert(
      fc.property(fc.nat(whole.length - 1), fc.nat(255), fc.nat(60), (at, byte, offset) => {
        const bytes = Buffer.from(whole)
        bytes[at] = byte
        bytes[Math.min(offset, bytes.length - 1)] = byte
        unpack(bytes)
      }),
      { numRuns: 300 },
    )
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 100 }), (bytes) => unpack(Buffer.from(bytes))),
      { numRuns: 200 },
    )
  })
}

test('snappy: raw blocks are accepted, as librdkafka sends them', () => {
  // "abcd" as a literal, then a copy of eight bytes that starts four bytes back.
  const raw = Buffer.from([12, 3 << 2, ...Buffer.from('abcd'), 1 | (4 << 2), 4])
  assert.is(decompress('snappy', raw, 12).toString(), 'abcdabcdabcd')
})

test('snappy: a block with a false declared size reserves no memory', () => {
  const bomb = Buffer.from([0x80, 0x80, 0x80, 0x20, 0])
  assert.throws(() => decompress('snappy', bomb, 128 << 20), isCorrupt)
})

test('lz4: blocks that depend on each other are rejected, as by Kafka', () => {
  const dependent = Buffer.from(packedByKafka('lz4'))
  dependent[4] = dependent[4]! & ~0x20
  assert.throws(() => decompress('lz4', dependent, 100_000), /depend on each other/)
})

test('zstd: a frame with a declared size above the limit is rejected before decompression', () => {
  // The header of a single segment with a content size of eight bytes: 2^40.
  const frame = Buffer.from('28b52ffde00000000000010000', 'hex')
  assert.throws(() => decompress('zstd', frame, 1_000_000), /1099511627776 bytes, the limit/)
})

test('zstd: consecutive frames are decompressed as one, and an incomplete frame is rejected', () => {
  const plain = Buffer.alloc(300_000, 'samsa')
  const frames = [plain, Buffer.from('gregor')].map((each) => compress('zstd', each))
  const both = Buffer.concat(frames)
  assert.equal(decompress('zstd', both, 300_006), Buffer.concat([plain, Buffer.from('gregor')]))
  assert.throws(() => decompress('zstd', both, 300_005), isCorrupt)
  for (const bytes of [1, 3, 8]) {
    assert.throws(() => decompress('zstd', both.subarray(0, -bytes), 300_006), isCorrupt)
  }
  assert.throws(() => decompress('zstd', Buffer.concat([both, Buffer.alloc(20)]), 1e6), isCorrupt)
})

const levels = { gzip: [1, 9], lz4: [1, 2, 17], zstd: [-5, 19] } as const
for (const codec of ['gzip', 'lz4', 'zstd'] as const) {
  test(`${codec}: output of each level is decompressed correctly, and a higher level compresses better`, async () => {
    await fc.assert(
      fc.property(plain, fc.constantFrom(...levels[codec]), (bytes, level) => {
        const packed = compress(codec, bytes, level)
        assert.ok(decompress(codec, packed, bytes.length).equals(bytes))
      }),
      { numRuns: 60 },
    )
    const words = ['gregor', 'samsa', 'woke', 'one', 'morning', 'from', 'troubled', 'dreams']
    const text = Buffer.from(
      Array.from({ length: 20_000 }, (_, i) => words[((i * i + (i >> 3)) % 61) % 8]).join(' '),
    )
    const [quick, thorough] = [levels[codec][0], levels[codec].at(-1)!]
    const saved = compress(codec, text, quick).length - compress(codec, text, thorough).length
    assert.ok(saved > 0, `${saved} bytes`)
  })
}

test('zstd: a batch may have many frames, and the limit holds for their sum', () => {
  for (const count of [2, 16, 17, 5_000]) {
    const parts = Array.from({ length: count }, (_, index) => Buffer.from(`part ${index % 20}`))
    const frames = parts.slice(0, 20).map((part) => compress('zstd', part))
    const packed = Buffer.concat(parts.map((_, index) => frames[index % 20]!))
    const plain = Buffer.concat(parts)
    assert.ok(decompress('zstd', packed, plain.length).equals(plain), `${count} frames`)
    assert.throws(() => decompress('zstd', packed, plain.length - 1), /cannot decompress/)
    assert.throws(() => decompress('zstd', packed.subarray(0, -1), 1e6), /cannot decompress/)
  }
})

test.run()
