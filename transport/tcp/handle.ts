/**
 * The private parts of Node's sockets that Samsa uses. Any release of Node may drop them, so each is
 * optional, and Samsa works without it.
 */
import type { Socket } from 'node:net'

export type Handle = {
  fd?: number
  writeQueueSize?: number
  useUserBuffer?(buffer: Uint8Array): void
}

type PrivateParts = {
  _handle?: Handle | null
  /** `writelen` is the size of the current write. */
  _writableState?: { writelen?: number }
}

export const handleOf = (socket: Socket): Handle | undefined =>
  (socket as PrivateParts)._handle ?? undefined

/** @returns -1 on Windows, and for a closed socket */
export const fileDescriptorOf = (socket: Socket): number => handleOf(socket)?.fd ?? -1

/**
 * The bytes that were written to a socket, but not taken by the operating system yet. Node counts a
 * write until all of it was taken, and one write may be a large answer. A client that reads it
 * slowly would seem to read nothing.
 */
export function unsentBytes(socket: Socket): number {
  const current = (socket as PrivateParts)._writableState?.writelen
  const restOfCurrent = handleOf(socket)?.writeQueueSize
  if (current === undefined || restOfCurrent === undefined) return socket.writableLength
  return socket.writableLength - current + restOfCurrent
}
