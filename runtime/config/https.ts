/** The certificates of the console and the Schema Registry. */
import type { LayeredConfig } from '../../actors/config/config.ts'
import { consoleAddressesOf } from './console.ts'
import { ownCertificate } from './listener-security.ts'
import { protocolsAndSuites, settingsOf } from './listener-settings.ts'
import { registryAddressesOf } from './registry.ts'
import type { NodeConfig } from './types.ts'

/** The names of the servers that have an `https://` address, as in `listener.name.<name>`. */
export const httpsServersOf = (node: NodeConfig): string[] =>
  Object.entries({
    CONSOLE: consoleAddressesOf(node.config),
    SCHEMA_REGISTRY: registryAddressesOf(node),
  }).flatMap(([name, addresses]) => (addresses.some(({ isTls }) => isTls) ? name : []))

/** `listener.name.<listener>.ssl.*` gives a server its own certificate. Otherwise it has the node's. */
export function httpTlsOf(config: LayeredConfig, listener: string) {
  const settings = settingsOf(config, listener)
  return { ...ownCertificate(settings), ...protocolsAndSuites(settings.of) }
}
