/** TLS and SASL of a client, configured by Kafka's client properties. */
import { readFileSync } from 'node:fs'
import { type ConnectionOptions, createSecureContext, type SecureContextOptions } from 'node:tls'
import { tlsOptionsOf } from '../../transport/tcp/tls.ts'
import { onFirstUse } from '../../util/format.ts'
import { UserError } from '../../util/user-error.ts'
import { loginModuleOf } from '../config/jaas.ts'
import { type KeyStore, privateKeyIn, storeFormatOf, trustedIn } from '../config/key-store.ts'
import { protocolsAndSuites } from '../config/listener-settings.ts'
import { pemIn, rejectKeyIn, withLineBreaks } from '../config/pem.ts'
import type { ClientOptions } from './client.ts'
import { mechanisms, type SaslCredentials } from './sasl.ts'
import { dialTls } from './tls-dial.ts'

type Properties = ReadonlyMap<string, string>
export type Security = Pick<ClientOptions, 'dial' | 'credentials'>

const protocols = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL']

/** The value of the first name that is set. librdkafka has names of its own for some properties. */
const setting = (properties: Properties, ...names: string[]): string | undefined =>
  names.map((name) => properties.get(name)).find((value) => value !== undefined && value !== '')

function fileOf(path: string, name: string): Buffer {
  rejectKeyIn(name, path)
  try {
    return readFileSync(path)
  } catch (cause) {
    throw new UserError(`${name}: cannot read ${path} (${(cause as NodeJS.ErrnoException).code})`, {
      cause,
    })
  }
}

/** The text of a PEM file that a property of librdkafka names. */
function pemAt(properties: Properties, name: string): string | undefined {
  const path = setting(properties, name)
  return path && pemIn(fileOf(path, name))
}

/** Without a type, it is inferred from the file's content. */
function storeAt(path: string, properties: Properties, kind: 'truststore' | 'keystore'): KeyStore {
  const bytes = fileOf(path, `ssl.${kind}.location`)
  return {
    names: {
      type: `ssl.${kind}.type`,
      location: `ssl.${kind}.location`,
      password: `ssl.${kind}.password`,
    },
    type: setting(properties, `ssl.${kind}.type`)?.toUpperCase() ?? storeFormatOf(bytes) ?? 'JKS',
    path,
    bytes,
    password: setting(properties, `ssl.${kind}.password`),
  }
}

function trusted(properties: Properties): SecureContextOptions {
  const inline = setting(properties, 'ssl.truststore.certificates', 'ssl.ca.pem')
  if (inline !== undefined) return { ca: withLineBreaks(inline) }
  const path = setting(properties, 'ssl.truststore.location', 'ssl.ca.location')
  return path === undefined ? {} : { ca: trustedIn(storeAt(path, properties, 'truststore')) }
}

function own(properties: Properties): SecureContextOptions {
  const passphrase = setting(properties, 'ssl.key.password', 'ssl.keystore.password')
  const key =
    setting(properties, 'ssl.keystore.key', 'ssl.key.pem') ?? pemAt(properties, 'ssl.key.location')
  const cert =
    setting(properties, 'ssl.keystore.certificate.chain', 'ssl.certificate.pem') ??
    pemAt(properties, 'ssl.certificate.location')
  if (key && cert) return { key: withLineBreaks(key), cert: withLineBreaks(cert), passphrase }
  const path = setting(properties, 'ssl.keystore.location')
  if (path !== undefined) {
    const name = 'ssl.key.password'
    return privateKeyIn(storeAt(path, properties, 'keystore'), {
      name,
      value: setting(properties, name),
    })
  }
  if (key || cert) {
    throw new UserError(
      'a key and its certificate belong together; set ssl.keystore.key and ssl.keystore.certificate.chain, or ssl.key.location and ssl.certificate.location',
    )
  }
  return {}
}

function secureContextOf(properties: Properties) {
  const crl = pemAt(properties, 'ssl.crl.location')
  const options = tlsOptionsOf({
    ...trusted(properties),
    ...own(properties),
    ...protocolsAndSuites((name) => ({ name, value: setting(properties, name) ?? null })),
  })
  try {
    // Java also trusts certificates that are no roots. Lists of revoked ones need the whole chain.
    const allowPartialTrustChain = options.ca !== undefined && crl === undefined
    return createSecureContext({ ...options, crl, allowPartialTrustChain })
  } catch (cause) {
    const { code, message, reason = message } = cause as NodeJS.ErrnoException & { reason?: string }
    const advice =
      code === 'ERR_OSSL_BAD_DECRYPT'
        ? 'ssl.key.password: set it to the password of the key'
        : "check the client's key, its certificate, ssl.key.password and ssl.cipher.suites"
    throw new UserError(`${advice} (${reason})`, { cause })
  }
}

export function tlsOf(properties: Properties): ConnectionOptions {
  const check = properties.get('ssl.endpoint.identification.algorithm')
  return {
    secureContext: secureContextOf(properties),
    // Kafka's way to accept a certificate with another name.
    ...(check === '' || check === 'none' ? { checkServerIdentity: () => undefined } : {}),
  }
}

const formEncoded = (text: string): string => String(new URLSearchParams({ '': text })).slice(1)

/** Java has the client's id and secret in `sasl.jaas.config` or in properties, and librdkafka has its own names. */
function oauthCredentialsOf(properties: Properties, jaas: Properties): SaslCredentials {
  const own = (...names: string[]) =>
    setting(properties, ...names.map((name) => `sasl.oauthbearer.${name}`))
  const endpoint = own('token.endpoint.url') ?? ''
  if (!/^(https?|file):/.test(endpoint) || !URL.canParse(endpoint)) {
    throw new UserError(
      'sasl.oauthbearer.token.endpoint.url: OAUTHBEARER needs the URL of an identity provider, or the file: URL of a token',
    )
  }
  const url = new URL(endpoint)
  const id = own('client.credentials.client.id', 'client.id') ?? jaas.get('clientId') ?? ''
  const secret =
    own('client.credentials.client.secret', 'client.secret') ?? jaas.get('clientSecret') ?? ''
  if (url.protocol !== 'file:' && (id === '' || secret === '')) {
    throw new UserError('sasl.jaas.config names no clientId="..." clientSecret="..."')
  }
  const ofJaas = [...jaas].flatMap(([name, value]) =>
    name.startsWith('extension_') ? `${name.slice('extension_'.length)}=${value}` : [],
  )
  const extensions =
    own('extensions')
      ?.split(',')
      .map((each) => each.trim()) ?? ofJaas
  const encoded = own('header.urlencode') === 'true' ? formEncoded : String
  const scope = own('scope') ?? jaas.get('scope')
  const wanted = { url, id: encoded(id), secret: encoded(secret), scope }
  const source = onFirstUse(async () => (await import('./oauth.ts')).tokenSource(wanted))
  return {
    mechanism: 'OAUTHBEARER',
    username: id,
    password: '',
    extensions,
    fetchToken: async () => (await source())(),
  }
}

function credentialsOf(properties: Properties): SaslCredentials {
  const mechanism = setting(properties, 'sasl.mechanism', 'sasl.mechanisms')?.toUpperCase()
  if (mechanism === undefined || ![...mechanisms, 'OAUTHBEARER'].includes(mechanism)) {
    const given = mechanism ?? 'GSSAPI, the default,'
    throw new UserError(
      `sasl.mechanism: ${given} is not supported; use ${mechanisms.join(', ')}, OAUTHBEARER`,
    )
  }
  const jaas = setting(properties, 'sasl.jaas.config')
  const options = jaas ? loginModuleOf('sasl.jaas.config', jaas).options : new Map<string, string>()
  if (mechanism === 'OAUTHBEARER') return oauthCredentialsOf(properties, options)
  const username = options.get('username') ?? setting(properties, 'sasl.username')
  const password = options.get('password') ?? setting(properties, 'sasl.password')
  if (username === undefined || password === undefined) {
    throw new UserError('sasl.jaas.config names no username="..." password="..."')
  }
  const isToken = options.get('tokenauth')?.toLowerCase() === 'true'
  return { mechanism, username, password, ...(isToken && { isToken }) }
}

/** @throws UserError that names the property */
export function securityOf(properties: Properties): Security {
  const isMeant = setting(properties, 'sasl.mechanism', 'sasl.mechanisms') !== undefined
  const protocol = setting(properties, 'security.protocol')?.toUpperCase() ?? 'PLAINTEXT'
  if (!protocols.includes(protocol)) {
    throw new UserError(`security.protocol: ${protocol} is none of ${protocols.join(', ')}`)
  }
  if (isMeant && !protocol.startsWith('SASL')) {
    throw new UserError(`security.protocol is ${protocol}; with sasl.mechanism, write SASL_SSL`)
  }
  const tls = protocol.endsWith('SSL') ? tlsOf(properties) : undefined
  return {
    ...(tls === undefined ? {} : { dial: dialTls(tls) }),
    ...(protocol.startsWith('SASL') ? { credentials: credentialsOf(properties) } : {}),
  }
}
