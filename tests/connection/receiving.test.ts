/** Requests that have arrived in part stay within `queued.max.request.bytes` (W5). */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { tcpListener } from '../../transport/tcp/listener.ts'
import { createReceiving } from '../../transport/tcp/receiving.ts'
import { fakeClock } from '../support/clock.ts'
import { type LogLine, loggedTo } from '../support/logger.ts'
import { type Client, client, clock as realClock, until } from './support.ts'

const MIB = 1024 * 1024

function frameOf(bytes: number): Buffer {
  const frame = Buffer.alloc(4 + bytes)
  frame.writeInt32BE(bytes)
  return frame
}

/** A listener that answers each frame with an empty one. Time for slow senders passes by `clock`. */
async function listen(bytesMax: number) {
  const clock = fakeClock()
  const lines: LogLine[] = []
  const log = loggedTo(lines)
  const receiving = createReceiving({ clock, log, bytesMax })
  const limits = () => ({
    ...{ requestBytesMax: bytesMax, idleMs: -1 },
    ...{ connectionsMax: 100, connectionsPerIpMax: () => 100 },
  })
  const options = { host: '127.0.0.1', port: 0, clock: realClock, log, limits, receiving }
  const listener = tcpListener(options, (socket) => ({
    frame: () => socket.write([frameOf(0)]),
    drained() {},
    malformed: socket.destroy,
    closed() {},
  }))
  const { port } = await listener.listen()
  const dialled: Client[] = []
  return {
    clock,
    lines,
    receiving,
    async sending(bytes: Buffer): Promise<Client> {
      const one = await client(port)
      dialled.push(one)
      one.raw(bytes)
      return one
    },
    async close() {
      for (const { socket } of dialled) socket.destroy()
      await listener.close()
    },
  }
}

const tenTimes = <T>(make: () => Promise<T>) => Promise.all(Array.from({ length: 10 }, make))

test('ten half-sent requests wait at the limit, small ones pass, and all end when they continue', async () => {
  const node = await listen(16 * MIB)
  const frame = frameOf(16 * MIB)
  const senders = await tenTimes(() => node.sending(frame.subarray(0, 12 * MIB)))
  await until(() => node.clock.pendingTimers() > 0)
  for (let round = 0; round < 20; round++) {
    assert.is.not(await (await node.sending(frameOf(60_000))).next(), 'closed')
  }
  assert.ok(node.receiving.bytes() < 60 * MIB, `${node.receiving.bytes()} of 120 MiB are held`)
  for (const sender of senders) sender.raw(frame.subarray(12 * MIB))
  for (const sender of senders) assert.is.not(await sender.next(), 'closed')
  assert.equal([node.receiving.bytes(), node.clock.pendingTimers(), node.lines], [0, 0, []])
  await node.close()
})

test('silent senders keep their connections until another client needs the memory', async () => {
  const node = await listen(4 * MIB)
  const silent = []
  for (const sent of [3 * MIB, 2 * MIB]) {
    const before = node.receiving.bytes()
    silent.push(await node.sending(frameOf(4 * MIB).subarray(0, 4 + sent)))
    await until(() => node.receiving.bytes() === before + sent)
  }
  await node.clock.advance(60_000)
  assert.equal(node.lines, [])
  const honest = await node.sending(frameOf(4 * MIB))
  await until(() => node.clock.pendingTimers() > 0)
  await node.clock.advance(2_000)
  assert.is(await silent[0]!.next(), 'closed')
  await until(() => node.receiving.bytes() > 4 * MIB && node.clock.pendingTimers() > 0)
  await node.clock.advance(2_000)
  assert.is.not(await honest.next(), 'closed')
  assert.match(JSON.stringify(node.lines), 'does not finish its request')
  await node.close()
})

test('a length alone holds no memory, and a closed connection frees its share', async () => {
  const node = await listen(MIB)
  await tenTimes(() => node.sending(frameOf(MIB).subarray(0, 4)))
  const leaving = await node.sending(frameOf(MIB).subarray(0, MIB))
  await until(() => node.receiving.bytes() === MIB - 4)
  leaving.socket.destroy()
  await until(() => node.receiving.bytes() === 0)
  assert.is.not(await (await node.sending(frameOf(MIB))).next(), 'closed')
  await node.close()
})

test.run()
