/** A connection host behind a real listener, with handlers that tests control, and a raw client. */

import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { handleSaslAuthenticate, handleSaslHandshake } from '../../../../actors/apis/17-36-sasl.ts'
import { apiVersions } from '../../../../actors/apis/18-api-versions.ts'
import { hostConnections } from '../../../../actors/connection/connection.ts'
import { createUnreadResponses } from '../../../../actors/connection/unread-responses.ts'
import type { Clock } from '../../../../actors/ports/clock.ts'
import { type HandlerTable, handlerTable } from '../../../../actors/requests/dispatch.ts'
import { type Caller, type Handler, handler } from '../../../../actors/requests/handler.ts'
import { systemClock } from '../../../../runtime/system/clock.ts'
import { LinkError } from '../../../../transport/links/link.ts'
import { Produce } from '../../../../transport/messages/00-produce.ts'
import { FindCoordinator } from '../../../../transport/messages/10-find-coordinator.ts'
import { Heartbeat } from '../../../../transport/messages/12-heartbeat.ts'
import {
  type Api,
  encodeRequest,
  framed,
  type Request,
} from '../../../../transport/protocol/api.ts'
import { reject } from '../../../../transport/protocol/errors.ts'
import { frameReader } from '../../../../transport/tcp/frames.ts'
import { type ListenerLimits, tcpListener } from '../../../../transport/tcp/listener.ts'
import type { ReceiveBudget } from '../../../../transport/tcp/receiving.ts'
import { type TlsSettings, tlsHandshakes } from '../../../../transport/tcp/tls.ts'
import { type LogLine, loggedTo } from '../../../support/logger.ts'

export const clock: Clock = systemClock

/**
 * The test controls the handlers: Heartbeat answers when the test releases it, FindCoordinator at
 * once.
 */
export type World = {
  callers: Caller[]
  begun: string[]
  /** Each call answers one held Heartbeat or Produce request, the oldest first. */
  held: (() => void)[]
  heartbeat: () => void
}

type Host = World & {
  supportedFeatures(): { name: string; minVersion: number; maxVersion: number }[]
  finalizedFeatures(): {
    epoch: number
    features: { name: string; minVersionLevel: number; maxVersionLevel: number }[]
  }
}

const hold = <T>(host: World, value: T): Promise<T> =>
  new Promise((resolve) => host.held.push(() => resolve(value)))

const find = handler(
  FindCoordinator,
  { versions: [0, 6], needs: {} },
  ({ key }, caller, host: Host) => {
    host.begun.push(`find ${key}`)
    host.callers.push(caller)
    if (key === 'refused') reject('GROUP_AUTHORIZATION_FAILED', 'not this group')
    if (key === 'stopping') throw new LinkError('closed', 'this link was closed')
    if (key === 'surprise') throw new Error('a bug')
    return found(0, key === 'big' ? 'x'.repeat(30_000) : key)
  },
  (_, error) => found(error === 'UNKNOWN_SERVER_ERROR' ? -1 : 30, error),
)

const found = (errorCode: number, errorMessage: string) => ({
  throttleTimeMs: 0,
  errorCode,
  errorMessage,
  nodeId: 1,
  host: 'localhost',
  port: 9092,
  coordinators: [],
})

const heartbeat = handler(
  Heartbeat,
  { versions: [0, 4], needs: {} },
  ({ groupId }, _, host: Host) => {
    host.begun.push(`heartbeat ${groupId}`)
    host.heartbeat()
    return hold(host, { throttleTimeMs: 0, errorCode: 0 })
  },
  () => ({ throttleTimeMs: 0, errorCode: -1 }),
)

const produce = handler(
  Produce,
  { versions: [3, 13], needs: {} },
  ({ acks, timeoutMs }, _, host: Host) => {
    host.begun.push(`produce ${timeoutMs}`)
    return acks === 0
      ? undefined
      : hold(host, { responses: [], throttleTimeMs: 0, nodeEndpoints: [] })
  },
  () => ({ responses: [], throttleTimeMs: 0, nodeEndpoints: [] }),
)

type Door = Pick<Parameters<typeof hostConnections>[0], 'sasl' | 'intercept' | 'order'> & {
  /** The clock of the connections, if it is not the system's. */
  clock?: Clock
  tls?: TlsSettings
  receiving?: ReceiveBudget
}

export async function serve(
  changed: Partial<ListenerLimits> = {},
  { tls, receiving, ...door }: Door = {},
) {
  const lines: LogLine[] = []
  const halts: unknown[] = []
  const log = loggedTo(lines)
  const host: Host = {
    callers: [],
    begun: [],
    held: [],
    heartbeat: () => {},
    supportedFeatures: () => [
      { name: 'kraft.version', minVersion: 0, maxVersion: 1 },
      { name: 'metadata.version', minVersion: 7, maxVersion: 30 },
    ],
    finalizedFeatures: () => ({
      epoch: 5,
      features: [
        { name: 'metadata.version', minVersionLevel: 30, maxVersionLevel: 30 },
        { name: 'group.version', minVersionLevel: 0, maxVersionLevel: 0 },
      ],
    }),
  }
  const table: HandlerTable<Host> = handlerTable<Host>([
    find,
    heartbeat,
    produce,
    ...(door.sasl ? [handleSaslHandshake, handleSaslAuthenticate] : []),
    apiVersions(
      (): Iterable<Handler<Host>> => table.values(),
      ({ clusterId, nodeId }) => clusterId !== 'mine' || nodeId !== 1,
    ),
  ])
  const listenerName = 'PLAINTEXT'
  const halt = (why: unknown) => halts.push(why)
  const unread = createUnreadResponses({ clock, log, bytesMax: () => 100 * 1024 * 1024 })
  const connections = hostConnections({
    table,
    host,
    listenerName,
    clock,
    log,
    halt,
    unread,
    ...door,
  })
  const limits = {
    requestBytesMax: 1024 * 1024,
    connectionsMax: 100,
    connectionsPerIpMax: () => 100,
    idleMs: 600_000,
    ...changed,
  }
  const handshakes =
    tls &&
    tlsHandshakes(tls, (address, why, level) => log[level]({ address, why }, 'no TLS handshake'))
  const listener = tcpListener(
    { host: '127.0.0.1', port: 0, clock, log, limits: () => limits, handshakes, receiving },
    connections.accept,
  )
  const { port } = await listener.listen()
  const clients: Client[] = []
  return {
    host,
    lines,
    halts,
    connections,
    handshakes,
    listener,
    limits,
    port,
    async client(dial?: () => Socket): Promise<Client> {
      const made = await client(port, dial)
      clients.push(made)
      return made
    },
    async close() {
      for (const { socket } of clients) socket.destroy()
      await listener.close()
    },
  }
}

export type Client = Awaited<ReturnType<typeof client>>

/** Sends raw bytes or requests, and returns response frames in the order of arrival. */
export async function client(
  port: number,
  dial = (): Socket => connect({ port, host: '127.0.0.1', noDelay: true }),
) {
  const socket = dial()
  if (socket.connecting) await once(socket, 'connect')
  const reader = frameReader(100 * 1024 * 1024)
  const frames: Buffer[] = []
  const waiting: ((frame: Buffer | 'closed') => void)[] = []
  let closed = false
  socket.on('error', () => {})
  socket.on('data', (chunk: Buffer) => {
    reader.push(chunk)
    for (let frame = reader.next(); frame !== undefined; frame = reader.next()) {
      const next = waiting.shift()
      if (next === undefined) frames.push(frame)
      else next(frame)
    }
  })
  socket.on('close', () => {
    closed = true
    for (const next of waiting.splice(0)) next('closed')
  })
  return {
    socket,
    raw: (bytes: Buffer) => socket.write(bytes),
    ask<A extends Api>(api: A, version: number, correlationId: number, request: Request<A>) {
      const header = { correlationId, clientId: 'a test' }
      socket.write(Buffer.concat(framed(encodeRequest(api, version, header, request))))
    },
    /** The next response, or `closed` if there will be none. */
    next: (): Promise<Buffer | 'closed'> => {
      const frame = frames.shift()
      if (frame !== undefined) return Promise.resolve(frame)
      if (closed) return Promise.resolve('closed')
      return new Promise((resolve) => waiting.push(resolve))
    },
  }
}

export const correlationOf = (frame: Buffer | 'closed'): number | 'closed' =>
  frame === 'closed' ? frame : frame.readInt32BE(0)
