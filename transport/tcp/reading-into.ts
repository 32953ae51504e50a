/**
 * Makes a socket read into given memory, instead of a new Buffer of 64 KiB for each read.
 *
 * Node supports this (`onread`) only for sockets that are created with it, so this moves the handle to a
 * new socket. If Node lacks the private parts for that, the caller listens to 'data' events.
 */
import { type OnReadOpts, Socket } from 'node:net'
import { handleOf, type SocketHandle } from './handle.ts'

/**
 * @param given - a socket with empty buffers. If a new socket is returned, this one ends, but its 'close'
 *   event does not mean that the connection ended.
 * @returns undefined if this release of Node cannot move the handle. Read from `given` as usual then.
 */
export function readingInto(given: Socket, onread: OnReadOpts): Socket | undefined {
  const handle = handleOf(given)
  if (typeof handle?.useUserBuffer !== 'function') return undefined
  const socket = socketWith(handle, onread)
  if (socket === undefined) return undefined
  Object.assign(given, { _handle: null })
  given.destroy()
  return socket
}

function socketWith(handle: SocketHandle, onread: OnReadOpts): Socket | undefined {
  try {
    // The option's type is narrower than what Node takes.
    const options: object = { handle, onread }
    const socket = new Socket(options)
    return handleOf(socket) === handle ? socket : undefined
  } catch {
    return undefined // Node rejects the option
  }
}

type Reader = { buffer(): Uint8Array; callback: OnReadOpts['callback'] }

/**
 * The handle of a TLS socket cannot be moved, so this sets the fields that `onread` would have set.
 *
 * @returns undefined if it changed nothing, because bytes are buffered or this release of Node lacks the fields
 */
export function decryptInto(socket: Socket, { buffer, callback }: Reader): Socket | undefined {
  const handle = handleOf(socket)
  const [current, next, filled] = ['kBuffer', 'kBufferGen', 'kBufferCb'].map((name) =>
    Object.getOwnPropertySymbols(socket).find(({ description }) => description === name),
  )
  if (!current || !next || !filled || !handle?.useUserBuffer || socket.readableLength > 0)
    return undefined
  const first = buffer()
  Object.assign(socket, { [current]: first, [next]: buffer, [filled]: callback })
  handle.useUserBuffer(first)
  return socket.resume()
}
