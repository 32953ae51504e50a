import type { ChartPorts } from '../../actors/hosting/host-chart.ts'
import { linkToNats } from '../../actors/nats/link.ts'
import type { Bus } from '../../transport/links/bus.ts'
import { AddressError } from '../../transport/links/nats/address.ts'
import { RejectedError } from '../../transport/links/nats/connection.ts'
import type { NatsOptions } from '../../transport/links/nats/servers.ts'
import { inboxSubject, withSender } from '../../transport/links/nats/subjects.ts'
import { UserError } from '../../util/user-error.ts'
import { needsPrivateNats } from '../config/between-nodes.ts'
import { readText, trimmedLines } from '../config/file-text.ts'
import { readPem } from '../config/pem.ts'
import type { NodeConfig } from '../config/types.ts'
import type { TcpPorts } from './tcp/link.ts'

export function natsBus(
  {
    node,
    clusterId,
    self,
    clock,
    log,
    halt,
    transitions,
  }: Pick<TcpPorts, 'node' | 'clusterId' | 'self' | 'log'> & ChartPorts,
  onHandlerError: (api: string, error: unknown) => void,
  onOlderProcess: () => void,
): Bus {
  const made = orUserError(AddressError, 'nats.servers: ', () =>
    linkToNats({
      clusterId,
      self,
      clock,
      halt,
      transitions,
      nats: natsOptionsOf(node, clusterId),
      onHandlerError,
      onOlderProcess,
      sessionMs: node.config.int('broker.session.timeout.ms'),
      onTrouble: (what) => log.warn({}, what),
      onEvent: (level, what) => log[level]({}, what),
    }),
  )
  return {
    ...made,
    connect: () =>
      made.connect().catch((why: unknown) => {
        if (!(why instanceof RejectedError)) throw why
        throw new UserError(`${why.message}; ${adviceFor(why)}`)
      }),
  }
}

export const adviceFor = ({ message }: Error): string =>
  /Authorization Violation/i.test(message)
    ? 'check nats.user and nats.password, or the credentials in nats.token, nats.creds.file or nats.servers, and that the server has loaded this user'
    : "check the server's configuration, and this node's nats.* settings"

export function natsOptionsOf(node: NodeConfig, clusterId: string): NatsOptions {
  const { nats: settings, nodeId } = node
  const inbox = inboxSubject(clusterId, nodeId, 'privacy-check', 'control')
  const { servers, user, password, token, credsFile, tls } = settings
  const { handshakeFirst } = tls
  const files = defined({ caFile: tls.caFile, certFile: tls.certFile, keyFile: tls.keyFile })
  return {
    servers,
    isSenderInSubject: settings.isSenderInSubject,
    ...(needsPrivateNats(node) && {
      privateSubject: settings.isSenderInSubject ? withSender(inbox, nodeId) : inbox,
    }),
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

const defined = <T extends Record<string, string | null>>(values: T) =>
  Object.fromEntries(Object.entries(values).filter(([, value]) => value !== null)) as {
    [K in keyof T]?: string
  }
