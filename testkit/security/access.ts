/** The options with which each kind of client connects to a secured test cluster. */
import { jaasQuoted } from '../../runtime/config/jaas.ts'
import type { SaslMechanismName } from '../../runtime/config/listeners.ts'
import type { OwnCertificate } from '../../runtime/system/certificates.ts'

/** `admin`, `client`, or a name in the option `users`. */
export type ClusterUser = 'admin' | 'client' | (string & {})
export type Login = { username: string; password: string }

export const ADMIN_PASSWORD = 'admin-secret'

/** The manual has these, so only a cluster that no other machine can reach uses them. */
export const publishedPasswords: ReadonlyMap<string, string> = new Map([
  ['admin', ADMIN_PASSWORD],
  ['client', 'client-secret'],
])

type WithPassword<Name> = Name extends string
  ? { mechanism: Name; username: string; password: string }
  : never

export type ClusterAccess = {
  /** @example new Kafka(cluster.access().kafkajs) */
  kafkajs: {
    brokers: string[]
    ssl?: { ca: string[]; key?: string; cert?: string }
    sasl?:
      | WithPassword<'plain' | 'scram-sha-256' | 'scram-sha-512'>
      | { mechanism: 'oauthbearer'; oauthBearerProvider(): Promise<{ value: string }> }
  }
  /** For kcat, and for clients in Python, Node, Go and .NET that are built on librdkafka. */
  librdkafka: Record<string, string>
  /** The properties of Kafka's own clients and tools. */
  java: Record<string, string>
  /** With the option `schemaRegistry`. */
  schemaRegistry?: {
    url: string
    /** With passwords. @example new SchemaRegistry({ host: url, auth }) */
    auth?: Login
    /** With OAUTHBEARER: a token that is valid for an hour. */
    token?: string
    /** The credentials as a header. @example fetch(`${url}/subjects`, { headers }) */
    headers: Record<string, string>
    /** With https. @example new https.Agent(ssl) */
    ssl?: NonNullable<ClusterAccess['kafkajs']['ssl']>
  }
  /** With OAUTHBEARER. */
  oauth?: {
    /** Issues tokens. The client id is the user's name, and the client secret is the password. */
    tokenEndpoint: string
    /**
     * A signed token of the user, valid for an hour unless the claims say otherwise.
     * @example token({ exp: 0 }) // has expired
     */
    token(claims?: object): string
  }
}

export type IdentityProvider = NonNullable<ClusterAccess['oauth']> & {
  /** The broker configuration that accepts the provider's tokens. */
  config: Record<string, string>
  close(): void
}

/** The options for one concern, such as TLS. */
export type AccessPart = Omit<ClusterAccess, 'kafkajs'> & {
  kafkajs: Omit<ClusterAccess['kafkajs'], 'brokers'>
}

const KAFKA = 'org.apache.kafka.common.security'
export const PLAIN_MODULE = `${KAFKA}.plain.PlainLoginModule required`

/** @param own - the client certificate, if there is one */
export const byTls = (ca: string, own: OwnCertificate | undefined): AccessPart => ({
  kafkajs: { ssl: { ca: [ca], ...(own && { key: own.key, cert: own.certificate }) } },
  librdkafka: {
    'ssl.ca.pem': ca,
    ...(own && { 'ssl.key.pem': own.key, 'ssl.certificate.pem': own.certificate }),
  },
  java: { ...trustStoreOf(ca), ...(own && keyStoreOf(own)) },
})

export const trustStoreOf = (ca: string) => ({
  'ssl.truststore.type': 'PEM',
  'ssl.truststore.certificates': ca,
})

export const keyStoreOf = ({ key, certificate }: OwnCertificate) => ({
  'ssl.keystore.type': 'PEM',
  'ssl.keystore.key': key,
  'ssl.keystore.certificate.chain': certificate,
})

export function byPassword(
  name: Exclude<SaslMechanismName, 'OAUTHBEARER'>,
  { username, password }: Login,
): AccessPart {
  const mechanism = name.toLowerCase() as Lowercase<typeof name>
  const module = name === 'PLAIN' ? PLAIN_MODULE : `${KAFKA}.scram.ScramLoginModule required`
  return {
    kafkajs: { sasl: { mechanism, username, password } },
    librdkafka: { 'sasl.mechanisms': name, 'sasl.username': username, 'sasl.password': password },
    java: {
      'sasl.mechanism': name,
      'sasl.jaas.config': `${module} username=${jaasQuoted(username)} password=${jaasQuoted(password)};`,
    },
  }
}

export function byToken(
  provider: IdentityProvider,
  { username: user, password }: Login,
): AccessPart {
  const { tokenEndpoint } = provider
  const token = (claims?: object) => provider.token({ sub: user, ...claims })
  const endpoint = { 'sasl.oauthbearer.token.endpoint.url': tokenEndpoint }
  return {
    oauth: { tokenEndpoint, token },
    kafkajs: {
      sasl: { mechanism: 'oauthbearer', oauthBearerProvider: async () => ({ value: token() }) },
    },
    librdkafka: {
      'sasl.mechanisms': 'OAUTHBEARER',
      'sasl.oauthbearer.method': 'oidc',
      'sasl.oauthbearer.client.id': user,
      'sasl.oauthbearer.client.secret': password,
      ...endpoint,
    },
    java: {
      'sasl.mechanism': 'OAUTHBEARER',
      'sasl.login.callback.handler.class': `${KAFKA}.oauthbearer.OAuthBearerLoginCallbackHandler`,
      'sasl.jaas.config': `${KAFKA}.oauthbearer.OAuthBearerLoginModule required clientId=${jaasQuoted(user)} clientSecret=${jaasQuoted(password)};`,
      ...endpoint,
    },
  }
}

export function toRegistry(
  url: string,
  auth: Login,
  ofTls: AccessPart | undefined,
  ofSasl: AccessPart | undefined,
): NonNullable<ClusterAccess['schemaRegistry']> {
  const ssl = url.startsWith('https:') ? ofTls?.kafkajs.ssl : undefined
  const place = { url, ...(ssl && { ssl }) }
  if (ofSasl === undefined) return { ...place, headers: {} }
  const token = ofSasl.oauth?.token()
  if (token !== undefined) return { ...place, token, headers: { authorization: `Bearer ${token}` } }
  const pair = Buffer.from(`${auth.username}:${auth.password}`).toString('base64')
  return { ...place, auth, headers: { authorization: `Basic ${pair}` } }
}
