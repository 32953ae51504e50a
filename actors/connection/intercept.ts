/**
 * A hook between the requests of clients and their handlers. An embedded cluster uses it to
 * record requests and to inject faults. Other nodes have no interceptor.
 */
import type { Api, Request } from '../../transport/protocol/api.ts'
import type { Caller, Handler, ResponseOrNone } from '../requests/handler.ts'

export type InterceptedRequest = {
  request: Request<Api>
  /** The bytes of the request. They, and the records of a Produce, are valid only until `handle` is called. */
  frame: Buffer
  caller: Caller
  /** Its `errorResponse` builds a response with an error. */
  handler: Pick<Handler<never>, 'api' | 'errorResponse'>
  /** The API keys of the requests that have reached this connection, and have not started at the time of the call. */
  queuedKeys?(): number[]
  /** Passes this request, or a changed one, to the handler. */
  handle(request: Request<Api>): ResponseOrNone<Api> | Promise<ResponseOrNone<Api>>
}

/** Responds to a request, usually by calling `handle`. It must not throw. */
export type Intercept = (
  intercepted: InterceptedRequest,
) => ResponseOrNone<Api> | Promise<ResponseOrNone<Api>>

/** Blocks later requests of the connection until this request has its response. */
export function blockLater({ caller: { turn } }: InterceptedRequest): void {
  if (turn !== undefined) turn.isBlocking = true
}
