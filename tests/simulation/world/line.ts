/**
 * A line between two sites, on which bytes take time. Each direction has a bandwidth, a latency and
 * a queue, as a router has. TCP connections take turns to fill that queue, and the rest of their
 * bytes waits at the sender. So a message waits for the queue and for all earlier bytes of its own
 * connection, but not for those of other connections.
 */
import type { Scheduler } from './scheduler.ts'

export type LineShape = {
  /** The nodes at the far site. All others are at the near one. */
  far: number[]
  /** In one direction. */
  latencyMs: number
  /** The queue holds the bytes that the line carries in this time. */
  queueMs: number
}

/** One direction of a TCP connection. */
export type Flow = {
  write(bytes: number, arrive: () => void): void
  /** The bytes that still wait at the sender. */
  unsentBytes(): number
}

type Sender = {
  /** Once this is false, the bytes that wait at the sender are dropped. */
  isOpen(): boolean
  onProgress?(): void
}

type Waiting = Sender & { unsentBytes: number; messages: { left: number; arrive(): void }[] }

export type Line = {
  bytesPerS: number
  isFar(nodeId: number): boolean
  flow(isFromFar: boolean, sender: Sender): Flow
  /** A connection over the line was closed because of a limit or a missing pong. */
  onBroken: (connection: string, why: string) => void
}

export const bytesPerSOf = (megabits: number): number => megabits * 125_000
export const FAST_BYTES_PER_S = bytesPerSOf(1_000)

/** In its turn, a connection sends one packet, or the packets of this time. */
const TURN_MS = 10
const PACKET_BYTES = 1_448

export function createLine({ far, latencyMs, queueMs }: LineShape, scheduler: Scheduler): Line {
  function direction() {
    const turns = new Set<Waiting>()
    let emptyAt = 0
    let isBusy = false

    function takeTurn(flow: Waiting): void {
      const bytesPerMs = line.bytesPerS / 1_000
      let room = Math.max(PACKET_BYTES, Math.floor(bytesPerMs * TURN_MS))
      for (let next = flow.messages[0]; next && room > 0; next = flow.messages[0]) {
        const bytes = Math.min(room, next.left)
        room -= bytes
        next.left -= bytes
        flow.unsentBytes -= bytes
        emptyAt = Math.max(emptyAt, scheduler.now()) + bytes / bytesPerMs
        if (next.left > 0) break
        flow.messages.shift()
        scheduler.at(emptyAt + latencyMs, next.arrive)
      }
      if (flow.messages.length > 0) turns.add(flow)
      flow.onProgress?.()
    }

    function fillQueue(): void {
      for (const flow of turns) {
        if (emptyAt - queueMs > scheduler.now()) break
        turns.delete(flow)
        if (flow.isOpen()) takeTurn(flow)
      }
      isBusy = turns.size > 0
      if (!isBusy) return
      scheduler.at(emptyAt - queueMs, () => {
        scheduler.claim()
        fillQueue()
      })
    }

    return (sender: Sender): Flow => {
      const flow: Waiting = { ...sender, unsentBytes: 0, messages: [] }
      return {
        write(bytes, arrive) {
          flow.messages.push({ left: bytes, arrive })
          flow.unsentBytes += bytes
          turns.add(flow)
          if (!isBusy) fillQueue()
        },
        unsentBytes: () => flow.unsentBytes,
      }
    }
  }

  const [fromNear, fromFar] = [direction(), direction()]
  const line: Line = {
    bytesPerS: FAST_BYTES_PER_S,
    isFar: (nodeId) => far.includes(nodeId),
    flow: (isFromFar, sender) => (isFromFar ? fromFar : fromNear)(sender),
    onBroken: () => {},
  }
  return line
}
