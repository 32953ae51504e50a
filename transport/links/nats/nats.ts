/**
 * The link over NATS, for nodes that are separate processes, on one machine or on many.
 *
 * Control messages and bulk data have one connection each, so that a vote never waits behind a
 * fetch (N5). The link is up while both are. A request of a node to itself stays in the process, and
 * needs no server.
 */

import { errorMessage } from '../../../util/error-message.ts'
import type { LinkClock } from '../../../util/timers.ts'
import type { Bus } from '../bus.ts'
import { createLastContacts } from '../last-contacts.ts'
import {
  type Endpoint,
  type Lane,
  LinkError,
  type LinkHandler,
  nothingDropped,
  type ProbeResult,
} from '../link.ts'
import { sendToSelf } from '../to-self.ts'
import { type ConnectLane, type NatsWire, RECONNECT_MS } from './connection.ts'
import { watchDuplicateId } from './duplicate-id.ts'
import { type LaneOptions, natsLane } from './lane.ts'
import { probeConnections } from './probe-connections.ts'
import { watchRoutes } from './route-watch.ts'
import { staleness } from './staleness.ts'
import {
  aliveSubject,
  inboxSubject,
  listeningSubject,
  probeConnectionName,
  sameNodeId,
} from './subjects.ts'

export type NatsLinkOptions = {
  clusterId: string
  self: Endpoint
  clock: LinkClock
  nats: NatsWire
  /** Called if a handler fails. The sender of the request gets 'refused'. */
  onHandlerError?: (api: string, error: unknown) => void
  /** Called if an older process has the same node id. This process must halt. */
  onOlderProcess?: (older: Endpoint) => void
  /** broker.session.timeout.ms. A process that is suspended for longer may have been replaced. */
  sessionMs?: number
  onTrouble?: (what: string) => void
}

const CLOCK_TIMEOUT_MS = 1_000
const laneNames: Lane[] = ['control', 'bulk']
const nothing = () => {}

/** With one server, there is no other one at which a peer could be found. */
const onlyServer = (connect: ConnectLane) => ({
  names: [],
  current: () => -1,
  goTo() {},
  goHome() {},
  isStopping: () => false,
  connectTo: () => connect,
})

type OnMessage = LaneOptions['onMessageFrom']
type Lanes = ReturnType<typeof createLanes>

/** The node's two connections, which count as one: they are up while both are. */
function createLanes(options: NatsLinkOptions, connect: ConnectLane, onMessageFrom: OnMessage) {
  const { clusterId, self, clock, onHandlerError = nothing, onTrouble = nothing } = options
  /** Incarnations whose clocks are being compared with this node's. */
  const comparing = new Set<string>()
  const listeners: ((up: boolean) => void)[] = []
  const missing: ((nodeId: number) => void)[] = []
  let up = false
  let disconnects = 0
  const shared = {
    clusterId,
    self,
    clock,
    dropped: nothingDropped(),
    staleness: staleness(),
    maxPayloads: new Map<number, number>(),
    onStale: compareClocks,
    handlerFailed: onHandlerError,
  }
  const open = (lane: Lane) =>
    natsLane({ ...shared, lane, connect, onMessageFrom, onTrouble, onChange, nobodyThere })
  const control = open('control')
  const bulk = open('bulk')

  function onChange(): void {
    const now = control.isUp() && bulk.isUp()
    if (now === up) return
    up = now
    if (!up) disconnects++
    for (const listener of listeners) listener(up)
  }

  function nobodyThere(nodeId: number): void {
    for (const listener of missing) listener(nodeId)
  }

  /** Probes the peer, because a response shows the current difference of the clocks. */
  function compareClocks(peer: Endpoint): void {
    if (comparing.has(peer.incarnationId)) return
    comparing.add(peer.incarnationId)
    const done = () => void comparing.delete(peer.incarnationId)
    control.askIfAlive(peer, CLOCK_TIMEOUT_MS).then(done, done)
  }

  return {
    control,
    bulk,
    /** A probe connection takes these options, too. */
    shared,
    isUp: () => up,
    onChange: (listener: (up: boolean) => void) => void listeners.push(listener),
    onNoResponders: (listener: (nodeId: number) => void) => void missing.push(listener),
    async probe(peer: Endpoint, timeoutMs: number): Promise<ProbeResult> {
      const disconnectsBefore = disconnects
      try {
        await control.askIfAlive(peer, timeoutMs)
        return 'alive'
      } catch (error) {
        if (!up || disconnects !== disconnectsBefore || !(error instanceof LinkError))
          return 'unknown'
        if (error.failure === 'noResponders') return 'noResponders'
        return error.failure === 'timeout' ? 'silent' : 'unknown'
      }
    },
  }
}

/**
 * A process that exits loses all its connections. If only its server has stopped, it keeps its probe
 * connections to the other servers (N7).
 */
function hasProbeConnection(lanes: Lanes, peer: Endpoint, timeoutMs: number): Promise<boolean> {
  const subject = listeningSubject(lanes.shared.clusterId, peer.nodeId, peer.incarnationId)
  return lanes.control.ask(subject, peer, [], timeoutMs, { mayLackInbox: true }).then(
    () => true,
    (why) => !(why instanceof LinkError && why.failure === 'noResponders'),
  )
}

const withListening =
  (connect: ConnectLane, { clusterId, self }: NatsLinkOptions): ConnectLane =>
  (state) => {
    const connection = connect(state)
    connection.subscribe(listeningSubject(clusterId, self.nodeId, self.incarnationId), () => {})
    return connection
  }

/** Tracks the last message of each peer, and looks for missing peers at the other servers. */
function watchPeers(options: NatsLinkOptions, wire: NatsWire, lanes: Lanes) {
  const { self, clock, onTrouble = nothing } = options
  const { servers = onlyServer(wire.connect) } = wire
  const contacts = createLastContacts()
  const probes = probeConnections({
    clock,
    open: (server) =>
      natsLane({
        ...lanes.shared,
        lane: probeConnectionName(server),
        connect: withListening(servers.connectTo(server), options),
        onMessageFrom: (from) => contacts.note(from, clock.monotonic()),
        onTrouble: nothing,
        onChange: nothing,
        nobodyThere: nothing,
      }),
    isUp: lanes.isUp,
    onRejected: (why) => onTrouble(errorMessage(why)),
  })
  const routes = watchRoutes({
    self,
    clock,
    servers,
    isUp: lanes.isUp,
    connectProbesTo: probes.connectProbesTo,
    canProbeAt: probes.isUp,
    find: probes.find,
    log: onTrouble,
    probe: (peer, timeoutMs, server) =>
      server === undefined ? lanes.probe(peer, timeoutMs) : probes.ask(server, peer, timeoutMs),
  })
  return {
    routes,
    lastHeard: contacts.at,
    heard(from: Endpoint, isProbeConnection: boolean): void {
      const now = clock.monotonic()
      contacts.note(from, now)
      // A message over a probe connection does not show that the servers of the two nodes reach each other.
      if (!isProbeConnection) routes.heard(from, now)
    },
    async probe(to: Endpoint, timeoutMs: number): Promise<ProbeResult> {
      routes.asked(to.nodeId)
      const askedAt = clock.monotonic()
      const verdict = await lanes.probe(to, timeoutMs)
      if (verdict !== 'noResponders' || wire.servers === undefined) return verdict
      // The server may have closed the connections of the peer before those of this node.
      if (servers.isStopping()) return 'silent'
      const signs = [routes.isElsewhere(to, timeoutMs), hasProbeConnection(lanes, to, timeoutMs)]
      if ((await Promise.all(signs)).includes(true)) return 'silent'
      return (contacts.at(to) ?? 0) > askedAt ? 'alive' : verdict
    },
  }
}

/** Asks the other processes with this node's id for their age. */
function watchOwnId(options: NatsLinkOptions, { control, onChange }: Lanes) {
  const { clusterId, self, clock, sessionMs, onOlderProcess = nothing } = options
  const ask = (timeoutMs: number) => control.askForAge(self.nodeId, timeoutMs)
  const tell = (other: Endpoint, message: Buffer, timeoutMs: number) =>
    control.ask(sameNodeId(clusterId, self.nodeId), other, [message], timeoutMs)
  const watch = watchDuplicateId({ self, clock, ask, tell, onOlderProcess, sessionMs })
  onChange((isUp) => isUp && watch.compare())
  return watch
}

/** @throws AddressError */
export function natsLink(options: NatsLinkOptions): Bus {
  const { clusterId, self, clock, nats: wire, onHandlerError: handlerFailed = nothing } = options
  const lanes: Lanes = createLanes(options, wire.connect, (from, isProbeConnection) =>
    peers.heard(from, isProbeConnection),
  )
  const peers = watchPeers(options, wire, lanes)
  const { routes } = peers
  const duplicateId = watchOwnId(options, lanes)
  const handlers = new Map<string, LinkHandler>()
  let versions: (() => Buffer[]) | undefined
  let state: 'new' | 'open' | 'closed' = 'new'

  return {
    clusterId,
    self,
    dropped: lanes.shared.dropped,
    reconnectMs: RECONNECT_MS,
    setStandIn: duplicateId.setStandIn,
    async connect() {
      if (state !== 'new') throw new LinkError('closed', 'this link was connected before')
      state = 'open'
      lanes.control.serve(
        aliveSubject(clusterId, self.nodeId, self.incarnationId),
        'alive',
        () => [],
      )
      lanes.control.serve(sameNodeId(clusterId, self.nodeId), 'namesakes', (message, from) => {
        const isOwnId = from.nodeId === self.nodeId
        if (isOwnId && message.length > 0) duplicateId.told(message)
        else if (isOwnId) duplicateId.met(from)
        return message.length > 0 && versions ? versions() : duplicateId.age()
      })
      await Promise.all(laneNames.map((lane) => lanes[lane].connect()))
      if ((state as string) !== 'open') return
      duplicateId.start()
      routes.start()
    },
    serve(api, handler, isLent) {
      if (handlers.has(api)) throw new Error(`${api} already has a handler`)
      handlers.set(api, handler)
      for (const lane of laneNames) {
        lanes[lane].serve(inboxSubject(clusterId, self.nodeId, api, lane), api, handler, isLent)
      }
    },
    advertiseVersions(table) {
      versions = table
    },
    request(to, api, message, options) {
      const { timeoutMs, lane, incarnationId = null, respondedBy } = options
      if (state === 'closed') return Promise.reject(new LinkError('closed', 'this link was closed'))
      if (to === self.nodeId) {
        if (incarnationId === null || incarnationId === self.incarnationId) {
          respondedBy?.(self)
          return sendToSelf({ self, clock, handlers, handlerFailed }, { api, message, timeoutMs })
        }
        const gone = `node ${to} is another incarnation now`
        return Promise.reject(new LinkError('noResponders', gone))
      }
      if (!options.mayLackInbox) routes.asked(to)
      const subject = inboxSubject(clusterId, to, api, lane)
      return lanes[lane].ask(subject, { nodeId: to, incarnationId }, message, timeoutMs, options)
    },
    probe: peers.probe,
    lastHeard: peers.lastHeard,
    onNoResponders: lanes.onNoResponders,
    isUp: lanes.isUp,
    onChange: lanes.onChange,
    async close() {
      if (state === 'closed') return
      state = 'closed'
      duplicateId.stop()
      routes.stop()
      await Promise.all(laneNames.map((lane) => lanes[lane].close()))
    },
  }
}
