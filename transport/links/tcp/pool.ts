/**
 * The connections to one listener of another node.
 *
 * A listener answers the requests of a connection in order, so a connection carries one request at a
 * time. Each api has its own limit of connections and its own queue: a long poll or a slow Envelope
 * never delays a vote or a heartbeat (N8). All apis share the idle connections.
 */
import type { Wire } from '../../client/wire.ts'
import type { KafkaError } from '../../protocol/errors.ts'
import type { Address } from '../../tcp/socket.ts'
import type { Timer } from '../../timers.ts'
import { LinkError } from '../link.ts'
import { type Connection, type ConnectionPorts, openConnection } from './connection.ts'
import { createHealth, type HealthPorts } from './health.ts'

export const CONNECTIONS_OF_API_MAX = 16
const WAITING_OF_API_MAX = 10_000

type Waiter = { resolve(connection: Connection): void; reject(why: LinkError): void; timer: Timer }
type Queue = { busy: number; waiting: Set<Waiter> }

export type PoolPorts = ConnectionPorts & HealthPorts

export type Pool = ReturnType<typeof createPool>

const closed = () => new LinkError('closed', 'this link was closed')

export function createPool(address: Address, ports: PoolPorts) {
  const { clock } = ports
  const name = `${address.host}:${address.port}`
  const health = createHealth(name, ports)
  /** All connections, also those that are not ready yet. */
  const wires = new Set<Wire>()
  /** The one that was used last comes last, so that those which are not needed grow old. */
  let idle: { connection: Connection; since: number }[] = []
  const queues = new Map<string, Queue>()
  let opening = 0
  let isClosed = false

  const isConnected = (): boolean => wires.size > opening

  function open(): void {
    opening++
    let isReady = false
    const onEnd = () => void (isReady && wires.delete(wire))
    const timeoutMs = health.setupTimeoutMs()
    const { wire, ready } = openConnection(address, ports, { timeoutMs, onEnd })
    wires.add(wire)
    ready.then(
      (connection) => {
        opening--
        isReady = true
        if (!wire.isOpen()) return failed(wire, new LinkError('disconnected', `${name} hung up`))
        health.connected()
        offer(connection)
      },
      (why: LinkError) => {
        opening--
        failed(wire, why)
      },
    )
  }

  function failed(wire: Wire, why: LinkError): void {
    wires.delete(wire)
    if (isClosed) return
    health.failed(why)
    rejectWaiting(why)
  }

  function rejectWaiting(why: LinkError): void {
    for (const { waiting } of queues.values()) {
      for (const { timer, reject } of waiting) {
        clock.clearTimeout(timer)
        reject(why)
      }
      waiting.clear()
    }
  }

  /** Gives a free connection to the api that has the fewest. */
  function offer(connection: Connection): void {
    let next: Queue | undefined
    for (const queue of queues.values()) {
      if (queue.waiting.size > 0 && queue.busy < (next?.busy ?? CONNECTIONS_OF_API_MAX))
        next = queue
    }
    const [waiter] = next?.waiting ?? []
    if (next === undefined || waiter === undefined) {
      idle.push({ connection, since: clock.monotonic() })
      return
    }
    next.waiting.delete(waiter)
    next.busy++
    clock.clearTimeout(waiter.timer)
    waiter.resolve(connection)
    openMissing()
  }

  /** Opens only one connection until the listener has shown that it answers. */
  function openMissing(): void {
    let wanted = 0
    for (const { busy, waiting } of queues.values()) {
      wanted += Math.min(waiting.size, CONNECTIONS_OF_API_MAX - busy)
    }
    if (wanted === 0) return
    const failure = health.backingOff()
    if (failure !== undefined) rejectWaiting(failure)
    else while (opening < (isConnected() ? wanted : 1)) open()
  }

  /** A new connection costs as much as a new login on an old one, so sessions are not renewed. */
  function isUsable({ wire, usableUntil }: Connection): boolean {
    if (clock.monotonic() >= usableUntil) wire.close()
    return wire.isOpen()
  }

  function takeIdle(): Connection | undefined {
    for (let last = idle.pop(); last !== undefined; last = idle.pop()) {
      if (isUsable(last.connection)) return last.connection
    }
    return undefined
  }

  function wait(api: string, queue: Queue, timeoutMs: number): Promise<Connection> {
    return new Promise((resolve, reject) => {
      const overloaded = () =>
        new LinkError('overloaded', `too many ${api} requests wait for ${name}`)
      if (queue.waiting.size >= WAITING_OF_API_MAX) return reject(overloaded())
      const timer = clock.setTimeout(() => {
        queue.waiting.delete(waiter)
        if (queue.busy >= CONNECTIONS_OF_API_MAX) reject(overloaded())
        else reject(new LinkError('disconnected', `no connection to ${name} in ${timeoutMs} ms`))
      }, timeoutMs)
      const waiter = { resolve, reject, timer }
      queue.waiting.add(waiter)
      openMissing()
    })
  }

  function queueOf(api: string): Queue {
    const known = queues.get(api)
    if (known !== undefined) return known
    const queue: Queue = { busy: 0, waiting: new Set() }
    queues.set(api, queue)
    return queue
  }

  function closeIdle(ms: number): void {
    const before = clock.monotonic() - ms
    for (const { connection, since } of idle) if (since <= before) connection.wire.close()
    idle = idle.filter(({ connection }) => connection.wire.isOpen())
  }

  return {
    /** A connection for one request. The promise rejects with a LinkError, and nothing was sent then. */
    take(api: string, timeoutMs: number): Connection | Promise<Connection> {
      const queue = queueOf(api)
      const connection = queue.busy < CONNECTIONS_OF_API_MAX ? takeIdle() : undefined
      if (connection === undefined) return wait(api, queue, timeoutMs)
      queue.busy++
      return connection
    },
    giveBack(api: string, connection: Connection): void {
      queueOf(api).busy--
      if (isUsable(connection)) offer(connection)
      else openMissing()
    },
    answered(connection: Connection): void {
      connection.isProven = true
      health.answered()
    },
    /** A connection has ended while it carried a request. @returns the error for the caller */
    lost({ isProven }: Connection, { code, message }: KafkaError): LinkError {
      if (isClosed) return closed()
      // After a silence, the idle connections are probably dead, too. Each would cost a timeout.
      if (code === 'REQUEST_TIMED_OUT') closeIdle(0)
      // A listener with SASL answers ApiVersions, and closes the connection at the next request.
      else if (!isProven) {
        health.failed(new LinkError('disconnected', `${message}; ${ports.channel.advice.protocol}`))
      }
      return new LinkError('timeout', message)
    },
    warn: (text: string): void => void health.report('warn', `${name} ${text}`),
    isFailing: (): boolean => health.isFailing() && !isConnected(),
    /** Tries again to connect, without a request. */
    retry(): void {
      if (wires.size === 0 && health.backingOff() === undefined) open()
    },
    closeIdle,
    isEmpty: (): boolean => wires.size === 0,
    close(): void {
      isClosed = true
      rejectWaiting(closed())
      for (const wire of [...wires]) wire.close()
    },
  }
}
