/** Keeps the operating system from giving a port to another socket while nothing listens on it. */
import net from 'node:net'
import type { Address } from './socket.ts'

/**
 * Binds a socket without listening. Clients are still refused, and a listener that names the port still gets it.
 * Only Linux promises both. It also needs this most, because it chooses ports at random instead of in turn.
 *
 * @returns undefined if the port cannot be reserved, as on Bun, Deno and Node before 26.4
 */
export function reservePort({ host, port }: Address): { close(): void } | undefined {
  if (process.platform !== 'linux') return undefined
  try {
    return new net.BoundSocket({ host: net.isIP(host) === 0 ? '127.0.0.1' : host, port })
  } catch {
    return undefined
  }
}
