/** Creates certificates for tests with openssl: an authority, and certificates that it signs. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

export type Certificate = { certFile: string; keyFile: string }

export type Authority = {
  caFile: string
  /**
   * @param names in the form of subjectAltName: `DNS:nats1,IP:127.0.0.1`
   * @param days -1: the certificate has expired
   * @param subject in the form of openssl: `/O=Acme/CN=billing`
   */
  issue(names: string, days?: number, subject?: string): Certificate
  /** The certificate of an intermediate authority. */
  issueAuthority(curve?: string): Certificate
  remove(): void
}

const newKey = (curve = 'prime256v1') => [
  '-newkey',
  'ec',
  '-pkeyopt',
  `ec_paramgen_curve:${curve}`,
  '-nodes',
]

/** @param own the certificate with which it signs; by default a new one that signs itself */
export function createAuthority(own?: Certificate, extension?: string): Authority {
  const dir = mkdtempSync(join(tmpdir(), 'samsa-ca-'))
  const at = (name: string) => join(dir, name)
  const openssl = (...args: string[]) => void execFileSync('openssl', args, { stdio: 'pipe' })
  const { certFile: caFile, keyFile: caKey } = own ?? {
    certFile: at('ca.pem'),
    keyFile: at('ca.key'),
  }
  if (own === undefined) {
    openssl(
      ...['req', '-x509', ...newKey(), '-subj', '/CN=authority of a test', '-days', '2'],
      ...['-keyout', caKey, '-out', caFile, ...(extension ? ['-addext', extension] : [])],
    )
  }
  let issued = 0
  function sign(extension: string, days = 2, subject?: string, curve?: string): Certificate {
    const name = `${++issued}`
    const [certFile, keyFile, request] = [at(`${name}.pem`), at(`${name}.key`), at(`${name}.csr`)]
    openssl(
      ...['req', ...newKey(curve), '-subj', subject ?? `/CN=${name}`, '-addext', extension],
      ...['-keyout', keyFile, '-out', request],
    )
    openssl(
      ...['x509', '-req', '-in', request, '-CA', caFile, '-CAkey', caKey, '-CAcreateserial'],
      ...['-copy_extensions', 'copy', '-days', `${days}`, '-out', certFile],
    )
    return { certFile, keyFile }
  }
  return {
    caFile,
    issue: (names, days, subject) => sign(`subjectAltName=${names}`, days, subject),
    issueAuthority: (curve) => sign('basicConstraints=critical,CA:TRUE', 2, undefined, curve),
    remove: () => rmSync(dir, { recursive: true }),
  }
}
