/** IP addresses of clients and ranges of them, in forms that do not depend on how they are written. */

type HostAndPort = { host: string; port: number }

/** The bytes of an address: 4, or 16 for IPv6. */
export function addressBytes(printed: string): Buffer {
  const host = printed.slice(printed.lastIndexOf('/') + 1).replace(/^::ffff:(?=\d+\.)/, '')
  const quads = host.split('.')
  if (quads.length === 4) return Buffer.from(quads.map(Number))
  const [head = '', tail] = host.replace(/%.*/, '').split('::')
  const groups = (text: string) => (text === '' ? [] : text.split(':'))
  const left = groups(head)
  const right = groups(tail ?? '')
  const middle = tail === undefined ? 0 : Math.max(0, 8 - left.length - right.length)
  const bytes = Buffer.alloc(16)
  const all = [...left, ...Array<string>(middle).fill('0'), ...right].slice(0, 8)
  all.forEach((group, at) => {
    const value = Number.parseInt(group, 16)
    bytes.writeUInt16BE(Number.isNaN(value) ? 0 : value & 0xffff, at * 2)
  })
  return bytes
}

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
  if (/^\d{1,3}(\.\d{1,3}){3}$/.test(text)) {
    const bytes = text.split('.').map(Number)
    return bytes.every((byte) => byte < 256) ? bytes.join('.') : undefined
  }
  const [, groups] = /^\[?([\da-f:.]+)(%[\w.-]+)?\]?$/i.exec(text) ?? []
  const url = `http://[${groups}]`
  if (!URL.canParse(url)) return undefined
  const address = new URL(url).hostname.slice(1, -1)
  // Sockets, and Java, take an IPv4 address that is mapped into IPv6 for the IPv4 address.
  return /^::ffff:\w+:\w+$/.test(address) ? addressBytes(address).subarray(12).join('.') : address
}

/** @returns undefined if the host is unknown */
export type ResolveHost = (name: string) => Promise<string | undefined>

/** Whether only a name service can tell its address. A mistyped address is no name. */
export const isHostName = (text: string): boolean =>
  /^(?![\d.]+$)[\w.-]{1,254}$/.test(text) && ipAddressOf(text) === undefined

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
  /^(localhost|(::ffff:)?127(\.\d+){1,3}|::1|\[::1\])$/i.test(host)
