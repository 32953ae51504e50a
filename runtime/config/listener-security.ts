/** Reads a listener's `sasl.*` and `ssl.*` configurations. */

import { readFileSync } from 'node:fs'
import type { LayeredConfig } from '../../actors/config/config.ts'
import type { NameOfSubject, TlsSettings } from '../../transport/tcp/tls.ts'
import { errorMessage } from '../../util/error-message.ts'
import { misconfigured } from './config-error.ts'
import { type KeyStore, privateKeyIn, trustedIn } from './key-store.ts'
import { type MechanismSettings, mechanismsOf } from './listener-sasl.ts'
import {
  clientAuthOf,
  type ListenerSettings,
  listenerSettingsOf,
  protocolsAndSuites,
  type Setting,
} from './listener-settings.ts'
import type { Listeners, SecurityProtocol } from './listeners.ts'
import { withLineBreaks } from './pem.ts'
import { rejectPlugIns } from './plug-ins.ts'
import { principalMapping } from './principal-mapping.ts'

export type ListenerSecurity = {
  protocol: SecurityProtocol
  /** Absent: the listener has no SASL. */
  mechanisms?: MechanismSettings[]
  /** Absent: connections are not encrypted. */
  tls?: TlsSettings
  /** Only with the protocol SSL. Otherwise SASL names the user. */
  nameOfSubject?: NameOfSubject
}

function fileOf({ name, value }: Setting): Buffer {
  try {
    return readFileSync(value ?? '')
  } catch (cause) {
    return misconfigured(`${name}: cannot read ${value} (${errorMessage(cause)})`)
  }
}

const storeAt = (location: Setting, type: Setting, password: Setting): KeyStore => ({
  names: { type: type.name, location: location.name, password: password.name },
  type: type.value?.toUpperCase() ?? '',
  path: location.value ?? '',
  bytes: fileOf(location),
  password: password.value ?? undefined,
})

/** Kafka rejects both together. Otherwise an administrator could replace a file that nothing reads. */
function checkOnlyOne(inline: Setting, location: Setting): void {
  if (!inline.value || !location.value) return
  misconfigured(
    `${location.name}: ${inline.name} is set, too; remove one of them, or make it empty`,
  )
}

export function ownCertificate({ of }: ListenerSettings): Partial<TlsSettings> {
  const keyPassword = of('ssl.key.password')
  const passphrase = keyPassword.value ?? undefined
  const key = of('ssl.keystore.key')
  const chain = of('ssl.keystore.certificate.chain')
  const location = of('ssl.keystore.location')
  if (key.value && chain.value) {
    checkOnlyOne(key, location)
    return { key: withLineBreaks(key.value), cert: withLineBreaks(chain.value), passphrase }
  }
  if (key.value && !location.value) {
    misconfigured(`${chain.name}: set it to the certificate that belongs to ${key.name}`)
  }
  checkOnlyOne(key, location)
  if (!location.value) {
    misconfigured(
      `${location.name}: a listener uses TLS; set it to a file with the private key and the certificate`,
    )
  }
  return privateKeyIn(
    storeAt(location, of('ssl.keystore.type'), of('ssl.keystore.password')),
    keyPassword,
  )
}

function trusted({ of }: ListenerSettings, checksClients: boolean): Partial<TlsSettings> {
  const inline = of('ssl.truststore.certificates')
  const location = of('ssl.truststore.location')
  checkOnlyOne(inline, location)
  if (inline.value) return { ca: withLineBreaks(inline.value) }
  if (!location.value) {
    if (!checksClients) return {}
    misconfigured(
      `${location.name}: set it to the file with the authorities of the clients; without it, every public authority would be trusted`,
    )
  }
  const store = storeAt(location, of('ssl.truststore.type'), of('ssl.truststore.password'))
  return { ca: trustedIn(store, { mayBeEmpty: !checksClients }) }
}

const acceptAnyName = () => undefined

/** TLS for connecting to another node. As in Kafka, it uses the stores of this node's own listener. */
export function tlsTowards(config: LayeredConfig, listener: string, showsCertificate = true) {
  const settings = listenerSettingsOf(config, listener)
  const { of } = settings
  const { ca } = trusted(settings, false)
  const hasKey = Boolean(of('ssl.keystore.location').value || of('ssl.keystore.key').value)
  const checksName = Boolean(of('ssl.endpoint.identification.algorithm').value)
  return {
    // An empty text would stand for all public authorities.
    ...(ca !== undefined && { ca: ca || [], allowPartialTrustChain: true }),
    ...(showsCertificate && hasKey && ownCertificate(settings)),
    ...protocolsAndSuites(of),
    ...(!checksName && { checkServerIdentity: acceptAnyName }),
  }
}

function tlsOf(settings: ListenerSettings, protocol: SecurityProtocol): TlsSettings {
  const clientAuth = clientAuthOf(settings, protocol)
  return {
    ...ownCertificate(settings),
    ...trusted(settings, clientAuth !== 'none'),
    ...protocolsAndSuites(settings.of),
    clientAuth,
  }
}

/**
 * @param listener - its name
 * @throws ConfigError with one line that says what to do
 */
export function listenerSecurityOf(
  { config, listeners }: { config: LayeredConfig; listeners: Pick<Listeners, 'protocols'> },
  listener: string,
): ListenerSecurity {
  const protocol = listeners.protocols.get(listener) ?? 'PLAINTEXT'
  const settings = listenerSettingsOf(config, listener)
  rejectPlugIns(settings, {
    hasAcls: Boolean(config.text('authorizer.class.name')),
    checksCertificates: protocol.endsWith('SSL') && clientAuthOf(settings, protocol) !== 'none',
  })
  return {
    protocol,
    ...(protocol.startsWith('SASL') && { mechanisms: mechanismsOf(settings) }),
    ...(protocol.endsWith('SSL') && { tls: tlsOf(settings, protocol) }),
    ...(protocol === 'SSL' && {
      nameOfSubject: principalMapping(settings.of('ssl.principal.mapping.rules')),
    }),
  }
}
