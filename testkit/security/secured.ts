/** The options `security` and `saslMechanism`: listeners with TLS and SASL, and their users. */

import { X509Certificate } from 'node:crypto'
import type { Clock } from '../../actors/ports/clock.ts'
import { scramNamed } from '../../actors/security/scram-keys.ts'
import { jaasQuoted } from '../../runtime/config/jaas.ts'
import { listenerSecurityOf } from '../../runtime/config/listener-security.ts'
import type { SaslMechanismName, SecurityProtocol } from '../../runtime/config/listeners.ts'
import type { NodeConfig } from '../../runtime/config/types.ts'
import { createAuthority } from '../../runtime/system/certificates.ts'
import { systemClock } from '../../runtime/system/clock.ts'
import { systemRandom } from '../../runtime/system/random.ts'
import { noSuch } from '../../util/shape.ts'
import { UserError } from '../../util/user-error.ts'
import type { Kit } from '../kit.ts'
import {
  type AccessPart,
  byPassword,
  byTls,
  byToken,
  type ClusterAccess,
  type ClusterUser,
  keyStoreOf,
  type Login,
  PLAIN_MODULE,
  publishedPasswords,
  toRegistry,
  trustStoreOf,
} from './access.ts'
import { keptAuthority } from './kept-authority.ts'
import { KIT_USER } from './own-credentials.ts'
import { type Addresses, hasExposedListener, isExposed } from './server-address.ts'
import { type ClusterUsers, clusterUsers, type UsersOfStart } from './users.ts'

type SecurityOptions = Addresses & {
  saslMechanism?: SaslMechanismName | undefined
  users?: Record<string, string> | undefined
  dataDir?: string | undefined
}

/** Stands in the options for clients, in place of a password that no longer works. */
const UNKNOWN_PASSWORD = 'PASSWORD-WAS-CHANGED'

export type SecuredCluster = {
  /** For all nodes. */
  config: Record<string, string>
  /** The listener to advertise, if clients would reject the test's own certificate at this node's address. */
  addressFor: ((node: NodeConfig) => string | undefined) | undefined
  /** Absent: the cluster has no passwords. */
  users: ClusterUsers | undefined
  /** Call it once the nodes run. Their directories may have been formatted without these users. */
  addUsers(kit: Kit, start: UsersOfStart): Promise<void>
  /** @throws UserError if there is no such user */
  access(brokers: string[], user: ClusterUser, registryUrl?: string): ClusterAccess
  close(): void
}

type Layer = {
  config: Record<string, string>
  access(login: Login): AccessPart
  addressFor?(node: NodeConfig): string | undefined
  onStarted?(kit: Kit): void
  close?(): void
}

export async function secured(
  protocol: SecurityProtocol,
  options: SecurityOptions,
): Promise<SecuredCluster> {
  const tls = protocol.endsWith('SSL') ? tlsLayer(protocol, options) : undefined
  let clock: Pick<Clock, 'now'> = systemClock
  const now = () => clock.now()
  const { users: given = {}, saslMechanism = 'PLAIN', dataDir } = options
  const scram = scramNamed(saslMechanism)
  // A JAAS line of the test has users and passwords of its own, to which nothing may be added.
  const hasOwnJaas = Object.keys(options.config ?? {}).some((name) => name.endsWith('.jaas.config'))
  const storesAll = dataDir !== undefined && !hasOwnJaas
  const users = protocol.startsWith('SASL')
    ? clusterUsers({ given, scram, storesAll, dataDir, isExposed: isExposed(options) })
    : undefined
  const sasl = users && (await saslLayer(protocol, saslMechanism, users, now))
  const passwords = users?.passwords ?? publishedPasswords
  return {
    config: { ...tls?.config, ...forEachListener(protocol, sasl?.config, options) },
    addressFor: tls?.addressFor,
    users,
    async addUsers(kit, start) {
      clock = kit.clock.steady
      tls?.onStarted?.(kit)
      await users?.store(kit, start)
    },
    access(brokers, username, url) {
      const password = users?.isOutdated(username) ? UNKNOWN_PASSWORD : passwords.get(username)
      if (password === undefined) {
        throw new UserError(`access: user: ${noSuch(username, 'user', [...passwords.keys()])}`)
      }
      const [ofTls, ofSasl] = [tls, sasl].map((layer) => layer?.access({ username, password }))
      const shared = { 'bootstrap.servers': brokers.join(), 'security.protocol': protocol }
      return {
        ...ofSasl,
        ...(url && { schemaRegistry: toRegistry(url, { username, password }, ofTls, ofSasl) }),
        kafkajs: { brokers, ...ofTls?.kafkajs, ...ofSasl?.kafkajs },
        librdkafka: { ...shared, ...ofTls?.librdkafka, ...ofSasl?.librdkafka },
        java: { ...shared, ...ofTls?.java, ...ofSasl?.java },
      }
    },
    close: () => sasl?.close?.(),
  }
}

/** The JAAS settings also apply to the listeners that `config` maps to the same protocol. */
function forEachListener(
  protocol: string,
  own: Record<string, string> = {},
  { config }: SecurityOptions,
) {
  const map = String(config?.['listener.security.protocol.map']).toUpperCase()
  const names = map.match(new RegExp(`[\\w-]+(?=:${protocol}\\b)`, 'g')) ?? []
  const prefixOf = (name: string) => `listener.name.${name.toLowerCase()}.`
  return Object.fromEntries(
    [protocol, ...names].flatMap((name) =>
      Object.entries(own).map(([key, value]) => [
        key.replace(prefixOf(protocol), prefixOf(name)),
        value,
      ]),
    ),
  )
}

/** The certificates that a node presents to its clients. */
function chainOf(node: NodeConfig): string {
  const [listener] = node.listeners.advertisedBroker
  return String((listener && listenerSecurityOf(node, listener.name).tls?.cert) ?? '')
}

/** A container is reached at localhost, so the certificates of many tests lack the address 127.0.0.1. */
function addressOfCertificate(node: NodeConfig, config: object): string | undefined {
  const [listener] = node.listeners.advertisedBroker
  if (listener === undefined || 'listeners' in config || 'advertised.listeners' in config)
    return undefined
  const certificate = new X509Certificate(chainOf(node))
  if (certificate.checkIP('127.0.0.1') || !certificate.checkHost('localhost')) return undefined
  return `${listener.name}://localhost:0`
}

/** Undoes the generated key store wherever `config` has one: for all listeners, or after a listener's prefix. */
const replacedKeyStores = (config: Record<string, unknown>) =>
  Object.keys(config).flatMap((name) => {
    const store = /^(.*ssl\.keystore\.)(location|key)$/.exec(name)?.[1]
    if (store === undefined) return []
    const type = `${store}key` in config ? 'PEM' : String(config['ssl.keystore.type'] ?? 'JKS')
    return Object.entries({
      [`${store}key`]: '',
      [`${store}certificate.chain`]: '',
      [`${store}type`]: type,
    })
  })

/**
 * A key store of the test replaces the generated one. Without SASL, certificates name the users, unless the test
 * has a trust store of its own.
 */
function tlsLayer(protocol: SecurityProtocol, options: SecurityOptions): Layer {
  const { config = {} } = options
  const advertised = String(config['advertised.listeners']).match(/(?<=:\/\/)[\w.-]+/g)
  const authority = keptAuthority(options.dataDir)
  const { certificate: ca, issue } = createAuthority(advertised ?? [], authority)
  const namesUsers =
    protocol === 'SSL' && !Object.keys(config).some((name) => name.includes('ssl.truststore.'))
  const replaced = replacedKeyStores(config)
  // The kit's client shows the brokers' certificate, which the generated authority must have issued.
  const needsCertificate = hasExposedListener(options) && replaced.length === 0
  let trusted = ca
  return {
    config: {
      ...keyStoreOf(issue('admin')),
      ...Object.fromEntries(replaced),
      ...(namesUsers && {
        ...trustStoreOf(ca),
        'ssl.client.auth': needsCertificate ? 'required' : 'requested',
        'ssl.principal.mapping.rules': 'RULE:^CN=(.*)$/$1/',
      }),
    },
    ...(replaced.length > 0 && { addressFor: (node) => addressOfCertificate(node, config) }),
    onStarted(kit) {
      authority.keep()
      if (replaced.length === 0) return
      const chains = kit.nodes().map(({ node }) => chainOf(node))
      trusted = `${ca}\n${chains.find(Boolean) ?? ''}`
    },
    access: ({ username }) => byTls(trusted, namesUsers ? issue(username) : undefined),
  }
}

/** PLAIN is always enabled, because the kit's own client uses it. */
async function saslLayer(
  protocol: SecurityProtocol,
  saslMechanism: SaslMechanismName,
  users: ClusterUsers,
  now: () => number,
): Promise<Layer> {
  // The kit's client authenticates as the first user.
  const logins = Array.from(
    new Map([[KIT_USER, systemRandom.uuid()], ...users.passwords]),
    ([user, password]) => `${jaasQuoted(`user_${user}`)}=${jaasQuoted(password)}`,
  )
  const config = {
    'sasl.enabled.mechanisms': [...new Set([saslMechanism, 'PLAIN'])].join(),
    [`listener.name.${protocol.toLowerCase()}.plain.sasl.jaas.config`]: `${PLAIN_MODULE} ${logins.join(' ')};`,
  }
  if (saslMechanism !== 'OAUTHBEARER')
    return { config, access: (user) => byPassword(saslMechanism, user) }
  const provider = await (await import('./identity-provider.ts')).startIdentityProvider(users, now)
  return {
    config: { ...config, ...provider.config },
    access: (user) => byToken(provider, user),
    close: provider.close,
  }
}
