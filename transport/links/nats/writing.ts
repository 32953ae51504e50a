/**
 * Writes payloads to a NATS server without copying them. nats.js copies them into a buffer outside
 * of V8's heap. To free such buffers, V8 marks its whole heap several times a second.
 */
import type { NatsConnection } from 'nats'
import { giveBack } from '../../message-memory.ts'
import { protocolOf } from './private.ts'

const crlf = Buffer.from('\r\n')
/** Up to this size, a copy costs less than one more buffer to write. */
export const copiedBytesMax = 4_096

const lent = new WeakSet<Uint8Array>()

/** Call this before the payload is published, because publishing may write it at once. */
export function giveBackOnceWritten(payload: readonly Buffer[]): void {
  for (const bytes of payload) lent.add(bytes)
}

export function writeDirectly(connection: NatsConnection): void {
  const protocol = protocolOf(connection)
  const { flushPending } = protocol
  protocol.flushPending = () => {
    const { connected, infoReceived, outbound, transport } = protocol
    const socket = transport?.isClosed ? undefined : transport?.socket
    const isSmall = outbound.size() <= copiedBytesMax
    if (isSmall || !connected || !infoReceived || socket === undefined) {
      flushPending.call(protocol)
      return
    }
    const buffers = outbound.buffers.splice(0)
    outbound.reset()
    socket.cork()
    for (const bytes of withSmallJoined(buffers)) {
      socket.write(bytes, lent.has(bytes) ? () => giveBack(bytes) : undefined)
    }
    socket.uncork()
  }
}

/**
 * @param payload must not be written to afterwards
 * @throws if it is larger than the server accepts, or if the connection was closed
 */
export function publishAsIs(
  connection: NatsConnection,
  subject: string,
  payload: readonly Buffer[],
  reply: string | undefined,
): void {
  const bytes = payload.reduce((sum, { length }) => sum + length, 0)
  const bytesMax = connection.info?.max_payload ?? bytes
  if (connection.isClosed()) throw new Error('the connection was closed')
  if (bytes > bytesMax)
    throw new Error(`the message has ${bytes} bytes, but the server accepts at most ${bytesMax}`)
  const replyTo = reply === undefined ? '' : `${reply} `
  protocolOf(connection).sendCommand(
    `PUB ${subject} ${replyTo}${bytes}\r\n`,
    ...payload.filter(({ length }) => length > 0),
    crlf,
  )
}

function* withSmallJoined(buffers: readonly Uint8Array[]): Generator<Uint8Array> {
  let small: Uint8Array[] = []
  for (const bytes of buffers) {
    if (bytes.length <= copiedBytesMax) {
      small.push(bytes)
      continue
    }
    if (small.length > 0) yield Buffer.concat(small)
    small = []
    yield bytes
  }
  if (small.length > 0) yield Buffer.concat(small)
}
