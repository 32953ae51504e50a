/** Creates a node's link to the others: as `inter.node.link` says, or as the caller provides it. */

import { InvariantError } from '../../actors/common/invariant.ts'
import type { Bus } from '../../transport/links/bus.ts'
import type { Endpoint, Link } from '../../transport/links/link.ts'
import type { NatsOptions } from '../../transport/links/nats/servers.ts'
import { linkOver } from '../../transport/links/rpc.ts'
import { KafkaError } from '../../transport/protocol/errors.ts'
import { readText, trimmedLines } from '../config/file-text.ts'
import { readPem } from '../config/pem.ts'
import type { NatsSettings } from '../config/types.ts'
import { UserError } from '../system/user-error.ts'
import type { TcpPorts } from './tcp/link.ts'

export type LinkTo = (
  self: Endpoint,
  onHandlerError: (api: string, error: unknown) => void,
  /** An older process answers for the same node id. */
  onOlderProcess: () => void,
) => Bus

export type LinkPorts = Omit<TcpPorts, 'onHandlerError'> & {
  link?: LinkTo | undefined
  /** For a simulation, which cannot wait for an import. */
  tcpCode?: typeof import('./tcp/link.ts') | undefined
  halt(why: unknown): void
}

/** The link from one node to the others. It loads only the code of the ways that it uses. */
export async function linkOf(ports: LinkPorts): Promise<Link> {
  const { node, link, clusterId, self, clock, log, halt } = ports
  const onHandlerError = (api: string, err: unknown) => {
    if (err instanceof InvariantError) halt(err)
    else if (err instanceof KafkaError) log.debug({ api, err }, 'a request was refused')
    else log.error({ api, err }, 'a request of another node failed')
  }
  const onOlderProcess = () => {
    const { nodeId } = self
    halt(
      new UserError(
        `another process of cluster ${clusterId} runs as node ${nodeId}: end that one, or give this one a node.id and newly formatted log.dirs of its own`,
      ),
    )
  }
  const busOf = () =>
    link?.(self, onHandlerError, onOlderProcess) ??
    natsBus(ports, self, onHandlerError, onOlderProcess)
  if (!node.links.tcp) {
    return {
      ...linkOver(await busOf()),
      askBootstrapServer: async (address, ms) =>
        (await import('./tcp/link.ts')).askBootstrapServer(ports, address, ms),
    }
  }
  const { tcpLinkOf, natsAndTcpLink } = ports.tcpCode ?? (await import('./tcp/link.ts'))
  const tcp = tcpLinkOf({ ...ports, onHandlerError })
  if (!node.links.nats) return tcp
  return natsAndTcpLink({ bus: await busOf(), tcp, clock, log, onRefused: halt })
}

async function natsBus(
  { node, clusterId, clock, log }: LinkPorts,
  ...[self, onHandlerError, onOlderProcess]: Parameters<LinkTo>
): Promise<Bus> {
  const [{ natsLink }, { RefusalError }, { AddressError }] = await Promise.all([
    import('../../transport/links/nats/nats.ts'),
    import('../../transport/links/nats/connection.ts'),
    import('../../transport/links/nats/address.ts'),
  ])
  const made = orUserError(AddressError, 'nats.servers: ', () =>
    natsLink({
      clusterId,
      self,
      clock,
      nats: natsOptionsOf(node.nats),
      onHandlerError,
      onOlderProcess,
      sessionMs: node.config.int('broker.session.timeout.ms'),
      onTrouble: (what) => log.warn({}, what),
    }),
  )
  return {
    ...made,
    connect: () =>
      made.connect().catch((why: unknown) => {
        if (!(why instanceof RefusalError)) throw why
        throw new UserError(`${why.message}; correct what nats.* says of this node`)
      }),
  }
}

function natsOptionsOf(settings: NatsSettings): NatsOptions {
  const { servers, user, password, token, credsFile, tls } = settings
  const { handshakeFirst } = tls
  const files = defined({ caFile: tls.caFile, certFile: tls.certFile, keyFile: tls.keyFile })
  return {
    servers,
    isSenderInSubject: settings.isSenderInSubject,
    ...defined({ user, pass: password, token }),
    ...(credsFile !== null && { creds: () => trimmedLines(readText(credsFile)) }),
    ...((handshakeFirst || Object.keys(files).length > 0) && {
      tls: { ...files, handshakeFirst, readPem },
    }),
  }
}

function orUserError<T>(expected: new () => Error, before: string, work: () => T): T {
  try {
    return work()
  } catch (why) {
    if (why instanceof expected) throw new UserError(`${before}${why.message}`)
    throw why
  }
}

/** Leaves out null values. */
const defined = <T extends Record<string, string | null>>(values: T) =>
  Object.fromEntries(Object.entries(values).filter(([, value]) => value !== null)) as {
    [K in keyof T]?: string
  }
