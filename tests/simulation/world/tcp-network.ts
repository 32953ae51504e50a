/**
 * Connections between nodes, for the production link over TCP. They promise only what TCP does: the
 * bytes of one direction stay in order, and a connection may break.
 *
 * A path that is cut holds the bytes back until it is mended, as TCP sends them again, and a lost
 * packet is a delay or a broken connection. No message has a deadline, so bytes that are under way
 * arrive even after their sender has given up. The faults of NATS servers break connections instead.
 */

import { MetadataFetch } from '../../../actors/quorum/fetch-wire.ts'
import * as tcpCode from '../../../runtime/node/tcp/link.ts'
import { type Endpoint, nothingDropped } from '../../../transport/links/link.ts'
import type { TcpLink } from '../../../transport/links/tcp/tcp.ts'
import { LeaderAndIsr } from '../../../transport/messages/04-leader-and-isr.ts'
import { StopReplica } from '../../../transport/messages/05-stop-replica.ts'
import { UpdateMetadata } from '../../../transport/messages/06-update-metadata.ts'
import { ApiVersions } from '../../../transport/messages/18-api-versions.ts'
import { apisByKey } from '../../../transport/messages/all.ts'
import { DescribeVersion } from '../../../transport/messages/describe-version.ts'
import { peekRequestHeader } from '../../../transport/protocol/api.ts'
import { encoder, isFlexible } from '../../../transport/protocol/codec.ts'
import type { ClientSocket, ClientSocketEvents, Dial } from '../../../transport/tcp/dial.ts'
import type { ListenerOptions } from '../../../transport/tcp/listener.ts'
import type { Accept, Listener, Socket, SocketEvents } from '../../../transport/tcp/socket.ts'
import type { SeededRandom } from '../../support/random.ts'
import { trackUnreachable } from '../checkers/unreachable.ts'
import type { Flow, Line } from './line.ts'
import type { SimNetwork } from './network.ts'
import { createPaths, delayOf, networkDefaults, strikes } from './paths.ts'
import type { Machine, Scheduler } from './scheduler.ts'
import type { Trace } from './trace.ts'

/** The listeners for other nodes. Clients use others, so that their faults leave these alone. */
export const NODE_PORTS = { broker: 9094, controller: 9095 }

export const isForNodes = ({ port }: ListenerOptions): boolean =>
  Object.values(NODE_PORTS).includes(port)

type Roles = { id: number; isBroker: boolean; isController: boolean }

/** @param forClients the listeners that the node has with any link */
export function tcpProperties(
  { id, isBroker, isController }: Roles,
  forClients: string[],
  all: readonly Roles[],
): [string, string][] {
  const addressOf = (node: number, kind: keyof typeof NODE_PORTS) =>
    `node-${node}:${NODE_PORTS[kind]}`
  const listeners = [
    ...forClients,
    ...(isBroker ? [`BROKERS://${addressOf(id, 'broker')}`] : []),
    ...(isController ? [`CONTROLLER://${addressOf(id, 'controller')}`] : []),
  ]
  const controllers = all.filter((node) => node.isController)
  const protocols =
    'PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,BROKERS:PLAINTEXT,CONTROLLER:PLAINTEXT'
  return [
    ['inter.node.link', 'tcp'],
    ['super.users', `User:${NODE_USER}`],
    ['listeners', listeners.join()],
    ['listener.security.protocol.map', protocols],
    ['inter.broker.listener.name', 'BROKERS'],
    [
      'controller.quorum.bootstrap.servers',
      controllers.map((node) => addressOf(node.id, 'controller')).join(),
    ],
  ]
}

/** One life of a node. */
export type TcpHost = {
  id: number
  machine: Machine
  self(): Endpoint | undefined
  onEnd(then: () => void): void
}

export type TcpNetwork = SimNetwork & {
  portsOf(host: TcpHost): {
    code: typeof tcpCode
    dial: Dial
    openListener(options: ListenerOptions, accept: Accept): Listener
  }
}

type Bound = { host: TcpHost; accept: Accept; port: number }
type Connection = {
  ends: number[]
  bound?: Bound
  isOwnedBy(host: TcpHost): boolean
  breakOff(): void
}

/** A request as the checkers read it: the version, then the body. */
type Asked = { api: string; bytes: Buffer; answerAt: number }

/** This many further bytes of a message have arrived, but not its end. */
type Partly = (bytes: number) => void

const NODE_USER = 'node'
const LENGTH_BYTES = 4
/** About the headers of IP, TCP and Kafka together. */
const HEADER_BYTES = 70
/** Over a line, a long response arrives in pieces that take this long. */
const PIECE_MS = 100
const RETRANSMIT_MS = 200
/** The share of lost packets that break their connection. */
const BREAKING = 0.1

/** The list of all APIs lacks those of ZooKeeper-mode brokers, and Samsa's own. */
const unlisted = [LeaderAndIsr, StopReplica, UpdateMetadata, DescribeVersion]

const failure = (code: string) => Object.assign(new Error(code), { code })

function askedIn(frame: Buffer, port: number): Asked {
  const { apiKey, apiVersion, end } = peekRequestHeader(frame)
  const api = apisByKey.get(apiKey) ?? unlisted.find(({ key }) => key === apiKey)!
  const tags = isFlexible(api, apiVersion) ? 1 : 0
  const isOfQuorum = apiKey === MetadataFetch.key && port === NODE_PORTS.controller
  return {
    api: isOfQuorum ? MetadataFetch.name : api.name,
    bytes: Buffer.concat([frame.subarray(2, 4), frame.subarray(end + tags)]),
    answerAt: 2 * LENGTH_BYTES + (api === ApiVersions ? 0 : tags),
  }
}

/** The requests of a node to itself use no connection, but the checkers must see them. */
function showingOwnRequests(link: TcpLink, network: SimNetwork): TcpLink {
  const { self } = link
  return {
    ...link,
    serve: (api, versions, handle) =>
      link.serve(api, versions, async (request, called) => {
        const { version } = called
        const asked = Buffer.concat([
          Buffer.of(0, version),
          ...encoder(api.request, version)(request),
        ])
        network.onDelivery(self, self.nodeId, api.name, asked.length)
        const response = await handle(request, called)
        network.onAnswer(
          self,
          self,
          api.name,
          asked,
          Buffer.concat(encoder(api.response, version)(response)),
        )
        return response
      }),
  }
}

export function createTcpNetwork(
  scheduler: Scheduler,
  random: SeededRandom,
  trace: Trace,
  line?: Line,
): TcpNetwork {
  const listening = new Map<string, Bound>()
  const connections = new Set<Connection>()
  let opened = 0
  let carried = 0

  /** One direction of a connection. `drop` forgets the bytes that have not left the sender yet. */
  function stream(from: number, to: number, breakOff: () => void) {
    type Packet = {
      isDue: boolean
      hasLeft: boolean
      arrive(): void
      arrivePartly: Partly | undefined
    }
    let queue: Packet[] = []
    const takesLine = line !== undefined && line.isFar(from) !== line.isFar(to)
    let flow = openFlow()

    function openFlow(): Flow | undefined {
      if (!takesLine) return undefined
      const opened: Flow = line.flow(line.isFar(from), { isOpen: () => flow === opened })
      return opened
    }

    function handOn(): void {
      while (queue[0]?.isDue) queue.shift()!.arrive()
    }

    function transmit(packet: Packet, bytes: number, lane: 'bulk' | 'control'): void {
      if (!queue.includes(packet)) return
      const isLost = from !== to && strikes('loss', network, random)
      packet.hasLeft = !isLost && !network.isCut(from, to)
      if (isLost && random.chance(BREAKING)) breakOff()
      if (!packet.hasLeft) {
        scheduler.after(RETRANSMIT_MS, () => transmit(packet, bytes, lane))
        return
      }
      const queueMs = Math.min(network.queueMs(from, to, lane, bytes), 20_000)
      const travel = () => {
        packet.hasLeft = true
        scheduler.after(queueMs + (from === to ? 0.05 : delayOf(network, random)), () => {
          packet.isDue = true
          handOn()
        })
      }
      if (!line || !flow) return void travel()
      packet.hasLeft = false
      const piece = Math.ceil((line.bytesPerS * PIECE_MS) / 1_000)
      let left = bytes
      for (; left > piece; left -= piece) {
        flow.write(piece, () => queue[0] === packet && packet.arrivePartly?.(piece))
      }
      flow.write(HEADER_BYTES + left, travel)
    }

    return {
      /** @param what absent for packets without a message, which open or close the connection */
      send(
        arrive: () => void,
        what?: string,
        bytes: Buffer = Buffer.alloc(0),
        arrivePartly?: Partly,
      ): void {
        const fields = { id: ++carried, from, to, api: what, bytes: bytes.length }
        const tell = (event: string) => what && trace.detail?.('message', { event, ...fields })
        const packet = {
          isDue: false,
          hasLeft: true,
          arrivePartly,
          arrive() {
            tell('arrived')
            arrive()
          },
        }
        queue.push(packet)
        tell('sent')
        const lane = what?.split(' ')[0] === 'Fetch' ? 'bulk' : 'control'
        let isDelivered = false
        const deliver = () => {
          if (!isDelivered) transmit(packet, bytes.length, lane)
          isDelivered = true
        }
        const alter = () => network.onViolation(new Error('TCP does not change a message'))
        if (what && network.intercept?.({ from, to, what, bytes, deliver, alter })) tell('held')
        else deliver()
      },
      drop(): void {
        const first = queue.findIndex(({ hasLeft }) => !hasLeft)
        if (first >= 0) queue = queue.slice(0, first)
        flow = openFlow()
      },
    }
  }

  function connect(host: TcpHost, name: string, events: ClientSocketEvents): ClientSocket {
    const to = Number(/^node-(\d+):/.exec(name)?.[1])
    const there = stream(host.id, to, breakOff)
    const back = stream(to, host.id, breakOff)
    const connection: Connection = {
      ends: [host.id, to],
      isOwnedBy: (owner) => owner === host,
      breakOff,
    }
    const open: (Asked & { caller: Endpoint })[] = []
    const unheard: Buffer[] = []
    let server: SocketEvents | undefined
    let isClosed = false
    let isPaused = false
    connections.add(connection)

    function closeClient(why?: Error): void {
      host.machine.whenAwake(() => {
        if (isClosed) return
        isClosed = true
        events.closed(why)
      })
    }

    function closeServer(): void {
      connections.delete(connection)
      connection.bound?.host.machine.whenAwake(() => {
        const served = server
        server = undefined
        served?.closed()
      })
    }

    /** Each end notices it on its own, and messages that are under way may still arrive. */
    function breakOff(): void {
      if (!connections.delete(connection)) return
      there.drop()
      back.drop()
      there.send(closeServer)
      scheduler.after(random.exponential(5), () => closeClient(failure('ECONNRESET')))
    }

    function handOn(): void {
      while (!isPaused && unheard.length > 0 && server !== undefined) server.frame(unheard.shift()!)
    }

    function respond({ host: asked }: Bound, chunks: Buffer[], done?: () => void): void {
      const whole = Buffer.concat(chunks)
      const request = open.shift()
      const self = asked.self()
      if (request === undefined || self === undefined || !connections.has(connection)) {
        done?.()
        return
      }
      const body = whole.subarray(request.answerAt)
      network.onAnswer(self, request.caller, request.api, request.bytes, body)
      asked.machine.setTimeout(() => {
        if (!Buffer.concat(chunks).equals(whole)) network.onChangedInFlight(`${request.api} answer`)
        done?.()
        server?.drained()
      }, 0)
      let unread = whole
      const read = (bytes: number) => {
        if (!isClosed) events.bytes(unread.subarray(0, bytes))
        unread = unread.subarray(bytes)
      }
      const arrivePartly: Partly = (bytes) => host.machine.whenAwake(() => read(bytes))
      const arrive = () => {
        trace.mix('answer', to, host.id, request.api, body.length)
        read(unread.length)
      }
      back.send(() => host.machine.whenAwake(arrive), `${request.api} answer`, body, arrivePartly)
    }

    function socketAt(bound: Bound): Socket {
      const end = () => {
        bound.host.machine.setTimeout(closeServer, 0)
        back.send(() => closeClient())
      }
      return {
        id: `${name}-10.0.1.${host.id}:${40_000 + opened}-${opened++}`,
        remoteAddress: `10.0.1.${host.id}`,
        certifiedName: NODE_USER,
        write: (chunks, done) => respond(bound, chunks, done),
        pendingBytes: () => 0,
        unsentBytes: () => 0,
        pause() {
          isPaused = true
        },
        resume() {
          isPaused = false
          bound.host.machine.setTimeout(handOn, 0)
        },
        end,
        destroy: end,
      }
    }

    there.send(() => {
      const bound = listening.get(name)
      if (bound === undefined) {
        connections.delete(connection)
        return back.send(() => closeClient(failure('ECONNREFUSED')))
      }
      connection.bound = bound
      bound.host.machine.whenAwake(() => {
        if (listening.get(name) === bound) server = bound.accept(socketAt(bound))
        else breakOff()
      })
    })

    return {
      write(chunks) {
        const caller = host.self()
        if (isClosed || caller === undefined) return
        const frame = Buffer.concat(chunks).subarray(LENGTH_BYTES)
        const asked = askedIn(frame, Number(name.split(':')[1]))
        const arrive = () => {
          if (server === undefined) return
          network.onDelivery(caller, to, asked.api, asked.bytes.length)
          trace.mix('request', host.id, to, asked.api, asked.bytes.length)
          open.push({ ...asked, caller })
          unheard.push(frame)
          handOn()
        }
        there.send(() => connection.bound?.host.machine.whenAwake(arrive), asked.api, asked.bytes)
      },
      setBusy() {},
      destroy(how) {
        if (how === 'reset') there.drop()
        there.send(() => {
          // A closed socket answers further bytes with a reset, which frees the line.
          if (line) back.drop()
          closeServer()
        })
        host.machine.setTimeout(closeClient, 0)
      },
    }
  }

  function breakWhere(isHit: (connection: Connection) => boolean): void {
    for (const connection of [...connections].filter(isHit)) connection.breakOff()
  }

  function openListener(host: TcpHost, options: ListenerOptions, accept: Accept): Listener {
    const { port } = options
    const name = `${options.host}:${port}`
    const bound: Bound = { host, accept, port }
    const stopAccepting = () => {
      if (listening.get(name) === bound) listening.delete(name)
    }
    return {
      async listen() {
        listening.set(name, bound)
        return { host: options.host, port }
      },
      connections: () => [...connections].filter((each) => each.bound === bound).length,
      stopAccepting,
      async close() {
        stopAccepting()
        breakWhere((each) => each.bound === bound)
      },
    }
  }

  const breakSome = () => breakWhere(() => random.chance(0.5))
  const network: TcpNetwork = {
    ...createPaths(scheduler.now),
    ...networkDefaults(random),
    line,
    gone: trackUnreachable(scheduler.now),
    link() {
      throw new Error('over TCP, a node creates its own link')
    },
    dropped: nothingDropped,
    serverDown: () => breakWhere(() => true),
    serverUp() {},
    lameDuck() {},
    loseServer: breakSome,
    restoreServer() {},
    split: breakSome,
    expel: (nodeId) => breakWhere(({ ends }) => ends.includes(nodeId)),
    portsOf(host) {
      host.onEnd(() => breakWhere((each) => each.isOwnedBy(host)))
      return {
        code: {
          ...tcpCode,
          tcpLinkOf: (ports) => showingOwnRequests(tcpCode.tcpLinkOf(ports), network),
        },
        dial: ({ host: name, port }, events) => connect(host, `${name}:${port}`, events),
        openListener: (options, accept) => openListener(host, options, accept),
      }
    },
  }
  return network
}
