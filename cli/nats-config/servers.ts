/**
 * Derives the configurations of NATS servers from the nodes that use them. Each address in a
 * `nats.servers` is one server, and all servers form one NATS cluster.
 */

import type { NodeConfig } from '../../runtime/config/types.ts'
import { type NatsAddress, parseAddress } from '../../transport/links/nats/address.ts'
import { natsPermissionsOf } from '../../transport/links/nats/subjects.ts'
import { isLoopback } from '../../util/ip-addresses.ts'
import { UserError } from '../../util/user-error.ts'
import type { Block } from './syntax.ts'

export type NatsServerOptions = {
  clusterId: string
  routePassword: string
  /** One for all servers, or one for each. If absent, a server's port for clients plus 2000. */
  routePort?: number[]
  certFile?: string
  keyFile?: string
  caFile?: string
}

type Node = Pick<NodeConfig, 'nodeId' | 'nats'> & { addresses: NatsAddress[] }
type Server = NatsAddress & { routePort: number }

/** NATS has the ports 4222 and 6222 by default. */
const ROUTE_PORT_OFFSET = 2_000

/** A busy node can miss the default of 2 s, and would conclude that its certificate is rejected. */
const HANDSHAKE_SECONDS = 10

function wrong(why: string): never {
  throw new UserError(why)
}

const hostPortOf = ({ host, port }: Pick<NatsAddress, 'host' | 'port'>): string =>
  `${host.includes(':') ? `[${host}]` : host}:${port}`.toLowerCase()

const routeHostPortOf = ({ host, routePort }: Server): string =>
  hostPortOf({ host, port: routePort })

export function serverConfigs(configs: readonly NodeConfig[], options: NatsServerOptions) {
  const nodes = configs.map(nodeOf)
  if (new Set(nodes.map(({ nodeId }) => nodeId)).size < nodes.length) {
    wrong('two files have the same node.id; give each node once')
  }
  const servers = serversOf(nodes, options)
  return servers.map((server) => {
    const name = `${server.host.replaceAll(':', '_')}-${server.port}`
    const host = isLoopback(server.host) ? server.host : '0.0.0.0'
    const tls = tlsOf(server, nodes, options)
    const config: Block = {
      server_name: name,
      listen: hostPortOf({ host, port: server.port }),
      // By default, a server keeps the subscriptions of a dead machine for minutes.
      ping_interval: '1s',
      ping_max: 2,
      tls: tls && { ...tls, ...demandsOf(nodes) },
      accounts: { samsa: { users: usersOf(server, nodes, options.clusterId) } },
    }
    const cluster: Block = {
      name: 'samsa',
      listen: hostPortOf({ host, port: server.routePort }),
      // Servers must dial each other by the names in their certificates.
      advertise: routeHostPortOf(server),
      // Nodes use only the servers of their own configuration.
      no_advertise: true,
      authorization: { user: 'route', password: options.routePassword },
      tls,
      routes: servers
        .filter((other) => other !== server)
        .map(
          (other) =>
            `nats-route://route:${encodeURIComponent(options.routePassword)}@${routeHostPortOf(other)}`,
        ),
    }
    const isInClear = tls === undefined && !isLoopback(server.host)
    return {
      name,
      host: server.host,
      isInClear,
      config: servers.length > 1 ? { ...config, cluster } : config,
    }
  })
}

function nodeOf({ nodeId, nats }: NodeConfig): Node {
  const addresses = nats.servers.map((text) => {
    const address = parseAddress(text)
    if (typeof address === 'string') wrong(`node ${nodeId}: an address in nats.servers ${address}`)
    // The host becomes a part of a file name and of a URL.
    if (!/^[\w.:-]+$/.test(address.host)) wrong(`node ${nodeId}: nats.servers has an invalid host`)
    return address
  })
  return { nodeId, nats, addresses }
}

function serversOf(nodes: Node[], { routePort: ports = [] }: NatsServerOptions): Server[] {
  const named = nodes.flatMap(({ addresses }) => addresses)
  const distinct = [...new Map(named.map((address) => [hostPortOf(address), address])).values()]
  const hosts = distinct.map(({ host }) => host)
  if (hosts.some(isLoopback) && !hosts.every(isLoopback)) {
    wrong(
      'nats.servers has local and remote addresses; name each server as other machines reach it',
    )
  }
  if (ports.length > 1 && ports.length !== distinct.length) {
    wrong(`--route-port: give one, or one for each of ${distinct.map(hostPortOf).join(', ')}`)
  }
  const servers = distinct.map((address, index) => ({
    ...address,
    routePort: ports[index] ?? ports[0] ?? address.port + ROUTE_PORT_OFFSET,
  }))
  const addresses = new Set(
    servers.flatMap((server) => [hostPortOf(server), routeHostPortOf(server)]),
  )
  const isUsable =
    addresses.size === 2 * servers.length && servers.every(({ routePort }) => routePort <= 65_535)
  if (servers.length > 1 && !isUsable) {
    wrong('the port of a route is used twice or is too high; give a --route-port for each server')
  }
  return servers
}

function usersOf(server: Server, nodes: Node[], clusterId: string): Block[] {
  const owners = new Map<string, number>()
  return nodes.map(({ nodeId, nats, addresses }) => {
    const address =
      addresses.find((each) => hostPortOf(each) === hostPortOf(server)) ?? addresses[0]
    const { user, pass } = address?.credentials ?? { user: nats.user, pass: nats.password }
    if (!user || !pass) {
      wrong(`node ${nodeId} needs a NATS user of its own: set nats.user and nats.password`)
    }
    if (/^\$2[abxy]\$\d\d\$/.test(pass)) {
      wrong(`node ${nodeId}: NATS would read its password as a bcrypt hash; choose another one`)
    }
    if (owners.has(user)) {
      wrong(`nodes ${owners.get(user)} and ${nodeId} have the same NATS user; give each its own`)
    }
    owners.set(user, nodeId)
    const permissions = natsPermissionsOf(clusterId, nodeId, nats.isSenderInSubject)
    return { user, password: pass, permissions }
  })
}

const wantsTls = ({ nats, addresses }: Node): boolean =>
  Object.values(nats.tls).some(Boolean) || addresses.some(({ isSecure }) => isSecure)

/** By default, a server has the certificate of the node that prefers it, which is on its machine. */
function tlsOf(server: Server, nodes: Node[], options: NatsServerOptions): Block | undefined {
  if (options.certFile === undefined && !nodes.some(wantsTls)) return undefined
  const near = nodes.find(
    ({ addresses: [first] }) => first && hostPortOf(first) === hostPortOf(server),
  )
  const { certFile, keyFile } = options.certFile === undefined ? (near?.nats.tls ?? {}) : options
  if (!certFile || !keyFile) {
    wrong(
      `the server at ${hostPortOf(server)} needs a certificate: give --cert-file and --key-file`,
    )
  }
  const caFile = options.caFile ?? (near ?? nodes[0])?.nats.tls.caFile ?? undefined
  return { cert_file: certFile, key_file: keyFile, ca_file: caFile, timeout: HANDSHAKE_SECONDS }
}

/** The TLS settings for connections from nodes, not for routes. */
function demandsOf(nodes: Node[]): Block {
  const first = nodes.filter(({ nats }) => nats.tls.handshakeFirst)
  if (first.length > 0 && first.length < nodes.length) {
    wrong('nats.tls.handshake.first must be the same for all nodes')
  }
  return {
    verify: nodes.every(({ nats }) => nats.tls.certFile !== null),
    // Servers before 2.10.4 do not know this key.
    handshake_first: first.length > 0 || undefined,
  }
}
