/** Creates a node's link to the others: as `inter.node.link` says, or as the caller provides it. */

import type { Transitions } from '../../actors/hosting/transitions.ts'
import type { Bus } from '../../transport/links/bus.ts'
import type { Endpoint, Link } from '../../transport/links/link.ts'
import { linkOver } from '../../transport/links/rpc.ts'
import { KafkaError } from '../../transport/protocol/errors.ts'
import { InvariantError } from '../../util/invariant.ts'
import { UserError } from '../../util/user-error.ts'
import { errorLimited } from '../../util/warnings.ts'
import type { TcpPorts } from './tcp/link.ts'

export type LinkTo = (
  self: Endpoint,
  onHandlerError: (api: string, error: unknown) => void,
  /** An older process has the same node id. */
  onOlderProcess: () => void,
  charts: Pick<LinkPorts, 'halt' | 'transitions'>,
) => Bus

export type LinkPorts = Omit<TcpPorts, 'onHandlerError'> & {
  link?: LinkTo | undefined
  /** For a simulation, which cannot wait for an import. */
  tcpCode?: typeof import('./tcp/link.ts') | undefined
  /** For a simulation, whose nodes can be of other releases. */
  linkOver?: typeof linkOver | undefined
  halt(why: unknown): void
  transitions?: Transitions | undefined
}

/** Loads only the code of the transports that the node uses. */
export async function linkOf(ports: LinkPorts): Promise<Link> {
  const { node, link, clusterId, self, clock, log, halt } = ports
  const onHandlerError = (api: string, err: unknown) => {
    if (err instanceof InvariantError) halt(err)
    else if (err instanceof KafkaError) log.debug({ api, err }, 'a request was rejected')
    else errorLimited(ports, { api, err }, 'a request of another node failed')
  }
  const onOlderProcess = () => {
    const { nodeId } = self
    halt(
      new UserError(
        `another process of cluster ${clusterId} runs as node ${nodeId}. Either of the two may be the real node, so keep the log.dirs of both, and follow the runbook "Two processes with one node id"`,
      ),
    )
  }
  const busOf = () =>
    link?.(self, onHandlerError, onOlderProcess, { halt, transitions: ports.transitions }) ??
    import('./nats-bus.ts').then(({ natsBus }) => natsBus(ports, onHandlerError, onOlderProcess))
  if (!node.links.tcp) {
    return {
      ...(ports.linkOver ?? linkOver)(await busOf()),
      queryBootstrapServer: async (address, ms) =>
        (await import('./tcp/link.ts')).queryBootstrapServer(ports, address, ms),
    }
  }
  const { tcpLinkOf, natsAndTcpLink } = ports.tcpCode ?? (await import('./tcp/link.ts'))
  const tcp = tcpLinkOf({ ...ports, onHandlerError })
  if (!node.links.nats) return tcp
  return natsAndTcpLink({ bus: await busOf(), tcp, clock, log, onRejected: halt })
}
