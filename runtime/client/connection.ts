/**
 * One connection to a broker. It asks for the broker's versions first, logs in if there is a user,
 * and then sends each request in the highest version that both sides know. Requests are pipelined.
 */
import type { Random } from '../../actors/ports/random.ts'
import {
  type Api,
  decodeResponse,
  type Request,
  type Response,
} from '../../transport/protocol/api.ts'
import { errorCodes, refuse } from '../../transport/protocol/errors.ts'
import { SaslHandshake } from '../../transport/schemas/17-sasl-handshake.ts'
import { ApiVersions } from '../../transport/schemas/18-api-versions.ts'
import { SaslAuthenticate } from '../../transport/schemas/36-sasl-authenticate.ts'
import type { Address } from '../../transport/tcp/socket.ts'
import { check } from './failures.ts'
import type { Sparse } from './message.ts'
import type { Credentials } from './sasl.ts'
import { openWire, type Wire, type WireOptions } from './wire.ts'

export type ConnectionOptions = WireOptions & {
  requestTimeoutMs: number
  random: Random
  credentials: Credentials | undefined
}

export type SendOptions = {
  /** Use no later version of the api, because its messages have another form. */
  upTo?: number
  /** The broker sends no answer, as for Produce with `acks=0`. The result is undefined. */
  isOneWay?: boolean
  /** Absent: the client's `requestTimeoutMs`. */
  timeoutMs?: number
}

export type Connection = Pick<Wire, 'isOpen' | 'answered' | 'waiting' | 'close'> & {
  readonly address: Address
  /** @throws KafkaError NETWORK_EXCEPTION, REQUEST_TIMED_OUT or UNSUPPORTED_VERSION */
  send<A extends Api>(api: A, body: Sparse<Request<A>>, options?: SendOptions): Promise<Response<A>>
}

type Versions = ReadonlyMap<number, { minVersion: number; maxVersion: number }>
type Send = Connection['send']

/** Kafka 2.4 and later know this version. Older ones answer in version 0. */
const API_VERSIONS_FIRST = 3
/** The part of a session after which the client logs in again. */
const RENEW_AFTER = 0.8

export function openConnection(address: Address, options: ConnectionOptions): Connection {
  const { requestTimeoutMs, credentials, random, clock } = options
  const wire = openWire(address, options)
  const sendIn =
    (versions: Versions): Send =>
    async (api, body, { upTo, isOneWay = false, timeoutMs = requestTimeoutMs } = {}) => {
      const version = common(api, versions, { upTo, name: wire.name })
      const frame = await wire.ask(api, version, body, isOneWay ? 0 : timeoutMs)
      return (frame && decodeResponse(api, version, frame)) as Response<typeof api>
    }
  /** When to log in again, by the monotonic clock (KIP-368). */
  let renewAt: number | undefined
  const logIn = async (send: Send): Promise<Send> => {
    if (credentials === undefined) return send
    const lifetimeMs = await authenticate(send, {
      credentials,
      nonce: random.uuid(),
      name: wire.name,
    })
    if (lifetimeMs > 0) renewAt = clock.monotonic() + lifetimeMs * RENEW_AFTER
    return send
  }
  let prepared = learnVersions(wire, requestTimeoutMs).then((versions) => logIn(sendIn(versions)))
  // Each request reports this failure.
  prepared.catch(() => {})
  return {
    ...wire,
    address,
    async send(api, body, sending) {
      if (renewAt !== undefined && clock.monotonic() >= renewAt) {
        renewAt = undefined
        prepared = prepared.then(logIn)
      }
      return (await prepared)(api, body, sending)
    },
  }
}

async function learnVersions(
  wire: Wire,
  timeoutMs: number,
  version = API_VERSIONS_FIRST,
): Promise<Versions> {
  const software = { clientSoftwareName: 'samsa', clientSoftwareVersion: '1' }
  const body = version >= API_VERSIONS_FIRST ? software : {}
  const frame = (await wire.ask(ApiVersions, version, body, timeoutMs)) ?? Buffer.alloc(0)
  // A broker that does not know the version answers in version 0, and says which ones it knows.
  const isRefused = frame.length >= 6 && frame.readInt16BE(4) === errorCodes.UNSUPPORTED_VERSION
  if (isRefused && version > 0) return learnVersions(wire, timeoutMs, 0)
  const { apiKeys } = decodeResponse(ApiVersions, version, frame)
  return new Map(apiKeys.map(({ apiKey, ...range }) => [apiKey, range]))
}

type Login = { credentials: Credentials; nonce: string; name: string }

/**
 * @returns the lifetime of the session in ms; 0 if it has no end
 * @throws KafkaError SASL_AUTHENTICATION_FAILED or UNSUPPORTED_SASL_MECHANISM
 */
async function authenticate(send: Send, { credentials, nonce, name }: Login): Promise<number> {
  const { dialogue } = await import('./sasl.ts')
  const { mechanism, username } = credentials
  const { errorCode, mechanisms } = await send(SaslHandshake, { mechanism })
  check(errorCode, `${name}: ${mechanism}`, `the broker offers ${mechanisms.join(', ')}`)
  const exchange = dialogue(credentials, nonce)
  let lifetimeMs = 0
  for (let next = exchange.next(); !next.done; ) {
    const answer = await send(SaslAuthenticate, { authBytes: next.value })
    check(answer.errorCode, `${name}: user ${username}`, answer.errorMessage)
    next = exchange.next(answer.authBytes)
    lifetimeMs = answer.sessionLifetimeMs
  }
  return lifetimeMs
}

/** The highest version that both sides know. */
function common(
  api: Api,
  versions: Versions,
  { upTo = api.versions[1], name }: { upTo: number | undefined; name: string },
): number {
  const offered = versions.get(api.key)
  const highest = Math.min(api.versions[1], upTo, offered?.maxVersion ?? -1)
  if (offered !== undefined && highest >= Math.max(api.versions[0], offered.minVersion)) {
    return highest
  }
  const has = offered ? `versions ${offered.minVersion} to ${offered.maxVersion}` : 'nothing'
  return refuse('UNSUPPORTED_VERSION', `${name} offers ${has} of ${api.name}, which this needs`)
}
