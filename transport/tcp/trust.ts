/** Java and OpenSSL judge some certificates differently. This makes OpenSSL judge clients as Java does. */

import { constants, X509Certificate } from 'node:crypto'
import type { SecureContextOptions, Server, TLSSocket } from 'node:tls'
import { BASIC_CONSTRAINTS, chainFault, extensionOf, KEY_USAGE } from './chain.ts'
import { PEM_CERTIFICATES } from './der.ts'

type TrustStore = SecureContextOptions['ca']

const NETSCAPE_TYPE = '2.16.840.1.113730.1.1'
const DIGITAL_SIGNATURE = 0x80
const KEY_CERT_SIGN = 0x04

/** OpenSSL's trust settings after a certificate, in DER: it is trusted for servers and for clients. */
const FOR_BOTH_PURPOSES = Buffer.from('3016301406082b0601050507030106082b06010505070302', 'hex')

function certificateOf(pem: string): X509Certificate | undefined {
  try {
    return new X509Certificate(pem)
  } catch {
    // OpenSSL decides what a damaged entry means for the store.
    return undefined
  }
}

/** @returns undefined if the certificate does not limit its key */
function hasKeyUsage(certificate: X509Certificate, bit: number): boolean | undefined {
  const usage = extensionOf(certificate, KEY_USAGE)
  if (usage === undefined) return undefined
  // The first byte of a bit string counts its unused bits.
  const [, bits = 0] = usage.content
  return (bits & bit) !== 0
}

/**
 * OpenSSL also accepts a client whose key usage is only keyAgreement. A certificate that has signed itself is in
 * the trust store, so Java ignores its extensions.
 */
export const maySign = (certificate: X509Certificate): boolean =>
  hasKeyUsage(certificate, DIGITAL_SIGNATURE) !== false || certificate.verify(certificate.publicKey)

/** Java ignores the extended key usage of a trusted certificate. OpenSSL does so only with explicit trust settings. */
const forAnyPurpose = (pems: string): string =>
  pems.replace(PEM_CERTIFICATES, (pem) => {
    const trusted = certificateOf(pem)
    if (!trusted?.keyUsage) return pem
    const lines = Buffer.concat([trusted.raw, FOR_BOTH_PURPOSES])
      .toString('base64')
      .match(/.{1,64}/g)
    return `-----BEGIN TRUSTED CERTIFICATE-----\n${lines?.join('\n')}\n-----END TRUSTED CERTIFICATE-----`
  })

const certificatesOf = (ca: TrustStore): X509Certificate[] =>
  (String(ca ?? '').match(PEM_CERTIFICATES) ?? []).flatMap((pem) => certificateOf(pem) ?? [])

/** OpenSSL lets such a trusted certificate issue others. Java requires basic constraints for that. */
const isFalseAuthority = (trusted: X509Certificate): boolean =>
  extensionOf(trusted, BASIC_CONSTRAINTS) === undefined &&
  (hasKeyUsage(trusted, KEY_CERT_SIGN) ?? extensionOf(trusted, NETSCAPE_TYPE) !== undefined)

export const trustOptionsOf = (ca: TrustStore, checksClients: boolean): SecureContextOptions => ({
  ...(typeof ca === 'string' && { ca: forAnyPurpose(ca) }),
  secureOptions:
    // As in Kafka. A socket would stay `authorized` after a second handshake with an untrusted certificate.
    constants.SSL_OP_NO_RENEGOTIATION |
    // A resumed session has no chain of certificates that could be checked.
    (checksClients ? constants.SSL_OP_NO_TICKET : 0),
})

type Trust = { store: X509Certificate[]; falseAuthorities: X509Certificate[] }

function needsFalseAuthority(
  { store, falseAuthorities }: Trust,
  shown: X509Certificate[],
): boolean {
  const [own] = shown
  const vouches = (trusted: X509Certificate) =>
    own?.raw.equals(trusted.raw) || (trusted.ca && own?.verify(trusted.publicKey))
  // The client chooses the order of its chain, so a trusted certificate further on proves nothing.
  return (
    shown.some((each) => falseAuthorities.some(({ publicKey }) => each.verify(publicKey))) &&
    !store.some(vouches)
  )
}

function faultOf(trust: Trust, socket: TLSSocket): string | undefined {
  const shown: X509Certificate[] = []
  for (let each = socket.getPeerX509Certificate(); each; each = each.issuerCertificate)
    shown.push(each)
  try {
    return needsFalseAuthority(trust, shown) ? 'INVALID_CA' : chainFault(shown, trust.store)
  } catch {
    // OpenSSL has not parsed all extensions, so one of them may be malformed.
    return 'INVALID_EXTENSION'
  }
}

const trusts = new WeakMap<Server, Trust>()

/** Call it whenever the server gets a trust store. */
export function trustAsJava(
  server: Server & { _sharedCreds?: { context: { setAllowPartialTrustChain?(): void } } },
  ca: TrustStore,
): void {
  // Java trusts each certificate of a trust store, but OpenSSL by default only those that signed themselves.
  // Node's servers do not pass the option `allowPartialTrustChain` on.
  if (ca) server._sharedCreds?.context.setAllowPartialTrustChain?.()
  const trust = trusts.get(server) ?? { store: [], falseAuthorities: [] }
  trust.store = certificatesOf(ca)
  // The earlier ones stay, because a connection finishes its handshake with the store that it began with.
  const added = trust.store
    .filter(isFalseAuthority)
    .filter(({ raw }) => !trust.falseAuthorities.some((known) => known.raw.equals(raw)))
  trust.falseAuthorities.push(...added)
  if (trusts.has(server)) return
  trusts.set(server, trust)
  server.prependListener('secureConnection', (socket) => {
    const authorizationError = socket.authorized ? faultOf(trust, socket) : undefined
    if (authorizationError) Object.assign(socket, { authorized: false, authorizationError })
  })
}
