/**
 * Judges the outcome of a group of histories. A log is *proved* if it has all committed records that are
 * left, in every history of the group. Such a log must win. Without one, a damaged replica must wait.
 *
 * Taken strictly, few logs are proved: an unclean election or an old copy can explain almost any facts.
 * So a log may also win if it is right in all histories without these two.
 */
import { cut, type Disk, EMPTY, type Group, holds, isDamaged, recordsOf } from './groups.ts'
import { lastEpochOf } from './histories.ts'
import type { Outcome } from './recover.ts'

export const WRONG = 'WRONG'
const AFTER_UNCLEAN = 'guesses, since an election was unclean'

const diverge = (a: Disk, b: Disk) => !a.log.startsWith(b.log) && !b.log.startsWith(a.log)
const isUsable = (disk: Disk) => !disk.isSilent && !disk.hasHole

const someHolds = ({ disks }: Group, records: number | undefined) =>
  records !== undefined && disks.some((disk) => isUsable(disk) && holds(disk, records))

/**
 * After an unclean election, two logs may each have a committed record at one offset. Only a record of
 * the last leader then shows which one counts.
 */
function hasProvedLog(group: Group): boolean {
  const { disks, epoch, needed } = group
  const showsLastLeader = (disk: Disk) =>
    (disk === disks[0] || isUsable(disk)) && lastEpochOf(disk.log.slice(disk.start)) === epoch
  return someHolds(group, needed.any) && (needed.clean !== undefined || disks.some(showsLastLeader))
}

function judgeWait(group: Group, waitsFor: number[]): string {
  const { disks, kafka } = group
  if (!isDamaged(disks[0]!) || waitsFor.length === 0) return WRONG
  if (kafka !== undefined && waitsFor.includes(kafka.brokerId)) {
    const copyable = { ...group, disks: disks.toSpliced(kafka.brokerId, 1) }
    const waits = 'waits for a log that cannot be copied'
    return hasProvedLog(copyable) ? `${waits}, although another one is proved` : waits
  }
  if (hasProvedLog(group)) return WRONG
  const silent = [1, 2].filter((id) => disks[id]!.isSilent)
  if (silent.length > 0)
    return `${silent}` === `${waitsFor}` ? 'waits for the silent replicas' : WRONG
  const areRivals = waitsFor.every((id) => disks.some((disk) => diverge(disk, disks[id]!)))
  return areRivals ? 'waits for the operator, since logs have diverged' : WRONG
}

/** @returns undefined if the winner may lack committed records, even in an ordinary history */
function judgeWinner(group: Group, winner: Disk): string | undefined {
  const { any, clean, unrestored, ordinary } = group.needed
  if (holds(winner, any)) return 'a proved log wins'
  // No broker knows the epochs of deleted records.
  if (clean === undefined && holds(winner, any & (-1 << (4 * winner.start)))) return AFTER_UNCLEAN
  if (hasProvedLog(group)) return WRONG
  if (clean === undefined) return AFTER_UNCLEAN
  if (holds(winner, clean)) return 'is right unless an election was unclean'
  if (!holds(winner, ordinary ?? 0)) return undefined
  const mayBeRight =
    !someHolds(group, clean) || (unrestored !== undefined && holds(winner, unrestored))
  return mayBeRight ? 'is right unless its log is an old copy' : WRONG
}

export function judgeRecovery(group: Group, outcome: Outcome): string {
  if ('waitsFor' in outcome) return judgeWait(group, outcome.waitsFor)
  const { leads } = outcome
  const { disks, needed } = group
  const own = disks[0]!
  // No leader has written a mixture of two logs.
  if (!disks.some(({ log }) => log.startsWith(leads.log))) return WRONG
  if (!holds(leads, needed.undamaged ?? 0)) return WRONG
  if (own.hasHole) {
    const committed = { ...cut(own, own.highWatermark || own.log.length), hasHole: false }
    const mayBeFilled =
      disks.some(({ isSilent }) => isSilent) || someHolds(group, recordsOf(committed))
    if (leads.hasHole)
      return mayBeFilled ? WRONG : 'keeps its hole, since no other log has all that it has'
    if (needed.clean !== undefined && !holds(leads, recordsOf(cut(own, own.highWatermark))))
      return WRONG
  }
  // A log that is still short may be an old copy, so it may give up only the end of an earlier epoch.
  if (leads.log.length < own.recoveryPoint && !holds(leads, needed.clean ?? 0)) {
    const isLater = (disk: Disk) => isUsable(disk) && lastEpochOf(disk.log) > lastEpochOf(leads.log)
    if (disks.some(isLater) || someHolds(group, needed.clean)) return WRONG
  }
  // After any crash, a log may lack records that were not synced. If that were a reason to wait, no
  // partition could go on without all its replicas.
  const mayGuess = !isDamaged(own) && !someHolds(group, needed.ordinary)
  return judgeWinner(group, leads) ?? (mayGuess ? 'guesses, since it has noticed no loss' : WRONG)
}

/** Kafka's requests do not tell the epochs of deleted records, so nobody can compare those. */
export function judgeBesideKafka(group: Group, outcome: Outcome): string {
  const verdict = judgeRecovery(group, outcome)
  const { brokerId, startOffset } = group.kafka!
  if (verdict !== WRONG || startOffset === 0) return verdict
  if ('waitsFor' in outcome)
    return judgeWait({ ...group, disks: group.disks.with(brokerId, EMPTY) }, outcome.waitsFor)
  const kept = recordsOf(group.disks[brokerId]!) & (-1 << (4 * startOffset))
  return holds(outcome.leads, group.needed.any & kept)
    ? 'differs from Kafka only at deleted offsets'
    : 'guesses, since Kafka has deleted the records that would decide'
}

/** The operator has decided not to wait. */
export function judgeElection(group: Group, outcome: Outcome): string {
  if (!('leads' in outcome)) return WRONG
  const verdict = judgeWinner(group, outcome.leads)
  if (verdict === WRONG) return judgeDeleted(group, outcome.leads) ?? WRONG
  if (verdict !== undefined) return verdict
  if (!someHolds(group, group.needed.ordinary)) return 'guesses, since logs have diverged'
  // The epoch of a third log can show when a high watermark was set. The command does not infer that.
  const epochs = new Set(
    group.disks
      .map(({ latestEpoch }) => latestEpoch)
      .filter((epoch) => epoch >= 0 && epoch < group.epoch),
  )
  const otherwise = epochs.size === 3 ? 'guesses between the logs of three former leaders' : WRONG
  return judgeDeleted(group, outcome.leads) ?? otherwise
}

/** `samsa elect` cannot learn the epoch of a deleted record. It may be any up to the next one of its log. */
function judgeDeleted({ disks, needed }: Group, winner: Disk): string | undefined {
  const start = Math.max(...disks.map((disk) => disk.start))
  if (start === 0) return undefined
  if (holds(winner, needed.any & (-1 << (4 * start)))) return 'differs only at deleted offsets'
  const differsUnseen = ({ log, start, latestEpoch }: Disk) =>
    !log.startsWith(winner.log.slice(0, start)) &&
    Number(winner.log[start - 1]) <= Number(log[start] ?? latestEpoch)
  return disks.some(differsUnseen) ? 'guesses, since deleted records would decide' : undefined
}
