/** Turns key stores and trust stores into PEM for Node's TLS. Java's own format, JKS, must be converted first. */
import { createPrivateKey, type KeyObject, type X509Certificate } from 'node:crypto'
import { misconfigured } from './config-error.ts'
import { decodeText } from './file-text.ts'
import { pemIn } from './pem.ts'
import { openPkcs12, type Pkcs12, SEQUENCE, UnknownAlgorithmError } from './pkcs12.ts'

export type Store = {
  /** The configuration that names the type, for errors. */
  setting: string
  type: string
  path: string
  bytes: Buffer
  password: string | undefined
}

export const isPem = (bytes: Buffer): boolean => decodeText(bytes).text.includes('-----BEGIN ')

/** @throws ConfigError with one line that says what to do */
export function keyIn(store: Store, keyPassword: string | undefined) {
  const passphrase = keyPassword ?? store.password ?? ''
  if (store.type === 'PEM') {
    const text = pemIn(store.bytes)
    return { key: text, cert: text, passphrase }
  }
  const { keys, certificates } = opened(store)
  for (const bytes of keys) {
    const key =
      unlocked(bytes, passphrase) ??
      misconfigured(
        `ssl.key.password: it does not open the key in ${store.path}; correct it, or remove it if the key has the password of the store`,
      )
    const own = certificates.find((certificate) => certificate.checkPrivateKey(key))
    if (own === undefined) continue
    return {
      key: key.export({ format: 'pem', type: 'pkcs8' }),
      cert: chainOf(own, certificates).join(''),
    }
  }
  return misconfigured(`${sibling(store, 'location')}: ${store.path} has no key with a certificate`)
}

/**
 * @param mayBeEmpty only if no peer is checked: without certificates, Node trusts all public authorities
 * @throws ConfigError with one line that says what to do
 */
export function trustedIn(store: Store, { mayBeEmpty = false } = {}): string {
  const { setting, type, path, bytes } = store
  const location = sibling(store, 'location')
  if (type === 'PEM') {
    const text = pemIn(bytes)
    if (text.includes('CERTIFICATE-----')) return text
    return misconfigured(`${location}: ${path} has no certificate`)
  }
  const { trusted } = opened(store)
  if (mayBeEmpty || trusted.length > 0) return trusted.join('')
  return misconfigured(
    `${location}: ${path} has no trusted certificate entry; name the authority's PEM file here and set ${setting}=PEM, or add it: keytool -importcert -alias ca -file ca.pem -keystore ${path}`,
  )
}

/** Listeners look at their files again and again, and the MAC takes a tenth of a second by design. */
const recent: { bytes: Buffer; password: string | undefined; content: Pkcs12 }[] = []
const RECENT_MAX = 16

function opened(store: Store): Pkcs12 {
  const { bytes, password } = store
  const known = recent.find((each) => each.password === password && each.bytes.equals(bytes))
  if (known !== undefined) return known.content
  const content = contentOf(store)
  if (recent.push({ bytes, password, content }) > RECENT_MAX) recent.shift()
  return content
}

function contentOf(store: Store): Pkcs12 {
  const { setting, type, path, bytes, password } = store
  const convert = `convert the file: keytool -importkeystore -srckeystore ${path} -destkeystore ${path}.p12 -deststoretype PKCS12`
  if (isPem(bytes)) misconfigured(`${setting}: set it to PEM, the format of ${path}`)
  // keytool writes PKCS12 unless it is told otherwise, and Java reads such a file also where its type is JKS.
  if (bytes[0] !== SEQUENCE) {
    misconfigured(
      `${setting}: ${type === 'PKCS12' ? path : type} cannot be read; set it to PKCS12 and ${convert}`,
    )
  }
  try {
    return openPkcs12(bytes, password)
  } catch (why) {
    if (why instanceof UnknownAlgorithmError) {
      misconfigured(
        `${sibling(store, 'location')}: its cipher or MAC is not supported; with Java 17 or later, ${convert}`,
      )
    }
    const advice =
      password === undefined
        ? `set it to the password of ${path}`
        : `the password was incorrect, or ${path} is damaged`
    return misconfigured(`${sibling(store, 'password')}: ${advice}`)
  }
}

function unlocked(key: Buffer, passphrase: string): KeyObject | undefined {
  try {
    return createPrivateKey({ key, format: 'der', type: 'pkcs8', passphrase })
  } catch {
    return undefined
  }
}

const sibling = ({ setting }: Store, name: string): string => setting.replace(/type$/, name)

/** The certificate, followed by its issuers. */
function chainOf(first: X509Certificate, all: X509Certificate[]): X509Certificate[] {
  const others = all.filter(({ raw }) => !raw.equals(first.raw))
  const issuer = others.find((other) => first.checkIssued(other))
  return [first, ...(issuer ? chainOf(issuer, others) : [])]
}
