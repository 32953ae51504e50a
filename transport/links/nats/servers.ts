/** The real NATS servers of a node: their addresses, and how the node logs in there. */
import { ADDRCONFIG } from 'node:dns'
import { lookup } from 'node:dns/promises'
import { isIP } from 'node:net'
import type { LinkClock } from '../../../util/timers.ts'
import { AddressError, type NatsCredentials, parseAddress, parseAddresses } from './address.ts'
import { dialNats, type TlsFiles } from './dial.ts'
import type { Dialer, NatsServer } from './dialer.ts'
import { createLookups } from './lookups.ts'
import { natsSocket } from './socket.ts'

/** Samsa's `nats.*` configuration. */
export type NatsOptions = {
  /** If an address has its own credentials, those below do not apply to it. */
  servers: string[]
  user?: string
  pass?: string
  token?: string
  /** Reads the `.creds` file for each connection, because it may be renewed. */
  creds?: () => string
  tls?: TlsFiles & { handshakeFirst?: boolean }
  /** The node names itself in the subjects that it publishes. */
  isSenderInSubject?: boolean
  /** One of the node's subjects. A server that delivers it to a client without a login is not used. */
  privateSubject?: string
}

const REPORTED_MAX = 64

/** @throws AddressError */
export function natsServers(options: NatsOptions, clock: LinkClock): Dialer {
  const configured: NatsServer[] = parseAddresses(options.servers)
  if (configured.length === 0) throw new AddressError('give at least one address')
  const { user, pass, token, creds } = options
  const common: NatsCredentials = {
    ...(user !== undefined && { user, pass: pass ?? '' }),
    ...(token !== undefined && { token }),
  }
  const isSecure = options.tls !== undefined || configured.some((server) => server.isSecure)
  // The same hints that Node uses when it connects to a name.
  const hints = process.platform === 'win32' ? 0 : ADDRCONFIG
  const lookups = createLookups(clock, (host) => lookup(host, { all: true, hints }))

  return {
    servers: configured,
    async lookUp({ host }) {
      if (isIP(host) === 0) await lookups.lookUp(host)
    },
    dial(to, socketOptions) {
      const begun = dialNats(to, {
        ...socketOptions,
        clock,
        found: lookups.found(to.host),
        credentials: to.credentials ?? common,
        creds: to.credentials === undefined ? creds : undefined,
        // nats.js ignores the scheme, and would send the password unencrypted to a server without
        // TLS.
        tls: isSecure ? (options.tls ?? {}) : undefined,
        tlsName: to.tlsName,
        privateSubject: options.privateSubject,
      })
      const serversAt = (addresses: string[]) => reportedServers(addresses, to, configured)
      return natsSocket(begun, { ...socketOptions, timers: clock, serversAt })
    },
  }
}

/**
 * @param reporter - the server that reported the addresses. They inherit its credentials and, if they
 *   are IP addresses, its TLS name, as in other NATS clients.
 */
function reportedServers(
  addresses: readonly string[],
  reporter: NatsServer,
  configured: readonly NatsServer[],
): NatsServer[] {
  const { credentials, isSecure, host, tlsName = host } = reporter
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
