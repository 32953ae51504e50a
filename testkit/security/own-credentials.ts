/** Connects the kit's own client to an embedded cluster that requires TLS or SASL. */
import { connect } from 'node:tls'
import type { ClientOptions } from '../../runtime/client/client.ts'
import type { SaslCredentials } from '../../runtime/client/sasl.ts'
import { loginModuleOf } from '../../runtime/config/jaas.ts'
import type { MechanismSettings } from '../../runtime/config/listener-sasl.ts'
import { listenerSecurityOf } from '../../runtime/config/listener-security.ts'
import { listenerSettingsOf } from '../../runtime/config/listener-settings.ts'
import type { NodeConfig } from '../../runtime/config/types.ts'
import { dialBy } from '../../transport/tcp/dial.ts'
import { errorMessage } from '../../util/error-message.ts'
import { UserError } from '../../util/user-error.ts'

/** The kit's own client has a user of its own, because people may change or delete the others. */
export const KIT_USER = 'samsa-kit'

export type OwnCredentials = Pick<ClientOptions, 'credentials' | 'dial'>

/** The PLAIN users; with SCRAM, the inter-broker user. */
function usersOf(
  { config }: NodeConfig,
  listener: string,
  mechanism: MechanismSettings,
): SaslCredentials[] {
  const { name } = mechanism
  if ('bearer' in mechanism) return []
  if ('users' in mechanism) {
    return [...mechanism.users].map(([username, password]) => ({
      mechanism: name,
      username,
      password,
    }))
  }
  const jaas = listenerSettingsOf(config, listener).within(name).own('sasl.jaas.config')
  const options = jaas.value ? loginModuleOf(jaas.name, jaas.value).options : undefined
  const [username, password] = [options?.get('username'), options?.get('password')]
  return username && password ? [{ mechanism: name, username, password }] : []
}

/**
 * Uses the first user of the first listener. PLAIN is preferred: a SCRAM user may not be stored yet.
 *
 * @param needsUser - false: it presents the broker's certificate only if it must, since the broker may not trust it
 */
export function ownCredentialsFor(node: NodeConfig, needsUser = true): OwnCredentials {
  const [listener] = node.listeners.advertisedBroker
  if (listener === undefined) return {}
  const { mechanisms = [], tls } = listenerSecurityOf(node, listener.name)
  const [credentials] = mechanisms
    .flatMap((mechanism) => usersOf(node, listener.name, mechanism))
    .sort((a, b) => a.mechanism.localeCompare(b.mechanism))
  // The brokers are in this process, so there can be no man in the middle.
  const own = (needsUser || tls?.clientAuth === 'required') && {
    key: tls?.key,
    cert: tls?.cert,
    passphrase: tls?.passphrase,
  }
  const dial = dialBy((to) => connect({ ...to, ...own, rejectUnauthorized: false }))
  return {
    ...(tls && { dial }),
    ...(credentials && { credentials }),
  }
}

/** A rejected certificate only closes the connection, so the error would not name this cause. */
export function withCertificateAdvice(why: unknown, node: NodeConfig): unknown {
  const [listener] = node.listeners.advertisedBroker
  if (listener === undefined || !errorMessage(why).includes('no broker responds')) return why
  if (listenerSecurityOf(node, listener.name).tls?.clientAuth !== 'required') return why
  return new UserError(
    'ssl.client.auth: the cluster connects to its brokers with their own certificate, and they reject it; let the trust store accept that certificate for clients, or set ssl.client.auth to requested',
    { cause: why },
  )
}
