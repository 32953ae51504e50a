/**
 * Bytes from a NATS server arrive in pieces of any size, and are passed on only in whole messages.
 */
import * as fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { messageReader } from '../../../../transport/links/nats/messages.ts'

const message = fc.oneof(
  fc.constantFrom('PING\r\n', 'PONG\r\n', '+OK\r\n', 'INFO {"max_payload":1048576}\r\n'),
  fc
    .record({
      payload: fc.string({ unit: fc.constantFrom('M', 'h', '1', '\r', '\n', ' '), maxLength: 40 }),
      reply: fc.constantFrom('', 'answers.1 '),
      head: fc.constantFrom('MSG', 'msg'),
    })
    .map(({ head, payload, reply }) => `${head} a.b 7 ${reply}${payload.length}\r\n${payload}\r\n`),
  fc
    .string({ unit: fc.constantFrom('x', '\n'), maxLength: 9 })
    .map((payload) => `HMSG a 7 12 ${12 + payload.length}\r\nNATS/1.0\r\n\r\n${payload}\r\n`),
)

/** Some messages are larger than one read. */
const large = fc
  .record({
    bytes: fc.integer({ min: 8_000, max: 200_000 }),
    fill: fc.constantFrom('x', 'M', '\n'),
  })
  .map(({ bytes, fill }) => `MSG a.b 7 ${bytes}\r\n${fill.repeat(bytes)}\r\n`)

type Passed = { bytes: Uint8Array; copy: Buffer }

/**
 * Reads pieces of any size, into the buffer of the reader or pushed. @returns the passed bytes, and
 * a copy from that moment
 */
function readAll(all: Buffer, reads: { size: number; isPushed: boolean }[]): Passed[] {
  const passed: Passed[] = []
  const reader = messageReader((bytes) => passed.push({ bytes, copy: Buffer.from(bytes) }))
  for (let at = 0, i = 0; at < all.length; i++) {
    const { size, isPushed } = reads[i % reads.length]!
    if (isPushed) {
      reader.push(Buffer.from(all.subarray(at, at + size)))
      at += size
      continue
    }
    const room = reader.freeSpace()
    const read = all.copy(room, 0, at, at + size)
    reader.filled(room, read)
    at += read
  }
  return passed
}

const cut = (size: fc.Arbitrary<number>) =>
  fc.array(fc.record({ size, isPushed: fc.boolean() }), { minLength: 1 })

function check(messages: string[], reads: { size: number; isPushed: boolean }[]): void {
  const ends = new Set<number>()
  messages.reduce((at, { length }) => ends.add(at + length) && at + length, 0)
  const all = Buffer.from(messages.join(''))
  const passed = readAll(all, reads)
  let end = 0
  for (const { bytes, copy } of passed) {
    end += bytes.length
    assert.ok(ends.has(end), `ends at ${end}, inside a message`)
    assert.ok(copy.equals(bytes), 'its bytes changed after they were passed on')
  }
  assert.ok(Buffer.concat(passed.map(({ bytes }) => bytes)).equals(all))
}

test('messages arrive whole and in order for any cut of the stream', async () => {
  await fc.assert(
    fc.property(
      fc.array(message, { minLength: 1, maxLength: 12 }),
      cut(fc.integer({ min: 1, max: 60 })),
      check,
    ),
  )
})

test('large messages are not copied or changed afterwards', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.oneof(message, large), { minLength: 1, maxLength: 8 }),
      cut(fc.integer({ min: 1_000, max: 70_000 })),
      check,
    ),
  )
})

test('a size above the maximum of servers is rejected before memory is reserved', () => {
  const { push } = messageReader(() => {})
  assert.throws(() => push(Buffer.from('MSG a 7 99999999999\r\n')), /announces a message/)
})

test.run()
