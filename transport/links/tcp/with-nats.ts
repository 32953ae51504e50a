/**
 * The link of a node that has both NATS and TCP. It prefers NATS for the peers that respond there. A
 * request falls back to TCP only if nothing was sent, so it still arrives at most once (N9).
 */
import { type LinkClock, sleepUntilWoken } from '../../../util/timers.ts'
import type { Bus } from '../bus.ts'
import { type Link, LinkError } from '../link.ts'
import { linkOver } from '../rpc.ts'
import type { TcpLink } from './tcp.ts'

type Ports = {
  bus: Bus
  tcp: TcpLink
  clock: LinkClock
  log: { info(fields: object, message: string): void }
  /** NATS rejects this node permanently. */
  onRejected(why: unknown): void
}

type Peer = {
  isOnNats: boolean
  /** Monotonic ms: the end of the last check, and the peer's last response over NATS. */
  checkedAt: number
  answeredAt: number | undefined
  checking: Promise<void> | undefined
}

const CHECK_EVERY_MS = 1_000
const CHECK_TIMEOUT_MS = 1_000
/** If the last check is older, a request spends a share of its timeout waiting for a new check. */
const OUTDATED_MS = 10_000
const WAITING_SHARE = 1 / 4
/** A node starts without NATS after this time. */
const CONNECT_MS = 1_000

const atMost = (clock: LinkClock, ms: number, work: Promise<void>): Promise<void> =>
  sleepUntilWoken(clock, ms, (wake) => void work.then(wake))

/** Finds out which of the peers in use respond on NATS. */
function createPeers({ bus, clock, log }: Ports) {
  const peers = new Map<number, Peer>()

  function note(nodeId: number, peer: Peer, isOnNats: boolean): void {
    if (isOnNats) peer.answeredAt = clock.monotonic()
    if (peer.isOnNats === isOnNats) return
    peer.isOnNats = isOnNats
    log.info({}, `node ${nodeId} is now reached over ${isOnNats ? 'NATS' : 'TCP'}`)
  }

  async function check(nodeId: number, peer: Peer): Promise<void> {
    const options = { timeoutMs: CHECK_TIMEOUT_MS, lane: 'control', mayLackInbox: true } as const
    // Every node of Samsa serves this inbox.
    const isOnNats = await bus.request(nodeId, 'namesakes', [], options).then(
      () => true,
      () => false,
    )
    note(nodeId, peer, isOnNats)
    peer.checkedAt = clock.monotonic()
    peer.checking = undefined
  }

  function of(nodeId: number): Peer {
    const never = { checkedAt: Number.NEGATIVE_INFINITY, answeredAt: undefined }
    const peer = peers.get(nodeId) ?? { isOnNats: false, checking: undefined, ...never }
    peers.set(nodeId, peer)
    if (!bus.isUp()) note(nodeId, peer, false)
    else if (clock.monotonic() - peer.checkedAt >= CHECK_EVERY_MS) {
      peer.checking ??= check(nodeId, peer)
    }
    return peer
  }

  return { of, note }
}

const wasNotSent = (why: unknown): boolean =>
  why instanceof LinkError && (why.failure === 'noResponders' || why.failure === 'disconnected')

export function natsAndTcpLink(ports: Ports): Link {
  const { bus, tcp, clock } = ports
  const nats = linkOver(bus)
  const peers = createPeers(ports)
  let isClosed = false
  return {
    ...tcp,
    dropped: bus.dropped,
    inboxes: bus,
    natsStatus: bus.natsStatus,
    setStandIn: bus.setStandIn,
    connect() {
      const connected = bus.connect().catch((why: unknown) => {
        if (!isClosed) ports.onRejected(why)
      })
      return atMost(clock, CONNECT_MS, connected)
    },
    async call(api, version, to, given, options) {
      if (to === tcp.self.nodeId || to < 0) return tcp.call(api, version, to, given, options)
      const startedAt = clock.monotonic()
      const rest = () => {
        const timeoutMs = Math.ceil(options.timeoutMs - (clock.monotonic() - startedAt))
        return { ...options, timeoutMs: Math.max(1, timeoutMs) }
      }
      const peer = peers.of(to)
      if (peer.checking !== undefined && startedAt - peer.checkedAt >= OUTDATED_MS) {
        await atMost(clock, options.timeoutMs * WAITING_SHARE, peer.checking)
      }
      if (peer.isOnNats) {
        try {
          const response = await nats.call(api, version, to, given, rest())
          peer.answeredAt = clock.monotonic()
          return response
        } catch (why) {
          if (!wasNotSent(why)) throw why
          peers.note(to, peer, false)
        }
      }
      return tcp.call(api, version, to, given, rest())
    },
    serve(api, versions, handle, isLent) {
      nats.serve(api, versions, handle, isLent)
      tcp.serve(api, versions, handle)
    },
    announce: nats.announce,
    watchCalls(watch) {
      nats.watchCalls(watch)
      tcp.watchCalls(watch)
    },
    contactWith(nodeId) {
      const { isOnNats, answeredAt } = peers.of(nodeId)
      return isOnNats ? { way: 'nats', answeredAt } : tcp.contactWith(nodeId)
    },
    isUp: () => bus.isUp(),
    async close() {
      isClosed = true
      await Promise.all([tcp.close(), bus.close()])
    },
  }
}
