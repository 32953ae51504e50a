/**
 * The NATS servers that a node may use, and the one that it uses now. Both connections of the node
 * use the same server. Otherwise, if two servers did not reach each other, some nodes would hear
 * only one of the connections.
 *
 * The servers in the configuration come first. They are followed by servers that a NATS server has
 * reported: a NATS cluster sends its clients the addresses of all its servers. These are used only
 * after the first successful connection. At the start, an unreachable address could otherwise hide
 * that a password is wrong.
 */
import { isIP } from 'node:net'
import type { LinkClock } from '../../timers.ts'
import {
  type Address,
  AddressError,
  type Credentials,
  parseAddress,
  parseAddresses,
} from './address.ts'
import { type Dial, dial, type TlsFiles } from './dial.ts'
import type { ServerChoice } from './route-watch.ts'

/** Samsa's `nats.*` configuration. */
export type NatsOptions = {
  /** If an address has its own credentials, those below do not apply to it. */
  servers: string[]
  user?: string
  pass?: string
  token?: string
  /**
   * Returns the text of a `.creds` file. Called for each connection, because such files are
   * renewed.
   */
  creds?: () => string
  tls?: TlsFiles & { handshakeFirst?: boolean }
  /** The node names itself in the subjects that it publishes. */
  isSenderInSubject?: boolean
}

export type Server = Address & {
  /** The name in the server's certificate, if it is not the host. */
  tlsName?: string
}

/** One of the node's connections. */
export type NodeConnection = {
  /** The server that it is connected to. */
  at: Server | undefined
  /** Leaves the server, and reconnects to the one that the other connection uses. */
  leave(): void
  /** Moves to this server, if the server accepts it. */
  moveTo(to: Server): Promise<void>
}

type Ports = {
  clock: LinkClock
  /** Writes a sentence to the log. */
  log(what: string): void
  /** The pause between two rounds over all servers. */
  redialMs?: number
}

const DEFAULT_REDIAL_MS = 45

const REPEAT_MS = 60_000
/**
 * How often one connection may follow the other at most, in case each server refuses one of them.
 */
const FOLLOW_MS = 10_000
const REPORTED_MAX = 64

export type Servers = ReturnType<typeof natsServers>

/** @throws AddressError */
export function natsServers(options: NatsOptions, ports: Ports) {
  const { clock, log, redialMs = DEFAULT_REDIAL_MS } = ports
  const configured: Server[] = parseAddresses(options.servers)
  const [first] = configured
  if (first === undefined) throw new AddressError('give at least one address')
  const { user, pass, token, creds } = options
  const common: Credentials = {
    ...(user !== undefined && { user, pass: pass ?? '' }),
    ...(token !== undefined && { token }),
  }
  const isSecure = options.tls !== undefined || configured.some((server) => server.isSecure)
  const connections = new Set<NodeConnection>()
  let reported: Server[] = []
  let home = first
  let followedAt = Number.NEGATIVE_INFINITY
  /** The current problems, and when each was last logged. */
  const complaints = new Map<string, number>()

  const all = () => [...configured, ...reported]

  return {
    configured: configured as readonly Server[],
    shown: configured.map(({ shown }) => shown).join(', '),
    connections,
    redialMs,

    /**
     * The server to try next: first the one that the other connection uses, then the rest in order.
     */
    next(tried: ReadonlySet<Server>): Server | undefined {
      if (!tried.has(home)) return home
      const servers = all()
      const from = servers.indexOf(home) + 1
      return [...servers.slice(from), ...servers.slice(0, from)].find((each) => !tried.has(each))
    },

    dial: (to: Server, name: string): Dial =>
      dial(to, {
        name,
        credentials: to.credentials ?? common,
        creds: to.credentials === undefined ? creds : undefined,
        // nats.js ignores the scheme, and would send the password unencrypted to a server without
        // TLS.
        tls: isSecure ? (options.tls ?? {}) : undefined,
        tlsName: to.tlsName,
      }),

    /** @param addresses other servers that this one has reported */
    reached(connection: NodeConnection, server: Server, addresses: readonly string[]): void {
      connection.at = server
      reported = reportedServers(addresses, server, configured)
      if (complaints.size > 0) log(`connected to NATS at ${server.shown}`)
      complaints.clear()
      home = server
      const now = clock.monotonic()
      const apart = [...connections].filter(({ at }) => at !== undefined && at !== server)
      if (apart.length === 0 || now - followedAt < FOLLOW_MS) return
      followedAt = now
      for (const other of apart) other.leave()
    },

    /**
     * The connection has ended. Try the next server first, in case this one or its machine has
     * failed.
     */
    lost(connection: NodeConnection): void {
      const { at } = connection
      connection.at = undefined
      if (at !== home) return
      const servers = all()
      home = servers[(servers.indexOf(at) + 1) % servers.length] ?? first
    },

    choice: {
      names: configured.map(({ shown }) => shown),
      current: () => configured.indexOf(home),
      goTo(index) {
        const server = configured[index]
        if (server === undefined) throw new RangeError(`there is no NATS server ${index}`)
        followedAt = clock.monotonic()
        for (const connection of connections) void connection.moveTo(server)
      },
    } satisfies ServerChoice,

    /**
     * Logs a problem at once, and then once a minute while it lasts, for all connections together.
     */
    logFailure(about: 'refused' | 'unreached', what: string): void {
      const now = clock.monotonic()
      if (now - (complaints.get(about) ?? Number.NEGATIVE_INFINITY) < REPEAT_MS) return
      complaints.set(about, now)
      log(what)
    },
  }
}

/**
 * @param teller the server that reported the addresses. Its credentials are used for them, too. If
 * such an address is an IP address, its certificate must match the name of this server, as for
 * other NATS clients.
 */
function reportedServers(
  addresses: readonly string[],
  teller: Server,
  configured: readonly Server[],
): Server[] {
  const { credentials, isSecure, host, tlsName = host } = teller
  return addresses.slice(0, REPORTED_MAX).flatMap((text) => {
    const address = parseAddress(text)
    if (typeof address === 'string') return []
    const isKnown = configured.some(
      (each) => each.host === address.host && each.port === address.port,
    )
    if (isKnown) return []
    return { ...address, credentials, isSecure, ...(isIP(address.host) !== 0 && { tlsName }) }
  })
}
