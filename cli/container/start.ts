/** The parts that `samsa start` has only in a container or beside containers. */

import type { NodeParts } from '../../runtime/observe/sources/node-parts.ts'
import type { ClusterOptions } from '../../testkit/cluster/options.ts'
import { printable } from '../../util/printable.ts'
import { serveHealth } from './health-server.ts'
import { type HostArguments, isAny, servedAddresses, withHosts } from './hosts.ts'
import { startedLine } from './started-line.ts'

type Observe = (parts: NodeParts) => void
type Print = (event: string, fields: Record<string, string>, line: string) => void

export function containerStart(
  given: HostArguments & { console?: string | false; fromEnv?: boolean },
) {
  const isContainer = Boolean(process.env['SAMSA_CONTAINER'])
  const nodes = new Map<number, NodeParts>()
  return {
    withHosts: (options: ClusterOptions): ClusterOptions =>
      (given.host ?? given.advertisedHost)
        ? withHosts(options, given, Boolean(given.console))
        : options,
    observing:
      (observe: Observe): Observe =>
      (parts) => {
        nodes.set(parts.node.nodeId, parts)
        observe(parts)
      },
    announce(print: Print): void {
      if (isContainer) serveHealth(() => [...nodes.values()])
      const byId = [...nodes.values()].sort((a, b) => a.node.nodeId - b.node.nodeId)
      const isUnnamed = !isContainer && isAny(given.host ?? '') && !given.advertisedHost
      const advice = isUnnamed ? '; for other machines, add --advertised-host NAME' : ''
      for (const served of servedAddresses(byId, isContainer)) {
        print(
          'listener',
          served,
          printable(`listener  ${served['bootstrap.servers']}  for ${served.for}${advice}`),
        )
      }
      if (isContainer && given.fromEnv)
        for (const line of byId.map(startedLine)) print('started', { line }, line)
    },
  }
}
