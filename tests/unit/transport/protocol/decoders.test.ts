/**
 * Compares the decoders of LZ4 and Snappy with independent ones, on blocks that no compressor would write.
 * Ours copy too far on purpose, in memory that holds earlier batches, so no byte of those may show.
 */
import * as fc from 'fast-check'
import lz4 from 'lz4js'
import snappy from 'snappyjs'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { KafkaError } from '../../../../transport/protocol/errors.ts'
import { compress, decompress } from '../../../../transport/records/compression.ts'

const LIMIT = 65_536
const runs = { seed: 73, numRuns: 1_500 }

/** Lengths around the sizes of a word, a step and a loop matter most. */
const length = fc.oneof(
  fc.integer({ min: 4, max: 21 }),
  fc.integer({ min: 250, max: 280 }),
  fc.integer({ min: 4, max: 900 }),
)
const step = fc.record({
  literals: fc.oneof(
    fc.uint8Array({ maxLength: 18 }),
    fc.uint8Array({ minLength: 250, maxLength: 280 }),
  ),
  distance: fc.oneof(fc.integer({ min: 1, max: 18 }), fc.integer({ min: 1, max: 3_000 })),
  length,
  form: fc.nat(3),
})
type Step = typeof step extends fc.Arbitrary<infer Of> ? Of : never

/** Each copy stays within the output before it. */
const stepsOf = (lengthMax: number) =>
  fc.array(step, { minLength: 1, maxLength: 12 }).map((all) => {
    let size = 0
    return all.map((each) => {
      const literals = size === 0 ? Uint8Array.of(7, ...each.literals) : each.literals
      const distance = Math.min(each.distance, size + literals.length)
      const length = Math.min(each.length, lengthMax)
      size += literals.length + length
      return { ...each, literals, distance, length }
    })
  })

const littleEndian = (value: number, width: number) =>
  Array.from({ length: width }, (_, at) => (value >> (8 * at)) & 255)

function snappyBlock(all: Step[]): Buffer {
  const bytes: number[] = []
  let size = 0
  for (const { literals, distance, length, form } of all) {
    const count = literals.length - 1
    const width = Math.max(form + 1, count > 255 ? 2 : 1)
    if (count >= 0)
      bytes.push(
        ...(count < 60 && form === 0
          ? [count << 2]
          : [(59 + width) << 2, ...littleEndian(count, width)]),
        ...literals,
      )
    if (length < 12 && distance < 2_048 && form < 2)
      bytes.push(1 | ((length - 4) << 2) | ((distance >> 8) << 5), distance & 255)
    else
      bytes.push(
        (form === 3 ? 3 : 2) | ((length - 1) << 2),
        ...littleEndian(distance, form === 3 ? 4 : 2),
      )
    size += literals.length + length
  }
  return Buffer.from([(size & 127) | 128, size >> 7, ...bytes])
}

function lz4Block(all: Step[]): Buffer {
  const rest = (count: number) =>
    count < 15 ? [] : [...Array(Math.floor((count - 15) / 255)).fill(255), (count - 15) % 255]
  const sequences = all.flatMap(({ literals, distance, length }) => [
    (Math.min(literals.length, 15) << 4) | Math.min(length - 4, 15),
    ...[rest(literals.length), [...literals], littleEndian(distance, 2), rest(length - 4)].flat(),
  ])
  return Buffer.from([...sequences, 0x50, 1, 2, 3, 4, 5])
}

const lz4Header = compress('lz4', Buffer.alloc(0)).subarray(0, 7)

const codecs = {
  snappy: {
    blockOf: snappyBlock,
    ours: (block: Buffer) => decompress('snappy', block, LIMIT),
    theirs: (block: Buffer) => snappy.uncompress(block, LIMIT),
  },
  lz4: {
    blockOf: lz4Block,
    ours: (block: Buffer) =>
      decompress(
        'lz4',
        Buffer.from([...lz4Header, ...littleEndian(block.length, 4), ...block, 0, 0, 0, 0]),
        LIMIT,
      ),
    theirs(block: Buffer) {
      const out = Buffer.alloc(LIMIT)
      return out.subarray(0, lz4.decompressBlock(block, out, 0, block.length, 0))
    },
  },
}

function unlessCorrupt(unpack: () => Buffer): Buffer | undefined {
  try {
    return unpack()
  } catch (why) {
    if (why instanceof KafkaError && why.code === 'CORRUPT_MESSAGE') return undefined
    throw why
  }
}

for (const [name, { blockOf, ours, theirs }] of Object.entries(codecs)) {
  const blocks = stepsOf(name === 'snappy' ? 64 : 900).map(blockOf)

  test(`${name}: every valid block gives the bytes that an independent decoder gives`, async () => {
    await fc.assert(
      fc.property(blocks, (block) => ours(block).equals(theirs(block))),
      runs,
    )
  })

  test(`${name}: a damaged block is refused, or gives what an independent decoder gives`, async () => {
    const outcomes = { refused: 0, accepted: 0 }
    const property = fc.property(
      blocks,
      fc.nat(),
      fc.nat(255),
      fc.nat(3),
      (whole, at, byte, cut) => {
        const block = Buffer.from(whole.subarray(0, whole.length - (cut === 3 ? at % 3 : 0)))
        block[at % block.length] = byte
        const plain = unlessCorrupt(() => ours(block))
        outcomes[plain ? 'accepted' : 'refused']++
        return plain?.equals(theirs(block)) ?? true
      },
    )
    await fc.assert(property, runs)
    assert.ok(outcomes.refused > 100 && outcomes.accepted > 100, JSON.stringify(outcomes))
  })
}

test('snappy: an independent decoder reads the blocks that Samsa writes', async () => {
  const property = fc.property(stepsOf(900), (all) => {
    const plain = codecs.lz4.theirs(lz4Block(all))
    return codecs.snappy.theirs(compress('snappy', plain).subarray(20)).equals(plain)
  })
  await fc.assert(property, { ...runs, numRuns: 300 })
})

const SNAPPY_A = '82534e4150505900000000010000000100000003010041'
const ZSTD_A = '28b52ffd000009000041'

// The last entry is the text that the classes of Kafka 4.4 read, if they can.
for (const [codec, what, hex, text] of [
  ['lz4', 'a block that ends in a match', '04224d18604082040000001041010000000000'],
  ['lz4', 'too few last literals', '04224d186040820600000010410100104200000000'],
  ['lz4', 'a reserved flag', '04224d186240f002000000104100000000'],
  ['lz4', 'a reserved bit of the block size', '04224d186041bd02000000104100000000'],
  ['lz4', 'a block after an empty plain one', '04224d186040820000008002000000104100000000'],
  ['lz4', 'a block after an empty one', '04224d18604082010000000002000000104100000000'],
  [
    'zstd',
    'other bytes after a frame',
    `${ZSTD_A}502a4d18080000000061000000000000deadbeefdeadbeef`,
  ],
  ['zstd', 'a window of 256 MiB', '28b52ffd009009000041'],
  ['zstd', 'a block beyond its window', '28b52ffd000003000141'],
  ['zstd', 'a skippable frame', `502a4d1800000000${ZSTD_A}`, 'A'],
  ['snappy', 'a second stream', SNAPPY_A + SNAPPY_A, 'AA'],
] as const) {
  test(`${codec} ${text ? 'accepts' : 'refuses'} ${what}`, () => {
    assert.is(
      unlessCorrupt(() => decompress(codec, Buffer.from(hex, 'hex'), LIMIT))?.toString(),
      text,
    )
  })
}

test.run()
