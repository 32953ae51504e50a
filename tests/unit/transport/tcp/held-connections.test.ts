/**
 * A paused connection gives back the memory into which it would have read next. If the runtime still read
 * into that memory, it would damage this frame and those of other connections.
 */
import { randomBytes } from 'node:crypto'
import { connect } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createAuthority } from '../../../../runtime/system/certificates.ts'
import { systemClock } from '../../../../runtime/system/clock.ts'
import { releaseBuffer } from '../../../../transport/buffer-pool.ts'
import { tcpListener } from '../../../../transport/tcp/listener.ts'
import { createReceiveBudget } from '../../../../transport/tcp/receiving.ts'
import { LARGE_BYTES, type Socket } from '../../../../transport/tcp/socket.ts'
import { tlsHandshakes } from '../../../../transport/tcp/tls.ts'
import { int32 } from '../../../support/bytes.ts'
import { fakeClock } from '../../../support/clock.ts'
import { until } from '../../../support/hang.ts'

const host = '127.0.0.1'
const authority = createAuthority()
const SIZES = [300_000, 1, 70, LARGE_BYTES + 1, 5_000, 1_000_000, 200_000, LARGE_BYTES, 5]
/** Each client sends so many bytes before its connection is held. A TLS record has up to 16 KiB. */
const FIRST_BYTES = [9_000, 16_384, 20_000, 40_000, 60_000, LARGE_BYTES + 4, 150_000]

const withLength = (body: Buffer): Buffer[] => [int32(body.length), body]

/** It pauses a connection at the start of each large frame, and after every third frame. */
function holdingListener(isEncrypted: boolean, bytesMax: number) {
  const { key, certificate: cert } = authority.issue('broker')
  const log = { warn() {} }
  const options = {
    host,
    port: 0,
    clock: systemClock,
    log,
    limits: () => ({
      requestBytesMax: Math.max(...SIZES),
      idleMs: -1,
      connectionsMax: FIRST_BYTES.length,
      connectionsPerIpMax: () => FIRST_BYTES.length,
    }),
    // This clock stands still, so no client counts as slow.
    receiving: createReceiveBudget({ clock: fakeClock(), log, bytesMax }),
    handshakes: isEncrypted
      ? tlsHandshakes({ key, cert, clientAuth: 'none' }, log.warn)
      : undefined,
  }
  const held: Socket[] = []
  const received: Buffer[][] = []
  const listener = tcpListener(options, (socket) => {
    const frames: Buffer[] = []
    received.push(frames)
    function hold(): void {
      socket.pause()
      held.push(socket)
    }
    return {
      receivingLarge: hold,
      frame(frame) {
        frames.push(Buffer.from(frame))
        releaseBuffer(frame)
        if (frames.length % 3 === 0) hold()
      },
      drained() {},
      malformed: socket.destroy,
      closed() {},
    }
  })
  return { listener, held, received, [Symbol.asyncDispose]: listener.close }
}

for (const protocol of ['TCP', 'TLS']) {
  for (const [memory, bytesMax] of Object.entries({ much: 1e9, little: 100_000 })) {
    test(`held connections deliver each byte over ${protocol}, with ${memory} memory`, async () => {
      await using server = holdingListener(protocol === 'TLS', bytesMax)
      const { listener, held, received } = server
      const address = { ...(await listener.listen()), ca: authority.certificate }
      const clients = []
      for (const firstBytes of FIRST_BYTES) {
        const frames = SIZES.map((size) => randomBytes(size))
        const bytes = Buffer.concat(frames.flatMap(withLength))
        const socket = protocol === 'TLS' ? connectTls(address) : connect(address)
        socket.resume().write(bytes.subarray(0, firstBytes))
        const count = clients.push({ socket, frames, rest: bytes.subarray(firstBytes) })
        await until(() => held.length === count)
      }
      for (const { socket, rest } of clients) socket.end(rest)
      await until(() => {
        for (const socket of held.splice(0)) socket.resume()
        return listener.connections() === 0
      })
      for (const [client, { frames }] of clients.entries()) {
        const arrived = received[client] ?? []
        assert.equal(
          arrived.map(({ length }) => length),
          SIZES,
        )
        for (const [at, frame] of frames.entries())
          assert.ok(arrived[at]?.equals(frame), `frame ${at} of client ${client} is intact`)
      }
    })
  }
}

test.run()
