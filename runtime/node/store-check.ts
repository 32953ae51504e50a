/** Tries the key stores and trust stores of a dynamic configuration before the broker accepts it. */
import type { BrokerHost } from '../../actors/apis/hosts/broker.ts'
import type { LayeredConfig } from '../../actors/config/config.ts'
import { errorMessage } from '../../transport/error-message.ts'
import type { TlsSettings } from '../../transport/tcp/tls.ts'
import { httpsServersOf, httpTlsOf } from '../config/https.ts'
import { securityOf } from '../config/listener-security.ts'
import type { NodeConfig } from '../config/types.ts'
import { usingStores } from './renewed-handshakes.ts'

/** @returns undefined if the node has no TLS */
export function storeCheckOf(node: NodeConfig): Promise<BrokerHost['tlsProblem']> | undefined {
  const { listeners } = node
  const ofKafka = [...listeners.broker, ...listeners.controller]
    .map(({ name }) => name)
    .filter((name) => listeners.protocols.get(name)?.endsWith('SSL'))
  const names = [...ofKafka, ...httpsServersOf(node)]
  if (names.length === 0) return undefined

  const read = (config: LayeredConfig, name: string): TlsSettings =>
    securityOf({ config, listeners }, name).tls ?? {
      ...httpTlsOf(config, name),
      clientAuth: 'none',
    }

  return import('../../transport/tcp/tls.ts').then(({ tlsHandshakes }) => (config, changed) => {
    try {
      for (const name of names.filter((each) => changed.includes(each.toLowerCase()))) {
        const settings = read(config, name)
        usingStores(() => tlsHandshakes(settings, () => {}))
      }
      return undefined
    } catch (why) {
      return errorMessage(why)
    }
  })
}
