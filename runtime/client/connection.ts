/** One pipelined connection to a broker. It begins with ApiVersions and, if configured, SASL. */
import type { Random } from '../../actors/ports/random.ts'
import {
  type ApiVersionMap,
  authenticate,
  commonVersion,
  learnVersions,
} from '../../transport/client/handshake.ts'
import { openWire, type Wire, type WireOptions } from '../../transport/client/wire.ts'
import { Metadata } from '../../transport/messages/03-metadata.ts'
import { DescribeQuorum } from '../../transport/messages/55-describe-quorum.ts'
import {
  type Api,
  decodeResponse,
  peekLacksSession,
  type Request,
  type Response,
} from '../../transport/protocol/api.ts'
import { KafkaError } from '../../transport/protocol/errors.ts'
import type { Address } from '../../transport/tcp/socket.ts'
import type { LinkClock } from '../../util/timers.ts'
import { fillDefaults, type Sparse } from './message.ts'
import type { SaslCredentials } from './sasl.ts'

export type ConnectionOptions = WireOptions & {
  clock: LinkClock
  requestTimeoutMs: number
  random: Random
  credentials: SaslCredentials | undefined
}

export type SendOptions = {
  /** Use no later version of the API, because its messages have another form. */
  upTo?: number
  /** The broker sends no response, as for Produce with `acks=0`. The result is undefined. */
  isOneWay?: boolean
  /** Absent: the client's `requestTimeoutMs`. */
  timeoutMs?: number
}

export type BrokerConnection = Pick<Wire, 'isOpen' | 'responded' | 'waiting' | 'close'> & {
  readonly address: Address
  /** Resolves when requests can be sent. @throws as `send` */
  ready(): Promise<unknown>
  /** The broker has last said that it has no session with the active controller. */
  lacksSession(): boolean
  /** @throws KafkaError NETWORK_EXCEPTION, REQUEST_TIMED_OUT or UNSUPPORTED_VERSION */
  send<A extends Api>(api: A, body: Sparse<Request<A>>, options?: SendOptions): Promise<Response<A>>
}

const isController = ({ ranges }: ApiVersionMap): boolean =>
  ranges.has(DescribeQuorum.key) && !ranges.has(Metadata.key)

export function openConnection(address: Address, options: ConnectionOptions): BrokerConnection {
  const { requestTimeoutMs, credentials, random, clock } = options
  const wire = openWire(address, options)
  /** When to authenticate again, by the monotonic clock (KIP-368). */
  let renewAt = Number.POSITIVE_INFINITY
  async function loggedIn(offered: ApiVersionMap): Promise<ApiVersionMap> {
    if (credentials === undefined) return offered
    const { saslClientOf } = await import('./sasl.ts')
    const password = (await credentials.fetchToken?.()) ?? credentials.password
    const usableMs = await authenticate(
      wire,
      offered,
      saslClientOf({ ...credentials, password }, random),
      requestTimeoutMs,
    )
    renewAt = clock.monotonic() + usableMs
    return offered
  }
  let lacksSession = false
  let prepared = learnVersions(wire, requestTimeoutMs).then((offered) => {
    lacksSession = offered.lacksSession === true
    return loggedIn(offered)
  })
  // Each request reports this failure.
  prepared.catch(() => {})
  return {
    ...wire,
    address,
    ready: () => prepared,
    lacksSession: () => lacksSession,
    async send(api, body, { upTo, isOneWay = false, timeoutMs = requestTimeoutMs } = {}) {
      if (clock.monotonic() >= renewAt) {
        renewAt = Number.POSITIVE_INFINITY
        prepared = prepared.then(loggedIn)
      }
      const offered = await prepared
      if (!offered.ranges.has(api.key) && isController(offered)) {
        throw new KafkaError(
          'UNSUPPORTED_VERSION',
          `${offered.name} is the listener of a controller, which lacks ${api.name}; give the address of a broker`,
        )
      }
      const version = commonVersion(api, offered, upTo)
      const request = fillDefaults(api.request.struct, body) as Request<typeof api>
      const frame = await wire.send(api, version, request, isOneWay ? 0 : timeoutMs)
      lacksSession = (frame && peekLacksSession(api, version, frame)) ?? lacksSession
      return (frame && decodeResponse(api, version, frame)) as Response<typeof api>
    },
  }
}
