/**
 * Notices that this node's NATS server no longer reaches the servers of other nodes, and moves the
 * node.
 *
 * The servers of a NATS cluster forward messages over routes. If a route breaks, both servers
 * continue to serve their own nodes, but nodes of one no longer hear nodes of the other. So if a
 * peer does not answer, this node also probes it through the other servers in its list. A peer that
 * answers there is alive. If the node would reach more peers at another server, it moves there. If
 * both groups have the same size, the one with the lowest node id stays, so that the two do not
 * swap places.
 */
import type { Timer } from '../../timers.ts'
import type { Endpoint, LinkClock } from '../link.ts'

/** The servers that the node may use, by their index in its list. */
export type ServerChoice = {
  names: readonly string[]
  /** -1 if the current server is not in the list. */
  current(): number
  goTo(server: number): void
}

type Ports = {
  self: Endpoint
  clock: LinkClock
  servers: ServerChoice
  isUp(): boolean
  /** Keeps connections to these servers, and to no others, so that peers can be probed there. */
  listenAt(servers: readonly number[]): void
  /** Probes a peer through the node's own server, or through another one. Never rejects. */
  isHeard(peer: Endpoint, timeoutMs: number, server?: number): Promise<boolean>
  /** Writes a sentence to the log. */
  tell(what: string): void
}

type Peer = {
  endpoint: Endpoint
  heardAt: number
  /** When the peer got a request that it has not answered yet; undefined if there is none. */
  askedAt: number | undefined
}

const tickMs = 500
/** The timeout of a probe. */
const signMs = 1_000
/**
 * How long a peer may leave a request unanswered before it is probed. A fetch that waits for
 * records can take longer; then the probe shows that the peer is alive.
 */
const patienceMs = 1_000
/** The pause after a search that did not help. It doubles each time. */
const firstPauseMs = 2_000
const longestPauseMs = 60_000
/**
 * After this many searches, the other group of the same size has not moved. It may have no other
 * server, so this node moves.
 */
const othersStay = 3
/** The pause after a move, because both sides need a moment to find each other. */
const settleMs = 10_000
/** A peer that was not heard for this long is ignored. */
const forgottenMs = 600_000
/**
 * Wait this long and probe again before a move. By then, a peer that was only reconnecting can be
 * reached again, and the routes have forwarded its subscriptions.
 */
const confirmMs = 200
const peersMax = 4_096

export function watchEarshot(ports: Ports) {
  const { self, clock, servers, isUp, isHeard, tell } = ports
  const peers = new Map<number, Peer>()
  let timer: Timer | undefined
  let isLooking = false
  let looksInVain = 0
  let nextLookAt = 0

  const wait = (ms: number) => new Promise<void>((resolve) => void clock.setTimeout(resolve, ms))

  async function heardOf(known: readonly Endpoint[], server?: number): Promise<Endpoint[]> {
    const heard = await Promise.all(known.map((peer) => isHeard(peer, signMs, server)))
    return known.filter((_, at) => heard[at])
  }

  const others = () => servers.names.map((_, at) => at).filter((at) => at !== servers.current())

  function tick(): void {
    timer = clock.setTimeout(tick, tickMs)
    ports.listenAt(others())
    const now = clock.monotonic()
    if (isLooking || !isUp() || now < nextLookAt) return
    const known = [...peers.values()].filter(({ heardAt }) => now - heardAt < forgottenMs)
    if (known.every(({ askedAt = now }) => now - askedAt < patienceMs)) {
      looksInVain = 0
      return
    }
    isLooking = true
    void look(known.map(({ endpoint }) => endpoint)).then((outcome) => {
      isLooking = false
      const pauseMs = Math.min(firstPauseMs * 2 ** looksInVain, longestPauseMs)
      nextLookAt = clock.monotonic() + (outcome === 'moved' ? settleMs : pauseMs)
      looksInVain = outcome === 'in vain' ? looksInVain + 1 : 0
    })
  }

  async function look(known: readonly Endpoint[]): Promise<'all heard' | 'moved' | 'in vain'> {
    const from = servers.current()
    const here = await heardOf(known)
    if (here.length === known.length) return 'all heard'
    const there = await Promise.all(
      others().map(async (server) => ({ server, heard: await heardOf(known, server) })),
    )
    const best = bestOf(there)
    const isWorthIt = (group: readonly Endpoint[]) =>
      best !== undefined &&
      (isBetter(best.heard, group) ||
        (looksInVain >= othersStay && best.heard.length === group.length))
    if (best === undefined || !isWorthIt([self, ...here])) return 'in vain'
    await wait(confirmMs)
    const again = [self, ...(await heardOf(known))]
    if (timer === undefined || !isUp() || servers.current() !== from) return 'in vain'
    if (!isWorthIt(again)) return 'in vain'
    const missing = best.heard.filter((peer) => !again.includes(peer)).map(({ nodeId }) => nodeId)
    missing.sort((a, b) => a - b)
    moveTo(best.server, missing)
    return 'moved'
  }

  /** @param missing the ids of the nodes that only the other server reaches */
  function moveTo(server: number, missing: readonly number[]): void {
    const here = servers.names[servers.current()] ?? 'this NATS server'
    const there = servers.names[server]
    tell(`${here} does not reach node ${missing.join(', ')}, but ${there} does; moving to it`)
    servers.goTo(server)
  }

  /**
   * Whether a peer that this node's server does not know answers through another server. Then it is
   * alive.
   */
  async function isElsewhere(peer: Endpoint, timeoutMs: number): Promise<boolean> {
    const heard = await Promise.all(others().map((server) => isHeard(peer, timeoutMs, server)))
    return heard.includes(true)
  }

  return {
    heard(from: Endpoint, at: number): void {
      const peer = peers.get(from.nodeId)
      if (peer?.endpoint.incarnationId === from.incarnationId) {
        peer.heardAt = at
        peer.askedAt = undefined
      } else if (from.nodeId !== self.nodeId && (peer !== undefined || peers.size < peersMax)) {
        peers.set(from.nodeId, { endpoint: from, heardAt: at, askedAt: undefined })
      }
    },
    asked(nodeId: number): void {
      const peer = peers.get(nodeId)
      if (peer !== undefined) peer.askedAt ??= clock.monotonic()
    },
    isElsewhere,
    start(): void {
      if (servers.names.length > 1) tick()
    },
    stop(): void {
      if (timer !== undefined) clock.clearTimeout(timer)
      timer = undefined
      ports.listenAt([])
    },
  }
}

type Heard = { server: number; heard: Endpoint[] }

const bestOf = (all: Heard[]): Heard | undefined =>
  all.reduce<Heard | undefined>(
    (best, each) => (best === undefined || isBetter(each.heard, best.heard) ? each : best),
    undefined,
  )

const lowest = (group: readonly Endpoint[]): number =>
  Math.min(...group.map(({ nodeId }) => nodeId))

function isBetter(group: readonly Endpoint[], than: readonly Endpoint[]): boolean {
  if (group.length !== than.length) return group.length > than.length
  return lowest(group) < lowest(than)
}
