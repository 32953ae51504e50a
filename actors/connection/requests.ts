/**
 * Queues the requests of connections, and starts each when the node's service order allows it (W10).
 * `calls.ts` handles a request, and `queue.ts` keeps the responses in order.
 */

import { type PeekedHeader, peekRequestHeader } from '../../transport/protocol/api.ts'
import { LARGE_BYTES } from '../../transport/tcp/socket.ts'
import { errorMessage } from '../../util/error-message.ts'
import { usageFor, type WorkKind } from '../overload/service-order.ts'
import { createBudgets, entriesCharged } from '../requests/budget.ts'
import { handlerLog } from '../requests/handler-log.ts'
import { handleBareToken } from './authentication.ts'
import { budgetedBytes, type Dispatcher, dispatch, kindOf, type RequestPorts } from './calls.ts'
import { recordRequest } from './drain.ts'
import {
  type ClientConnection,
  closeConnection,
  type InFlightRequest,
  isCongested,
  mayStart,
  needsAdmission,
  type QueuedRequest,
} from './queue.ts'
import { reportLoad } from './state.ts'
import { throttleResponses } from './throttle.ts'

/** Queues the requests of each connection, and starts them when the service order allows it. */
export function serveRequests<Host>(service: RequestPorts<Host>) {
  const { clock, halt, budgets = createBudgets(clock) } = service
  const encodeMetered = throttleResponses<ClientConnection>(clock, proceed)
  const writesWithoutAcks = new Set<InFlightRequest>()
  const dispatcher: Dispatcher<Host> = {
    service,
    log: handlerLog(service),
    budgets,
    encodeMetered,
    writesWithoutAcks,
    proceed,
  }

  function receive(connection: ClientConnection, frame: Buffer): void {
    connection.arriving = undefined
    if (connection.sasl?.attempt?.takesBareTokens) {
      handleBareToken(connection, connection.sasl, frame).catch(halt)
      return
    }
    let header: PeekedHeader
    try {
      header = peekRequestHeader(frame)
    } catch (error) {
      closeConnection(connection, 'malformed', errorMessage(error))
      return
    }
    const now = clock.monotonic()
    recordRequest(connection.timing, now)
    service.onRequest?.(header.apiKey, now)
    connection.requestBytes += frame.length
    connection.waiting.push({ header, frame, receivedAt: now })
    proceed(connection, now)
  }

  /**
   * Starts the requests that may start, and sends the responses that are ready at once.
   *
   * @param since - the current time, if the caller has it
   * @param isReleased - the service order has just released the first request
   */
  function proceed(connection: ClientConnection, since?: number, isReleased = false): void {
    const { order, account } = connection
    let [now, hasWaited] = [since, isReleased]
    for (let next = connection.waiting[0]; next !== undefined; next = connection.waiting[0]) {
      if (account.waits > 0 || !mayStart(connection, next.header.apiKey)) break
      const kind = kindOf(service, connection, next.header.apiKey)
      if (hasWaited || order.isFree(kind))
        now = start(connection, next, kind, now ?? clock.monotonic())
      else enqueue(connection, next, kind)
      hasWaited = false
    }
    if (needsAdmission(connection)) requestAdmission(connection)
    reportLoad(connection, isCongested(connection))
  }

  function enqueue(
    connection: ClientConnection,
    { header, frame }: QueuedRequest,
    kind: WorkKind,
  ): void {
    const bytes = budgetedBytes(header.apiKey, frame.length)
    connection.order.writeBudget.countHeld(bytes)
    connection.order.wait(connection.account, kind, () => {
      connection.order.writeBudget.countHeld(-bytes)
      proceed(connection, undefined, true)
    })
  }

  /** @returns the time at which the handler has returned */
  function start(
    connection: ClientConnection,
    next: QueuedRequest,
    kind: WorkKind,
    begunAt: number,
  ): number {
    connection.waiting.shift()
    if (next.frame.length > LARGE_BYTES) connection.admission = 'none'
    const budget = dispatch(dispatcher, connection, next, begunAt)
    const now = clock.monotonic()
    const waiting = connection.open.at(-1)
    if (waiting !== undefined) waiting.waitedFrom ??= now
    connection.order.worked(connection.account, kind, {
      ms: now - begunAt,
      entries: 1 + (budget === undefined ? 0 : entriesCharged(budget)),
      bytes: next.frame.length + (budget?.inflatedBytes ?? 0),
    })
    return now
  }

  return { receive, proceed, writesWithoutAcks }
}

function requestAdmission(connection: ClientConnection): void {
  const { order, account, arriving } = connection
  const isGiven = order.writeBudget.admit(usageFor(account, 'write'), arriving?.bytes ?? 0, () => {
    connection.admission = 'given'
    reportLoad(connection, isCongested(connection))
  })
  connection.admission = isGiven ? 'given' : 'asked'
}
