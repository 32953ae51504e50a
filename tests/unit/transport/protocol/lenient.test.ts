/**
 * Requests are decoded as leniently as by Kafka: clients send extra bytes after the last field,
 * unknown tagged fields, and any negative length for null.
 */
import * as fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Metadata } from '../../../../transport/messages/03-metadata.ts'
import { DeleteRecords } from '../../../../transport/messages/21-delete-records.ts'
import { apis } from '../../../../transport/messages/all.ts'
import {
  type Api,
  decodeRequest,
  encodeRequest,
  peekRequestHeader,
  type Request,
} from '../../../../transport/protocol/api.ts'
import { isFlexible } from '../../../../transport/protocol/codec.ts'
import { LONG_MAX, nodeOf, type StructNode } from '../../../../transport/protocol/schema.ts'
import { messages } from './arbitrary.ts'

const decoded = <A extends Api>(api: A, frame: Buffer): Request<A> =>
  decodeRequest(api, peekRequestHeader(frame), frame)

test('a Metadata request of librdkafka 2.16 with three extra bytes is accepted', () => {
  const frame = Buffer.from('0003000d00000003000772646b61666b610000000000010000', 'hex')
  assert.equal(decoded(Metadata, frame), {
    topics: null,
    allowAutoTopicCreation: false,
    includeClusterAuthorizedOperations: false,
    includeTopicAuthorizedOperations: false,
  })
})

test('extra bytes after the last field are ignored in every request and version', async () => {
  for (const api of apis) {
    const [lowest, highest] = api.versions
    for (let version = lowest; version <= highest; version++) {
      const struct = nodeOf(api.request.struct) as StructNode
      const [message] = await fc.sample(messages(struct, version), { numRuns: 1, seed: 11 })
      const header = { correlationId: 1, clientId: 'c' }
      const exact = Buffer.concat(encodeRequest(api, version, header, message as Request<Api>))
      const long = Buffer.concat([exact, Buffer.from([1, 0, 0xff])])
      assert.equal(decoded(api, long), decoded(api, exact), `${api.name} v${version}`)
    }
  }
})

test('unknown tagged fields of the header and body are skipped', async () => {
  for (const api of apis) {
    const version = api.versions[1]
    if (!isFlexible(api, version)) continue
    const struct = nodeOf(api.request.struct) as StructNode
    const [message] = await fc.sample(messages(struct, version), { numRuns: 1, seed: 12 })
    const header = { correlationId: 1, clientId: null }
    const frame = Buffer.concat(encodeRequest(api, version, header, message as Request<Api>))
    const { end } = peekRequestHeader(frame)
    const tagged = Buffer.concat([
      frame.subarray(0, end),
      Buffer.from([2, 90, 1, 7, 91, 0]),
      frame.subarray(end + 1),
    ])
    assert.equal(decoded(api, tagged), decoded(api, frame), api.name)
  }
})

test('any negative length means null, also for the client id', () => {
  const frame = Buffer.from('0003000400000003fffdfffffffe01', 'hex')
  assert.is(peekRequestHeader(frame).clientId, null)
  assert.is(decoded(Metadata, frame).topics, null)
})

test('an offset beyond 2^53 - 1 is limited to it, so a consumer that seeks to it gets OFFSET_OUT_OF_RANGE', () => {
  const time = Buffer.alloc(8)
  time.writeBigInt64BE(1_700_000_000_000_000_000n) // nanoseconds, taken for an offset
  const frame = Buffer.concat([
    Buffer.from('0015000000000001ffff', 'hex'),
    Buffer.from('00000001' + '000174' + '00000001' + '00000000', 'hex'),
    time,
    Buffer.alloc(4),
  ])
  assert.is(decoded(DeleteRecords, frame).topics[0]?.partitions[0]?.offset, LONG_MAX)
})

test.run()
