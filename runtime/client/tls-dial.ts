/** The sockets of a client with TLS. Their errors say which property to look at. */
import { connect as connectTcp, isIP } from 'node:net'
import {
  type ConnectionOptions,
  checkServerIdentity,
  connect,
  type PeerCertificate,
} from 'node:tls'
import { type ClientSocketEvents, clientSocket, type Dial } from '../../transport/tcp/dial.ts'
import { ipv4First } from '../../transport/tcp/ip.ts'
import { decryptInto } from '../../transport/tcp/reading-into.ts'
import { TlsRejection } from './first-response.ts'

const untrusted = /SELF_SIGNED_CERT|UNABLE_TO_(GET_ISSUER|VERIFY_LEAF)|CERT_SIGNATURE_FAILURE/

function messageOf({ code = '', message, reason }: Error & { code?: string; reason?: string }) {
  if (untrusted.test(code)) {
    // After a semicolon, newer versions of Node advise one of their own flags.
    return `the broker's certificate is not trusted (${message.split(';')[0]}); name its authority in ssl.truststore.location`
  }
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') {
    return `the broker's certificate is for another host (${reason ?? message}); add the host to it, or make ssl.endpoint.identification.algorithm empty`
  }
  if (code.startsWith('CERT_')) return `the broker's certificate is rejected (${message})`
  if (code.endsWith('ALERT_CERTIFICATE_REQUIRED')) {
    return "the broker asks for the client's certificate; set ssl.keystore.location"
  }
  // The message of OpenSSL has the names of its source files.
  return code.includes('_ALERT_') ? `the broker rejects TLS (${reason ?? code})` : undefined
}

/** Node wants two labels after a star. Java also takes `*.kafka`, which only a private authority issues. */
export function checkNameAsJava(host: string, certificate: PeerCertificate): Error | undefined {
  const [, domain] = isIP(host) === 0 ? (/^[^.]+\.([^.]+)$/.exec(host.toLowerCase()) ?? []) : []
  // Node escapes the commas within a name.
  const names = certificate.subjectaltname?.toLowerCase().split(', ') ?? []
  return domain && names.includes(`dns:*.${domain}`)
    ? undefined
    : checkServerIdentity(host, certificate)
}

export const dialTls =
  (options: ConnectionOptions): Dial =>
  ({ host, port }, events) => {
    let state: 'connecting' | 'encrypted' | 'answered' = 'connecting'
    // Node can reset only a socket without TLS, so this one is created apart.
    const plain = connectTcp({ host, port, lookup: ipv4First })
    const name = isIP(host) === 0 && { servername: host }
    const secured = connect(
      { checkServerIdentity: checkNameAsJava, ...options, socket: plain, host, ...name },
      () => {
        state = 'encrypted'
      },
    )
    // A broker may verify the client's certificate after the handshake, and close without an alert.
    const silent = () =>
      state === 'encrypted'
        ? "the broker closed the connection after the TLS handshake; it may reject the client's certificate, and its log tells why"
        : undefined
    const explained: ClientSocketEvents = {
      bytes(chunk) {
        events.bytes(chunk)
        if (state !== 'answered' && events.into) decryptInto(secured, events.into)
        state = 'answered'
      },
      closed(why) {
        const rejection = why && messageOf(why)
        const words = rejection ?? silent()
        const Kind = rejection === undefined ? Error : TlsRejection
        events.closed(words === undefined ? why : new Kind(words, { cause: why }))
      },
    }
    return clientSocket(secured, explained, plain)
  }
