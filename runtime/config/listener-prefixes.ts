/** Finds security settings for one listener that would reach no listener. Kafka ignores them. */
import type { Config } from '../../actors/config/config.ts'
import { misconfigured } from './config-error.ts'
import { type Listeners, protocolMapOf } from './listeners.ts'
import { isTypoOf } from './spelling.ts'
import type { Properties } from './types.ts'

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
