/** The sockets by which a client, or a node, connects to a listener. */
import { connect, type OnReadOpts, type Socket } from 'node:net'
import { writeAtOnce } from './handle.ts'
import { ipv4First } from './ip.ts'
import type { Address } from './socket.ts'

export type ClientSocket = {
  write(chunks: Buffer[]): void
  /** A busy socket keeps the process alive, an idle one does not. */
  setBusy(isBusy: boolean): void
  /** @param how - with 'reset', the operating system drops the bytes that it has not sent yet */
  destroy(how?: 'reset'): void
}

/** Nothing follows `closed`. */
export type ClientSocketEvents = {
  bytes(chunk: Buffer): void
  /** A socket may read into this memory instead of calling `bytes`, which saves a copy. */
  into?: { buffer(): Uint8Array; callback: OnReadOpts['callback'] } | undefined
  /** @param why - absent if the peer has closed the connection */
  closed(why?: Error): void
}

/** Connects. Bytes that are written earlier wait for the connection. */
export type Dial = (address: Address, events: ClientSocketEvents) => ClientSocket

const JOIN_BELOW = 4 * 1024

/** @param plain - the TCP socket below `socket`, if that one has TLS */
export function clientSocket(socket: Socket, events: ClientSocketEvents, plain = socket) {
  let why: Error | undefined
  plain.setNoDelay(true)
  socket.on('data', (chunk: Buffer) => events.bytes(chunk))
  socket.on('error', (error) => {
    why = error
  })
  socket.on('close', () => events.closed(why))
  return {
    write(chunks) {
      const bytes = chunks.reduce((sum, { length }) => sum + length, 0)
      if (bytes <= JOIN_BELOW && !socket.connecting) {
        const whole = Buffer.concat(chunks, bytes)
        const taken = writeAtOnce(socket, whole, bytes)
        if (taken < bytes) socket.write(whole.subarray(taken))
        return
      }
      socket.cork()
      for (const chunk of chunks) socket.write(chunk)
      socket.uncork()
    },
    setBusy: (isBusy) => void (isBusy ? socket.ref() : socket.unref()),
    destroy(how) {
      const isConnected = !plain.connecting && plain.writable && !('encrypted' in plain)
      if (how === 'reset' && isConnected) plain.resetAndDestroy()
      socket.destroy()
    },
  } satisfies ClientSocket
}

/** @param open - begins to connect, with or without TLS */
export const dialBy =
  (open: (address: Address) => Socket): Dial =>
  (address, events) =>
    clientSocket(open(address), events)

export const dialTcp: Dial = ({ host, port }, events) =>
  clientSocket(connect({ host, port, lookup: ipv4First, onread: events.into }), events)
