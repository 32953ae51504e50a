/**
 * Reads the bytes of a NATS server into their final memory. With nats.js, Node creates a buffer of
 * 64 KiB for each read, even if little arrives. nats.js also collects large messages in buffers
 * that double in size, and passes everything through an async iterator.
 *
 * Any byte shows that the connection is alive. nats.js counts only PONGs, which come after
 * everything else that the server has to send. On a slow line, this can take longer than nats.js
 * waits.
 *
 * nats.js reads the socket itself if there is TLS, or if Node cannot move the socket's handle. Its
 * parser then still gets complete messages. If nats.js lacks the private parts, it does all the work.
 */
import type { Socket } from 'node:net'
import type { NatsConnection } from 'nats'
import { readingInto } from '../../tcp/reading-into.ts'
import { type MessageReader, messageReader } from './messages.ts'
import { BETWEEN_MESSAGES, type Protocol, protocolOf } from './private.ts'

/** @param connection a new one, without subscriptions */
export function readDirectly(connection: NatsConnection): void {
  const protocol = protocolOf(connection)
  if (protocol === undefined) return
  const { parser, transport } = protocol
  if (parser.state !== BETWEEN_MESSAGES || transport?.socket === undefined) return
  const reader = passWholeMessages(protocol)
  if (!canTakeOver(transport.socket)) return
  const socket = takeOver(transport.socket, reader)
  if (socket === undefined) return
  // The old socket closes in a later turn, which nats.js must not take for the end of the connection.
  transport.socket.removeAllListeners()
  transport.socket = socket
  transport.setupHandlers()
}

/** From now on, the parser gets complete messages only. */
function passWholeMessages({ parser, heartbeats }: Protocol): MessageReader {
  const { room, filled, push } = messageReader(parser.parse.bind(parser))
  const noteAlive = () => {
    if (heartbeats.pendings.length > 0) heartbeats._reset()
  }
  parser.parse = (bytes) => {
    noteAlive()
    push(bytes)
  }
  return {
    room,
    filled(into, bytes) {
      noteAlive()
      filled(into, bytes)
    },
    push: parser.parse,
  }
}

/** Node has no bytes of this socket in its buffers, and there is no TLS. */
const canTakeOver = (socket: Socket): boolean =>
  !('encrypted' in socket) &&
  !socket.destroyed &&
  socket.readableLength === 0 &&
  socket.writableLength === 0

function takeOver(given: Socket, reader: MessageReader): Socket | undefined {
  const socket = readingInto(given, {
    buffer: reader.room,
    callback(bytes, room) {
      try {
        reader.filled(room, bytes)
      } catch (error) {
        socket?.destroy(error as Error)
      }
      return true
    },
  })
  return socket
}
