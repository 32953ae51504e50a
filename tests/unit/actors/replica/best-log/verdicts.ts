/**
 * Judges the outcome of a group of histories. A log is *proved* if, in every history of the group, it has
 * all committed records that any disk still has. Such a log must win, and without one the replica must
 * wait. Each exception is named here, and is a limit of recovery in docs/operate/data-folders.md.
 */
import { cut, type Disk, type Group, holds, recordsOf } from './groups.ts'
import { type Bounds, lastEpochOf } from './histories.ts'
import type { Outcome } from './recover.ts'

export const WRONG = 'WRONG'
const GIVEN_UP = 'proved, but loses: a high watermark dates from before an unclean election'
const LAGGING = 'proved, but loses: a later epoch meets a lagging high watermark'

const diverge = (a: Disk, b: Disk) => !a.log.startsWith(b.log) && !b.log.startsWith(a.log)
const committedOf = (disk: Disk) => cut(disk, disk.highWatermark)
const isDamaged = (disk: Disk) => disk.hasGap || disk.recoveryPoint > 0
const provedOf = ({ disks, needed }: Group) =>
  disks.filter((disk) => !disk.isSilent && holds(disk, needed))

/** Another log claims that different records are committed, and no later epoch refutes that. */
const isContradicted = ({ disks, epoch }: Group, proved: Disk) =>
  lastEpochOf(proved.log) < epoch &&
  disks.some(
    (disk) =>
      disk.highWatermark > 0 &&
      diverge(disk, proved) &&
      disks.every(
        (other) =>
          diverge(other, proved) || lastEpochOf(committedOf(other).log) <= disk.latestEpoch,
      ),
  )

/** The logs differ only above the high watermark, and the winner has the later epoch. */
const looksOutdated = (disk: Disk, winner: Disk) =>
  diverge(disk, winner) &&
  lastEpochOf(disk.log) < winner.latestEpoch &&
  !diverge(committedOf(disk), winner)

function judgeWait(group: Group, waitsFor: number[]): string {
  const { disks } = group
  if (!isDamaged(disks[0]!) || waitsFor.length === 0) return WRONG
  const proof = provedOf(group).length > 0 ? 'proved, but' : 'unproved,'
  const silent = [1, 2].filter((id) => disks[id]!.isSilent)
  if (silent.length > 0)
    return `${silent}` === `${waitsFor}` ? `${proof} waits for the silent replicas` : WRONG
  const areRivals = waitsFor.every((id) => disks.some((disk) => diverge(disk, disks[id]!)))
  return areRivals ? `${proof} waits for the operator, since logs diverge` : WRONG
}

/** The winner lacks records that another disk has, and that are committed in some history. */
function judgeLoss(group: Group, winner: Disk, { isUnclean }: Bounds): string {
  const { disks, needed, epoch } = group
  const own = disks[0]!
  const lost = needed & ~recordsOf(winner)
  const proved = provedOf(group).filter(({ hasGap }) => !hasGap)
  const hasSilent = disks.some(({ isSilent }) => isSilent)
  if (hasSilent && isDamaged(own)) return WRONG
  if (own.hasGap && lost & recordsOf(committedOf(own)) && !isUnclean) return WRONG
  if (proved.length === 0) {
    if (hasSilent) return 'unproved, but leads: it has noticed no loss, and a replica is silent'
    if (winner.hasGap || disks.some((disk) => disk.hasGap && recordsOf(disk) & lost))
      return 'unproved, but leads: a log with a gap is not merged'
    const haveDiverged = disks.some((a) => disks.some((b) => diverge(a, b)))
    return haveDiverged ? 'unproved, but leads: all have answered, and logs diverge' : WRONG
  }
  if (isUnclean && isContradicted(group, proved[0]!)) return GIVEN_UP
  const isOldCopy = proved.every((disk) => diverge(disk, own))
  if (isOldCopy && winner.log !== own.log && disks.some(({ start }) => start > own.log.length))
    return 'proved, but loses: only a shorter log shows that an old copy is outdated'
  // The oracle draws conclusions from all three disks at once. A broker needs the proof in one log.
  const isBeyondDoubt = (disk: Disk) =>
    lastEpochOf(disk.log) === epoch || lastEpochOf(committedOf(disk).log) > own.latestEpoch
  const looksWhole = !own.hasGap && winner.log.length >= own.recoveryPoint
  if (isOldCopy && looksWhole && winner.log.startsWith(own.log) && !proved.some(isBeyondDoubt))
    return 'proved, but loses: an old copy looks whole, and no single log shows that it is outdated'
  if (own.hasGap && proved.some(({ log }) => log.startsWith(own.log))) return WRONG
  return proved.every((disk) => looksOutdated(disk, winner)) ? LAGGING : WRONG
}

export function judgeRecovery(group: Group, outcome: Outcome, bounds: Bounds): string {
  if ('waitsFor' in outcome) return judgeWait(group, outcome.waitsFor)
  const { leads } = outcome
  // No leader has written a mixture of two logs.
  if (!group.disks.some(({ log }) => log.startsWith(leads.log))) return WRONG
  if (holds(leads, group.committed)) return 'wins with all committed records'
  if (holds(leads, group.needed)) return 'wins with all committed records that are left'
  return judgeLoss(group, leads, bounds)
}

/** The operator has decided not to wait. */
export function judgeElection(group: Group, outcome: Outcome, { isUnclean }: Bounds): string {
  if (!('leads' in outcome)) return WRONG
  if (holds(outcome.leads, group.needed)) return 'wins with all committed records that are left'
  const proved = provedOf(group)
  if (proved.length === 0) return 'unproved, but leads: logs diverge'
  if (isUnclean && isContradicted(group, proved[0]!)) return GIVEN_UP
  return proved.every((disk) => looksOutdated(disk, outcome.leads)) ? LAGGING : WRONG
}
