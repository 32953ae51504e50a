/** Explains why a NATS server could not be used, and whether a retry may help. */

/** The server or the node rejects the other, or the handshake took too long, or the server was not reached. */
type Kind = 'refused' | 'slow' | 'unreached'

export class DialError extends Error {
  readonly kind: Kind
  constructor(message: string, kind: Kind) {
    super(message)
    this.name = 'DialError'
    this.kind = kind
  }
}

type Known = {
  demandsCertificate: boolean
  hasCertificate: boolean
  /** The server accepted a connection without TLS, but has sent nothing. */
  isSilent: boolean
  /** The server's machine has not accepted the connection. */
  isUnanswered: boolean
  tookMs: number
}
type Failure = { reason: string; kind: Kind }

/** After this time, a TLS error may only mean that the server's handshake timeout has passed. */
const SLOW_MS = 1_000

/** Error codes of nats.js for which waiting does not help. */
const rejections = new Set(['AUTHORIZATION_VIOLATION', 'BAD_AUTHENTICATION', 'TLS'])
const BAD_CREDS = 'BAD_CREDS'
const UNUSABLE_KEY =
  'nats.creds.file: its key is damaged, or is not an Ed25519 key; create the user with nsc add user --alg ed25519'
/** The server lacks an option that the node demands. The only such option is TLS. */
const WITHOUT_TLS = 'SERVER_OPT_NA'

const untrusted = new Set([
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  'CERT_SIGNATURE_FAILURE',
])
const ofTheirCertificate = /^(CERT_|CRL_|ERR_TLS_CERT_|INVALID_|PATH_LENGTH_EXCEEDED|HOSTNAME_)/
const ofTls = /^(ERR_TLS_|ERR_SSL_|ERR_OSSL_)/
/** The server was not reached, so a certificate cannot be the reason. */
const unreached =
  /^(CONNECTION_REFUSED|TIMEOUT|ECONNREFUSED|ETIMEDOUT|EHOSTUNREACH|ENETUNREACH|ENOTFOUND|EAI_AGAIN)$/

/** Replaces the server's message, which wrongly blames the credentials or the certificate. */
export const ROUTE_PORT =
  'this is its port for routes between servers; name its port for clients in nats.servers'

/** nats.js puts the server's text in quotes. */
export const textOfError = ({ message }: Error): string => message.replace(/^'(.*)'$/, '$1')

export function dialFailureOf(error: unknown, known: Known): Failure {
  if (!(error instanceof Error)) return { reason: String(error), kind: 'unreached' }
  const code = 'code' in error ? String(error.code) : ''
  const said = textOfError(error)
  const rejected = (reason: string): Failure => ({ reason, kind: 'refused' })

  if (code === WITHOUT_TLS) return rejected('it offers no TLS')
  if (code === BAD_CREDS)
    return rejected('nats.creds.file: it holds no token and key of a NATS user')
  if (error.name === 'NKeysError') return rejected(UNUSABLE_KEY)
  if (rejections.has(code)) return rejected(said)
  if (untrusted.has(code)) {
    return rejected(`its certificate is not signed by a CA that this node trusts (${said})`)
  }
  if (ofTheirCertificate.test(code)) return rejected(`its certificate is not valid: ${said}`)
  if (code === 'TIMEOUT' && known.isSilent) {
    const hint =
      "the server may hang or be paused; if it works, check that this is NATS's port for clients, and set nats.tls.handshake.first=true if the server has handshake_first"
    return { reason: `it accepts connections, but sends nothing; ${hint}`, kind: 'slow' }
  }
  if (isTimeout(code, known))
    return { reason: `the handshake took too long: ${said}`, kind: 'slow' }
  if (known.demandsCertificate && !unreached.test(code)) {
    return known.hasCertificate
      ? rejected(`it does not accept the certificate in nats.tls.cert.file (${said})`)
      : rejected('it demands a client certificate; set nats.tls.cert.file and nats.tls.key.file')
  }
  if (ofTls.test(code)) return rejected(said)
  return { reason: said, kind: 'unreached' }
}

function isTimeout(code: string, known: Known): boolean {
  if (known.isUnanswered || (known.demandsCertificate && !known.hasCertificate)) return false
  if (code === 'TIMEOUT' || code === 'AUTHENTICATION_TIMEOUT') return true
  return known.tookMs >= SLOW_MS && !code.includes('_ALERT_')
}
