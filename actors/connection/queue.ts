/**
 * The request queue of one connection: which request may start, when responses are sent, and when the
 * channel is muted.
 *
 * As in Kafka, the requests of a connection are handled one after the other, and the responses are sent
 * in the same order (W3). Produce is the exception: once its batches are appended, the next Produce may
 * start while the first waits for replication. `overload/service-order.ts` decides between connections.
 */
import { releaseBuffer } from '../../transport/buffer-pool.ts'
import { framed, type PeekedHeader } from '../../transport/protocol/api.ts'
import { LARGE_BYTES, type LargeFrame, type Socket } from '../../transport/tcp/socket.ts'
import type { CostAccount, ServiceOrder } from '../overload/service-order.ts'
import type { RequestTurn } from '../requests/budget.ts'
import type { createDisconnectSignal } from '../requests/disconnect.ts'
import type { SaslState } from '../security/sasl-authenticator.ts'
import type { RequestTiming } from './drain.ts'
import { type ConnectionChart, isAuthenticating, isConnected, isDraining } from './state.ts'
import type { ThrottledChannel } from './throttle.ts'
import type { UnreadResponses } from './unread-responses.ts'

/**
 * Limits for one connection. A single request or response above them is still accepted, so that it
 * makes progress.
 */
const bounds = {
  requests: 256,
  requestBytes: 16 * 1024 * 1024,
  responseBytes: 4 * 1024 * 1024,
} as const

export const PRODUCE_KEY = 0
const FETCH_KEY = 1
const SHARE_FETCH_KEY = 78
export const isFetchKey = (key: number): boolean => key === FETCH_KEY || key === SHARE_FETCH_KEY

export type QueuedRequest = { header: PeekedHeader; frame: Buffer; receivedAt: number }

/** A request that is being handled, or whose response waits for earlier responses. */
export type InFlightRequest = RequestTurn & {
  key: number
  bytes: number
  /** The frame of a Produce, until its records are in their logs. */
  borrowedFrame: Buffer | undefined
  response: Buffer[] | undefined
  isDone: boolean
  /** When its handler returned without the response, in monotonic ms. */
  waitedFrom: number | undefined
}

/** One client connection (Kafka's KafkaChannel). A request moves from `waiting` to `open` when it starts. */
export type ClientConnection = ConnectionChart &
  ThrottledChannel & {
    socket: Socket
    /** Requests that have started, in the order of their arrival. Only Produce requests overlap. */
    open: InFlightRequest[]
    /** Requests that have not started yet. They all arrived after those in `open`. */
    waiting: QueuedRequest[]
    /** The size of all requests in `open` and `waiting`. */
    requestBytes: number
    /** The part of `requestBytes` that belongs to Produce requests in `open`. */
    writeBytes: number
    readonly order: ServiceOrder
    readonly account: CostAccount
    /** A node has sent a request over this connection, so its fetches are replication. */
    isOfNode: boolean
    /** The `acks` of the last Produce that has started. */
    lastAcks: number | undefined
    /** The socket has already read the next request. */
    hasNextFrame: boolean
    /** The large request that has begun to arrive. */
    arriving: LargeFrame | undefined
    /** Whether the write budget allows reading a large Produce. Reset when that request starts. */
    admission: 'none' | 'asked' | 'given'
    readonly timing: RequestTiming
    readonly disconnectSignal: ReturnType<typeof createDisconnectSignal>
    readonly disconnect: (why?: string) => void
    /** The client's principal on a listener without SASL. */
    readonly principal: string
    readonly sasl: SaslState | undefined
    /** Sends the delayed response to a failed authentication. */
    sendRejection(): void
    software: { name: string; version: string } | undefined
  }

/** Sends all responses that are ready, up to the first request that is not done. */
export function sendReadyResponses(
  unread: UnreadResponses,
  connection: ClientConnection,
  done: InFlightRequest,
): void {
  done.isDone = true
  for (let next = shiftDone(connection); next !== undefined; next = shiftDone(connection)) {
    const { key, bytes, response } = next
    connection.requestBytes -= bytes
    if (key === PRODUCE_KEY) countWrite(connection, -bytes)
    releaseFrame(next)
    if (response !== undefined) send(unread, connection, framed(response), isFetchKey(key))
  }
  if (connection.open.length === 0 && isDraining(connection))
    connection.actor.send({ type: 'settled' })
}

export function countWrite(connection: ClientConnection, bytes: number): void {
  connection.writeBytes += bytes
  connection.order.writeBudget.countInFlight(bytes)
}

/** Returns the frame to the buffer pool. After that, only the lengths of the decoded records are valid. */
export function releaseFrame(open: InFlightRequest): void {
  if (open.borrowedFrame !== undefined) releaseBuffer(open.borrowedFrame)
  open.borrowedFrame = undefined
}

/** @param isLent - return the memory once the operating system has taken all bytes (S12) */
function send(
  unread: UnreadResponses,
  connection: ClientConnection,
  chunks: Buffer[],
  isLent: boolean,
): void {
  unread.wrote(chunks.reduce((sum, { length }) => sum + length, 0))
  connection.socket.write(chunks, isLent ? () => chunks.forEach(releaseBuffer) : undefined)
}

/** Closes the connection with one log line. */
export function closeConnection(
  connection: ClientConnection,
  type: 'malformed' | 'failed',
  why: string,
): void {
  if (isConnected(connection)) connection.actor.send({ type, why })
}

/** Closes the connection without a log line. */
export function dropConnection(connection: ClientConnection): void {
  connection.socket.destroy()
  if (isConnected(connection)) connection.actor.send({ type: 'disconnected' })
}

export const queuedKeysOf = (connection: ClientConnection) => (): number[] =>
  [...connection.waiting.map(({ header }) => header), connection.arriving].flatMap(
    (each) => each?.apiKey ?? [],
  )

/** Whether the last open request blocks the later ones. */
function isBlocked({ open }: ClientConnection): boolean {
  const last = open.at(-1)
  return last !== undefined && (last.isBlocking || last.isSliced === true)
}

/** Whether the connection's own state lets a request of this API start. */
export const mayStart = (connection: ClientConnection, apiKey: number): boolean =>
  isConnected(connection) &&
  acceptsResponses(connection) &&
  mayBegin(connection, apiKey) &&
  !isBlocked(connection)

/** A Produce may start while earlier ones wait for replication. Other requests never overlap. */
function mayBegin(connection: ClientConnection, apiKey: number): boolean {
  const first = connection.open[0]
  if (first === undefined) return true
  return apiKey === PRODUCE_KEY && first.key === PRODUCE_KEY && mayOverlap(connection)
}

/**
 * A producer that sends little is not the reason why followers lag, so it is not slowed. An admitted request
 * always starts, or its records would stay in memory.
 */
const mayOverlap = ({ writeBytes, admission, order }: ClientConnection): boolean =>
  writeBytes < LARGE_BYTES || admission === 'given' || order.writeBudget.mayOverlapWrites()

/** Removes the oldest request if it is done. */
const shiftDone = ({ open }: ClientConnection): InFlightRequest | undefined =>
  open[0]?.isDone ? open.shift() : undefined

/** Accept requests only while unsent responses are below the limit, and no quota throttles. */
const acceptsResponses = ({ socket, throttles }: ClientConnection): boolean =>
  throttles === 0 && socket.pendingBytes() < bounds.responseBytes

/**
 * Whether a request waits only so that other connections go first. The socket is not read meanwhile, for two
 * reasons. It slows a producer down. And the client may have closed the connection already, for example after
 * a write with acks=0; reading that close would drop the request, which is harmless only for a Fetch.
 *
 * Requests that the socket has already read are queued first, or the connection would get only one request
 * in each turn of the event loop.
 */
const isYielding = (connection: ClientConnection): boolean =>
  !connection.hasNextFrame &&
  connection.waiting.some(({ header }) => header.apiKey !== FETCH_KEY) &&
  !isAuthenticating(connection) &&
  (connection.account.waits > 0 ||
    connection.open.at(-1)?.isSliced === true ||
    !mayOverlap(connection))

/** As in Kafka, a large request is not read from the socket until it can start. */
function isLargeTooEarly(connection: ClientConnection): boolean {
  const { arriving, waiting, admission } = connection
  if (arriving === undefined || isAuthenticating(connection)) return false
  if (waiting.length > 0) return true
  return arriving.apiKey === PRODUCE_KEY
    ? admission !== 'given'
    : !mayBegin(connection, arriving.apiKey)
}

/** A large Produce is arriving, and only the write budget keeps it from starting. */
export const needsAdmission = (connection: ClientConnection): boolean =>
  connection.arriving?.apiKey === PRODUCE_KEY &&
  connection.admission === 'none' &&
  connection.waiting.length === 0 &&
  !isAuthenticating(connection) &&
  mayStart(connection, PRODUCE_KEY)

export const isCongested = (connection: ClientConnection): boolean =>
  connection.open.length + connection.waiting.length >= bounds.requests ||
  connection.requestBytes >= bounds.requestBytes ||
  !acceptsResponses(connection) ||
  isYielding(connection) ||
  isLargeTooEarly(connection)
