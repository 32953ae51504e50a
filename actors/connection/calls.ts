/**
 * Handles one request within its budget (W9): decodes the frame, calls the handler, and encodes the response.
 *
 * A frame that cannot be decoded, or an unsupported API or version, closes the connection with one log line
 * (W2; Kafka's SocketServer). Only an ApiVersions request of an unknown version gets a response. Bytes
 * after the last field are ignored, as in Kafka.
 */

import { allocatePooled, isPooled } from '../../transport/buffer-pool.ts'
import type { Produce } from '../../transport/messages/00-produce.ts'
import { ApiVersions, OWN_SOFTWARE } from '../../transport/messages/18-api-versions.ts'
import {
  type Api,
  decodeRequest,
  encodeResponse,
  type PeekedHeader,
  type Request,
  type Response,
} from '../../transport/protocol/api.ts'
import { errorCodes } from '../../transport/protocol/errors.ts'
import { LARGE_BYTES } from '../../transport/tcp/socket.ts'
import { errorMessage } from '../../util/error-message.ts'
import { InvariantError } from '../../util/invariant.ts'
import type { Tap } from '../../util/tap.ts'
import { unsupportedApiVersions } from '../apis/18-api-versions.ts'
import type { NodePorts } from '../node-ports.ts'
import { chargeCost } from '../overload/fair-queue.ts'
import { TURN_BYTES, TURN_MS } from '../overload/limits.ts'
import { type ServiceOrder, usageFor, type WorkKind } from '../overload/service-order.ts'
import type { Clock } from '../ports/clock.ts'
import type { Logger } from '../ports/logger.ts'
import type { ClientQuotaManager, QuotaMeter } from '../quota/client-quota-manager.ts'
import { type Budget, type Budgets, openBudget } from '../requests/budget.ts'
import { type HandlerTable, supportsVersion } from '../requests/dispatch.ts'
import type { Caller, Handler, ResponseOrNone } from '../requests/handler.ts'
import type { Authorizer } from '../security/authorizer/authorization.ts'
import type { SaslListener } from '../security/sasl-authenticator.ts'
import { requireAuthentication, respondToSasl } from './authentication.ts'
import { type CompletedRequest, isSentByNode } from './completed-request.ts'
import type { Intercept } from './intercept.ts'
import {
  type ClientConnection,
  closeConnection,
  countWrite,
  type InFlightRequest,
  isFetchKey,
  PRODUCE_KEY,
  type QueuedRequest,
  queuedKeysOf,
  releaseFrame,
  sendReadyResponses,
} from './queue.ts'
import { isAuthenticating, isConnected } from './state.ts'
import { limitByQuotas, type throttleResponses } from './throttle.ts'
import type { UnreadResponses } from './unread-responses.ts'

export type RequestPorts<Host> = NodePorts<'clock' | 'log' | 'halt'> & {
  table: HandlerTable<Host>
  host: Host
  listenerName: string
  /** The nodes of the cluster talk to each other through this listener. */
  servesNodes?: boolean
  /** Whether the broker has a session with the active controller. Absent on a controller listener. */
  hasSession?: () => boolean
  /** On a controller listener, a Fetch reads the metadata log. */
  isController?: boolean
  /** Logs each request at DEBUG, as Kafka's `kafka.request.logger` does. */
  requests?: Logger
  /** Shared by all listeners of the node. */
  unread: UnreadResponses
  /** Shared by all listeners of the node. Absent: the budgets of an empty cluster. */
  budgets?: Budgets
  /** Shared by all listeners of the node. Absent: this listener has its own. */
  order?: ServiceOrder | undefined
  /** Absent: no quotas apply. */
  meters?: ClientQuotaManager
  intercept?: Intercept
  /** Called when a request arrives, with the monotonic time. */
  onRequest?: ((apiKey: number, now: number) => void) | undefined
  served?: Tap<CompletedRequest> | undefined
  /** Gets the requests of nodes instead of `served`. */
  servedToNodes?: Pick<Tap<CompletedRequest>, 'hasListeners' | 'report'> | undefined
  /** Absent: clients are allowed everything. */
  authorizer?: Authorizer | undefined
  /** Absent: clients need no authentication. */
  sasl?: SaslListener | undefined
}

/** The state that all requests of a listener share. `proceed` resumes a connection after a wait. */
export type Dispatcher<Host> = {
  service: RequestPorts<Host>
  log: Logger
  budgets: Budgets
  encodeMetered: ReturnType<typeof throttleResponses<ClientConnection>>
  /** The writes with acks=0 that wait for a thread or for their next slice. */
  writesWithoutAcks: Set<InFlightRequest>
  proceed(connection: ClientConnection): void
}

/** A decoded request until its response is encoded. It may wait for a long time, so it keeps no frame. */
type Call = {
  connection: ClientConnection
  open: InFlightRequest
  header: PeekedHeader
  receivedAt: number
  api: Api
  request: Request<Api>
  caller: Caller
  budget: Budget
  begunAt: number
  responseBytesMax: number
  meter: QuotaMeter | undefined
  served: RequestPorts<unknown>['servedToNodes']
  /** Logs the request with its duration; undefined if the request log is off. */
  logRequest: (() => void) | undefined
}

/** Small requests are always read, so they do not count against the budget. */
export const budgetedBytes = (apiKey: number, bytes: number): number =>
  apiKey === PRODUCE_KEY && bytes > LARGE_BYTES ? bytes : 0

/** The request is not decoded yet, so earlier requests must show whether a Fetch is from a follower. */
export function kindOf<Host>(
  service: RequestPorts<Host>,
  connection: ClientConnection,
  apiKey: number,
): WorkKind {
  if (apiKey === PRODUCE_KEY) return 'write'
  if (isFetchKey(apiKey) && !service.isController)
    return connection.isOfNode ? 'replication' : 'read'
  const isOfNode =
    connection.isOfNode || (service.servesNodes && service.table.get(apiKey)?.isOfNodes)
  return isOfNode ? 'control' : 'other'
}

/** The slice runs after the callback, so its time cannot be measured. Charge the whole `TURN_MS`. */
const awaitNextSlice = (
  { order, account }: ClientConnection,
  kind: WorkKind,
  clock: Clock,
): Promise<void> =>
  new Promise((resolve) =>
    order.wait(account, kind, () => {
      order.worked(account, kind, { ms: TURN_MS, entries: 1, bytes: 0 })
      chargeCost(usageFor(account, kind), 0, TURN_BYTES, clock.monotonic())
      resolve()
    }),
  )

/** Called when the batches of a Produce are appended. The connection's next Produce may start now. */
function afterAppend<Host>({ service, proceed }: Dispatcher<Host>, call: Call): void {
  dropRecords(call)
  if (!call.open.isSliced) return
  call.open.isSliced = false
  call.meter?.worked(call.budget.threadMs)
  // The handler may still close the connection, as it does after a rejected batch with acks=0.
  service.clock.setTimeout(() => isConnected(call.connection) && proceed(call.connection), 0)
}

/** A delayed produce keeps no records in memory (W11). */
function dropRecords({ open, request }: Call): void {
  const frame = open.borrowedFrame
  releaseFrame(open)
  if (frame === undefined || frame.length <= LARGE_BYTES || isPooled(frame)) return
  // Only the garbage collector frees the largest frames, so nothing may refer to them.
  for (const { partitionData } of (request as Request<typeof Produce>).topicData)
    for (const partition of partitionData) partition.records = null
}

/**
 * Calls the handler of a request, if the listener supports its API and version, and the client may send it.
 *
 * @returns the budget of the request, if it was decoded
 */
export function dispatch<Host>(
  to: Dispatcher<Host>,
  connection: ClientConnection,
  received: QueuedRequest,
  now: number,
) {
  const { header, frame } = received
  const { apiKey, apiVersion } = header
  const open: InFlightRequest = {
    key: apiKey,
    bytes: frame.length,
    // Only the frame of a Produce is reused. Parts of other requests may stay in memory, such as
    // the metadata of group members.
    borrowedFrame: apiKey === PRODUCE_KEY ? frame : undefined,
    response: undefined,
    isDone: false,
    isBlocking: false,
    isSliced: false,
    waitedFrom: undefined,
    awaitNext: () =>
      awaitNextSlice(connection, kindOf(to.service, connection, apiKey), to.service.clock),
    usage: usageFor(connection.account, 'write'),
    onThread: (isWaiting) =>
      connection.order.writeBudget.countHeld(
        (isWaiting ? 1 : -1) * budgetedBytes(apiKey, open.bytes),
      ),
    onAppended: undefined,
  }
  connection.open.push(open)
  if (apiKey === PRODUCE_KEY) countWrite(connection, open.bytes)
  const handler = to.service.table.get(apiKey)
  if (handler === undefined)
    closeConnection(connection, 'malformed', `api ${apiKey} is not offered`)
  else if (
    connection.sasl !== undefined &&
    !requireAuthentication(connection, connection.sasl, handler.api)
  )
    return undefined
  else if (supportsVersion(handler, apiVersion)) {
    const call = decodeCall(to, handler, connection, open, received, now)
    if (call !== undefined) callHandler(to, handler, call, frame)
    return call?.budget
  } else if (handler.api !== ApiVersions) {
    const advice =
      apiVersion < handler.versions[0]
        ? ' any more; upgrade the client, or the version in its settings or its request'
        : ''
    const why = `${handler.api.name} v${apiVersion} is not offered${advice}`
    closeConnection(connection, 'malformed', why)
  } else {
    const rejection = unsupportedApiVersions(handler.versions)
    open.response = encodeResponse(ApiVersions, 0, header.correlationId, rejection)
    sendReadyResponses(to.service.unread, connection, open)
  }
  return undefined
}

function callHandler<Host>(
  dispatcher: Dispatcher<Host>,
  handler: Handler<Host>,
  call: Call,
  frame: Buffer,
): void {
  const { service, log } = dispatcher
  const { host, clock, meters, intercept } = service
  const { connection, api, request, caller, begunAt } = call
  const isOfNode = service.servesNodes && handler.isOfNodes
  if (api.key === PRODUCE_KEY) {
    call.open.onAppended = () => afterAppend(dispatcher, call)
    connection.lastAcks = (request as Request<typeof Produce>).acks
  }
  try {
    if (meters?.isActive() && !isAuthenticating(connection) && !isOfNode) {
      call.meter = meters.begin(caller, { api, request, bytes: frame.length })
    }
    if (call.meter !== undefined) limitByQuotas(caller, call.meter)
    const response =
      intercept === undefined
        ? handler.handle(request, caller, host, log)
        : intercept({
            request,
            frame,
            caller,
            handler,
            queuedKeys: queuedKeysOf(connection),
            handle: (wanted) => handler.handle(wanted, caller, host, log),
          })
    call.meter?.worked(clock.monotonic() - begunAt)
    if (response instanceof Promise) respondLater(dispatcher, call, response)
    else respond(dispatcher, call, response)
  } catch (error) {
    fail(service, call, error)
  }
}

/** @returns undefined if the request is malformed, and its connection is closed */
function decodeCall<Host>(
  { service, budgets }: Dispatcher<Host>,
  handler: Handler<Host>,
  connection: ClientConnection,
  open: InFlightRequest,
  { header, frame, receivedAt }: QueuedRequest,
  begunAt: number,
): Call | undefined {
  const { api } = handler
  const budget = openBudget(budgets, open, begunAt)
  // Records have limits of their own, such as fetch.max.bytes.
  const responseBytesMax = isFetchKey(api.key) ? Number.POSITIVE_INFINITY : budget.responseBytesMax
  let request: Request<Api>
  try {
    request = decodeRequest(api, header, frame, budget)
  } catch (error) {
    closeConnection(
      connection,
      'malformed',
      `${api.name} v${header.apiVersion}: ${errorMessage(error)}`,
    )
    return undefined
  }
  const logRequest = requestLogger(service, connection, api.name, header)
  const caller = callerOf(service, connection, header, budget)
  const isOfNode = service.servesNodes === true && isSentByNode(handler, request)
  connection.isOfNode ||= isOfNode
  const served = isOfNode ? service.servedToNodes : service.served
  // biome-ignore format: one line for each field would hide the rest
  return { connection, open, header, receivedAt, api, request, caller, budget, begunAt, responseBytesMax, served, logRequest, meter: undefined }
}

function respondLater<Host>(
  to: Dispatcher<Host>,
  call: Call,
  response: Promise<ResponseOrNone<Api>>,
): void {
  if (call.open.key === PRODUCE_KEY && call.open.isSliced && call.connection.lastAcks === 0) {
    const forget = () => to.writesWithoutAcks.delete(call.open)
    to.writesWithoutAcks.add(call.open)
    response.then(forget, forget)
  }
  const later = response.then((given) => {
    const { connection, open, budget } = call
    respond(to, call, given)
    // `handleEach` may have worked after an await, without letting other clients run. Charge that time.
    if (budget.responseBytes > 0) {
      const ms = Math.min(TURN_MS, to.service.clock.monotonic() - budget.sliceAt)
      connection.order.worked(connection.account, kindOf(to.service, connection, open.key), {
        ms,
        entries: 0,
        bytes: 0,
      })
    }
    if (isConnected(connection)) to.proceed(connection)
  })
  later.catch((error: unknown) => fail(to.service, call, error))
}

function respond<Host>(
  dispatcher: Dispatcher<Host>,
  call: Call,
  response: ResponseOrNone<Api>,
): void {
  const { connection, open, api, request, header, meter, responseBytesMax: bytesMax } = call
  const { unread } = dispatcher.service
  if (!isConnected(connection)) {
    reportServed(call, response)
    return
  }
  call.logRequest?.()
  const isOwnClient = connection.software?.name === OWN_SOFTWARE && !connection.isOfNode
  const lacksSession = isOwnClient && dispatcher.service.hasSession?.() === false
  const { apiVersion, correlationId } = header
  if (meter !== undefined) {
    const responded = { api, header, response, bytesMax, lacksSession }
    open.response = dispatcher.encodeMetered(connection, meter, responded)
  } else if (response !== undefined)
    open.response = encodeResponse(api, apiVersion, correlationId, response, bytesMax, lacksSession)
  const usage = usageFor(connection.account, kindOf(dispatcher.service, connection, open.key))
  chargeCost(usage, 0, responseBytesOf(open) ?? 0, dispatcher.service.clock.monotonic())
  reportServed(call, response)
  if (api === ApiVersions && response !== undefined) recordSoftware(connection, request, response)
  if (connection.sasl !== undefined)
    respondToSasl(connection, connection.sasl, () => sendReadyResponses(unread, connection, open))
  else sendReadyResponses(unread, connection, open)
}

const responseBytesOf = ({ response }: InFlightRequest) =>
  response?.reduce((sum, { length }) => sum + length, 0)

function reportServed(call: Call, response: ResponseOrNone<Api>): void {
  const { open, api, request, caller, receivedAt, begunAt, served } = call
  if (!served?.hasListeners) return
  const { bytes: requestBytes, waitedFrom } = open
  const responseBytes = responseBytesOf(open)
  // biome-ignore format: one line for each field would hide the rest
  served.report({ api, request, response, caller, requestBytes, responseBytes, receivedAt, begunAt, waitedFrom })
}

function fail<Host>(
  { halt }: RequestPorts<Host>,
  { connection, api, caller }: Call,
  error: unknown,
): void {
  if (error instanceof InvariantError) halt(error)
  else
    closeConnection(
      connection,
      'failed',
      `${api.name} v${caller.apiVersion}: ${errorMessage(error)}`,
    )
}

function requestLogger<Host>(
  service: RequestPorts<Host>,
  connection: ClientConnection,
  api: string,
  header: PeekedHeader,
) {
  const { requests, clock, listenerName } = service
  if (!requests?.isLevelEnabled?.('debug')) return undefined
  const { apiVersion, correlationId, clientId } = header
  const begunAt = clock.monotonic()
  return () => {
    const ms = Math.round(clock.monotonic() - begunAt)
    const connectionId = connection.socket.id
    const fields = { api, apiVersion, correlationId, clientId, connectionId, listenerName, ms }
    requests.debug(fields, 'request completed')
  }
}

const callerOf = <Host>(
  service: RequestPorts<Host>,
  connection: ClientConnection,
  header: PeekedHeader,
  budget: Budget,
): Caller => ({
  turn: budget.turn,
  budget,
  apiVersion: header.apiVersion,
  correlationId: header.correlationId,
  clientId: header.clientId,
  principal: connection.sasl?.session?.principal ?? connection.principal,
  isTokenAuthenticated: connection.sasl?.session?.isToken,
  sasl: connection.sasl,
  clientAddress: `/${connection.socket.remoteAddress}`,
  authorizer: service.authorizer,
  listenerName: service.listenerName,
  isOnListenerOfNodes: service.servesNodes,
  connectionId: connection.socket.id,
  disconnectSignal: connection.disconnectSignal,
  bytesLeft: service.unread.bytesLeft,
  withholds: undefined,
  allocate: allocatePooled,
  disconnect: connection.disconnect,
  clientSoftwareName: connection.software?.name,
  clientSoftwareVersion: connection.software?.version,
})

/** Record the client's name and version only if ApiVersions accepted them. */
function recordSoftware(connection: ClientConnection, request: unknown, response: unknown): void {
  const { clientSoftwareName: name, clientSoftwareVersion: version } = request as Software
  const { errorCode } = response as Response<typeof ApiVersions>
  if (errorCode === errorCodes.NONE && name !== '') connection.software = { name, version }
}
type Software = Request<typeof ApiVersions>
