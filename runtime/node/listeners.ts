/** Listeners are bound before the broker registers. Early clients wait. */

import { interBrokerListenerOf, type LayeredConfig } from '../../actors/config/config.ts'
import type { RequestPorts } from '../../actors/connection/calls.ts'
import type { CompletedRequest } from '../../actors/connection/completed-request.ts'
import { hostConnections, type QueueSizes } from '../../actors/connection/connection.ts'
import type { Intercept } from '../../actors/connection/intercept.ts'
import {
  createUnreadResponses,
  type UnreadResponses,
  unreadBytesMax,
} from '../../actors/connection/unread-responses.ts'
import type { Transitions } from '../../actors/hosting/transitions.ts'
import type { ServiceOrder } from '../../actors/overload/service-order.ts'
import type { Logger } from '../../actors/ports/logger.ts'
import type { QuotaPorts } from '../../actors/quota/client-quota-manager.ts'
import { type Budgets, type ClusterSize, createBudgets } from '../../actors/requests/budget.ts'
import type { CheckPassword } from '../../actors/security/plain.ts'
import type { ScramPorts } from '../../actors/security/scram.ts'
import { isPortOfIpv6 } from '../../transport/tcp/ip.ts'
import { createReceiveBudget, type ReceiveBudget } from '../../transport/tcp/receiving.ts'
import type { Accept, Address, Socket, SocketEvents } from '../../transport/tcp/socket.ts'
import { present } from '../../util/invariant.ts'
import type { Tap } from '../../util/tap.ts'
import { listenerSecurityOf } from '../config/listener-security.ts'
import { type SecurityProtocol, securityProtocols } from '../config/listeners.ts'
import type { NodeConfig } from '../config/types.ts'
import type { Renewals } from '../system/certificate-renewal.ts'
import { advertisedHost, ownName } from '../system/own-name.ts'
import type { IpLimits } from './ip-limits.ts'
import { type ListenerQuotas, listenerQuotas } from './listener-quotas.ts'
import { renewedHandshakes } from './renewed-handshakes.ts'
import { saslListener } from './security/sasl-listener.ts'
import { subnetRoutes } from './subnet.ts'
import type { World } from './world.ts'

type Served<Host> = Pick<
  RequestPorts<Host>,
  'table' | 'host' | 'authorizer' | 'servedToNodes' | 'hasSession'
>

export type BoundListener = {
  name: string
  protocol: SecurityProtocol
  isController: boolean
  advertised: Address
  /** Where the socket listens, with the port that the operating system chose. */
  bound: Address
  connections: {
    count(): number
    queued(): QueueSizes
    dropWaitingClients(): void
    endRevokedSessions(): void
  }
  open(): void
  hasPendingWritesWithoutAcks(): boolean
  /** Gives clients up to `ms` to notice that this broker no longer leads. */
  drainClients(ms: number): Promise<void>
  /** Handles all requests that have arrived, then closes, after `ms` at the latest. */
  drain(ms: number): Promise<void>
  destroy(): void
}

export type ListenerPorts<BrokerHost, ControllerHost> = ScramPorts & {
  node: NodeConfig
  openListener: World['openListener']
  config: LayeredConfig
  ipLimits: IpLimits
  renewals?: Renewals
  order?: ServiceOrder
  quotas: QuotaPorts['quotas']
  incidents?: QuotaPorts['incidents']
  charged?: QuotaPorts['charged']
  /** Absent: requests have the budgets of an empty cluster. */
  clusterSize?: () => ClusterSize
  log: Logger
  /** Logs each request, if this is wanted. */
  requests?: Logger
  halt: (why: unknown) => void
  transitions?: Transitions | undefined
  intercept?: Intercept
  checkPassword?: CheckPassword | undefined
  served?: Tap<CompletedRequest> | undefined
  onRequest?: ((apiKey: number, now: number) => void) | undefined
  broker: Served<BrokerHost> | undefined
  controller: Served<ControllerHost> | undefined
}

/**
 * @param nameOfMachine - advertised to clients if no host is configured
 * @throws the operating system's error if a port is in use; no port stays bound then
 */
export async function openListeners<B, C>(
  ports: ListenerPorts<B, C>,
  nameOfMachine = ownName,
): Promise<BoundListener[]> {
  const { broker, controller, advertisedBroker, advertisedController } = ports.node.listeners
  const bound: BoundListener[] = []
  const { clock, log, config } = ports
  const bytesMax = () => unreadBytesMax(config.int('fetch.max.bytes'))
  const unread = createUnreadResponses({ clock, log, bytesMax })
  const budgets = createBudgets(clock, ports.clusterSize)
  const queuedMax = config.int('queued.max.request.bytes')
  const receiving =
    queuedMax > 0 ? createReceiveBudget({ clock, log, bytesMax: queuedMax }) : undefined
  const shared = { ...ports, unread, budgets, receiving, nameOfMachine }
  const ofBroker = {
    ...shared,
    routed: subnetRoutes(ports.node),
    quotasOf: listenerQuotas(ports, broker),
  }
  const ofController = { ...shared, quotasOf: listenerQuotas(ports, controller) }
  try {
    for (const listener of broker) {
      const advertised = advertisedBroker.find(({ name }) => name === listener.name) ?? listener
      if (ports.broker) bound.push(await bind(ofBroker, listener, advertised, ports.broker, false))
    }
    for (const listener of controller) {
      const advertised = advertisedController.find(({ name }) => name === listener.name) ?? listener
      if (ports.controller)
        bound.push(await bind(ofController, listener, advertised, ports.controller, true))
    }
  } catch (why) {
    for (const { destroy } of bound) destroy()
    throw why
  }
  return bound
}

type Named = { name: string; host: string; port: number }

async function bind<Host>(
  ports: Pick<
    ListenerPorts<never, never>,
    | 'clock'
    | 'config'
    | 'credentials'
    | 'halt'
    | 'transitions'
    | 'intercept'
    | 'ipLimits'
    | 'log'
    | 'node'
    | 'openListener'
    | 'order'
    | 'random'
    | 'renewals'
    | 'requests'
    | 'served'
    | 'onRequest'
  > & {
    unread: UnreadResponses
    budgets: Budgets
    receiving: ReceiveBudget | undefined
    quotasOf: ListenerQuotas
    nameOfMachine: () => Promise<string>
    routed?: (listener: string, accept: Accept) => Accept
  },
  { name, host, port }: Named,
  advertised: Named,
  role: Served<Host>,
  isController: boolean,
): Promise<BoundListener> {
  const { clock, config, log, requests, halt, transitions, intercept, unread, nameOfMachine } =
    ports
  const { listeners } = ports.node
  const { protocol, mechanisms, tls, nameOfSubject } = listenerSecurityOf(
    { config, listeners },
    name,
  )
  const readTls = (from = config) =>
    present(
      listenerSecurityOf({ config: from, listeners }, name).tls,
      'the protocol of a listener never changes',
    )
  const { meters, admission } = ports.quotasOf(name)
  const connections = hostConnections({
    ...role,
    listenerName: name,
    servesNodes: servesNodes(ports.node, name, isController),
    clock,
    log,
    halt,
    unread,
    budgets: ports.budgets,
    order: ports.order,
    isController,
    meters,
    served: ports.served,
    onRequest: ports.onRequest,
    ...(requests && { requests }),
    transitions,
    ...(intercept && { intercept }),
    sasl: mechanisms && (await saslListener(mechanisms, ports)),
  })
  const handshakes = tls && (await renewedHandshakes(name, readTls, ports, nameOfSubject))
  const acceptor = openLater(connections.accept)
  const listener = ports.openListener(
    {
      host,
      port,
      isIpv4Only: isPortOfIpv6(port, [...listeners.broker, ...listeners.controller]),
      admission,
      receiving: ports.receiving,
      backlog: config.int('socket.listen.backlog.size'),
      clock,
      log,
      handshakes,
      limits: () => ({
        requestBytesMax: config.int('socket.request.max.bytes'),
        connectionsMax: config.int('max.connections'),
        connectionsPerIpMax: ports.ipLimits.of,
        idleMs: config.int('connections.max.idle.ms'),
      }),
    },
    ports.routed?.(name, acceptor.accept) ?? acceptor.accept,
  )
  const at = await listener.listen()
  const destroy = () => void listener.close()
  return {
    name,
    protocol,
    isController,
    advertised: {
      host: await advertisedHost(advertised.host, nameOfMachine),
      port: advertised.port === 0 ? at.port : advertised.port,
    },
    bound: { host, port: at.port },
    connections,
    open() {
      handshakes?.open()
      acceptor.open()
    },
    hasPendingWritesWithoutAcks: connections.hasPendingWritesWithoutAcks,
    drainClients: connections.drainClients,
    async drain(ms) {
      listener.stopAccepting()
      connections.drain()
      await new Promise<void>((resolve) => {
        const deadline = clock.monotonic() + ms
        const look = () => {
          if (connections.count() === 0 || clock.monotonic() >= deadline) resolve()
          else clock.setTimeout(look, 10)
        }
        look()
      })
      await listener.close()
    },
    destroy,
  }
}

function servesNodes({ config, links }: NodeConfig, name: string, isController: boolean): boolean {
  return links.tcp && (isController || name === interBrokerListenerOf(config))
}

/** Keeps new sockets unread until the listener opens. */
function openLater(accept: Accept): { accept: Accept; open(): void } {
  type Waiting = { socket: Socket; events: SocketEvents | undefined; gone: boolean }
  const waiting = new Set<Waiting>()
  let isOpen = false
  return {
    accept(socket) {
      if (isOpen) return accept(socket)
      const early: Waiting = { socket, events: undefined, gone: false }
      waiting.add(early)
      socket.pause()
      return {
        frame: (frame, hasNext) => early.events?.frame(frame, hasNext),
        frameBytesMax: () => early.events?.frameBytesMax?.(),
        receivingLarge: (frame) => early.events?.receivingLarge?.(frame),
        drained: () => early.events?.drained(),
        malformed: (why) =>
          early.events === undefined ? socket.destroy() : early.events.malformed(why),
        closed() {
          waiting.delete(early)
          early.events?.closed()
        },
      }
    },
    open() {
      isOpen = true
      for (const early of waiting) {
        early.events = accept(early.socket)
        early.socket.resume()
      }
      waiting.clear()
    },
  }
}

export const advertisedEndpoints = (listeners: readonly BoundListener[]) =>
  listeners.map(({ name, protocol, advertised: { host, port } }) => ({
    name,
    host,
    port,
    securityProtocol: securityProtocols.indexOf(protocol),
  }))
