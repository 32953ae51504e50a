/** The console of an embedded cluster. It is loaded only if the cluster has the option `console`. */

import { openConsole, type RunningConsole } from '../../console/console.ts'
import { newestOf } from '../../http/access/authorization.ts'
import type { SecurityProtocol } from '../../runtime/config/listeners.ts'
import { metricsEndpoints } from '../../runtime/metrics/endpoints.ts'
import { serverAddressOf } from '../security/server-address.ts'
import { type ConsoleParts, observeCluster } from './observe.ts'
import type { Cluster } from './type.ts'

/**
 * Call it before the nodes start, so that the console sees their first election.
 *
 * @returns a function that opens the port. Call it after the brokers have bound theirs.
 */
export function prepareConsole(
  at: true | number | string,
  security: SecurityProtocol | undefined,
  parts: ConsoleParts,
): (cluster: Cluster) => Promise<RunningConsole> {
  const addresses = [serverAddressOf('console', at === true ? 0 : at, security)]
  const { members, kit, warn } = parts
  const { observer, inForce, conditionOf } = observeCluster(parts)
  const node = () => newestOf(kit.nodes())

  const embedded = {
    ids: () => members.map(({ node }) => node.id).sort((a, b) => a - b),
    isFrozen: (id: number) => conditionOf(id) === 'frozen',
  }

  return (cluster) =>
    openConsole({
      addresses,
      observer,
      node,
      eachNode: kit.eachNode,
      warn,
      isEmbedded: true,
      registry: () => kit.registry,
      async moreCalls() {
        const { consoleCalls } = await import('./console-calls.ts')
        return consoleCalls({ kit, cluster, inForce })
      },
      endpointAt: metricsEndpoints({ observer, embedded }),
      hostAdvice: (name) => `add ${name} to console.allowed.hosts (--allow-host ${name})`,
    })
}
