/**
 * Sends messages in parts. Only a limited number of bytes may be on their way to one peer. The peer
 * sends credit for bytes that have arrived, and then more parts follow. So no NATS server treats
 * the peer as a slow consumer (N12, N13, N14).
 *
 * After the deadline, the remaining parts are not sent. For an answer, each credit starts the
 * deadline anew, because the receiver waits as long as parts arrive. Bytes on their way to a
 * connection that has ended do not count for a new one.
 */
import type { Timer, Timers } from '../../timers.ts'

type Deadline = { ms: number; renews: boolean }

/** The receiver of a message. An answer goes to the connection that sent the request. */
export type Receiver = { nodeId: number; incarnationId: string | null; connection?: number }

type Transfer = {
  id: number
  to: Receiver
  peer: Peer
  deadline: Deadline
  total: number
  sent: number
  credited: number
  timer: Timer
  /** @returns the end offset of the part that was sent */
  sendPart: (transfer: number, offset: number) => number
}

type Peer = { onTheWay: number; queue: Transfer[] }

export function transfers(timers: Timers, windowBytes: number) {
  const open = new Map<number, Transfer>()
  const peers = new Map<string, Peer>()
  let lastId = 0

  const end = (id: number): void => {
    const transfer = open.get(id)
    if (transfer === undefined) return
    open.delete(id)
    timers.clearTimeout(transfer.timer)
    const { peer } = transfer
    peer.onTheWay -= transfer.sent - transfer.credited
    peer.queue = peer.queue.filter((queued) => queued !== transfer)
    if (peer.queue.length === 0 && peer.onTheWay === 0) peers.delete(keyOf(transfer.to))
    else sendMore(peer)
  }

  const sendMore = (peer: Peer): void => {
    for (let transfer = peer.queue[0]; transfer !== undefined; transfer = peer.queue[0]) {
      while (transfer.sent < transfer.total) {
        if (peer.onTheWay >= windowBytes) return
        const before = transfer.sent
        transfer.sent = transfer.sendPart(transfer.id, before)
        peer.onTheWay += transfer.sent - before
      }
      peer.queue.shift()
    }
  }

  return {
    begin(to: Receiver, total: number, deadline: Deadline, sendPart: Transfer['sendPart']): void {
      do lastId = (lastId + 1) >>> 0
      while (open.has(lastId))
      const id = lastId
      const timer = timers.setTimeout(() => end(id), deadline.ms)
      const peer = peers.get(keyOf(to)) ?? { onTheWay: 0, queue: [] }
      peers.set(keyOf(to), peer)
      const transfer = { id, to, peer, deadline, total, sent: 0, credited: 0, timer, sendPart }
      open.set(id, transfer)
      peer.queue.push(transfer)
      sendMore(peer)
    },
    /**
     * @param received the total number of bytes that have arrived, so an old or repeated credit is
     * harmless
     */
    credit(from: number, id: number, received: number): void {
      const transfer = open.get(id)
      if (transfer === undefined || transfer.to.nodeId !== from) return
      const credited = Math.min(received, transfer.sent)
      if (credited <= transfer.credited) return
      const { peer } = transfer
      peer.onTheWay -= credited - transfer.credited
      transfer.credited = credited
      if (credited === transfer.total) {
        end(id)
        return
      }
      if (transfer.deadline.renews) {
        timers.clearTimeout(transfer.timer)
        transfer.timer = timers.setTimeout(() => end(id), transfer.deadline.ms)
      }
      sendMore(peer)
    },
    /** @returns the transfers that were not complete */
    clear(): Transfer[] {
      const cleared = [...open.values()]
      for (const { timer } of cleared) timers.clearTimeout(timer)
      open.clear()
      peers.clear()
      return cleared
    },
  }
}

const keyOf = ({ nodeId, incarnationId, connection }: Receiver): string =>
  `${nodeId} ${incarnationId} ${connection}`
