/**
 * An ear is a connection to a NATS server that the node does not use at the moment. It only probes
 * peers. Ears are opened in advance: if the node's own server no longer reaches a peer, the peer
 * must not count as dead while a new connection is being made.
 */
import { alive } from '../../subjects.ts'
import type { Timer, Timers } from '../../timers.ts'
import type { Endpoint } from '../link.ts'
import type { NatsLane } from './lane.ts'

type Ports = {
  clusterId: string
  clock: Timers
  open(server: number): NatsLane
  /** Whether the node's own connections are up. */
  isUp(): boolean
  /** Called if that server refuses the node, which could then not move there. */
  onRefused(why: unknown): void
}

type Ear = { lane: NatsLane; timer: Timer | undefined }

/**
 * Wait before the report. If a password has changed on all servers, the node's own connection is
 * down by then, too.
 */
const beforeReportMs = 3_000
const afterRefusalMs = 60_000

export function natsEars({ clusterId, clock, open, isUp, onRefused }: Ports) {
  const ears = new Map<number, Ear>()
  /** Servers whose refusal is already in the log. */
  const reported = new Set<number>()

  function listenAt(server: number): void {
    const ear: Ear = { lane: open(server), timer: undefined }
    ears.set(server, ear)
    const later = (ms: number, act: () => void) => {
      ear.timer = clock.setTimeout(act, ms)
    }
    const again = () => {
      void ear.lane.close()
      listenAt(server)
    }
    ear.lane.connect().then(
      () => void reported.delete(server),
      (why) => {
        if (ears.get(server) !== ear) return
        later(beforeReportMs, () => {
          // If the node's own connection is down, it reports the reason itself.
          if (isUp() && !reported.has(server)) {
            reported.add(server)
            onRefused(why)
          }
          later(afterRefusalMs, again)
        })
      },
    )
  }

  function close(server: number, { lane, timer }: Ear): void {
    ears.delete(server)
    if (timer !== undefined) clock.clearTimeout(timer)
    void lane.close()
  }

  return {
    /** Opens ears at these servers, and closes all others. */
    listenAt(servers: readonly number[]): void {
      for (const [server, ear] of ears) if (!servers.includes(server)) close(server, ear)
      for (const server of servers) if (!ears.has(server)) listenAt(server)
    },
    /** Never rejects. The result is also false if that server cannot be reached. */
    async hears(server: number, peer: Endpoint, timeoutMs: number): Promise<boolean> {
      const lane = ears.get(server)?.lane
      if (!lane?.isUp()) return false
      const subject = alive(clusterId, peer.nodeId, peer.incarnationId)
      return lane.ask(subject, peer, [], timeoutMs).then(
        () => true,
        () => false,
      )
    },
  }
}
