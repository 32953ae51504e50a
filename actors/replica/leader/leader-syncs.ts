/**
 * Syncs the records of a leader, and takes a replica with a slow disk out of the ISR, so that writes need not wait
 * for it (L11). If that is the leader, the controller elects another one.
 *
 * A replica leaves only if `min.insync.replicas` others have synced the records that wait. So nothing changes if all
 * disks are slow, and no write is rejected that could have waited.
 */
import type { Timer } from '../../../util/timers.ts'
import { type Log, SLOW_SYNC_MS } from '../../ports/partition-log.ts'
import type { Follower } from '../state/isr.ts'
import { createPendingSyncs } from '../state/pending-syncs.ts'
import type { PortsOf } from '../state/ports.ts'
import { countedEnd, leaderLog, type Replica } from '../state/replica.ts'

type Ports = PortsOf<'nodeId' | 'clock' | 'log' | 'send' | 'halt' | 'isStopped'>

const CHECK_MS = SLOW_SYNC_MS / 4
/** A disk that stays slow would otherwise rejoin in each pause between writes, and delay the next one. */
const STAYS_OUT_MS = 30_000

export type LeaderSyncs = ReturnType<typeof createLeaderSyncs>

export function createLeaderSyncs(ports: Ports, advance: (replica: Replica) => void) {
  const { nodeId, clock, send, isStopped, halt } = ports
  const pending = createPendingSyncs(ports, advance)
  /** The partitions whose ISR has a follower that has reported a slow sync. */
  const reported = new Set<Replica>()
  let timer: Timer | undefined

  function checkSoon(): void {
    timer ??= clock.setTimeout(() => {
      timer = undefined
      try {
        if (!isStopped()) check()
      } catch (why) {
        halt(why)
      }
    }, CHECK_MS)
  }

  function check(): void {
    const slowHere = new Set(pending.slow())
    for (const replica of new Set([...slowHere, ...reported])) {
      if (!removeSlowMembers(replica, slowHere.has(replica))) reported.delete(replica)
    }
    if (!pending.isEmpty() || reported.size > 0) checkSoon()
  }

  /** @returns whether the ISR still has a slow member */
  function removeSlowMembers(replica: Replica, isOwnSlow: boolean): boolean {
    const { context, followers, highWatermark, minIsr } = replica
    const own = leaderLog(replica)
    if (!own?.config().flushesBeforeCommit) return false
    const now = clock.monotonic()
    const members = [
      { id: nodeId, syncedOffset: countedEnd(own), slowUntilMs: isOwnSlow ? Infinity : now },
      ...followers.filter(({ id }) => context.isr.includes(id)),
    ]
    const slow = members.filter(({ slowUntilMs }) => now < slowUntilMs)
    const late = slow.filter(({ syncedOffset }) => syncedOffset <= highWatermark)
    const ahead = members.filter(({ syncedOffset }) => syncedOffset > highWatermark)
    if (late.length > 0 && canSpare(ahead.length, minIsr) && context.proposedIsr === context.isr)
      send(replica, { type: 'fellBehind', replicas: late.map(({ id }) => id) })
    return slow.length > 0
  }

  return {
    begin(replica: Replica, own: Log): void {
      pending.begin(replica, own)
      checkSoon()
    },
    followerIsSlow(replica: Replica, follower: Follower): void {
      follower.slowUntilMs = clock.monotonic() + STAYS_OUT_MS
      reported.add(replica)
      checkSoon()
    },
    stop(): void {
      if (timer !== undefined) clock.clearTimeout(timer)
    },
  }
}

const canSpare = (othersSynced: number, minIsr: number): boolean => othersSynced >= minIsr
