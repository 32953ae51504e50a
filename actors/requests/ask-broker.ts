/**
 * Sends a request from a broker to another one, or to itself. `actors/broker/ask-broker.ts`
 * implements it.
 */
import type { Api, Request, Response } from '../../transport/protocol/api.ts'

/** Rejects with a LinkError if there is no answer. */
export type AskBroker = <A extends Api>(
  to: number,
  api: A,
  request: Request<A>,
) => Promise<Response<A>>
