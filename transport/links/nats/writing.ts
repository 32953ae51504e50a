/**
 * Writes payloads to a NATS server without copying them. nats.js copies them into a buffer outside
 * of V8's heap. To free such buffers, V8 marks its whole heap several times a second. If nats.js lacks
 * the private parts, payloads are copied and go through its public `publish`.
 */
import type { NatsConnection } from 'nats'
import { giveBack } from '../../message-memory.ts'
import { type Protocol, protocolOf } from './private.ts'

const crlf = Buffer.from('\r\n')
/** Up to this size, a copy costs less than one more buffer to write. */
export const COPIED_BYTES_MAX = 4_096

const lent = new WeakSet<Uint8Array>()

/** The connections that `writeDirectly` has changed. */
const direct = new WeakMap<NatsConnection, Protocol>()

export function writeDirectly(connection: NatsConnection): void {
  const protocol = protocolOf(connection)
  if (protocol === undefined) return
  direct.set(connection, protocol)
  const { flushPending } = protocol
  protocol.flushPending = () => {
    const { connected, infoReceived, outbound, transport } = protocol
    const socket = transport?.isClosed ? undefined : transport?.socket
    const isSmall = outbound.size() <= COPIED_BYTES_MAX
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
 * @param isLent the memory of the payload is given back once it has been written or copied
 * @throws if it is larger than the server accepts, or if the connection was closed
 */
export function publish(
  connection: NatsConnection,
  subject: string,
  payload: readonly Buffer[],
  reply: string | undefined,
  isLent: boolean,
): void {
  const protocol = direct.get(connection)
  if (protocol === undefined) {
    const copy = Buffer.concat(payload)
    if (isLent) for (const bytes of payload) giveBack(bytes)
    connection.publish(subject, copy, reply === undefined ? {} : { reply })
    return
  }
  const bytes = payload.reduce((sum, { length }) => sum + length, 0)
  const bytesMax = connection.info?.max_payload ?? bytes
  if (connection.isClosed()) throw new Error('the connection was closed')
  if (bytes > bytesMax)
    throw new Error(`the message has ${bytes} bytes, but the server accepts at most ${bytesMax}`)
  const replyTo = reply === undefined ? '' : `${reply} `
  // Mark it first, because the command may be written at once.
  if (isLent) for (const chunk of payload) lent.add(chunk)
  protocol.sendCommand(
    `PUB ${subject} ${replyTo}${bytes}\r\n`,
    ...payload.filter(({ length }) => length > 0),
    crlf,
  )
}

function* withSmallJoined(buffers: readonly Uint8Array[]): Generator<Uint8Array> {
  let small: Uint8Array[] = []
  for (const bytes of buffers) {
    if (bytes.length <= COPIED_BYTES_MAX) {
      small.push(bytes)
      continue
    }
    if (small.length > 0) yield Buffer.concat(small)
    small = []
    yield bytes
  }
  if (small.length > 0) yield Buffer.concat(small)
}
