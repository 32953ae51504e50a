/**
 * The life of a connection to a simulated NATS server.
 *
 * A client notices late that its server is gone. It sends the messages that were published in the
 * meantime after the reconnect, however old they are by then.
 */

import type { Endpoint, Lane } from '../../../transport/links/link.ts'
import type {
  Connection,
  ConnectionState,
  Subscribed,
  Wire,
} from '../../../transport/links/nats/connection.ts'
import type { Prefix } from '../../../transport/links/nats/prefix.ts'
import { giveBack } from '../../../transport/message-memory.ts'
import { maxPayloadAt, type NatsShape, serverBeside } from './nats-hops.ts'
import { indexSubjects } from './nats-subjects.ts'
import type { LinkOptions, SimNetwork } from './network.ts'
import { delayOf } from './paths.ts'
import type { SeededRandom } from './random.ts'
import type { Machine, Scheduler } from './scheduler.ts'
import { type Connected, createServers, notConnected, servers } from './servers.ts'

export type Publication = {
  from: Peer
  subject: string
  payload: Buffer
  reply: string
  prefix: Prefix
  what: string
  at: number
}

/** The server uses a subscription only if it is granted. */
type Subscription = Subscribed & { isGranted: boolean }

export type Peer = Connected & {
  incarnationId: string
  /** The connection belongs to a second process with the same node id. */
  isDuplicate: boolean
  machine: Machine
  state: ConnectionState
  /** The subscriptions that the client library knows. */
  subscriptions: Subscription[]
  /** Whether the client considers itself connected. */
  isUp: boolean
  isClosed: boolean
  lane: Lane
  /** Messages that were published after the server went away and before the client noticed. */
  unsent: Publication[]
  /** When the last message that it published arrives. */
  lastAt: number
  opened: (() => void) | undefined
}

type Ports = {
  shape: NatsShape
  scheduler: Scheduler
  random: SeededRandom
  network(): SimNetwork
  publicationOf(from: Peer, subject: string, payload: Buffer, reply: string): Publication
  send(publication: Publication): void
}

export function createConnections(ports: Ports) {
  const { shape, scheduler, random, network, publicationOf, send } = ports
  const peers = new Set<Peer>()
  const subjects = indexSubjects<Subscription, Peer>(peers)
  const between = createServers({
    scheduler,
    random,
    network,
    clients: () => peers,
    disconnect,
    enterLater,
  })

  const delay = () => delayOf(network(), random)

  /**
   * When the client library learns that the server refused a subscription, it forgets that
   * subscription. After a reconnect it asks for the remaining ones.
   */
  function ask(peer: Peer, subscriptions: Subscription[]): void {
    const isGranted = !network().isRevoked(peer.nodeId)
    for (const each of subscriptions) each.isGranted = isGranted
    if (isGranted) return
    const { losses } = peer
    scheduler.after(delay(), () => {
      peer.machine.whenAwake(() => {
        if (peer.losses !== losses || peer.isClosed) return
        peer.subscriptions = peer.subscriptions.filter((each) => !subscriptions.includes(each))
        subjects.changed()
        for (const each of subscriptions) peer.state.onRefused(each, 'permissions violation')
      })
    })
  }

  function setUp(peer: Peer, up: boolean): void {
    if (peer.isUp === up) return
    peer.isUp = up
    peer.state.onChange(up)
  }

  function enter(peer: Peer): void {
    if (peer.isClosed || peer.isConnected || between.areDown()) return
    if (peer.only !== undefined && !between.runs(peer.only)) return
    between.enter(peer)
    const beside = serverBeside(shape, network().line, peer.nodeId)
    if (beside !== undefined && between.runs(beside)) peer.server = peer.only ?? beside
    // Both connections of a node use the same server.
    const other = homesOf(peer).find((each) => each !== peer && each.isConnected)
    if (peer.only === undefined && other !== undefined) peer.server = other.server
    ask(peer, [...peer.subscriptions])
    setUp(peer, false)
    for (const publication of peer.unsent.splice(0)) send(publication)
    peer.machine.setTimeout(() => {
      if (peer.isClosed || !peer.isConnected) return
      setUp(peer, true)
      peer.opened?.()
    }, 0)
  }

  const homesOf = ({ incarnationId }: Endpoint): Peer[] =>
    [...peers].filter((peer) => peer.incarnationId === incarnationId && peer.only === undefined)

  /** The servers between which a node may choose. */
  function serversFor(options: LinkOptions): NonNullable<Wire['servers']> {
    return {
      names: Array.from({ length: servers }, (_, index) => `server ${index}`),
      current: () => homesOf(options.self)[0]?.server ?? 0,
      goTo(server) {
        for (const peer of homesOf(options.self)) {
          if (!peer.isUp || !peer.isConnected || !between.runs(server)) continue
          peer.losses++
          peer.server = server
          setUp(peer, false)
          setUp(peer, true)
        }
      },
      connectTo: (server) => (state) => connectionOf(options, state, server),
    }
  }

  function enterLater(peer: Peer): void {
    scheduler.after(network().reconnectMs(peer.nodeId), () => enter(peer))
  }

  function disconnect(peer: Peer, noticeMsMax: number): void {
    const noticeMs = noticeMsMax === 0 ? 0 : random.between(0, noticeMsMax)
    peer.isConnected = false
    peer.losses++
    if (!peer.isDuplicate && peer.only === undefined) network().gone.forget(peer.nodeId)
    peer.machine.setTimeout(() => {
      if (peer.isConnected) return
      setUp(peer, false)
      enterLater(peer)
    }, noticeMs)
  }

  function connectionOf(
    { self, machine, isDuplicate = false }: LinkOptions,
    state: ConnectionState,
    only?: number,
  ): Connection {
    const peer: Peer = {
      ...self,
      isDuplicate,
      machine,
      state,
      lane: state.name.endsWith(' bulk') ? 'bulk' : 'control',
      ...notConnected,
      only,
      subscriptions: [],
      isUp: false,
      isClosed: false,
      unsent: [],
      lastAt: 0,
      opened: undefined,
    }
    return {
      subscribe(subject, deliver) {
        const subscription = { subject, deliver, isGranted: false }
        peer.subscriptions.push(subscription)
        subjects.changed()
        if (peer.isConnected) ask(peer, [subscription])
      },
      connect: () =>
        new Promise<void>((resolve) => {
          peers.add(peer)
          subjects.changed()
          peer.opened = resolve
          scheduler.after(delay(), () => enter(peer))
        }),
      publish(subject, chunks, reply = '', isLent = false) {
        if (!peer.isUp) return false
        const payload = Buffer.concat(chunks)
        if (isLent) for (const chunk of chunks) giveBack(chunk)
        const maxPayload = maxPayloadAt(shape, peer.server)
        if (payload.length > maxPayload) {
          state.onTrouble(`${subject}: ${payload.length} bytes, more than ${maxPayload}`)
          return false
        }
        const publication = publicationOf(peer, subject, payload, reply)
        if (peer.isConnected) send(publication)
        else peer.unsent.push(publication)
        return true
      },
      maxPayload: () => maxPayloadAt(shape, peer.server),
      isUp: () => peer.isUp,
      async close() {
        peer.isClosed = true
        peers.delete(peer)
        subjects.changed()
        setUp(peer, false)
      },
    }
  }

  return { peers, subjects, between, ask, disconnect, connectionOf, serversFor }
}
