/**
 * One lane of the link over NATS: a connection, its open requests, and messages in parts.
 *
 * While the connection is down, new requests fail at once. Open requests fail with 'timeout', because their
 * responses may be lost. Responses to other nodes are sent after the reconnect, because those nodes are
 * still waiting.
 */

import { InvariantError } from '../../../util/invariant.ts'
import type { LinkClock } from '../../../util/timers.ts'
import { releaseBuffer } from '../../buffer-pool.ts'
import { type DropCounts, type Endpoint, LinkError, type LinkHandler, senderKey } from '../link.ts'
import { type OpenOptions, openRequests } from '../open-requests.ts'
import type { ConnectLane, LaneConnection, NatsMessage } from './connection.ts'
import type { AgeResponse } from './duplicate-id.ts'
import {
  type MessageKind,
  type MessagePrefix,
  messageKinds,
  PREFIX_BYTES,
  readPrefix,
} from './prefix.ts'
import { createReassembly } from './reassembly.ts'
import { rejectedSubscriptions } from './refused-subscriptions.ts'
import { natsSending } from './sending.ts'
import { slowHandlers } from './slow-handlers.ts'
import type { Staleness } from './staleness.ts'
import {
  aliveSubject,
  type ConnectionName,
  isOfProbeConnection,
  responseSubject,
  sameNodeId,
} from './subjects.ts'

export type LaneOptions = {
  clusterId: string
  self: Endpoint
  clock: LinkClock
  /** A connection that only probes peers has a name of its own. */
  lane: ConnectionName
  connect: ConnectLane
  dropped: DropCounts
  /** @param isProbeConnection - the sender used a probe connection */
  onMessageFrom(from: Endpoint, isProbeConnection: boolean): void
  nobodyThere(nodeId: number): void
  staleness: Staleness
  /** The `max_payload` at each other node. */
  maxPayloads: Map<number, number>
  /** Called if a message looks too old, perhaps because of the sender's clock. */
  onStale(from: Endpoint): void
  handlerFailed(api: string, error: unknown): void
  onChange(up: boolean): void
  onTrouble(what: string): void
}

const MEBIBYTE = 1024 * 1024
const IN_FLIGHT_BYTES_MAX = 64 * MEBIBYTE
const NODES_MAX = 4_096
const bounds = { messageBytesMax: 256 * MEBIBYTE, joiningBytesMax: 512 * MEBIBYTE }

export type NatsLane = ReturnType<typeof natsLane>

type Sending = ReturnType<typeof natsSending>
type Arrivals = ReturnType<typeof createArrivals>
type Parts = {
  connection: LaneConnection
  sending: Sending
  arrivals: Arrivals
  slow: ReturnType<typeof slowHandlers>
}

export function natsLane(options: LaneOptions) {
  const { clusterId, self, clock, lane, onTrouble } = options
  const rejected = rejectedSubscriptions({ clock, connection: () => connection, onTrouble })
  const connection = options.connect({
    clock,
    name: `samsa ${clusterId} node ${self.nodeId} ${lane}`,
    onTrouble,
    onRejected: (subscribed, why) => rejected.add(subscribed, why),
    onChange(up) {
      if (up) {
        rejected.askAgain()
        sending.resume()
      } else {
        forgetAll('timeout', 'this node lost its connection to NATS')
        sending.interrupt()
      }
      options.onChange(up)
    },
  })
  const sending = natsSending({ ...options, connection })
  const arrivals = createArrivals(options, sending)
  const parts = { connection, sending, arrivals, slow: slowHandlers(clock) }
  const { ask, failAll } = ownRequests(options, parts)

  function forgetAll(failure: 'timeout' | 'closed', why: string): void {
    failAll(failure, why)
    arrivals.clear()
  }

  return {
    /** Call this before `connect`. */
    serve(subject: string, api: string, handler: LinkHandler, isLent = false): void {
      connection.subscribe(
        subject,
        reporting(options, inboxOf(options, parts, { api, handler, isLent })),
      )
    },
    connect: connection.connect,
    isUp: connection.isUp,
    ask,
    askIfAlive: (peer: Endpoint, timeoutMs: number) =>
      ask(aliveSubject(clusterId, peer.nodeId, peer.incarnationId), peer, [], timeoutMs),
    /** Any other process with this node id responds. */
    async askForAge(nodeId: number, timeoutMs: number): Promise<AgeResponse> {
      let from = self
      const to = { nodeId, incarnationId: null }
      const response = await ask(sameNodeId(clusterId, nodeId), to, [], timeoutMs, {
        respondedBy(other) {
          from = other
        },
      })
      return { from, response: Buffer.concat(response) }
    },
    async close(): Promise<void> {
      rejected.stop()
      forgetAll('closed', 'this link was closed')
      sending.stop()
      parts.slow.stop()
      await connection.close()
    },
  }
}

/** The socket's reader treats any exception as a broken connection, which would hide a bug. */
const reporting =
  ({ lane, handlerFailed }: LaneOptions, receive: (message: NatsMessage) => void) =>
  (message: NatsMessage): void => {
    try {
      receive(message)
    } catch (error) {
      if (!(error instanceof InvariantError)) throw error
      handlerFailed(lane, error)
    }
  }

/** Reads the prefix of each message that arrives, and joins those that come in parts. */
function createArrivals(options: LaneOptions, sending: Sending) {
  const { clusterId, clock, lane, dropped, maxPayloads } = options
  const arriving = createReassembly(clock, bounds)

  /** Any message is a sign of life, even if it is dropped afterwards. */
  function accept(data: Buffer, isProbeConnection = false): MessagePrefix | undefined {
    const prefix = readPrefix(data)
    if (prefix === undefined) dropped.malformed++
    else {
      options.onMessageFrom(prefix.from, isProbeConnection)
      const isWhole =
        prefix.kind !== messageKinds.credit && prefix.total === data.length - PREFIX_BYTES
      if (isWhole && !isProbeConnection) noteMaxPayload(prefix)
    }
    return prefix
  }

  function noteMaxPayload({ from: { nodeId }, transfer: maxPayload }: MessagePrefix): void {
    if (maxPayloads.size >= NODES_MAX) maxPayloads.clear()
    if (maxPayload > PREFIX_BYTES) maxPayloads.set(nodeId, maxPayload)
  }

  /** Returns the message once all of its parts have arrived. */
  function join(prefix: MessagePrefix, bytes: Buffer): Buffer | undefined {
    const { kind, from, total, offset, transfer, timeoutMs } = prefix
    if (offset === 0 && bytes.length === total) return bytes
    const key = `${senderKey(from)} ${kind} ${transfer}`
    const added = arriving.add(key, { total, offset, bytes, timeoutMs })
    releaseBuffer(bytes)
    if (added === undefined) {
      dropped.malformed++
      return undefined
    }
    const credit = {
      to: from,
      subject: `${responseSubject(clusterId, from.nodeId, from.incarnationId, lane)}.credit`,
      correlationId: transfer,
      timeoutMs,
    }
    sending.giveCredit(credit, added.received)
    return added.whole
  }

  return { accept, join, clear: arriving.clear }
}

const isFor = (self: Endpoint, { incarnationId }: MessagePrefix): boolean =>
  incarnationId === null || incarnationId === self.incarnationId

function ownRequests(options: LaneOptions, { connection, sending, arrivals }: Parts) {
  const { clusterId, self, clock, lane, dropped } = options
  const respondsHere = responseSubject(clusterId, self.nodeId, self.incarnationId, lane)
  const open = openRequests(clock, IN_FLIGHT_BYTES_MAX, options.nobodyThere)
  connection.subscribe(`${respondsHere}.*`, reporting(options, receiveResponse))

  /** A request of this node waits for this response (N2). */
  const isExpected = ({ from, correlationId }: MessagePrefix): boolean =>
    open.peerOf(correlationId) === from.nodeId

  function noteRoundTrip(prefix: MessagePrefix): void {
    const { kind, from, correlationId, sentAt } = prefix
    const askedAt = open.askedAt(correlationId)
    if (kind === messageKinds.credit || askedAt === undefined || !isExpected(prefix)) return
    const now = clock.monotonic()
    options.staleness.responded(from.incarnationId, sentAt, now - askedAt, now)
  }

  function receiveResponse({ subject, data, noResponders }: NatsMessage): void {
    if (noResponders) {
      const id = Number.parseInt(subject.slice(respondsHere.length + 1), 36)
      if (!open.fail(id, 'noResponders', 'NATS reports that no node serves this request'))
        dropped.unasked++
      return
    }
    const prefix = arrivals.accept(data)
    if (prefix === undefined) return
    const { kind, from, correlationId: id } = prefix
    noteRoundTrip(prefix)
    if (!isFor(self, prefix)) dropped.otherIncarnation++
    else if (kind === messageKinds.credit) sending.credited(prefix)
    else if (!isExpected(prefix)) dropped.unasked++
    else if (kind === messageKinds.working) open.extendDeadline(id)
    else if (kind === messageKinds.rejected) {
      open.fail(id, 'refused', `node ${from.nodeId} failed to handle the request`)
    } else if (kind === messageKinds.otherIncarnation) {
      open.fail(id, 'noResponders', `node ${from.nodeId} is another incarnation now`)
    } else if (kind === messageKinds.response) {
      const whole = arrivals.join(prefix, data.subarray(PREFIX_BYTES))
      if (whole === undefined) open.partArrived(id)
      else open.respond(id, [whole], from)
    }
  }

  function ask(
    subject: string,
    to: { nodeId: number; incarnationId: string | null },
    chunks: Buffer[],
    timeoutMs: number,
    more?: OpenOptions,
  ): Promise<Buffer[]> {
    if (!connection.isUp()) {
      return Promise.reject(new LinkError('disconnected', 'this node is not connected to NATS'))
    }
    const bytes = chunks.reduce((sum, { length }) => sum + length, 0)
    let transfer: number | undefined
    const leave = (correlationId: number): void => {
      const reply = `${respondsHere}.${correlationId.toString(36)}`
      const [kind, onProgress] = [messageKinds.request, open.extendDeadline]
      const message = { kind, to, subject, reply, correlationId, timeoutMs, onProgress }
      try {
        transfer = sending.send(message, chunks)
      } catch (error) {
        // Report the bug here, because most callers would just retry.
        if (error instanceof InvariantError) options.handlerFailed(lane, error)
        throw error
      }
    }
    const response = open.send(to.nodeId, bytes, timeoutMs, leave, more)
    if (transfer !== undefined) response.catch(sending.giveUp.bind(null, transfer))
    return response
  }

  return { ask, failAll: open.failAll }
}

/** @returns the function that answers the requests of other nodes for one api */
function inboxOf(
  options: LaneOptions,
  { sending, arrivals, slow }: Parts,
  { api, handler, isLent }: { api: string; handler: LinkHandler; isLent: boolean },
) {
  const { self, clock, dropped } = options
  const isForProbes = api === 'alive' || api === 'namesakes'
  return ({ data, reply }: NatsMessage): void => {
    const prefix = arrivals.accept(data, isForProbes && isOfProbeConnection(reply))
    if (prefix === undefined || prefix.kind !== messageKinds.request) return
    const { from, correlationId, timeoutMs } = prefix
    const { nodeId, incarnationId } = from
    const to = { nodeId, incarnationId, connection: prefix.connection }
    // Ignore this process's own query for duplicates of its id.
    if (incarnationId === self.incarnationId) return
    const now = clock.monotonic()
    const respond = (kind: MessageKind, chunks: Buffer[]): void => {
      const message = { kind, to, subject: reply, correlationId, timeoutMs, isLent }
      sending.respond(message, chunks, now + timeoutMs)
    }
    if (!isFor(self, prefix)) {
      dropped.otherIncarnation++
      respond(messageKinds.otherIncarnation, [])
      return
    }
    if (options.staleness.isStale(from.incarnationId, prefix.sentAt, timeoutMs, now)) {
      dropped.stale++
      options.onStale(from)
      return
    }
    const message = arrivals.join(prefix, data.subarray(PREFIX_BYTES))
    if (message === undefined) return
    const reject = (error: unknown): void => {
      options.handlerFailed(api, error)
      respond(messageKinds.rejected, [])
    }
    try {
      const result = handler(message, from)
      if (result instanceof Promise) {
        result.then((chunks) => respond(messageKinds.response, chunks), reject)
        // Control timeouts measure a peer's health, so they are never extended.
        if (options.lane === 'bulk')
          slow.watch(result, {
            since: now,
            timeoutMs,
            tell: () => respond(messageKinds.working, []),
          })
      } else respond(messageKinds.response, result)
    } catch (error) {
      reject(error)
    }
  }
}
