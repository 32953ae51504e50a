/**
 * Connects to one NATS server. An abandoned attempt destroys its socket. nats.js would keep it, and a
 * slow server could later turn it into a second connection.
 */

import type { LookupAddress } from 'node:dns'
import { isIP, type LookupFunction } from 'node:net'
import type { ConnectionOptions, NatsConnection, TlsOptions } from 'nats'
import { errorMessage } from '../../../util/error-message.ts'
import type { LinkClock } from '../../../util/timers.ts'
import type { NatsAddress, NatsCredentials } from './address.ts'
import { DialError, dialFailureOf, ROUTE_PORT } from './dial-errors.ts'
import { BULK_PINGS_MAX, PING_INTERVAL_MS, PINGS_MAX } from './dialer.ts'
import { loadNats, type NatsTransport } from './private.ts'
import { readDirectly } from './reading.ts'
import { writeDirectly } from './writing.ts'

export type TlsFiles = {
  caFile?: string
  certFile?: string
  keyFile?: string
  /** Reads them for each dial. If absent, nats.js takes their bytes as they are. */
  readPem?: (path: string) => string
}

export type DialOptions = {
  /** Shown in the server's monitoring. */
  name: string
  clock: LinkClock
  timeoutMs: number
  isBulk?: boolean
  /** The addresses of the host, if it is a name. */
  found?: LookupAddress[] | undefined
  credentials: NatsCredentials
  /** Returns the text of a `.creds` file. */
  creds?: (() => string) | undefined
  /** If undefined, TLS is used if the server offers it. If null, only if the server demands it. */
  tls: (TlsFiles & { handshakeFirst?: boolean }) | undefined | null
  /** The name in the server's certificate, if it is not the host. */
  tlsName?: string | undefined
  privateSubject?: string | undefined
}

export type NatsDial = {
  /** Rejects with DialError. */
  connected: Promise<NatsConnection>
  giveUp(): void
}

const OVERHEARD =
  "it passes this node's messages to clients without a login, although the node's own clients need one; give the server users, or set nats.allow.anonymous=true"
const GIVEN_UP = 'this connection attempt was given up'

export function dialNats(address: NatsAddress, options: DialOptions): NatsDial {
  let transport: NatsTransport | undefined
  let isGivenUp = false
  const giveUp = () => {
    isGivenUp = true
    if (transport !== undefined) endDial(transport)
  }

  async function connect(): Promise<NatsConnection> {
    const nats = await loadNats()
    const settings = settingsFor(address, options)
    if (options.creds !== undefined) {
      const creds = readSetting('nats.creds.file', options.creds)
      settings.authenticator = nats.credsAuthenticator(new TextEncoder().encode(creds))
    }
    const startedAt = options.clock.monotonic()
    try {
      const live = await nats.connect(settings, (made) => {
        transport = made
        made.connectOptions = connectOptionsOf(options)
        if (isGivenUp) endDial(made)
      })
      if (isGivenUp) {
        // Without its private parts, nats.js cannot stop a dial before it has ended.
        await live.close()
        throw new Error(GIVEN_UP)
      }
      readDirectly(live)
      writeDirectly(live)
      return live
    } catch (error) {
      const { reason, kind } = dialFailureOf(error, {
        demandsCertificate: transport?.serverInfo?.tls_verify === true,
        hasCertificate: options.tls?.certFile !== undefined,
        isSilent:
          !options.tls?.handshakeFirst &&
          transport?.socket !== undefined &&
          transport.serverInfo === undefined,
        isUnanswered: transport?.unanswered !== undefined,
        tookMs: options.clock.monotonic() - startedAt,
      })
      giveUp()
      throw new DialError(transport?.serverInfo?.lnoc ? ROUTE_PORT : reason, kind)
    }
  }

  async function checked(live: NatsConnection): Promise<NatsConnection> {
    try {
      if (!(await isOverheard(live, address, options))) return live
      throw new DialError(OVERHEARD, 'refused')
    } catch (error) {
      await live.close()
      throw error instanceof DialError ? error : new DialError(errorMessage(error), 'unreached')
    }
  }
  return { connected: connect().then(checked), giveUp }
}

/** By the server's id, which changes when it starts, and the subject. A server logs each stranger. */
const probes = new Map<string, Promise<boolean>>()

/** Only a private server is remembered, so that a reload can repair the others. */
async function isOverheard(live: NatsConnection, address: NatsAddress, options: DialOptions) {
  const { privateSubject } = options
  if (privateSubject === undefined) return false
  const key = `${live.info?.server_id} ${privateSubject}`
  const probe = probes.get(key) ?? reachesStranger(live, privateSubject, address, options)
  probes.set(key, probe)
  let isPrivate = false
  try {
    isPrivate = !(await probe)
    return !isPrivate
  } finally {
    if (!isPrivate) probes.delete(key)
  }
}

/**
 * A server without users accepts any credentials. One that announces a login may still admit strangers, and
 * one that admits them may keep them in another account. Only a message tells these apart.
 */
async function reachesStranger(
  live: NatsConnection,
  privateSubject: string,
  address: NatsAddress,
  { privateSubject: _, creds, tls, ...others }: DialOptions,
): Promise<boolean> {
  const { auth_required, tls_required, tls_verify } = live.info ?? {}
  const { certFile, keyFile, ...trust } = tls ?? {}
  const needsTls = tls_required || tls?.handshakeFirst
  const withoutLogin = { ...others, credentials: {}, tls: needsTls ? tls && trust : null }
  const stranger = await dialNats(address, withoutLogin).connected.catch((why: unknown) => {
    // A server that demands a login may close the connection before its reason arrives.
    const isRefused =
      why instanceof DialError && (why.kind === 'refused' || auth_required || tls_verify)
    if (!isRefused) throw why
  })
  if (!stranger) return false
  try {
    // The callback also takes the error of a subscription that is not permitted.
    const subscription = stranger.subscribe(privateSubject, { callback() {} })
    await stranger.flush()
    live.publish(privateSubject)
    await live.flush()
    await stranger.flush()
    return subscription.getReceived() > 0
  } finally {
    await stranger.close()
  }
}

function readSetting(setting: string, read: () => string): string {
  try {
    return read()
  } catch (error) {
    throw new DialError(`${setting}: ${errorMessage(error)}`, 'refused')
  }
}

function withPemTexts({ readPem, ...tls }: NonNullable<DialOptions['tls']>): TlsOptions {
  if (readPem === undefined) return tls
  const { caFile, certFile, keyFile, ...others } = tls
  return {
    ...others,
    ...(caFile && { ca: readSetting('nats.tls.ca.file', () => readPem(caFile)) }),
    ...(certFile && { cert: readSetting('nats.tls.cert.file', () => readPem(certFile)) }),
    ...(keyFile && { key: readSetting('nats.tls.key.file', () => readPem(keyFile)) }),
  }
}

/** Node tries all addresses that were found, and does not look the name up again. */
function connectOptionsOf({ found = [], timeoutMs }: DialOptions) {
  const [first] = found
  if (first === undefined) return {}
  const lookup: LookupFunction = (_, { all }, done) =>
    void Promise.resolve().then(() =>
      all ? done(null, found) : done(null, first.address, first.family),
    )
  return { lookup, autoSelectFamilyAttemptTimeout: Math.ceil(timeoutMs / 4) }
}

function endDial(transport: NatsTransport): void {
  transport.unanswered?.destroy()
  transport.socket?.destroy()
  // The transport may have no socket yet.
  transport.peekInfo = () => {
    transport.socket?.destroy()
    return Promise.reject(new Error(GIVEN_UP))
  }
}

function settingsFor({ host, port }: NatsAddress, options: DialOptions): ConnectionOptions {
  const { name, credentials, tls, tlsName = host } = options
  return {
    servers: isIP(host) === 6 ? `[${host}]:${port}` : `${host}:${port}`,
    name,
    reconnect: false,
    // Leave this to Node: the system's resolver knows /etc/hosts, and Node tries all addresses of a
    // name.
    resolve: false,
    pingInterval: PING_INTERVAL_MS,
    maxPingOut: options.isBulk ? BULK_PINGS_MAX : PINGS_MAX,
    timeout: options.timeoutMs,
    ...credentials,
    ...(tls === null && { tls }),
    // nats.js passes these options to Node's TLS. It compares a certificate with the name of the
    // server, or with its address if it has no name.
    ...(tls && {
      tls: {
        ...withPemTexts(tls),
        ...(isIP(tlsName) ? { host: tlsName } : { servername: tlsName }),
      },
    }),
  }
}
