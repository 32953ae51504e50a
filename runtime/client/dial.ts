/** The sockets of the client: TCP in a real process. */
import { connect, type Socket } from 'node:net'
import type { Address } from '../../transport/tcp/socket.ts'

export type ClientSocket = {
  write(chunks: Buffer[]): void
  /** A busy socket keeps the process alive, an idle one does not. */
  setBusy(isBusy: boolean): void
  destroy(): void
}

/** Nothing follows `closed`. */
export type ClientSocketEvents = {
  bytes(chunk: Buffer): void
  /** @param why absent if the peer has closed the connection */
  closed(why?: Error): void
}

/** Connects. Bytes that are written earlier wait for the connection. */
export type Dial = (address: Address, events: ClientSocketEvents) => ClientSocket

/** @param open begins to connect, with or without TLS */
export const dialBy =
  (open: (address: Address) => Socket): Dial =>
  (address, events) => {
    const socket = open(address).setNoDelay(true)
    let why: Error | undefined
    socket.on('data', (chunk) => events.bytes(chunk))
    socket.on('error', (error) => {
      why = error
    })
    socket.on('close', () => events.closed(why))
    return {
      write(chunks) {
        socket.cork()
        for (const chunk of chunks) socket.write(chunk)
        socket.uncork()
      },
      setBusy: (isBusy) => void (isBusy ? socket.ref() : socket.unref()),
      destroy: () => void socket.destroy(),
    }
  }

export const dialTcp: Dial = dialBy(({ host, port }) => connect({ host, port }))

/** Fails as a connection to a broker that does not run, without trying: another program may have its port. */
export const dialNobody: Dial = (_, events) => {
  const why = Object.assign(new Error('the broker does not run'), { code: 'ECONNREFUSED' })
  void Promise.resolve().then(() => events.closed(why))
  return { write() {}, setBusy() {}, destroy() {} }
}

const loopbacks = new Map([
  ['', '127.0.0.1'],
  ['0.0.0.0', '127.0.0.1'],
  ['::', '::1'],
])

/** A socket of this machine that listens on all interfaces is reached on the loopback address. */
export const reachable = ({ host, port }: Address): Address => ({
  host: loopbacks.get(host) ?? host,
  port,
})
