/** Finds security settings that would reach no listener. Kafka ignores them. */
import type { Config } from '../../actors/config/config.ts'
import { misconfigured } from './config-error.ts'
import { type Listeners, protocolMapOf } from './listeners.ts'
import { isTypoOf } from './near-miss.ts'
import type { NodeConfig, Properties } from './types.ts'

const ofSecurity =
  /^listener\.name\.([^.]+)\.((?:[\w-]+\.)?(?:ssl\.|sasl\.|connections\.max\.re).*)$/
const withoutDigits = (name: string): string => name.replace(/\d/g, '')

/** One file may serve several nodes, so the listeners of other nodes count as known. @throws ConfigError */
export function checkListenerPrefixes(
  config: Config,
  properties: Properties,
  { protocols }: Listeners,
): void {
  const own = [...protocols.keys()].map((name) => name.toLowerCase())
  const hasMap = config.raw('listener.security.protocol.map').source !== 'default'
  const known = [
    ...own,
    ...config.list('controller.listener.names'),
    ...(hasMap || protocols.size === 0 ? protocolMapOf(config).keys() : []),
  ].map((name) => name.toLowerCase())
  const withTls = own.filter((name) => protocols.get(name.toUpperCase())?.endsWith('SSL'))
  for (const [name, value] of properties) {
    const [, listener, key] = ofSecurity.exec(name) ?? []
    if (listener === undefined || known.includes(listener)) continue
    const checksClients = key === 'ssl.client.auth' && value.trim() !== 'none'
    if (checksClients && ['console', 'schema_registry'].includes(listener)) {
      misconfigured(
        `${name}: this server authenticates its users as the brokers do; set ssl.client.auth for a listener of the brokers, and remove this line`,
      )
    }
    const given = listener.toLowerCase()
    // LISTENER1 and LISTENER2 are different listeners, and no typos of each other.
    const isNear = (each: string) =>
      each === given || (withoutDigits(each) !== withoutDigits(given) && isTypoOf(given, each))
    const meant = [...own.filter(isNear), ...(checksClients ? withTls : [])]
      .map((each) => `listener.name.${each}.${key}`)
      .find((each) => !properties.has(each))
    if (meant !== undefined)
      misconfigured(`${name}: there is no listener ${listener}; did you mean ${meant}?`)
  }
}

/**
 * One file may serve brokers and controllers, so TLS for the other role counts, too. A controller cannot tell
 * which names in the map of protocols the brokers use.
 *
 * @throws ConfigError
 */
export function checkClientAuth({ config, properties, roles, listeners }: NodeConfig): void {
  const isRequired = (name: string) => properties.get(name)?.trim() === 'required'
  const advice =
    'so no client shows a certificate; use SSL in listeners and listener.security.protocol.map, or remove this setting'
  for (const [listener, protocol] of listeners.protocols) {
    const name = `listener.name.${listener.toLowerCase()}.ssl.client.auth`
    if (isRequired(name) && !protocol.endsWith('SSL'))
      misconfigured(`${name}: ${listener} does not use TLS, ${advice}`)
  }
  if (!isRequired('ssl.client.auth')) return
  const ofControllers = config.list('controller.listener.names').map((name) => name.toUpperCase())
  const ofOthers = [...protocolMapOf(config)].filter(
    ([name]) => !roles.broker || ofControllers.includes(name),
  )
  if (![...listeners.protocols, ...ofOthers].some(([, protocol]) => protocol.endsWith('SSL')))
    misconfigured(`ssl.client.auth: no listener uses TLS, ${advice}`)
}
