/** The options `security` and `saslMechanism` of a test cluster: listeners with TLS and logins, and their users. */
import type { Clock } from '../../../../actors/ports/clock.ts'
import { scramNamed } from '../../../../actors/security/scram-keys.ts'
import type { SaslMechanism, SecurityProtocol } from '../../../config/listeners.ts'
import { scramUserRecord } from '../../../storage/format/scram-users.ts'
import { systemClock } from '../../../system/clock.ts'
import type { Kit } from '../kit.ts'
import {
  type AccessPart,
  byPassword,
  byTls,
  byToken,
  type ClusterAccess,
  type ClusterUser,
  keyStoreOf,
  PLAIN_MODULE,
  passwords,
  trustStoreOf,
} from './access.ts'
import { createAuthority } from './certificate.ts'

type SecurityOptions = {
  saslMechanism?: SaslMechanism | undefined
  config?: Record<string, unknown> | undefined
}

export type Secured = {
  /** For all nodes. */
  config: Record<string, string>
  /** Call it once the nodes run. Their folders may have been formatted without these users. */
  addUsers(kit: Kit): Promise<void>
  access(brokers: string[], user: ClusterUser): ClusterAccess
  close(): void
}

type Layer = {
  config: Record<string, string>
  access(user: ClusterUser): AccessPart
  close?(): void
}

export async function secured(
  protocol: SecurityProtocol,
  options: SecurityOptions,
): Promise<Secured> {
  const tls = protocol.endsWith('SSL') ? tlsLayer(protocol, options) : undefined
  let clock: Pick<Clock, 'now'> = systemClock
  const now = () => clock.now()
  const sasl = protocol.startsWith('SASL') ? await saslLayer(protocol, options, now) : undefined
  const scram = scramNamed(options.saslMechanism ?? '')
  return {
    config: { ...tls?.config, ...sasl?.config },
    async addUsers(kit) {
      clock = kit.clock.steady
      if (scram === undefined) return
      const users = Object.entries(passwords).map(([name, password]) =>
        scramUserRecord(`${scram.name}=[name=${name},password=${password}]`),
      )
      await kit.writeMetadata(() => users)
    },
    access(brokers, user) {
      const [ofTls, ofSasl] = [tls?.access(user), sasl?.access(user)]
      const shared = { 'bootstrap.servers': brokers.join(), 'security.protocol': protocol }
      return {
        ...ofSasl,
        kafkajs: { brokers, ...ofTls?.kafkajs, ...ofSasl?.kafkajs },
        librdkafka: { ...shared, ...ofTls?.librdkafka, ...ofSasl?.librdkafka },
        java: { ...shared, ...ofTls?.java, ...ofSasl?.java },
      }
    },
    close: () => sasl?.close?.(),
  }
}

/** Without SASL, certificates name the users, unless the test has a trust store of its own. */
function tlsLayer(protocol: SecurityProtocol, { config = {} }: SecurityOptions): Layer {
  const { certificate: ca, issue } = createAuthority()
  const namesUsers =
    protocol === 'SSL' && !Object.keys(config).some((name) => name.includes('ssl.truststore.'))
  return {
    config: {
      // The kit's own client shows the certificate of the brokers.
      ...keyStoreOf(issue('admin')),
      ...(namesUsers && {
        ...trustStoreOf(ca),
        'ssl.client.auth': 'requested',
        'ssl.principal.mapping.rules': 'RULE:^CN=(.*)$/$1/',
      }),
    },
    access: (user) => byTls(ca, namesUsers ? issue(user) : undefined),
  }
}

/** PLAIN is always offered, because the kit's own client uses it. */
async function saslLayer(
  protocol: SecurityProtocol,
  { saslMechanism = 'PLAIN' }: SecurityOptions,
  now: () => number,
): Promise<Layer> {
  const users = Object.entries(passwords).map(([user, password]) => `user_${user}="${password}"`)
  const config = {
    'sasl.enabled.mechanisms': [...new Set([saslMechanism, 'PLAIN'])].join(),
    [`listener.name.${protocol.toLowerCase()}.plain.sasl.jaas.config`]: `${PLAIN_MODULE} ${users.join(' ')};`,
  }
  if (saslMechanism !== 'OAUTHBEARER')
    return { config, access: (user) => byPassword(saslMechanism, user) }
  const provider = await (await import('./identity-provider.ts')).startIdentityProvider(now)
  return {
    config: { ...config, ...provider.config },
    access: (user) => byToken(provider, user),
    close: provider.close,
  }
}
