/** Turns key stores and trust stores into PEM for Node's TLS. */
import { createPrivateKey, type KeyObject, type X509Certificate } from 'node:crypto'
import { holdsPrivateKey } from '../../actors/config/validation.ts'
import { lossyText } from '../../util/decode-text.ts'
import { errorMessage } from '../../util/error-message.ts'
import { misconfigured } from './config-error.ts'
import { type Jks, openJks, unlockedJksKey, WrongPasswordError } from './jks.ts'
import { pemIn } from './pem.ts'
import { openPkcs12, type Pkcs12, SEQUENCE, UnknownAlgorithmError } from './pkcs12.ts'

export type KeyStore = {
  /** The configurations that describe the store, for errors. */
  names: { type: string; location: string; password: string }
  type: string
  path: string
  bytes: Buffer
  password: string | undefined
}

type KeyPassword = { name: string; value: string | null | undefined }

/** A store with keys of several algorithms gives lists, in which keys and chains have the same order. */
type OwnKey = { key: string | string[]; cert: string | string[]; passphrase?: string }

const formatsByMagic = new Map([
  ['feedfeed', 'JKS'],
  ['cececece', 'JCEKS'],
])

const javaFormatOf = (bytes: Buffer) => formatsByMagic.get(bytes.toString('hex', 0, 4))

export function storeFormatOf(bytes: Buffer): string | undefined {
  const ofJava = javaFormatOf(bytes)
  if (ofJava !== undefined) return ofJava
  if (lossyText(bytes).includes('-----BEGIN ')) return 'PEM'
  return bytes[0] === SEQUENCE ? 'PKCS12' : undefined
}

/** @throws ConfigError with one line that says what to do */
export function privateKeyIn(store: KeyStore, keyPassword: KeyPassword): OwnKey {
  const { names, path } = store
  const passphrase = keyPassword.value ?? store.password ?? ''
  if (store.type === 'PEM') {
    const text = textOf(store)
    const lacks = (part: string) =>
      misconfigured(
        `${names.location}: ${path} has no ${part}; put the key and its certificate into one file`,
      )
    if (!holdsPrivateKey(text)) lacks('private key')
    if (!text.includes('CERTIFICATE-----')) lacks('certificate')
    return { key: text, cert: text, passphrase }
  }
  const reject = (): never =>
    misconfigured(
      keyPassword.value == null
        ? `${keyPassword.name}: set it to the password of the key in ${path}, which is not that of the store`
        : `${keyPassword.name}: it does not open the key in ${path}; correct it, or remove it if the key has the password of the store`,
    )
  const content = opened(store, { hasSecrets: true })
  const found =
    'certificates' in content
      ? keyInPkcs12(content, (bytes) => unlocked(bytes, passphrase) ?? reject())
      : keysInJks(store, content, (bytes) => unlockedJksKey(bytes, passphrase) ?? reject())
  return found ?? misconfigured(`${names.location}: ${path} has no key with a certificate`)
}

type Unlock = (bytes: Buffer) => KeyObject

const pemOf = (key: KeyObject) => String(key.export({ format: 'pem', type: 'pkcs8' }))

function keyInPkcs12({ keys, certificates }: Pkcs12, unlock: Unlock): OwnKey | undefined {
  for (const bytes of keys) {
    const key = unlock(bytes)
    const own = certificates.find((certificate) => certificate.checkPrivateKey(key))
    if (own !== undefined) return { key: pemOf(key), cert: chainOf(own, certificates).join('') }
  }
  return undefined
}

/** As in Java, the password must open every key, and the first key of each algorithm is offered. */
function keysInJks({ names, path }: KeyStore, { keys }: Jks, unlock: Unlock): OwnKey | undefined {
  if (keys.length === 0) return undefined
  const byAlgorithm = new Map<string | undefined, { key: string; cert: string }>()
  for (const { lockedKey, chain } of keys) {
    const key = unlock(lockedKey)
    if (key.asymmetricKeyType === 'dsa' || byAlgorithm.has(key.asymmetricKeyType)) continue
    byAlgorithm.set(key.asymmetricKeyType, { key: pemOf(key), cert: chain.join('') })
  }
  const offered = [...byAlgorithm.values()]
  if (offered.length === 0) {
    misconfigured(
      `${names.location}: ${path} has only a DSA key, which is not supported; create one with keytool -genkeypair -keyalg RSA`,
    )
  }
  if (offered.length === 1) return offered[0]
  return { key: offered.map(({ key }) => key), cert: offered.map(({ cert }) => cert) }
}

/** @param mayBeEmpty - only if no peer is checked, since Node then trusts all public authorities */
export function trustedIn(store: KeyStore, { mayBeEmpty = false } = {}): string {
  const { names, type, path } = store
  if (type === 'PEM') {
    const text = textOf(store)
    if (text.includes('CERTIFICATE-----')) return text
    return misconfigured(`${names.location}: ${path} has no certificate`)
  }
  const { trusted } = opened(store, { hasSecrets: false })
  if (mayBeEmpty || trusted.length > 0) return trusted.join('')
  return misconfigured(
    `${names.location}: ${path} has no trusted certificate entry; name the authority's PEM file here and set ${names.type}=PEM, or add it: keytool -importcert -alias ca -file ca.pem -keystore ${path}`,
  )
}

function textOf({ names, path, bytes }: KeyStore): string {
  const format = storeFormatOf(bytes)
  // A certificate in DER is a sequence too, but only PKCS12 continues with its version, the integer 3.
  if (format === 'JKS' || (format === 'PKCS12' && bytes.subarray(0, 9).includes('020103', 'hex')))
    misconfigured(`${names.type}: set it to ${format}, the format of ${path}`)
  return pemIn(bytes)
}

/** A cache, because listeners reread their files often and the MAC of PKCS12 takes 100 ms. */
const recent: { bytes: Buffer; password: string | undefined; content: Pkcs12 | Jks }[] = []
const RECENT_MAX = 16

function opened(store: KeyStore, { hasSecrets }: { hasSecrets: boolean }): Pkcs12 | Jks {
  const { bytes } = store
  // As in Kafka, only a trust store may be read without its password.
  const password = store.password ?? (hasSecrets && javaFormatOf(bytes) ? '' : undefined)
  const known = recent.find((each) => each.password === password && each.bytes.equals(bytes))
  if (known !== undefined) return known.content
  const content = contentOf(store, password)
  if (recent.push({ bytes, password, content }) > RECENT_MAX) recent.shift()
  return content
}

/** Java reads both JKS and PKCS12 under either type, so only the content counts. */
function contentOf(store: KeyStore, password: string | undefined): Pkcs12 | Jks {
  const { names, path, bytes } = store
  const convert = `convert the file: keytool -importkeystore -srckeystore ${path} -destkeystore ${path}.p12 -deststoretype PKCS12`
  const format =
    storeFormatOf(bytes) ??
    misconfigured(`${names.location}: ${path} is no JKS, PKCS12 or PEM file`)
  if (format === 'PEM') misconfigured(`${names.type}: set it to PEM, the format of ${path}`)
  if (format === 'JCEKS') misconfigured(`${names.location}: JCEKS is not supported; ${convert}`)
  try {
    return format === 'JKS' ? openJks(bytes, password) : openPkcs12(bytes, password)
  } catch (why) {
    if (why instanceof UnknownAlgorithmError) {
      misconfigured(
        `${names.location}: its cipher or MAC is not supported; with Java 17 or later, ${convert}`,
      )
    }
    if (format === 'JKS' && !(why instanceof WrongPasswordError))
      misconfigured(`${names.location}: ${path} is damaged: ${errorMessage(why)}`)
    const advice =
      store.password === undefined
        ? `set it to the password of ${path}`
        : `the password was incorrect, or ${path} is damaged`
    return misconfigured(`${names.password}: ${advice}`)
  }
}

function unlocked(key: Buffer, passphrase: string): KeyObject | undefined {
  try {
    return createPrivateKey({ key, format: 'der', type: 'pkcs8', passphrase })
  } catch {
    return undefined
  }
}

/** The certificate, followed by its issuers. */
function chainOf(first: X509Certificate, all: X509Certificate[]): X509Certificate[] {
  const others = all.filter(({ raw }) => !raw.equals(first.raw))
  const issuer = others.find((other) => first.checkIssued(other))
  return [first, ...(issuer ? chainOf(issuer, others) : [])]
}
