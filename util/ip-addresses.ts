/** IP addresses of clients and ranges of them, in forms that do not depend on how they are written. */

import { ipaddr } from './libraries.cjs'

export type HostAndPort = { host: string; port: number }

const IPV6_BYTES = 16

/**
 * The library alone would read some texts as other addresses than Java does: `010.0.0.1` as octal, and
 * `::1.2.3.4` as the IPv4 address. It would also take `10.1` and `0x7f.0.0.1`.
 *
 * @returns undefined if the text is no IP address
 */
function parseAddress(text: string) {
  const { IPv4, IPv6 } = ipaddr()
  if (/^\d{1,3}(\.\d{1,3}){3}$/.test(text)) {
    const decimal = text.split('.').map(Number).join('.')
    return IPv4.isValid(decimal) ? IPv4.parse(decimal) : undefined
  }
  const [, groups] = /^\[?([\da-f:.]+)(%[\w.-]+)?\]?$/i.exec(text) ?? []
  const url = URL.parse(`http://[${groups}]`)
  return url ? IPv6.parse(url.hostname.slice(1, -1)) : undefined
}

/** Node's sockets for both families put `::ffff:` before an IPv4 address. Java's do not. */
export const withoutIpv6Prefix = (address: string): string =>
  address.replace(/^::ffff:(?=\d+\.)/, '')

/** The bytes of an address: 4, or 16 for IPv6. A caller without an address gets those of `::`. */
export function addressBytes(printed: string): Buffer {
  const host = withoutIpv6Prefix(printed.slice(printed.lastIndexOf('/') + 1))
  const address = parseAddress(host.replace(/%.*/, ''))
  return address ? Buffer.from(address.toByteArray()) : Buffer.alloc(IPV6_BYTES)
}

/** As Java prints an address: `127.0.0.1`, or `0:0:0:0:0:0:0:1`. */
export const addressText = (bytes: Buffer): string =>
  ipaddr()
    .fromByteArray([...bytes])
    .toNormalizedString()

/** The family of an address, followed by its bits as text. */
export function addressBits(printed: string): string {
  const bytes = addressBytes(printed)
  const bits = Array.from(bytes, (byte) => byte.toString(2).padStart(8, '0'))
  return [bytes.length === 4 ? '4' : '6', ...bits].join('')
}

/**
 * Gives each address one spelling, so that `0:0:0:0:0:0:0:1` equals `::1`.
 *
 * @returns undefined if the text is neither an IP address nor `localhost`
 */
export function ipAddressOf(text: string): string | undefined {
  if (text.toLowerCase() === 'localhost') return '127.0.0.1'
  const address = parseAddress(text)
  // Sockets, and Java, take an IPv4 address that is mapped into IPv6 for the IPv4 address.
  return address && ipaddr().process(address.toString()).toString()
}

/** @returns undefined if the host is unknown */
export type ResolveHost = (name: string) => Promise<string | undefined>

/** Whether only a name service can tell its address. A mistyped address is no name. */
export const isHostName = (text: string): boolean =>
  /^(?![\d.]+$)[\w.-]{1,254}$/.test(text) && ipAddressOf(text) === undefined

export const hostAndPort = ({ host, port }: HostAndPort): string =>
  host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`

/** Whether two endpoints are the same, as far as that is known without a name service. */
export function isSameAddress(a: HostAndPort, b: HostAndPort): boolean {
  const spelled = ({ host }: HostAndPort) => ipAddressOf(host) ?? host.toLowerCase()
  return a.port === b.port && spelled(a) === spelled(b)
}

/**
 * The text with which the `addressBits` of all addresses in a range begin.
 *
 * @param host - one address, or a range in CIDR notation such as `10.0.0.0/8`
 * @returns undefined if it is neither
 */
export function rangeBits(host: string): string | undefined {
  const [, address = '', length] = /^([\da-f:.]+)(?:%\w+)?(?:\/(\d{1,3}))?$/i.exec(host) ?? []
  if (ipAddressOf(address) === undefined) return undefined
  const bits = addressBits(address)
  if (length === undefined) return bits
  return Number(length) < bits.length ? bits.slice(0, 1 + Number(length)) : undefined
}

/** @param host - a name or an address, which may have the brackets of a URL */
export const isLoopback = (host: string): boolean =>
  /^(localhost|(::ffff:)?127(\.\d+){1,3}|(::|(0:){7})1|\[(::|(0:){7})1\])$/i.test(host)
