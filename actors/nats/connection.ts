/**
 * Hosts the chart of a node's connection to NATS. Each lane (control, data) has its own socket, but all use
 * the same server. Otherwise, if two servers were cut off from each other, some nodes would receive only
 * one lane.
 */
import { type NatsConnectionEvent, natsConnection } from '../../machines/nats-connection.ts'
import { LinkError, type NatsStatus } from '../../transport/links/link.ts'
import { type ConnectLane, RejectedError } from '../../transport/links/nats/connection.ts'
import { DialError } from '../../transport/links/nats/dial-errors.ts'
import type { ConnectionLoss, Dialer, NatsServer } from '../../transport/links/nats/dialer.ts'
import type { ServerChoice } from '../../transport/links/nats/route-watch.ts'
import { invariant, present } from '../../util/invariant.ts'
import { type ChartPorts, hostChart } from '../hosting/host-chart.ts'
import { createLaneSockets, type LaneSockets } from './lane-sockets.ts'
import { createReports, type ReportPorts } from './reports.ts'

export type NatsConnectionPorts = ChartPorts &
  ReportPorts & {
    dialer: Dialer
    /** The node's own server comes first. */
    servers: readonly NatsServer[]
    /** The pause between two rounds over all servers. */
    redialMs: number
    /** The servers that a NATS cluster reports are not used. */
    isFixed?: boolean
  }

type Round = {
  /** The type of the event that began it. */
  cause: string
  untried: NatsServer[]
  failures: Map<NatsServer, DialError>
  trying?: NatsServer | undefined
}

type Host = NatsConnectionPorts & {
  lanes: LaneSockets[]
  reports: ReturnType<typeof createReports>
  round: Round
  /** The server that last accepted the node. */
  at: NatsServer | undefined
  losses: number
  send(event: NatsConnectionEvent): void
}

const noRound = (): Round => ({ cause: '', untried: [], failures: new Map() })

export function hostNatsConnection(ports: NatsConnectionPorts) {
  const { servers } = ports
  const host: Host = {
    ...ports,
    lanes: [],
    reports: createReports(ports),
    round: noRound(),
    at: undefined,
    losses: 0,
    send(event) {
      if (actor.getSnapshot().status === 'active') actor.send(event)
    },
  }
  let started: Promise<void> | undefined
  const start: Start = { resolve() {}, reject() {} }
  const actor = createChart(host, start)

  /** Add all lanes first. They connect together, and close together. */
  const connect: ConnectLane = (state) => {
    const lane = addLane(host, state)
    return {
      ...lane.connection,
      connect() {
        started ??= new Promise((resolve, reject) => {
          Object.assign(start, { resolve, reject })
          actor.start()
        })
        return started
      },
      async close() {
        actor.stop()
        host.round = noRound()
        start.reject(new LinkError('closed', 'this link was closed before it was connected'))
        await Promise.all(host.lanes.map((each) => each.close()))
      },
    }
  }

  return {
    connect,
    choice: {
      names: servers.map(({ shown }) => shown),
      current: () => (host.at === undefined ? 0 : servers.indexOf(host.at)),
      goTo: (server) => host.send({ type: 'routeBroken', server }),
      goHome: () => host.send({ type: 'ownServerBack' }),
    } satisfies ServerChoice,
    isServerStopping: () => host.lanes.some((lane) => lane.isLameDuck()),
    status(): NatsStatus {
      const { value } = actor.getSnapshot()
      const state = typeof value === 'string' ? value : Object.values(value).join()
      return { state, losses: host.losses }
    },
  }
}

type Start = { resolve(): void; reject(why: unknown): void }

function createChart(host: Host, start: Start) {
  const { lanes, reports, redialMs } = host
  return hostChart(host, natsConnection, {
    actions: {
      beginRound({ event }) {
        for (const lane of lanes) lane.giveUp()
        host.round = { cause: event.type, untried: serversFor(host, event), failures: new Map() }
      },
      lookUpNext: () => void lookUpNext(host).catch(host.halt),
      dial({ context }) {
        for (const lane of lanes) lane.dial(tried(host), context.handshakeMs)
        onAccepted(host)
      },
      switchOver() {
        const { cause, failures } = host.round
        if (host.at === undefined) reports.started(tried(host), failures)
        host.at = tried(host)
        host.round = noRound()
        reports.connected(host.at, cause)
        for (const lane of lanes) lane.switchOver(cause === 'routeBroken')
        start.resolve()
      },
      logFailure: () => reports.failed(host.round.failures, host.at === undefined),
      failStart: () => start.reject(new RejectedError(reports.rejectionIn(host.round.failures))),
      unexpected: ({ event }) =>
        invariant(false, 'X1: the chart of a NATS connection handles each event', event),
    },
  }).create({ id: 'natsConnection', entity: {}, input: { redialMs } })
}

function addLane(host: Host, state: Parameters<ConnectLane>[0]): LaneSockets {
  const lane = createLaneSockets(host.dialer, state, {
    onAccepted: () => onAccepted(host),
    onFailed: (why) => handleFailure(host, why),
    onLost: (server, loss) => handleLoss(host, server, loss),
    onLameDuck() {
      const event = { type: 'lameDuck' } as const
      // Every lane receives the announcement, so handle only that of the first.
      if (lane === host.lanes[0] && serversFor(host, event).length > 0) host.send(event)
    },
  })
  host.lanes.push(lane)
  return lane
}

const tried = ({ round }: Host): NatsServer => present(round.trying, 'a server is being tried')

/**
 * The server that was used last is tried last, in case its machine has failed. Discovered servers are
 * used only after the first connection: at startup, an unreachable one could hide a wrong password.
 */
function serversFor(
  { servers, lanes, at, isFixed }: Host,
  event: NatsConnectionEvent,
): NatsServer[] {
  if (event.type === 'ownServerBack') return servers.slice(0, 1)
  if (event.type === 'routeBroken') return servers.slice(event.server, event.server + 1)
  if (at === undefined || isFixed) return [...servers]
  const next = servers.indexOf(at) + 1
  const all = [...servers.slice(next), ...servers.slice(0, next), ...(lanes[0]?.reported() ?? [])]
  const others = all.filter(({ shown }) => shown !== at.shown)
  return event.type === 'lameDuck' ? others : [...others, at]
}

async function lookUpNext(host: Host): Promise<void> {
  const { round } = host
  round.trying = round.untried.shift()
  try {
    await host.dialer.lookUp(tried(host))
    if (round === host.round) host.send({ type: 'found' })
  } catch (why) {
    if (!(why instanceof DialError)) throw why
    if (round === host.round) handleFailure(host, why)
  }
}

function onAccepted(host: Host): void {
  const server = tried(host)
  if (host.lanes.every((lane) => lane.isAcceptedAt(server)))
    host.send({ type: 'accepted', isOwn: server === host.servers[0] })
}

function handleFailure(host: Host, why: DialError): void {
  const { failures, untried } = host.round
  for (const lane of host.lanes) lane.giveUp()
  failures.set(tried(host), why)
  const kinds = [...failures.values()].map(({ kind }) => kind)
  const [isRejected, isSlow] = [kinds.includes('refused'), kinds.includes('slow')]
  host.send({ type: 'failed', hasNext: untried.length > 0, isRejected, isSlow })
}

function handleLoss(host: Host, server: NatsServer, loss: ConnectionLoss): void {
  const { lanes, reports } = host
  const others = lanes.filter((lane) => lane.connection.isUp())
  if (others.length === lanes.length - 1) {
    host.losses++
    reports.lost(server, loss.why)
  }
  for (const other of others) {
    // Drop the other lanes too, because the data lane would notice a silent server later.
    if (loss.kind === 'silent') other.drop()
    // NATS drops a slow consumer without an error. A server that stops would close all lanes.
    else if (loss.kind === 'closed' && !other.isLameDuck())
      void other.flush()?.then((isOpen) => isOpen && reports.droppedAsSlow(server))
  }
  host.send({ type: 'lost' })
}
