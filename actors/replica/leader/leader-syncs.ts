/**
 * Syncs the records of a leader, and takes a replica with a slow disk out of the ISR, so that writes need not wait
 * for it (L11). If that is the leader, the controller elects another one.
 *
 * A replica leaves only if `min.insync.replicas` others have synced the records that wait, and were not slow themselves.
 * So nothing changes if all disks are slow, and no write is rejected that could have waited.
 */
import type { Timer } from '../../../util/timers.ts'
import type { Log } from '../../ports/partition-log.ts'
import type { Follower } from '../state/isr.ts'
import { createPendingSyncs, SLOW_SYNC_MS } from '../state/pending-syncs.ts'
import type { PortsOf } from '../state/ports.ts'
import { countedEnd, leaderLog, type Replica } from '../state/replica.ts'

type Ports = PortsOf<'nodeId' | 'clock' | 'log' | 'send' | 'halt' | 'isStopped' | 'slowDisks'>

const CHECK_MS = 100
/** Once a disk is slow, the first write to each further partition waits for the next check. */
const QUICK_CHECK_MS = 10
/** A disk that stays slow is found so again within this time. */
const STILL_SLOW_MS = 2 * SLOW_SYNC_MS

export type LeaderSyncs = ReturnType<typeof createLeaderSyncs>

export function createLeaderSyncs(ports: Ports, advance: (replica: Replica) => void) {
  const { nodeId, clock, send, isStopped, halt } = ports
  const pending = createPendingSyncs(ports, advance)
  /** The partitions whose ISR has a follower that has reported a slow sync. */
  const reported = new Set<Replica>()
  let ownSlowAtMs = Number.NEGATIVE_INFINITY
  let anySlowAtMs = Number.NEGATIVE_INFINITY
  let timer: Timer | undefined

  function checkSoon(): void {
    timer ??= clock.setTimeout(
      () => {
        timer = undefined
        try {
          if (!isStopped()) check()
        } catch (why) {
          halt(why)
        }
      },
      clock.monotonic() - anySlowAtMs < SLOW_SYNC_MS ? QUICK_CHECK_MS : CHECK_MS,
    )
  }

  function check(): void {
    const slowHere = new Set(pending.slow())
    if (slowHere.size > 0) ownSlowAtMs = clock.monotonic()
    for (const replica of new Set([...slowHere, ...reported])) {
      if (removeSlowMembers(replica, slowHere.has(replica))) anySlowAtMs = clock.monotonic()
      else reported.delete(replica)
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
      { id: nodeId, syncedOffset: countedEnd(own), isSyncSlow: isOwnSlow, slowAtMs: ownSlowAtMs },
      ...followers.filter(({ id }) => context.isr.includes(id)),
    ]
    const slow = members.filter(({ isSyncSlow }) => isSyncSlow)
    const late = slow.filter(({ syncedOffset }) => syncedOffset <= highWatermark)
    const ahead = members.filter(
      (member) => member.syncedOffset > highWatermark && isQuick(member, now),
    )
    if (late.length > 0 && canSpare(ahead.length, minIsr) && context.proposedIsr === context.isr)
      send(replica, { type: 'fellBehind', replicas: late.map(({ id }) => id) })
    return slow.length > 0
  }

  return {
    begin(replica: Replica, own: Log): void {
      pending.begin(replica, own)
      checkSoon()
    },
    followerReports(replica: Replica, follower: Follower, isSyncSlow: boolean): void {
      if (isSyncSlow || follower.isSyncSlow) follower.slowAtMs = clock.monotonic()
      follower.isSyncSlow = isSyncSlow
      if (!isSyncSlow) return
      reported.add(replica)
      checkSoon()
    },
    stop(): void {
      if (timer !== undefined) clock.clearTimeout(timer)
    },
  }
}

const canSpare = (othersSynced: number, minIsr: number): boolean => othersSynced >= minIsr

const isQuick = (member: Pick<Follower, 'isSyncSlow' | 'slowAtMs'>, nowMs: number): boolean =>
  !member.isSyncSlow && nowMs - member.slowAtMs >= STILL_SLOW_MS
