/** Makes Node's sockets treat IPv4 and IPv6 as Java's do. */
import type { LookupFunction } from 'node:net'
import { addressBytes, addressText, withoutIpv6Prefix } from '../../util/ip-addresses.ts'
import type { Address } from './socket.ts'

/**
 * The host for `server.listen`. In Java, `0.0.0.0` and an empty host stand for all addresses of both
 * families. Node does that without a host, and falls back to IPv4 on a machine without IPv6.
 */
export function hostToBind(host: string, isIpv4Only = false): string | undefined {
  if (host !== '' && host !== '0.0.0.0') return host
  return isIpv4Only ? '0.0.0.0' : undefined
}

/** Whether one of the listeners needs this port on an IPv6 address, so that `0.0.0.0` must leave it free. */
export const isPortOfIpv6 = (port: number, listeners: readonly Address[]): boolean =>
  port !== 0 && listeners.some((other) => other.port === port && other.host.includes(':'))

/** As Kafka prints it: `127.0.0.1` also on a dual-stack listener, and `0:0:0:0:0:0:0:1` for `::1`. */
export function printedAddress(address = ''): string {
  if (!address.includes(':')) return address
  const unmapped = withoutIpv6Prefix(address)
  if (unmapped !== address) return unmapped
  const [, zone] = address.split('%')
  return addressText(addressBytes(address)) + (zone === undefined ? '' : `%${zone}`)
}

/**
 * Like Java, tries the IPv4 addresses of a name first. The family decides from which address the peer
 * sees the connection, and thus which of its ACLs and quotas apply.
 */
export const ipv4First: LookupFunction = (name, options, found) =>
  void import('node:dns')
    .then(({ lookup }) => lookup(name, { ...options, verbatim: false }, found))
    .catch((why) => found(why, []))

const loopbacks = new Map([
  ['', '127.0.0.1'],
  ['0.0.0.0', '127.0.0.1'],
  ['::', '::1'],
])

/** A socket of this machine that listens on all interfaces is reached on the loopback address. */
export const reachableHost = ({ host, port }: Address): Address => ({
  host: loopbacks.get(host) ?? host,
  port,
})
