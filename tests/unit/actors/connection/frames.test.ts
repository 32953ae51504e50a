/**
 * A stream yields the same frames however it is cut into chunks, and takes no more memory than its
 * bytes.
 */
import * as fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { FrameError, type FrameReader, frameReader } from '../../../../transport/tcp/frames.ts'
import { withLength } from '../../../support/bytes.ts'

test('frames stay whole for any cut of the stream', async () => {
  const bodies = fc.array(fc.uint8Array({ maxLength: 20_000, size: 'max' }), { maxLength: 8 })
  const cuts = fc.array(fc.integer({ min: 1, max: 9_000 }), { minLength: 1, maxLength: 20 })
  await fc.assert(
    fc.property(bodies, cuts, (frames, sizes) => {
      const stream = Buffer.concat(frames.map(withLength))
      const reader = frameReader(20_000)
      const read: Buffer[] = []
      for (let at = 0, turn = 0; at < stream.length; turn++) {
        const size = sizes[turn % sizes.length]!
        reader.push(Buffer.from(stream.subarray(at, at + size)))
        at += size
        for (let next = reader.next(); next !== undefined; next = reader.next()) read.push(next)
      }
      assert.is(read.length, frames.length)
      for (const [index, frame] of read.entries()) assert.ok(frame.equals(frames[index]!))
    }),
    { numRuns: 300 },
  )
})

/**
 * Reads a stream as a socket does: at most `sizes` bytes at a time, into the buffer of the reader.
 */
function readThrough(stream: Buffer, reader: FrameReader, sizes: number[]): Buffer[] {
  const read: Buffer[] = []
  for (let at = 0, turn = 0; at < stream.length; turn++) {
    const room = reader.freeSpace()
    const bytes = stream.copy(room, 0, at, at + sizes[turn % sizes.length]!)
    assert.ok(bytes > 0, 'there is always room')
    at += bytes
    reader.filled(room, bytes)
    for (let next = reader.next(); next !== undefined; next = reader.next()) read.push(next)
  }
  return read
}

test('frames that are read into the reader’s own buffer stay whole for any cut of the stream', async () => {
  const sizes = fc.oneof(fc.constant(0), fc.integer({ max: 40_000, min: 0 }))
  const cuts = fc.array(
    fc.oneof(fc.integer({ min: 1, max: 9 }), fc.integer({ min: 1, max: 70_000 })),
    {
      minLength: 1,
      maxLength: 20,
    },
  )
  await fc.assert(
    fc.property(fc.array(sizes, { maxLength: 8 }), cuts, (lengths, turns) => {
      const frames = lengths.map((length, index) => Buffer.alloc(length, `frame ${index} of many`))
      const read = readThrough(Buffer.concat(frames.map(withLength)), frameReader(100_000), turns)
      assert.is(read.length, frames.length)
      for (const [index, frame] of read.entries()) assert.ok(frame.equals(frames[index]!))
    }),
    { numRuns: 60 },
  )
})

test('pipelined frames are read correctly if the stream is cut at each byte', () => {
  const frames = [3, 0, 1, 2_000, 70_000, 5].map((length, index) => Buffer.alloc(length, index + 1))
  const stream = Buffer.concat(frames.map(withLength))
  const near = (at: number) => at < 100 || stream.length - at < 100 || at % 997 === 0
  for (let cut = 1; cut < stream.length; cut++) {
    if (!near(cut)) continue
    const reader = frameReader(100_000)
    const read = [
      ...readThrough(stream.subarray(0, cut), reader, [65_536]),
      ...readThrough(stream.subarray(cut), reader, [65_536]),
    ]
    assert.equal(
      read.map((frame) => frame.length),
      frames.map((frame) => frame.length),
    )
    for (const [index, frame] of read.entries()) assert.ok(frame.equals(frames[index]!))
  }
  assert.ok(readThrough(stream, frameReader(100_000), [1]).every((f, i) => f.equals(frames[i]!)))
})

test('streams that are read alternately do not mix', () => {
  const readers = [1, 2, 3].map((byte) => ({ byte, reader: frameReader(100_000), got: 0 }))
  for (let round = 0; round < 300; round++) {
    const each = readers[round % readers.length]!
    const sent = withLength(Buffer.alloc(1 + ((round * 331) % 40_000), each.byte))
    const cut = 1 + ((round * 97) % (sent.length - 1))
    const other = readers[(round + 1) % readers.length]!
    const read = readThrough(sent.subarray(0, cut), each.reader, [50_000])
    assert.is(readThrough(withLength(Buffer.alloc(9, other.byte)), other.reader, [5]).length, 1)
    read.push(...readThrough(sent.subarray(cut), each.reader, [50_000]))
    assert.is(read.length, 1)
    assert.ok(read[0]!.every((byte) => byte === each.byte))
  }
})

test('a large frame is returned in the buffer that it was read into, without a copy', () => {
  const reader = frameReader(1_000_000)
  const sent = withLength(Buffer.alloc(200_000, 7))
  const first = reader.freeSpace()
  reader.filled(first, sent.copy(first, 0, 0, 60_000))
  const room = reader.freeSpace()
  assert.is(room.length, 4 + 200_000 - 60_000)
  reader.filled(room, sent.copy(room, 0, 60_000))
  assert.is(reader.next()!.buffer, room.buffer)
})

test('frames before an oversized one are returned, later ones never', () => {
  const reader = frameReader(100)
  const one = withLength(Buffer.from('abc'))
  reader.push(Buffer.concat([one, one, withLength(Buffer.alloc(101)), one]))
  assert.is(String(reader.next()), 'abc')
  assert.is(String(reader.next()), 'abc')
  for (let more = 0; more < 2; more++) assert.throws(() => reader.next(), /the limit is 100/)
  reader.push(one)
  assert.throws(() => reader.next(), /the limit is 100/)
})

test('the memory of a returned frame is never written again', () => {
  const reader = frameReader(1_000_000)
  const read: Buffer[] = []
  for (let round = 0; round < 500; round++) {
    for (const byte of withLength(Buffer.alloc(50, round % 251))) {
      reader.push(Buffer.from([byte]))
      const frame = reader.next()
      if (frame !== undefined) read.push(frame)
    }
  }
  assert.is(read.length, 500)
  for (const [round, frame] of read.entries()) {
    assert.ok(frame.equals(Buffer.alloc(50, round % 251)))
  }
})

test('an invalid length is rejected before memory is reserved for it', () => {
  for (const length of ['ffffffff', '80000000', '00000065', '7fffffff']) {
    const reader = frameReader(100)
    reader.push(Buffer.from(length, 'hex'))
    assert.throws(
      () => reader.next(),
      (error: unknown) => error instanceof FrameError,
    )
  }
})

test('a declared length reserves at most a few times the bytes that have arrived', () => {
  const before = process.memoryUsage().arrayBuffers
  const readers = Array.from({ length: 1_000 }, () => frameReader(100 * 1024 * 1024))
  for (const reader of readers) {
    reader.push(Buffer.from('06400000', 'hex'))
    reader.push(Buffer.from('some bytes'))
    assert.is(reader.next(), undefined)
  }
  assert.ok(process.memoryUsage().arrayBuffers - before < 2 * 1024 * 1024)
  const [slow] = readers
  for (let arrived = 0; arrived < 3_000_000; arrived += 30_000) slow!.push(Buffer.alloc(30_000))
  assert.is(slow!.next(), undefined)
  assert.ok(slow!.freeSpace().length <= 4 * 3_030_000)
})

test('a large frame that must wait keeps only what has arrived, and is whole in the end', () => {
  const bytes = Buffer.alloc(1_000_004, 'records')
  bytes.writeInt32BE(1_000_000)
  const reader = frameReader(1_000_000)
  const shared = reader.freeSpace()
  reader.filled(shared, bytes.copy(shared))
  assert.is.not(reader.freeSpace(), shared)
  reader.shrink()
  assert.is(reader.freeSpace(), shared)
  reader.push(bytes.subarray(shared.length))
  assert.ok(reader.next()!.equals(bytes.subarray(4)))
})

test.run()
