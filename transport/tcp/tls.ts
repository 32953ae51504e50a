/** TLS for accepted connections. Node's TLS server does the handshakes, but listens on no port. */

import { createPrivateKey, X509Certificate } from 'node:crypto'
import type { Socket } from 'node:net'
import {
  createSecureContext,
  createServer,
  type SecureContext,
  type SecureContextOptions,
  type TLSSocket,
  type TlsOptions,
} from 'node:tls'
import { errorMessage } from '../../util/error-message.ts'
import { printedAddress } from './ip.ts'
import { certificateSubject } from './subject.ts'
import { maySign, trustAsJava, trustOptionsOf } from './trust.ts'

export type TlsSettings = Pick<
  TlsOptions,
  'ca' | 'cert' | 'key' | 'maxVersion' | 'minVersion' | 'passphrase'
> & {
  clientAuth: 'none' | 'requested' | 'required'
  /** By their names in Java. Empty: those of Node. */
  suites?: string[]
}

/** The user whom a certificate stands for; undefined if there is none. */
export type NameOfSubject = (subject: string) => string | undefined

/** @param certifiedName - the user of the client's certificate, if it has shown one */
export type OnSecured = (socket: TLSSocket, certifiedName: string | undefined) => void

export type Handshakes = {
  /** @param secured - gets the connection once both sides can read it; not called if that fails */
  begin(accepted: Socket, secured: OnSecured): void
  /** Uses other keys and certificates from now on. Connections that are open keep theirs. */
  renew(settings: TlsSettings): void
}

/** OpenSSL has names of its own for the suites of TLS 1.2, such as ECDHE-RSA-AES128-GCM-SHA256. */
const opensslName = (suite: string): string =>
  suite.includes('_WITH_')
    ? suite
        .replace(/^TLS_(RSA_WITH_)?/, '')
        .replace('_WITH_', '_')
        .replace(/AES_(\d+)/, 'AES$1')
        .replace('_CBC', '')
        .replace('CCM_8', 'CCM8')
        .replace('POLY1305_SHA256', 'POLY1305')
        .replaceAll('_', '-')
    : suite

export function tlsOptionsOf({
  suites = [],
  clientAuth = 'none',
  ...given
}: Partial<TlsSettings>): SecureContextOptions {
  const settings = { ...given, ...trustOptionsOf(given.ca, clientAuth !== 'none') }
  if (suites.length === 0) return settings
  const names = suites.map(opensslName)
  // If the list has no suite of TLS 1.3, OpenSSL would offer all of them.
  const hasNewest = names.some((name) => name.startsWith('TLS_'))
  return { ...settings, ciphers: names.join(':'), ...(!hasNewest && { maxVersion: 'TLSv1.2' }) }
}

/** @throws Error if OpenSSL cannot use the settings */
export function secureContextOf(settings: Omit<TlsSettings, 'clientAuth'>): SecureContext {
  try {
    return createSecureContext(tlsOptionsOf(settings))
  } catch (why) {
    const others = settings.suites?.length
      ? ', its password or ssl.cipher.suites'
      : ' or its password'
    throw new Error(`the key${others} cannot be used: ${errorMessage(why)}`)
  }
}

/** @throws Error if no handshake could succeed with these settings */
export function checkStores(settings: Omit<TlsSettings, 'clientAuth'>): void {
  const { key, cert, passphrase } = settings
  secureContextOf(settings)
  if (typeof key !== 'string' || typeof cert !== 'string') return
  // OpenSSL compares a key only with a certificate of the same algorithm.
  if (!new X509Certificate(cert).checkPrivateKey(createPrivateKey({ key, passphrase })))
    throw new Error('the key does not belong to the certificate')
}

const clientAuthOf = ({ clientAuth }: TlsSettings) => ({
  requestCert: clientAuth !== 'none',
  rejectUnauthorized: clientAuth === 'required',
})

const UNTRUSTED = 'was not issued by an authority in the trust store'
const rejections: Partial<Record<string, string>> = {
  CERT_HAS_EXPIRED: 'has expired, or that of its issuer has',
  CERT_NOT_YET_VALID: 'is not valid yet',
  INVALID_CA: 'has an issuer that is no authority: its basic constraints lack CA:TRUE',
  INVALID_PURPOSE:
    "is not meant for clients: its extended key usage, or an issuer's, lacks clientAuth",
  UNHANDLED_CRITICAL_EXTENSION: 'or an issuer has a critical extension that Kafka does not check',
  DISABLED_CURVE: 'or an issuer has a key on a curve other than P-256, P-384 and P-521',
  // Node has no code of its own for the errors of OpenSSL's security level, nor for some rare ones.
  UNSPECIFIED:
    'or an issuer probably has an RSA key below 2,048 bits, or a signature with SHA-1 or MD5',
  NO_EXPLICIT_POLICY: 'lacks the certificate policy that an issuer requires',
  CERT_SIGNATURE_FAILURE: UNTRUSTED,
  DEPTH_ZERO_SELF_SIGNED_CERT: UNTRUSTED,
  SELF_SIGNED_CERT_IN_CHAIN: UNTRUSTED,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: UNTRUSTED,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: UNTRUSTED,
  UNABLE_TO_GET_ISSUER_CERT: 'has an issuer whose root authority is not in the trust store',
}

/** Node verifies a certificate after the handshake, so it cannot send the client an alert. */
function rejectionOf({ authorizationError }: TLSSocket): string {
  const code = String(authorizationError)
  return `the client's certificate ${rejections[code] ?? 'is rejected'} (${code})`
}

/** A closed TLS socket has no peer address any more, but the TCP socket below it has. */
const addressOf = (socket: TLSSocket & { _parent?: Socket }): string =>
  printedAddress(socket.remoteAddress ?? socket._parent?.remoteAddress)

/** Kubernetes and load balancers connect, send nothing, and close. */
const isPortCheck = (socket: TLSSocket & { _parent?: Socket }): boolean =>
  socket._parent?.bytesRead === 0

/** Two connections to one listener never come from the same port of the same address. */
const connectionKeyOf = ({ remoteAddress, remotePort }: Socket): string =>
  `${remoteAddress} ${remotePort}`

/** @throws Error if the client must not get in with its certificate */
export function certifiedNameOf(
  socket: TLSSocket,
  nameOfSubject: NameOfSubject,
): string | undefined {
  const certificate = socket.getPeerX509Certificate()
  if (certificate === undefined) return undefined
  if (!socket.authorized) throw new Error(rejectionOf(socket))
  if (!maySign(certificate))
    throw new Error("the client's certificate cannot sign: its key usage lacks digitalSignature")
  const subject = certificateSubject(certificate.raw)
  const name = nameOfSubject(subject)
  if (name === undefined)
    throw new Error(`ssl.principal.mapping.rules: No rules apply to ${subject}`)
  return name
}

/** @throws Error if OpenSSL cannot use the settings, such as a key with another password */
export function tlsHandshakes(
  settings: TlsSettings,
  failed: (address: string, why: string, level: 'info' | 'warn') => void,
  nameOfSubject: NameOfSubject = (subject) => subject,
): Handshakes {
  const waiting = new Map<string, OnSecured>()
  const server = createServer({ ...tlsOptionsOf(settings), ...clientAuthOf(settings) })
  trustAsJava(server, settings.ca)
  server.on('secureConnection', (socket) => {
    const key = connectionKeyOf(socket)
    const secured = waiting.get(key)
    waiting.delete(key)
    let certifiedName: string | undefined
    try {
      certifiedName = certifiedNameOf(socket, nameOfSubject)
    } catch (error) {
      failed(addressOf(socket), errorMessage(error), 'warn')
      socket.destroy()
      return
    }
    secured?.(socket, certifiedName)
  })
  server.on('tlsClientError', (error: NodeJS.ErrnoException & { reason?: string }, socket) => {
    const why = socket.authorizationError ? rejectionOf(socket) : (error.reason ?? error.message)
    // librdkafka drops its other connections once a broker has responded, also during a handshake.
    const hasLeft = !socket.authorizationError && ['ECONNRESET', 'EPIPE'].includes(error.code ?? '')
    if (!isPortCheck(socket)) failed(addressOf(socket), why, hasLeft ? 'info' : 'warn')
    socket.destroy()
  })
  return {
    begin(accepted, secured) {
      const key = connectionKeyOf(accepted)
      waiting.set(key, secured)
      accepted.once('close', () => waiting.delete(key))
      server.emit('connection', accepted)
    },
    renew(renewed) {
      server.setSecureContext(tlsOptionsOf(renewed))
      trustAsJava(server, renewed.ca)
      // The server reads both for each connection.
      Object.assign(server, clientAuthOf(renewed))
    },
  }
}
