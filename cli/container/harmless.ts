/** Settings without effect that need no warning. Helm charts and Compose files have many. */
import { authorizerDefinitions, nodeConfigDefinition } from '../../actors/config/definitions.ts'
import { configEffectOf } from '../../actors/config/effects.ts'
import { ofOneListener } from '../../runtime/config/spelling.ts'
import { securedListeners } from './layout.ts'
import { configNameOf, type PropertiesDraft } from './variables.ts'

/** These match `name=value`, where the name is spelt like that of a configuration. */
const ofImages = [
  /^(jmx|(tools\.)?log4j)\./,
  // Java's options may also name a JAAS file, restrict TLS, or load an agent that serves metrics.
  /^((heap|jvm\.performance|gc\.log)\.)?opts=(?!.*(security|auth|sasl|ssl|tls|javaagent))/is,
  /^confluent\.(license|support|metrics|telemetry|balancer)\b/,
  /^metric\.reporters=[\w.]+\.ConfluentMetricsReporter$/,
  /^(volume\.dir=|enable\.kraft=(true|yes)$)/,
  /^zookeeper\.(\w+\.timeout\.ms=|protocol=PLAINTEXT$)/,
]

/** At its default value, a setting of an unsupported feature changes nothing. */
const isOff = (name: string, value: string): boolean =>
  configEffectOf(name).effect === 'not built' && value === nodeConfigDefinition(name)?.defaultValue

/** @param variable - a variable that no reader has consumed */
export function isHarmlessVariable(variable: string, value: string): boolean {
  const name = configNameOf(variable)
  return isOff(name, value) || ofImages.some((pattern) => pattern.test(`${name}=${value}`))
}

/** @param name - a configuration that has no effect on this node */
export function isHarmlessProperty(draft: PropertiesDraft, name: string): boolean {
  const { properties, sources } = draft
  const value = properties.get(name) ?? ''
  if (['', 'none'].includes(value) || isOff(name, value)) return true
  // Without an authorizer there are no ACLs, so the node already behaves as the setting says.
  if (authorizerDefinitions.has(name))
    return properties.get('allow.everyone.if.no.acl.found') === 'true'
  if (!/^(ssl|sasl)\./.test(name.replace(ofOneListener, '')))
    return configEffectOf(name).effect === 'fixed'
  // Helm charts also write the brokers' security into the file of a controller that has its own.
  const isInFile = sources.get(name)?.endsWith(`: ${name}`) ?? false
  return (
    isInFile &&
    properties.get('process.roles') === 'controller' &&
    securedListeners(draft).length > 0
  )
}
