/**
 * Hosts the connections of one listener, each as a chart. The chart gets events only for limits and
 * for the end of the connection, not for each request.
 */

import { connection } from '../../machines/connection.ts'
import type { Accept, SocketEvents } from '../../transport/tcp/socket.ts'
import { invariant } from '../../util/invariant.ts'
import { warnLimited } from '../../util/warnings.ts'
import { hostChart } from '../hosting/host-chart.ts'
import type { Transitions } from '../hosting/transitions.ts'
import { createServiceOrder, newAccount } from '../overload/service-order.ts'
import { createDisconnectSignal } from '../requests/disconnect.ts'
import { ANONYMOUS } from '../requests/node-caller.ts'
import { endIfRevoked } from '../security/sasl-authenticator.ts'
import type { RequestPorts } from './calls.ts'
import { isRequestExpected, newRequestTiming } from './drain.ts'
import {
  type ClientConnection,
  closeConnection,
  countWrite,
  dropConnection,
  isFetchKey,
} from './queue.ts'
import { serveRequests } from './requests.ts'
import { isAuthenticating, isConnected, isDraining } from './state.ts'
import { hasPendingWrites } from './writes-without-acks.ts'

export type ConnectionsPorts<Host> = RequestPorts<Host> & { transitions?: Transitions | undefined }

/** Requests that wait for their handler, and responses that wait for earlier responses. */
export type QueueSizes = { requests: number; responses: number }

const POLL_MS = 10

/** Starts no new requests, responds to the open ones, and then closes the connection. */
function drain(connection: ClientConnection): void {
  connection.waiting = []
  connection.actor.send({ type: 'drain' })
  if (connection.open.length === 0 && isDraining(connection))
    connection.actor.send({ type: 'settled' })
}

export function hostConnections<Host>(of: ConnectionsPorts<Host>) {
  const { listenerName, clock, log, unread, sasl, order = createServiceOrder(clock) } = of
  const { receive, proceed, writesWithoutAcks } = serveRequests(of)
  const connections = new Map<string, ClientConnection>()

  const find = (connectionId: string): ClientConnection | undefined => connections.get(connectionId)
  const charts = hostChart(of, connection, {
    actions: {
      pauseReading: ({ context }) => find(context.connectionId)?.socket.pause(),
      resumeReading: ({ context }) => find(context.connectionId)?.socket.resume(),
      endSocket: ({ context }) => find(context.connectionId)?.socket.end(),
      destroySocket: ({ context }) => find(context.connectionId)?.socket.destroy(),
      dropOpenRequests: ({ context }) => forget(context.connectionId),
      logAbuse: ({ context: { connectionId } }, { why }) =>
        warnLimited(
          of,
          { connectionId, listenerName, why },
          'connection closed: malformed request',
        ),
      logFailure: ({ context: { connectionId } }, { why }) =>
        warnLimited(
          of,
          { connectionId, listenerName, why },
          'connection closed: no response can be given',
        ),
      logRejection: ({ context: { connectionId } }, { why }) =>
        warnLimited(of, { connectionId, listenerName, why }, 'authentication failed'),
      logExpiry: ({ context: { connectionId } }) =>
        log.info({ connectionId, listenerName }, 'connection closed: its session has expired'),
      sendRejection: ({ context }) => find(context.connectionId)?.sendRejection(),
      unexpected: ({ event }) => invariant(false, 'X1: a connection knows its events', event),
    },
  })

  const accept: Accept = (socket) => {
    const input = {
      connectionId: socket.id,
      ...(sasl && { authentication: { failureDelayMs: sasl.failureDelayMs() } }),
    }
    const actor = charts.create({ id: socket.id, entity: { connectionId: socket.id }, input })
    const connection: ClientConnection = {
      socket,
      actor,
      open: [],
      waiting: [],
      requestBytes: 0,
      throttles: 0,
      writeBytes: 0,
      order,
      account: newAccount(),
      isOfNode: false,
      lastAcks: undefined,
      hasNextFrame: false,
      arriving: undefined,
      admission: 'none',
      timing: newRequestTiming(clock.monotonic()),
      disconnectSignal: createDisconnectSignal(),
      disconnect: (why) =>
        why === undefined ? dropConnection(connection) : closeConnection(connection, 'failed', why),
      software: undefined,
      principal: socket.certifiedName === undefined ? ANONYMOUS : `User:${socket.certifiedName}`,
      sasl: sasl && { mechanisms: sasl.mechanisms, clock },
      sendRejection() {},
    }
    connections.set(socket.id, connection)
    unread.opened(socket)
    actor.start()
    return eventsOf(connection)
  }

  const eventsOf = (connection: ClientConnection): SocketEvents => ({
    frame(frame, hasNext = false) {
      connection.hasNextFrame = hasNext
      receive(connection, frame)
    },
    drained() {
      unread.drained(connection.socket)
      proceed(connection)
    },
    receivingLarge(frame) {
      connection.arriving = frame
      proceed(connection)
    },
    malformed: (why) => closeConnection(connection, 'malformed', why),
    frameBytesMax: () => (isAuthenticating(connection) ? sasl?.frameBytesMax() : undefined),
    closed() {
      if (isConnected(connection)) connection.actor.send({ type: 'disconnected' })
    },
  })

  /** Drops all requests and responses that still wait. */
  function forget(connectionId: string): void {
    const connection = find(connectionId)
    if (connection === undefined) return
    connections.delete(connectionId)
    unread.closed(connection.socket)
    connection.waiting = []
    connection.open = []
    countWrite(connection, -connection.writeBytes)
    connection.disconnectSignal.over()
  }

  return {
    accept,
    /** Keeps serving while another request of some client is expected, at most for `ms`. */
    drainClients(ms: number): Promise<void> {
      const since = clock.monotonic()
      return new Promise((resolve) => {
        const poll = (): void => {
          const window = { since, ms, now: clock.monotonic() }
          if (![...connections.values()].some(({ timing }) => isRequestExpected(timing, window)))
            resolve()
          else clock.setTimeout(poll, POLL_MS)
        }
        poll()
      })
    },
    drain(): void {
      for (const connection of [...connections.values()]) drain(connection)
    },
    /** Closes the connections whose user or delegation token no longer exists (W8). */
    endRevokedSessions(): void {
      if (sasl === undefined) return
      for (const connection of connections.values()) {
        if (connection.sasl === undefined || !endIfRevoked(connection.sasl)) continue
        const { id: connectionId } = connection.socket
        log.info({ connectionId, listenerName }, 'connection closed: its credential was removed')
        // A waiting fetch would return later records. Other requests, such as the removal itself, get their responses.
        if (connection.open.some(({ key }) => isFetchKey(key))) dropConnection(connection)
        else drain(connection)
      }
    },
    /** Closes the connections of clients that wait for a response. */
    dropWaitingClients(): void {
      for (const connection of [...connections.values()])
        if (connection.open.length > 0 && !connection.isOfNode) dropConnection(connection)
    },
    hasPendingWritesWithoutAcks: (): boolean =>
      hasPendingWrites(writesWithoutAcks, connections.values()),
    count: (): number => connections.size,
    queued(): QueueSizes {
      const queued = { requests: 0, responses: 0 }
      for (const { waiting, open } of connections.values()) {
        queued.requests += waiting.length
        for (const { isDone } of open) if (isDone) queued.responses++
      }
      return queued
    },
  }
}
