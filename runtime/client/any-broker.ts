/**
 * Sends a request to any broker, and avoids those without a session with the active controller. Such a broker
 * may have been fenced without knowing it, so its metadata may be outdated. Kafka's brokers do not say
 * whether they have a session.
 */

import type { Clock } from '../../actors/ports/clock.ts'
import { Metadata } from '../../transport/messages/03-metadata.ts'
import type { Api, Request, Response } from '../../transport/protocol/api.ts'
import { reject } from '../../transport/protocol/errors.ts'
import type { Address } from '../../transport/tcp/socket.ts'
import { inTime } from '../../util/in-time.ts'
import type { BrokerConnection, SendOptions } from './connection.ts'
import { ignoreKafkaError } from './failures.ts'
import type { Sparse } from './message.ts'
import type { ConnectionPool } from './pool.ts'

export type SessionOptions = {
  /**
   * No broker with a session was found, so a request goes to one without. If this throws, the request fails
   * instead.
   *
   * @param problem - a sentence that names that broker
   */
  onNoSession?(problem: string): void
  /** Do not try the other brokers that a broker without a session lists. */
  skipsUnlistedBrokers?: boolean
}

/** Requests that change nothing. The others must not be carried out twice. */
const readOnlyApis = /^(Metadata|Find|List|Describe)/
/** If all controllers are down, their machines may be silent. They must not delay each request for long. */
const SEARCH_MS = 3_000
const SEARCH_AGAIN_MS = 5_000

/** For `onNoSession`: fails the request with a retriable error. */
export const requireSession = (problem: string): never => reject('NETWORK_EXCEPTION', problem)

const problemOf = ({ address: { host, port } }: BrokerConnection): string =>
  `the broker at ${host}:${port} has no session with the active controller`

export function anyBrokerSender(pool: ConnectionPool, clock: Clock, options: SessionOptions) {
  let searchAt = Number.NEGATIVE_INFINITY

  /** Each response tells anew whether its broker has a session. */
  const probe = (connection: BrokerConnection) => connection.send(Metadata, { topics: [] })

  async function findSession(first: BrokerConnection, known: readonly Address[]) {
    const response = await probe(first).catch(ignoreKafkaError)
    if (!first.lacksSession()) return first
    if (clock.monotonic() < searchAt) return undefined
    const listed = options.skipsUnlistedBrokers ? [] : (response?.brokers ?? [])
    const search = pool.any([...known, ...listed], true, async (other) => {
      if (other !== first) await probe(other)
      return other.lacksSession() ? requireSession(problemOf(other)) : other
    })
    const found = await inTime(clock, SEARCH_MS, search.catch(ignoreKafkaError))
    if (found !== 'late') return found
    searchAt = clock.monotonic() + SEARCH_AGAIN_MS
    return undefined
  }

  /** @throws NobodyResponds, or KafkaError */
  return async <A extends Api>(
    known: readonly Address[],
    api: A,
    body: Sparse<Request<A>>,
    sending?: SendOptions,
  ): Promise<Response<A>> => {
    const isReadOnly = readOnlyApis.test(api.name)
    const first = await pool.any(known, isReadOnly, async (connection) => {
      await connection.ready()
      if (connection.lacksSession()) return { connection }
      const response = await connection.send(api, body, sending)
      return isReadOnly && connection.lacksSession() ? { connection } : { response }
    })
    if (first.connection === undefined) return first.response
    const chosen = (await findSession(first.connection, known)) ?? first.connection
    if (chosen.lacksSession()) options.onNoSession?.(problemOf(chosen))
    return chosen.send(api, body, sending)
  }
}
