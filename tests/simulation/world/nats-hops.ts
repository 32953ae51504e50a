/**
 * The hops of a message: from a node to its server, to the receiver's server, and to the receiver.
 * A hop between the two sites takes the line. Within a site, bytes take no time.
 *
 * The servers have one connection between them, so votes wait behind records there. Newer servers
 * have a pool of routes, but use only one of them for an account.
 */
import {
  BULK_PINGS_MAX,
  PING_INTERVAL_MS,
  PINGS_MAX,
} from '../../../transport/links/nats/dialer.ts'
import type { Line } from './line.ts'
import type { Peer } from './nats-connections.ts'
import {
  type End,
  endTowards,
  type NatsSocket,
  type NatsVersion,
  openSocket,
  type ServerConfig,
  type Size,
} from './nats-socket.ts'
import type { Scheduler } from './scheduler.ts'

export type NatsShape = {
  maxPayload: number
  /** If absent, two. */
  servers?: number
  /** If absent, the newest. */
  version?: NatsVersion
  /**
   * The far site has a server of its own, and each node uses the server of its site. If absent,
   * all servers are at the near site.
   */
  farServer?: { joinsAs: 'route' | 'leaf'; maxPayload: number }
}

const [NEAR_SERVER, FAR_SERVER] = [0, 1]
/** The pause before a server dials a lost route or hub again. */
const REDIAL_MS = 1_000
/** The defaults of a server, and the pings that `samsa nats-config` sets. */
const limits = {
  maxPending: 64 * 1024 * 1024,
  writeDeadlineMs: 10_000,
  pingIntervalMs: 1_000,
  pingMax: 2,
}

export const maxPayloadAt = ({ farServer, maxPayload }: NatsShape, server: number): number =>
  farServer && server === FAR_SERVER ? farServer.maxPayload : maxPayload

/** The server at the site of the node, if each site has one. */
export const serverBeside = ({ farServer }: NatsShape, line: Line | undefined, nodeId: number) =>
  farServer && (line?.isFar(nodeId) ? FAR_SERVER : NEAR_SERVER)

export type Hops = {
  toServer(from: Peer, size: Size, arrive: () => void): void
  fromServer(server: number, to: Peer, size: Size, arrive: () => void): void
  /** False while the connection between the two servers is broken. */
  areJoined(server: number, other: number): boolean
}

export const withinOneSite: Hops = {
  toServer: (_from, _size, arrive) => arrive(),
  fromServer: (_server, _to, _size, arrive) => arrive(),
  areJoined: () => true,
}

type Ports = {
  scheduler: Scheduler
  line: Line
  /** Changes whenever a fault ends the connection between the servers. */
  routeLosses(): number
  expel(peer: Peer): void
}

export function createHops(shape: NatsShape, { scheduler, line, routeLosses, expel }: Ports): Hops {
  const { farServer, version = '2.15' } = shape
  const sockets = new WeakMap<Peer, NatsSocket>()
  let route: NatsSocket | undefined
  let joinedAt = 0

  const isFar = (server: number) => farServer !== undefined && server === FAR_SERVER
  const configOf = (server: number): ServerConfig => ({
    ...limits,
    version,
    maxPayload: maxPayloadAt(shape, server),
  })

  function socketOf(peer: Peer): NatsSocket {
    const known = sockets.get(peer)
    if (known?.isOpen()) return known
    const { losses, server, nodeId, lane } = peer
    const pingMax = lane === 'bulk' ? BULK_PINGS_MAX : PINGS_MAX
    const clientEnd: End = { pingIntervalMs: PING_INTERVAL_MS, pingMax, skipsPings: false }
    const serverEnd = endTowards('client', configOf(server))
    const socket = openSocket({
      scheduler,
      line,
      near: isFar(server) ? clientEnd : serverEnd,
      far: isFar(server) ? serverEnd : clientEnd,
      isOpen: () => peer.losses === losses && peer.isConnected && !peer.isClosed,
      onClosed(why) {
        line.onBroken(`${lane} connection of node ${nodeId}`, why)
        expel(peer)
      },
    })
    sockets.set(peer, socket)
    return socket
  }

  function currentRoute(): NatsSocket {
    if (route?.isOpen()) return route
    const losses = routeLosses()
    const isLeaf = farServer?.joinsAs === 'leaf'
    route = openSocket({
      scheduler,
      line,
      near: endTowards(isLeaf ? 'leaf' : 'route', configOf(NEAR_SERVER)),
      far: endTowards(isLeaf ? 'hub' : 'route', configOf(FAR_SERVER)),
      isOpen: () => routeLosses() === losses,
      onClosed(why) {
        line.onBroken(isLeaf ? 'leaf' : 'route', why)
        joinedAt = scheduler.now() + REDIAL_MS
      },
    })
    return route
  }

  const takesLine = ({ nodeId, server }: Peer) => line.isFar(nodeId) !== isFar(server)

  return {
    toServer(from, size, arrive) {
      if (takesLine(from)) socketOf(from).send(line.isFar(from.nodeId), size, arrive)
      else arrive()
    },
    fromServer(server, to, size, arrive) {
      const { losses } = to
      const lastHop = () => {
        if (to.losses !== losses) return
        if (takesLine(to)) socketOf(to).send(isFar(to.server), size, arrive)
        else arrive()
      }
      if (isFar(server) === isFar(to.server)) lastHop()
      else currentRoute().send(isFar(server), size, lastHop)
    },
    areJoined: (server, other) => server === other || scheduler.now() >= joinedAt,
  }
}
