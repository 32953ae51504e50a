/** Converts variables to Kafka properties, and reports the unused variables. */
import {
  authorizerDefinitions,
  isKnownConfig,
  nodeConfigDefinition,
} from '../../actors/config/definitions.ts'
import { configEffectOf } from '../../actors/config/effects.ts'
import { isOfZooKeeper } from '../../actors/config/tables/zookeeper.ts'
import { STANDARD_AUTHORIZER } from '../../runtime/config/authorizer.ts'
import { misconfigured } from '../../runtime/config/config-error.ts'
import { isNearMiss } from '../../runtime/config/near-miss.ts'
import {
  closestName,
  ofOneListener,
  protectionMeantBy,
  unitAdvice,
} from '../../runtime/config/spelling.ts'
import type { NodeConfig } from '../../runtime/config/types.ts'
import { asksForIpv4 } from '../../runtime/system/ipv4-only.ts'
import { isHarmlessProperty, isHarmlessVariable } from './harmless.ts'
import { securedListeners } from './layout.ts'
import {
  commaSeparated,
  configNameOf,
  type PropertiesDraft,
  setIfAbsent,
  setSecurityDefault,
  variableText,
} from './variables.ts'

const aboutSecurity =
  /(^|_)(SASL|SSL|TLS|JAAS|ACLS?|AUTH[A-Z]*|SECURITY|PASSWORDS?|USERS?|CREDENTIALS|PRINCIPAL|(KEY|TRUST)STORE)(_|$)/
/** These protect servers that do not run here. */
const ofOtherServers =
  /(^|_)(ZOOKEEPER|JMX|KAFKASTORE|CONFLUENT_(METRICS_REPORTER|TELEMETRY|LICENSE|BALANCER))_/
const asksForSecurity = (variable: string): boolean =>
  aboutSecurity.test(variable) && !ofOtherServers.test(variable)

/** Kafka's ZooKeeper authorizers apply the same rules. */
const olderAuthorizers = [
  'kafka.security.auth.SimpleAclAuthorizer',
  'kafka.security.authorizer.AclAuthorizer',
]

/** So does cp-server's authorizer, unless it uses Confluent's roles. */
function isStandardAuthorizer({ left }: PropertiesDraft, className: string): boolean {
  if (className !== 'io.confluent.kafka.security.authorizer.ConfluentServerAuthorizer') {
    return olderAuthorizers.includes(className)
  }
  const providers = commaSeparated(left.get('KAFKA_CONFLUENT_AUTHORIZER_ACCESS_RULE_PROVIDERS'))
  return providers.every((provider) => /^(ZK_|KRAFT_)?ACL$/.test(provider))
}

/**
 * Users also write the `_` in a listener name and the `-` in a mechanism as one underscore. With the
 * listeners A and A_SSL, only the rest of the name shows which is meant.
 */
function respelt(written: string, listeners: readonly string[]): string {
  const name = written.replace(/\.scram[._]sha[._](\d+)\./, '.scram-sha-$1.')
  const readings = listeners.flatMap((listener) => {
    const prefix = `listener.name.${listener.replace(/[_-]/g, '.')}.`
    return name.startsWith(prefix) ? name.replace(prefix, `listener.name.${listener}.`) : []
  })
  return readings.find(isRead) ?? readings.find(protectionMeantBy) ?? name
}

/** The longest name comes first, because PLAINTEXT_HOST begins like PLAINTEXT. */
function listenerNamesIn({ left }: PropertiesDraft): string[] {
  const lists = [...left].filter(([variable]) => /_(LISTENERS|PROTOCOL_MAP)$/.test(variable))
  const names = lists.flatMap(
    ([, list]) => list.toLowerCase().match(/(?<=^|[,\s])[\w-]+(?=:)/g) ?? [],
  )
  return names.sort((a, b) => b.length - a.length)
}

function isRead(name: string): boolean {
  if (name.startsWith('config.providers.')) return isKnownConfig(name)
  if (isOfZooKeeper(name)) return false
  const general = name.replace(ofOneListener, '')
  // The node itself rejects plug-ins that restrict access.
  const isMissing =
    configEffectOf(general).effect === 'not built' && !/^(principal|ssl|security)\./.test(general)
  return nodeConfigDefinition(general) !== undefined && !isMissing && name !== 'sasl.jaas.config'
}

/** `KAFKA_X` wins over `KAFKA_CFG_X`, as for listeners and directories in Bitnami's image. */
export function takeProperties(draft: PropertiesDraft): void {
  const { left, properties, sources } = draft
  const listeners = listenerNamesIn(draft)
  const rank = (variable: string) => Number(variable.startsWith('KAFKA_CFG_'))
  const all = [...left].filter(([variable]) => variable.startsWith('KAFKA_'))
  for (const [variable, written] of all.sort(([a], [b]) => rank(a) - rank(b))) {
    const name = respelt(configNameOf(variable), listeners)
    const meant = protectionMeantBy(name)
    if (meant !== undefined) {
      misconfigured(
        `${variable}: there is no such configuration; did you mean ${speltLike(meant, variable)}?${unitAdvice(name)}`,
      )
    }
    if (!isRead(name)) continue
    const isOlder = name === 'authorizer.class.name' && isStandardAuthorizer(draft, written)
    const value = isOlder ? STANDARD_AUTHORIZER : variableText(variable, written)
    if (asksForSecurity(variable)) setSecurityDefault(draft, name, value, variable)
    else setIfAbsent(draft, name, value, variable)
    const hasLost = properties.get(name) !== value && sources.get(name)?.startsWith('KAFKA_')
    if (!hasLost) left.delete(variable)
  }
}

const speltLike = (name: string, like: string): string =>
  `KAFKA_${like.startsWith('KAFKA_CFG_') ? 'CFG_' : ''}${name.toUpperCase().replaceAll('.', '_')}`

/** @returns the variable that was probably meant */
function correctionOf(variable: string): string | undefined {
  const name = configNameOf(variable)
  const [prefix = ''] = ofOneListener.exec(name) ?? []
  const general = name.slice(prefix.length)
  const meant = closestName(general) ?? general
  const isTypo = meant !== general && isNearMiss(general, meant, { onlyTypos: true })
  return isTypo ? speltLike(prefix + meant, variable) : undefined
}

/**
 * Lists the unused variables in three lines: harmless, security, and others. Values may be passwords, so only
 * names are shown.
 */
export function unusedVariables(
  draft: PropertiesDraft,
  { listeners, authorizer }: NodeConfig,
  hasTls: boolean,
): { warnings: string[]; notes: string[] } {
  const { left, sources } = draft
  const hasSasl = securedListeners(draft).some(({ protocol }) => protocol.startsWith('SASL'))
  function isIdle(name: string): boolean {
    const general = name.replace(ofOneListener, '')
    if (general.startsWith('ssl.')) return !hasTls
    if (general.startsWith('sasl.')) return !hasSasl
    return authorizerDefinitions.has(name) ? !authorizer : configEffectOf(name).effect !== 'works'
  }
  const idle = [...sources].filter(([name]) => isIdle(name))
  const unread = [...left].filter(([variable, value]) => !asksForIpv4(variable, value))
  const all = [
    ...new Set([...unread.map(([variable]) => variable), ...idle.map(([, source]) => source)]),
  ].sort()
  const matters = (variable: string) =>
    unread.some(([each, value]) => each === variable && !isHarmlessVariable(variable, value)) ||
    idle.some(([name, source]) => source === variable && !isHarmlessProperty(draft, name))
  const unused = all.filter(matters)
  const harmless = all.filter((variable) => !matters(variable))
  const ofSecurity = unused.filter(asksForSecurity)
  const others = unused.flatMap((variable) => {
    const meant = left.has(variable) ? correctionOf(variable) : undefined
    if (asksForSecurity(variable)) return []
    return meant === undefined ? variable : `${variable} (did you mean ${meant}?)`
  })
  const protocols = [...listeners.protocols].map(([name, protocol]) => `${name}:${protocol}`)
  const isOpen = [...listeners.protocols.values()].includes('PLAINTEXT')
  const ofListeners = `. The listeners are ${protocols.join()}${isOpen ? ', and PLAINTEXT lets everybody in' : ''}`
  const line = (text: string, names: string[], end = '') =>
    names.length > 0 ? [`${text}: ${names.join(', ')}${end}`] : []
  return {
    warnings: [
      ...line('these variables have no effect here', others),
      ...line('these variables ask for security, but protect nothing', ofSecurity, ofListeners),
    ],
    notes: line('these settings are not needed here', harmless),
  }
}
