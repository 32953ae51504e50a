/**
 * The certificate authorities of a test cluster and of `samsa init`. Node can read certificates, but
 * not make them. The libraries that do would double what `npm install samsa` downloads, for these few fields.
 *
 * Source: RFC 5280 (the fields), X.690 (DER).
 */
import {
  createHash,
  createPublicKey,
  generateKeyPairSync,
  randomBytes,
  sign,
  X509Certificate,
} from 'node:crypto'

const tags = {
  boolean: 0x01,
  integer: 0x02,
  bits: 0x03,
  bytes: 0x04,
  oid: 0x06,
  text: 0x0c,
  shortTime: 0x17,
  time: 0x18,
  sequence: 0x30,
  set: 0x31,
} as const
const VERSION = 0xa0
const EXTENSIONS = 0xa3
const KEY_ID = 0x80
const DNS_NAME = 0x82
const IP_ADDRESS = 0x87

const oids = {
  ecdsaWithSha256: '2a8648ce3d040302',
  commonName: '550403',
  subjectAltName: '551d11',
  basicConstraints: '551d13',
  keyUsage: '551d0f',
  extendedKeyUsage: '551d25',
  subjectKeyId: '551d0e',
  authorityKeyId: '551d23',
  serverAuth: '2b06010505070301',
  clientAuth: '2b06010505070302',
} as const

function der(tag: number, ...parts: Buffer[]): Buffer {
  const content = Buffer.concat(parts)
  const { length } = content
  const long = length > 0xff ? [0x82, length >> 8, length & 0xff] : [0x81, length]
  return Buffer.concat([Buffer.from([tag, ...(length < 0x80 ? [length] : long)]), content])
}
const sequence = (...parts: Buffer[]) => der(tags.sequence, ...parts)
const oid = (name: keyof typeof oids) => der(tags.oid, Buffer.from(oids[name], 'hex'))
const bits = (content: Buffer) => der(tags.bits, Buffer.from([0]), content)
/**
 * From 1970, and without an end. Clients check certificates by the real time, while a test may fake
 * `Date` or keep its cluster for months.
 */
const ALWAYS = [0, 253_402_300_799_000] as const
const DAY_MS = 86_400_000
const AUTHORITY_DAYS = 20 * 365
const derTrue = der(tags.boolean, Buffer.from([0xff]))

const extension = (name: keyof typeof oids, content: Buffer, isCritical = false) =>
  sequence(oid(name), ...(isCritical ? [derTrue] : []), der(tags.bytes, content))

function timeOf(ms: number): Buffer {
  const text = new Date(ms).toISOString().replace(/[-:T]|\.\d+/g, '')
  return text < '2050'
    ? der(tags.shortTime, Buffer.from(text.slice(2)))
    : der(tags.time, Buffer.from(text))
}

/** Valid from a day earlier, because the clock of a machine may be behind. */
const daysFrom = (nowMs: number, days: number) => [nowMs - DAY_MS, nowMs + days * DAY_MS] as const

const pemOf = (content: Buffer): string =>
  ['-----BEGIN CERTIFICATE-----', ...(content.toString('base64').match(/.{1,64}/g) ?? [])]
    .concat('-----END CERTIFICATE-----\n')
    .join('\n')

export type OwnCertificate = { key: string; certificate: string }

export function newKey(): string {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'prime256v1' })
  return String(privateKey.export({ type: 'pkcs8', format: 'pem' }))
}

const publicOf = (key: string) => createPublicKey(key).export({ type: 'spki', format: 'der' })
const idOf = (key: string) => createHash('sha256').update(publicOf(key)).digest().subarray(0, 20)
const distinguishedName = (commonName: string) =>
  sequence(der(tags.set, sequence(oid('commonName'), der(tags.text, Buffer.from(commonName)))))

const hostName = (host: string): Buffer =>
  /^\d+(\.\d+){3}$/.test(host)
    ? der(IP_ADDRESS, Buffer.from(host.split('.').map(Number)))
    : der(DNS_NAME, Buffer.from(host))

type Party = { name: string; key: string }

/** Strict clients, such as Python's, require both key identifiers and the CA's key usage. */
function certify(
  issuer: Party,
  subject: Party,
  span: readonly number[],
  purposes: Buffer[],
): string {
  const algorithm = sequence(oid('ecdsaWithSha256'))
  const keyIds = [
    extension('subjectKeyId', der(tags.bytes, idOf(subject.key))),
    extension('authorityKeyId', sequence(der(KEY_ID, idOf(issuer.key)))),
  ]
  const body = sequence(
    der(VERSION, der(tags.integer, Buffer.from([2]))),
    der(tags.integer, Buffer.from([1]), randomBytes(8)),
    algorithm,
    distinguishedName(issuer.name),
    sequence(...span.map(timeOf)),
    distinguishedName(subject.name),
    publicOf(subject.key),
    der(EXTENSIONS, sequence(...purposes, ...keyIds)),
  )
  return pemOf(sequence(body, algorithm, bits(sign('sha256', body, issuer.key))))
}

const signsCertificatesAndCrls = der(tags.bits, Buffer.from([1, 6]))
const asAuthority = [
  extension('basicConstraints', sequence(derTrue), true),
  extension('keyUsage', signsCertificatesAndCrls, true),
]

const forHosts = (hosts: readonly string[]) => [
  extension('subjectAltName', sequence(...[...new Set(hosts)].map(hostName))),
  extension('extendedKeyUsage', sequence(oid('serverAuth'), oid('clientAuth'))),
]

const CLUSTER_AUTHORITY = 'Samsa test cluster'

/** It does not expire. */
export function clusterAuthority(): OwnCertificate {
  const own = { name: CLUSTER_AUTHORITY, key: newKey() }
  return { key: own.key, certificate: certify(own, own, ALWAYS, asAuthority) }
}

/** Its certificates are valid for `localhost` and these hosts, and do not expire. */
export function createAuthority(otherHosts: readonly string[] = [], root = clusterAuthority()) {
  const own = { name: CLUSTER_AUTHORITY, key: root.key }
  const purposes = forHosts(['localhost', '127.0.0.1', ...otherHosts])
  return {
    certificate: root.certificate,
    issue(name: string): OwnCertificate {
      const key = newKey()
      return { key, certificate: certify(own, { name, key }, ALWAYS, purposes) }
    },
  }
}

export function siteAuthority(name: string, nowMs: number): OwnCertificate {
  const own = { name, key: newKey() }
  return {
    key: own.key,
    certificate: certify(own, own, daysFrom(nowMs, AUTHORITY_DAYS), asAuthority),
  }
}

const COMMON_NAME_MAX = 64

/** @param authority - from `siteAuthority` */
export function machineCertificate(
  authority: OwnCertificate,
  { host, key, days, nowMs }: { host: string; key: string; days: number; nowMs: number },
): string {
  const name = new X509Certificate(authority.certificate).subject.replace('CN=', '')
  const subject = { name: host.slice(0, COMMON_NAME_MAX), key }
  return certify({ name, key: authority.key }, subject, daysFrom(nowMs, days), forHosts([host]))
}
