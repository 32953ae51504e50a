/**
 * Chooses the best log of a partition that has no leader (P27). It does no I/O. The recovering broker, the
 * brokers that respond to it, and `samsa elect` call it.
 *
 * Example: broker 1 has lost its log, and finds two other logs. Each number is the leader epoch of a record, and
 * `|` is the high watermark:
 *
 *     offset     0   1   2   3
 *     broker 2   0   0   0 |
 *     broker 3   0 | 1   1   1
 *
 * Broker 2 wins, although broker 3 has the later epoch and the longer log. The high watermark of broker 2 proves
 * that its records are committed, so the records of epoch 1 are not. This happens if nobody fetched the records of
 * epoch 1, and a leader of epoch 2 then committed the records of epoch 0 without writing any of its own.
 *
 * If both high watermarks were 1, either log could be the committed log, and broker 1 would wait for the
 * operator. Broker 3 would win without that wait if no leader came after epoch 1. If the topic allows unclean
 * elections, the latest epoch always wins.
 *
 * The rules follow from three facts:
 *
 * 1. An epoch has one leader. Two logs with the same epoch at an offset are equal up to that offset (KIP-101).
 * 2. A high watermark can lag. The records below it are committed, and those above it possibly are.
 * 3. A leader starts with all committed records, except after an unclean election. Its epoch is *proved* if it
 *    has a committed record, or if no leader came after it. Records of earlier epochs that its log lacks are then
 *    *outdated*: nobody can commit them (Raft §5.4.2).
 *
 * An unknown epoch is -1. `machines/replica-recovery.ts` decides what to do with the results.
 */
import { match } from 'ts-pattern'
import type { Offer } from '../../../machines/replica-recovery.ts'
import { bisect } from '../../../util/bisect.ts'
import { invariant, present } from '../../../util/invariant.ts'
import type { Divergence } from '../fetch/read-checks.ts'

/** `lastEpoch` is the epoch of the record before `endOffset`. */
type End = { endOffset: number; lastEpoch: number }

/**
 * A position in a log, such as its end or its high watermark. `latestEpoch` is the newest leader epoch of that
 * log, even if the epoch has no records.
 */
type Mark = End & { latestEpoch: number }

/**
 * The end of the recovering log. `isEmptied` is true if the log has no records, but its end offset is
 * above 0.
 */
export type LogPosition = Mark & { isEmptied: boolean }

/** What a recovering broker sends to another replica: the end of its log, and the partition's leader epoch. */
export type OfferQuery = LogPosition & { leaderEpoch: number }

/** A log whose epochs can be looked up. */
export type KnownLog = {
  startOffset: number
  endOffset: number
  /** The high watermark comes from a checkpoint, so it may be above the end of a damaged log. */
  highWatermark: number
  latestEpoch: number
  epochAt(offset: number): number
}

/** A log on this broker. `Log` explains the fields. */
export type InspectedLog = KnownLog & {
  hasHole: boolean
  isSuspect: boolean
  epochAtStop(offset: number): number
  endOfEpoch(epoch: number): Divergence
}

/**
 * A broker's response to ReadReplicas. It describes a log that the recovering replica could copy. If
 * `divergingEnd` is not -1, the recovering log must be truncated first.
 */
export type LogOffer = End & {
  startOffset: number
  committedEnd: number
  committedEpoch: number
  divergingEpoch: number
  divergingEnd: number
}

export type CandidateLog = LogOffer & { brokerId: number }

export const NO_LOG: LogPosition = {
  endOffset: 0,
  lastEpoch: -1,
  latestEpoch: -1,
  isEmptied: false,
}

// The ranking

/** The end and the high watermark of a log. Logs are ranked by these two positions. */
type Summary = Mark & { committed: Mark }

/**
 * Checks that `log` has the records below `mark`. It also passes if `log` has deleted those records, or
 * a later leader has replaced them.
 */
type Passes<L> = (log: L, mark: Mark) => boolean

function summaryOf({ endOffset, highWatermark, latestEpoch, epochAt }: KnownLog): Summary {
  const end = Math.min(highWatermark, endOffset)
  const committed = { endOffset: end, lastEpoch: epochAt(end - 1), latestEpoch }
  return { endOffset, lastEpoch: epochAt(endOffset - 1), latestEpoch, committed }
}

/**
 * Whether `epoch` is the epoch of the partition's last leader. Losing a leader raises `leaderEpoch` by
 * one.
 */
const isOfLastLeader = (epoch: number, leaderEpoch: number): boolean => epoch >= leaderEpoch - 1

/**
 * Returns a log's latest proved epoch (fact 3 at the top of this file). That is `epoch` if it belongs
 * to the partition's last leader. Otherwise it is the epoch of the log's last committed record.
 */
const provedEpoch = (epoch: number, committedEpoch: number, leaderEpoch: number): number =>
  isOfLastLeader(epoch, leaderEpoch) ? epoch : committedEpoch

/**
 * Whether a log is outdated: one of `logs` comes from a later leader, which began with all committed
 * records.
 */
const isOutdated = (
  { latestEpoch }: Mark,
  logs: readonly Summary[],
  leaderEpoch: number,
): boolean =>
  latestEpoch >= 0 &&
  logs.some((by) => provedEpoch(by.latestEpoch, by.committed.lastEpoch, leaderEpoch) > latestEpoch)

/**
 * The high watermarks of all logs that are not outdated. The records below them are committed, so the
 * chosen log should have these records.
 */
const marksOf = (logs: readonly Summary[], leaderEpoch: number): Mark[] =>
  logs.map(({ committed }) => committed).filter((mark) => !isOutdated(mark, logs, leaderEpoch))

/**
 * Whether a log has all records below `mark`, which is a position in another log. Undefined if the
 * log's end offset and last epoch are not enough to decide that.
 */
function reaches({ endOffset, lastEpoch }: End, mark: Mark): boolean | undefined {
  if (endOffset < mark.endOffset) return false
  // Deleted records have no epoch, so only the offsets can be compared.
  if (lastEpoch < 0 || mark.lastEpoch < 0) return true
  if (lastEpoch < mark.lastEpoch) return false
  // The same epoch means the same leader, so both logs are equal up to `mark`.
  return lastEpoch === mark.lastEpoch || lastEpoch === mark.latestEpoch ? true : undefined
}

/**
 * Sorts logs by their latest epoch, then by length. The epoch comes first, because a later leader has
 * usually replaced the last records of an earlier leader (KIP-966).
 */
const latestFirst = (a: Mark, b: Mark): number =>
  b.latestEpoch - a.latestEpoch || b.endOffset - a.endOffset

/**
 * Returns a comparator for logs. Each goal is a list of positions that a log should reach. The
 * goals are checked in order, and a log wins as soon as it meets a goal that the other log misses.
 */
function byGoals<L extends End>(goals: Mark[][], passes: Passes<L>) {
  const meets = (log: L, marks: Mark[]) =>
    marks.every((mark) => reaches(log, mark) ?? passes(log, mark))
  return (a: L, b: L): number => {
    const deciding = goals.find((marks) => meets(a, marks) !== meets(b, marks))
    if (deciding === undefined) return 0
    return meets(a, deciding) ? -1 : 1
  }
}

/**
 * Sorts the logs, the best first. If `compare` finds no difference, the log with the later epoch wins, which
 * is only a guess. Equal logs keep their order.
 */
const rank = <L extends Mark>(logs: readonly L[], compare: (a: L, b: L) => number): L[] =>
  logs.toSorted((a, b) => compare(a, b) || latestFirst(a, b))

/**
 * Whether `log` has a record of the epoch `lastEpoch` just before `endOffset`. If the epoch of that record is
 * unknown, assume that it matches. This can be wrong after an unclean election, or if the log has more epochs
 * than the 64 that `log-ends.ts` queries.
 */
const agreesWith = (log: KnownLog, { endOffset, lastEpoch }: End): boolean =>
  lastEpoch < 0 || [-1, lastEpoch].includes(log.epochAt(endOffset - 1))

/**
 * An upper bound for the epochs of the records that this log has deleted. It can be too low if
 * compaction has removed the log's first records.
 */
function maxDeletedEpoch(log: KnownLog): number {
  const first = log.epochAt(log.startOffset)
  return first < 0 ? log.latestEpoch : first
}

/** @returns the lowest epoch of a log's records that is at least `from`, or -1 */
function firstEpochFrom({ startOffset, endOffset, epochAt }: KnownLog, from: number): number {
  const offset = bisect(startOffset, endOffset, (at) => epochAt(at) < from)
  if (offset >= endOffset) return -1
  return epochAt(offset)
}

function shareEpochFrom(a: KnownLog, b: KnownLog, from: number): boolean {
  const epoch = firstEpochFrom(a, from)
  return epoch >= 0 && (firstEpochFrom(b, epoch) === epoch || shareEpochFrom(a, b, epoch + 1))
}

/**
 * Whether `log` has different records at the offsets that `other` has deleted. That is true if the epoch of `log` at
 * the last of those offsets is higher than any epoch that `other` has deleted. Exception: if both logs have records of
 * that higher epoch, or share a later epoch, they are equal at those offsets (KIP-101).
 */
function differsFromDeleted(log: KnownLog, other: KnownLog): boolean {
  const atMost = maxDeletedEpoch(other)
  const epoch = log.epochAt(other.startOffset - 1)
  return atMost >= 0 && epoch > atMost && !shareEpochFrom(log, other, epoch)
}

/** Chooses the log for `samsa elect`, which can look up the epoch of each remaining record. */
export function bestLog<L extends KnownLog>(
  logs: readonly L[],
  leaderEpoch: number,
): L | undefined {
  const all = logs.map((log) => ({ log, ...summaryOf(log) }))
  // A log deletes only committed records. So exclude each log that has different records at the offsets
  // that another log has deleted.
  const current = all.filter((each) => !isOutdated(each, all, leaderEpoch))
  const ranked = rank(
    all.filter(({ log }) => !current.some((other) => differsFromDeleted(log, other.log))),
    byGoals([marksOf(all, leaderEpoch)], ({ log }, mark) => agreesWith(log, mark)),
  )
  // The best log may owe its rank to an epoch that has no records. If another log continues the best log, take
  // that longer log, because a later leader may have committed its extra records.
  let [best] = ranked
  for (const next of ranked)
    if (best && !isOfLastLeader(best.latestEpoch, leaderEpoch) && extendsLog(next.log, best))
      best = next
  invariant(logs.length === 0 || best !== undefined, 'P27: one of the logs wins')
  return best?.log
}

/** Whether `log` continues a shorter log that ends at `end`. */
const extendsLog = (log: KnownLog, end: End): boolean =>
  log.endOffset > end.endOffset && log.latestEpoch >= end.lastEpoch && agreesWith(log, end)

// The broker that responds

/**
 * Offers our log to a recovering broker, whose log ends at `other`.
 * @returns undefined if our log has nothing that the other broker needs
 */
export function offerFor(own: InspectedLog, other: OfferQuery): LogOffer | undefined {
  // Do not offer a log with a hole. The other broker could not detect that records are missing.
  if (own.hasHole) return undefined
  const isDeleted = hasOnlyDeleted(own, other)
  const isLonger = own.endOffset > other.endOffset
  invariant(!isDeleted || isLonger, 'P27: only a longer log has deleted all records of another')
  if (continues(own, other, isDeleted)) {
    invariant(isLonger, 'P27: only a longer log continues another')
    return offered(own, -1, -1)
  }
  if (!isDeleted && !replaces(own, other)) return undefined
  invariant(isDeleted || other.lastEpoch >= 0, 'P27: an unknown epoch is never proved outdated')
  const { epoch, endOffset } = own.endOfEpoch(other.lastEpoch)
  return offered(own, epoch, isDeleted ? Math.min(endOffset, own.startOffset) : endOffset)
}

function offered(own: InspectedLog, divergingEpoch: number, divergingEnd: number): LogOffer {
  invariant(!own.hasHole, 'P27: a log with a hole is not offered')
  const { endOffset, lastEpoch, committed } = summaryOf(own)
  invariant(committed.endOffset <= endOffset, 'P27: an offer claims no commit beyond its end')
  return {
    startOffset: own.startOffset,
    endOffset,
    lastEpoch,
    committedEnd: committed.endOffset,
    committedEpoch: committed.lastEpoch,
    divergingEpoch,
    divergingEnd,
  }
}

/** Whether our log has all records of the recovering broker's log, and more. */
function continues(own: InspectedLog, other: OfferQuery, isDeleted: boolean): boolean {
  const { endOffset, lastEpoch } = other
  if (own.endOffset <= endOffset) return false
  // An empty log has no records that could differ from ours.
  if (endOffset === 0 || (other.isEmptied && lastEpoch < 0)) return true
  if (endOffset < own.startOffset) return isDeleted
  if (lastEpoch < 0 || hasForgotten(own, lastEpoch)) return false
  // Compare where the epoch ends, not where it begins, because compaction may have removed its
  // first records from our log.
  const known = own.endOfEpoch(lastEpoch)
  return known.epoch === lastEpoch && known.endOffset >= endOffset
}

/** Whether the log starts above offset 0, and all its epochs are later than `epoch`. */
const hasForgotten = (own: InspectedLog, epoch: number): boolean =>
  own.startOffset > 0 && own.epochAt(own.endOfEpoch(epoch).endOffset - 1) < 0

/**
 * Whether our log has already deleted all offsets that the recovering broker still has. It returns false if that
 * broker's last epoch is higher than the epochs of our deleted records, which is possible only after an unclean
 * election.
 */
function hasOnlyDeleted(own: InspectedLog, { endOffset, lastEpoch }: End): boolean {
  if (own.endOffset <= endOffset) return false
  if (endOffset > own.startOffset) {
    const endsInFirstGap = own.epochAt(endOffset - 1) < 0
    return lastEpoch >= 0 && endsInFirstGap && hasForgotten(own, lastEpoch)
  }
  return lastEpoch <= maxDeletedEpoch(own)
}

/**
 * Whether our log comes from a later leader than the recovering broker's log. That broker's latest epoch counts even
 * if it has no records, because the broker may have won an unclean election.
 */
function replaces(own: InspectedLog, other: OfferQuery): boolean {
  if (other.lastEpoch < 0 || other.leaderEpoch < 0) return false
  const { lastEpoch, committed } = summaryOf(own)
  return provedEpoch(lastEpoch, committed.lastEpoch, other.leaderEpoch) > other.latestEpoch
}

// The recovering broker

/** A log with a hole reports itself as empty, since it needs the whole log of another replica. */
export function logPositionOf(own: InspectedLog): LogPosition {
  const endOffset = own.hasHole ? 0 : own.endOffset
  const isEmptied = own.startOffset > 0 && own.startOffset === own.endOffset
  return {
    endOffset,
    lastEpoch: own.epochAt(endOffset - 1),
    latestEpoch: own.latestEpoch,
    isEmptied,
  }
}

/** The recovering log, as plain data that stays the same while the broker waits for responses. */
export type OwnLog = Summary & {
  hasHole: boolean
  isSuspect: boolean
  /**
   * For each log of another replica, the highest position up to which that log can be equal to ours. The highest of
   * these positions comes first. The list is empty unless our log has a hole.
   */
  shared: Mark[]
}

export function ownLogOf(
  log: InspectedLog,
  minIsr: number,
  offers: readonly End[] = [],
  notCopyable: readonly KnownLog[] = [],
): OwnLog {
  const { endOffset, hasHole, isSuspect } = log
  // A log with a hole can contain files from an old copy, whose epochs are wrong. So use the epochs that
  // the log had at the last clean shutdown.
  const epochAt = hasHole ? log.epochAtStop : log.epochAt
  function markAt(end: number): Mark {
    const latestEpoch = epochAt(Math.max(end, endOffset) - 1)
    return { endOffset: end, lastEpoch: epochAt(end - 1), latestEpoch }
  }
  // With min.insync.replicas=1, a leader can commit records without any follower. Therefore treat
  // all records as committed if the high watermark has no checkpoint.
  const committed = markAt(log.highWatermark || (minIsr < 2 ? endOffset : 0))
  const shared = (hasHole ? [...offers, ...notCopyable.map(summaryOf)] : [])
    .map((other) =>
      bisect(0, Math.min(endOffset, other.endOffset), (at) => epochAt(at) <= other.lastEpoch),
    )
    .sort((a, b) => b - a)
    .map(markAt)
  return { ...markAt(endOffset), hasHole, isSuspect, committed, shared }
}

export type RecoveryInputs = {
  own: OwnLog | undefined
  offers: readonly CandidateLog[]
  /** Logs that this broker cannot copy, because their brokers do not support ReadReplicas. */
  notCopyable: readonly (KnownLog & { brokerId: number })[]
  leaderEpoch: number
  mayElectUncleanly: boolean
}

/**
 * A second request to a broker, to find out whether its log has the records below `mark`. The request pretends that our
 * log ends at `mark`. A broker offers its log only if that log continues or replaces ours, so an offer means yes.
 */
export type FollowUp = { brokerId: number; mark: Mark }
export type FollowUpResult = FollowUp & { isOffered: boolean }

/** An offer does not report epochs without records, so `latestEpoch` is the last record's epoch. */
function summaryOfOffer({ endOffset, lastEpoch, committedEnd, committedEpoch }: LogOffer): Summary {
  const committed = { endOffset: committedEnd, lastEpoch: committedEpoch, latestEpoch: lastEpoch }
  return { endOffset, lastEpoch, latestEpoch: lastEpoch, committed }
}

/**
 * The summaries of the offers. A high watermark whose epoch is unknown is ignored, because it may date from
 * before an unclean election.
 */
const summariesOf = ({ offers }: RecoveryInputs) =>
  offers.map((source) => ({
    ...source,
    ...summaryOfOffer(source.committedEpoch < 0 ? { ...source, committedEnd: 0 } : source),
  }))

/**
 * If our log has a hole, returns the positions up to which the chosen log should match ours. We were the last
 * in-sync replica, so the further a log matches ours, the better it is.
 */
function endsToKeep({ own, leaderEpoch }: RecoveryInputs, logs: readonly Summary[]): Mark[] {
  if (!own?.hasHole || own.isSuspect || own.lastEpoch < 0) return []
  return isOutdated(own, logs, leaderEpoch) ? [] : own.shared
}

function goalsOf(inputs: RecoveryInputs, logs: readonly Summary[]): Mark[][] {
  const { own, leaderEpoch, mayElectUncleanly } = inputs
  // Ignore the high watermarks, because an unclean election can drop the records below them.
  if (mayElectUncleanly) return []
  const marks = marksOf(logs, leaderEpoch).filter((mark) => !outdates(own, mark, leaderEpoch))
  return [marks, ...endsToKeep(inputs, logs).map((mark) => [mark])]
}

/**
 * Whether our log comes from the partition's last leader, and so makes the log that contains `mark` outdated.
 * Our own high watermark is not used to prove an epoch, because a restored backup can leave a wrong checkpoint.
 */
const outdates = (own: Mark | undefined, mark: Mark, leaderEpoch: number): boolean =>
  own !== undefined && isOutdated(mark, [{ ...own, committed: NO_LOG }], leaderEpoch)

/**
 * The logs that are not outdated, so that their last records are possibly committed. Returns none if
 * the topic allows unclean elections, because such a topic accepts a loss of records.
 */
const notOutdated = <L extends Summary>(inputs: RecoveryInputs, logs: readonly L[]): L[] =>
  inputs.mayElectUncleanly
    ? []
    : logs.filter((log) => log.lastEpoch >= 0 && !isOutdated(log, logs, inputs.leaderEpoch))

const endOf = ({ endOffset, lastEpoch }: End): Mark => ({
  endOffset,
  lastEpoch,
  latestEpoch: lastEpoch,
})

type OnBroker = Summary & { brokerId: number }

const notCopyableOf = ({ notCopyable }: RecoveryInputs): OnBroker[] =>
  notCopyable.map((log) => ({ ...summaryOf(log), brokerId: log.brokerId }))

/**
 * Lists the second requests that `chooseLog` needs. Such a request is needed if an offer alone does not show
 * whether the offered log has the records below some mark.
 */
export function followUpsOf(inputs: RecoveryInputs): FollowUp[] {
  const offers = summariesOf(inputs)
  const logs = [...offers, ...notCopyableOf(inputs)]
  const marks = [...goalsOf(inputs, offers).flat(), ...notOutdated(inputs, logs).map(endOf)]
  if (inputs.notCopyable.length > 0) marks.push(...goalsOf(inputs, logs).flat())
  if (inputs.own?.hasHole) marks.push(inputs.own.committed)
  return inputs.offers.flatMap((log) =>
    marks
      .filter((mark) => reaches(log, mark) === undefined)
      .map((mark) => ({ brokerId: log.brokerId, mark })),
  )
}

const isSameMark = (a: Mark, b: Mark): boolean =>
  a.endOffset === b.endOffset && a.lastEpoch === b.lastEpoch && a.latestEpoch === b.latestEpoch

/**
 * Chooses the logs that the recovering replica copies. In the result:
 * - `sources` are the offered logs, in the order of copying.
 * - `offer` says how the first source relates to the recovering log.
 * - `rivals` are brokers with possibly better logs. A damaged replica then waits for the operator.
 * - `haveDiverged` is true if their logs differ. `rivals` then includes the first source.
 */
export function chooseLog(inputs: RecoveryInputs, responses: readonly FollowUpResult[]) {
  const passes: Passes<OnBroker> = ({ brokerId }, mark) => {
    const known = inputs.notCopyable.find((log) => log.brokerId === brokerId)
    if (known !== undefined) return agreesWith(known, mark)
    const response = responses.find(
      (each) => each.brokerId === brokerId && isSameMark(each.mark, mark),
    )
    return present(response, 'P27: each question is asked before a log is chosen').isOffered
  }
  const offers = summariesOf(inputs)
  const compare = byGoals(goalsOf(inputs, offers), passes)
  const { own } = inputs
  const ranked = rank(offers, compare).filter(
    (log) => !own?.hasHole || mayReplaceHole(log, own, passes),
  )
  const [best] = ranked
  const tied = ranked.filter((log) => best && compare(best, log) === 0)
  // If our log has a hole, it is set aside before the copy. Then copy only the best logs, because a worse log
  // could overwrite what was copied.
  const sources = own?.hasHole ? tied : ranked
  const offer = offerOf(best, own)
  const { rivals, haveDiverged } = waitBeforeCopy(inputs, offers, tied, passes)
  const hasHole = own?.hasHole === true
  const mayWait = best !== undefined && !inputs.mayElectUncleanly
  invariant(sources[0] === best, 'P27: the best offer is copied first')
  invariant(hasHole || sources.length === offers.length, 'P27: only a hole excludes an offer')
  invariant((offer === 'none') === (best === undefined), 'P27: each offer has a source')
  invariant(hasHole || offer !== 'fillsHole', 'P27: only a log with a hole is filled')
  invariant(mayWait || rivals.length === 0, 'P27: rivals need an offer, and clean elections')
  invariant(!haveDiverged || rivals[0] === best?.brokerId, 'P27: diverged logs include the best')
  return { sources, offer, rivals, haveDiverged }
}

/**
 * Returns the brokers whose logs may be better than the best offer. If there are any, the replica waits for
 * the operator. Decide this before copying, because a copied log no longer looks damaged.
 */
function waitBeforeCopy(
  inputs: RecoveryInputs,
  offers: OnBroker[],
  tied: OnBroker[],
  passes: Passes<OnBroker>,
) {
  const [best] = tied
  if (best === undefined || inputs.mayElectUncleanly) return { rivals: [], haveDiverged: false }
  const ahead = aheadOf(best, inputs)
  const diverged = [
    ...divergedOf(best, inputs, offers, tied, passes),
    ...ahead.filter((log) => lacksEndOf(best, log, inputs.leaderEpoch)),
  ]
  invariant(!diverged.includes(best), 'P27: no log diverges from itself')
  const haveDiverged = diverged.length > 0
  const rivals = haveDiverged ? [best, ...diverged] : ahead
  return { rivals: [...new Set(rivals.map(({ brokerId }) => brokerId))], haveDiverged }
}

/** The logs that cannot be copied, but possibly have more committed records than `best`. */
const aheadOf = (best: Summary, { notCopyable, leaderEpoch }: RecoveryInputs) =>
  notCopyable.filter((log) => isRival(summaryOf(log), { is: 'bestOffer', end: best }, leaderEpoch))

/** Whether electing `log` would lose records of the log `best` that are possibly committed. */
const lacksEndOf = (best: Summary, log: KnownLog, leaderEpoch: number): boolean =>
  !isOutdated(best, [summaryOf(log)], leaderEpoch) &&
  (log.endOffset < best.endOffset || !agreesWith(log, best))

/**
 * Returns the logs that may have committed records which `best` lacks. It checks two kinds of logs:
 * - `tied`: the offers that meet the same goals as `best`.
 * - Logs that we cannot copy, and whose last epoch is lower than that of `best`. `aheadOf` checks the others.
 */
function divergedOf(
  best: OnBroker,
  inputs: RecoveryInputs,
  offers: OnBroker[],
  tied: OnBroker[],
  passes: Passes<OnBroker>,
): OnBroker[] {
  invariant(tied[0] === best, 'P27: the best offer is the first of the tied offers')
  invariant(!inputs.mayElectUncleanly, 'P27: with unclean elections, no divergence causes a wait')
  const notCopyable = notCopyableOf(inputs)
  const logs = [...offers, ...notCopyable]
  const has = (mark: Mark) => reaches(best, mark) ?? passes(best, mark)
  // Our log had all committed records before it got its hole. So if `best` matches our log further than any
  // other log does, no other log has more committed records.
  const [mostShared] = endsToKeep(inputs, logs)
  if (mostShared !== undefined && has(mostShared)) return []
  const compare = byGoals(goalsOf(inputs, logs), passes)
  const open = notOutdated(inputs, logs)
  const mayBeBetter = (log: OnBroker) => {
    const order = compare(log, best)
    return order === 0 ? open.includes(log) && !has(endOf(log)) : order < 0
  }
  const earlier = notCopyable.filter(
    ({ lastEpoch }) => lastEpoch >= 0 && lastEpoch < best.lastEpoch,
  )
  return [...tied, ...earlier].filter(mayBeBetter)
}

/**
 * Whether we can copy `other` in place of our log, which has a hole. Our whole log is then set aside, so
 * `other` must have all our committed records.
 */
function mayReplaceHole<L extends End>(other: L, own: OwnLog, passes: Passes<L>): boolean {
  invariant(own.hasHole, 'P27: only a log with a hole is replaced as a whole')
  if (other.lastEpoch < own.committed.lastEpoch) return false
  return reaches(other, own.committed) ?? passes(other, own.committed)
}

function offerOf(best: CandidateLog | undefined, own: OwnLog | undefined): Offer {
  if (best === undefined) return 'none'
  if (own !== undefined && fillsHole(best, own)) return 'fillsHole'
  return best.divergingEnd >= 0 ? 'otherEnd' : 'longer'
}

/** Whether `other` ends exactly like the recovering log, and so has the records of its hole. */
const fillsHole = (other: End, own: OwnLog): boolean =>
  own.hasHole &&
  !own.isSuspect &&
  own.lastEpoch >= 0 &&
  other.endOffset === own.endOffset &&
  other.lastEpoch === own.lastEpoch

/**
 * Whether the best offer starts above the end of our log, so that copying it drops all our records. We must then
 * request offers again: a broker that offered nothing before may have an offer for an empty log.
 */
export const dropsAll = ([best]: readonly CandidateLog[], endOffset: number): boolean =>
  best !== undefined && endOffset > 0 && endOffset < best.startOffset

// The brokers to wait for

/** The state of another replica, in the view of the recovering broker. */
export type OtherReplica = { brokerId: number } & (
  | { is: 'unheard' } // its broker does not respond, or its log directory is offline
  | { is: 'settled' } // its log is already ranked, or it has nothing to offer
  | { is: 'notOffered'; log: LogOffer } // its log does not continue the recovering log
  | { is: 'notCopyable'; log: KnownLog } // its broker does not support ReadReplicas
)

/**
 * The brokers whose logs are unknown. Any of them may have the records that a damaged log has lost.
 */
export const unheardOf = (others: readonly OtherReplica[]): number[] =>
  others.filter(({ is }) => is === 'unheard').map(({ brokerId }) => brokerId)

/**
 * Returns the brokers whose logs possibly have the missing records, but cannot be copied. To use such a log, the
 * operator must elect its replica.
 */
export function rivalsOf(
  local: InspectedLog,
  others: readonly OtherReplica[],
  { minIsr, leaderEpoch }: { minIsr: number; leaderEpoch: number },
): number[] {
  const own = ownLogOf(local, minIsr)
  const end = { ...summaryOf(local), latestEpoch: own.latestEpoch }
  const asItEnds: Kept = { is: 'ownLog', end, local }
  const kept: Kept = own.hasHole ? { is: 'withHole', own, local } : asItEnds
  const rivals = others.filter((other) =>
    match(other)
      .with({ is: 'settled' }, { is: 'unheard' }, () => false)
      // The other broker's log cannot repair a hole in our log, as `chooseLog` has found. So ignore the
      // hole, and compare only where the two logs end.
      .with({ is: 'notOffered' }, ({ log }) => isRival(summaryOfOffer(log), asItEnds, leaderEpoch))
      .with({ is: 'notCopyable' }, ({ log }) => isRival(summaryOf(log), kept, leaderEpoch))
      .exhaustive(),
  )
  return rivals.map(({ brokerId }) => brokerId)
}

/** The log with which a damaged replica would lead: a copy of another log, or its own log. */
type Kept =
  | { is: 'bestOffer'; end: Mark }
  | { is: 'ownLog'; end: Mark; local: InspectedLog }
  | { is: 'withHole'; own: OwnLog; local: InspectedLog }

/**
 * Whether `log` may have committed records that `kept` lacks. We cannot copy `log`, and would lead with
 * `kept`. The test depends on what `kept` is:
 *
 * - `bestOffer`: `log` is not outdated, and may have more committed records.
 * - `ownLog`: `log` is not outdated. It may have more committed records, or its last committed record
 *   differs from ours.
 * - `withHole`: `log` may have all our committed records, or its last committed record differs from
 *   ours.
 */
function isRival(log: Summary, kept: Kept, leaderEpoch: number): boolean {
  const counts = (end: Mark) => !outdates(end, log, leaderEpoch)
  const differs = (local: InspectedLog) => disputes(log.committed, local, leaderEpoch)
  // We cannot send a `FollowUp` to a broker whose log we cannot copy. So if in doubt, assume that its
  // log has our committed records.
  const mayReplace = (own: OwnLog) => log.endOffset > 0 && mayReplaceHole(log, own, () => true)
  return match(kept)
    .with({ is: 'bestOffer' }, ({ end }) => counts(end) && mayHaveMore(log, end))
    .with(
      { is: 'ownLog' },
      ({ end, local }) => counts(end) && (mayHaveMore(log, end) || differs(local)),
    )
    .with({ is: 'withHole' }, ({ own, local }) => mayReplace(own) || differs(local))
    .exhaustive()
}

/**
 * Whether our log is suspect, and differs from a record that another replica has committed. Our log may
 * then be an old copy.
 */
const disputes = (committed: End, own: InspectedLog, leaderEpoch: number): boolean =>
  own.isSuspect && !isOfLastLeader(own.latestEpoch, leaderEpoch) && !agreesWith(own, committed)

/**
 * Whether the other log may have committed records that ours lacks. A log that ends in a later epoch always may. In a
 * log that ends in an earlier epoch, only the records below its high watermark count.
 */
function mayHaveMore(other: Summary, own: End): boolean {
  const isOlder = other.lastEpoch >= 0 && other.lastEpoch < own.lastEpoch
  const { endOffset } = isOlder ? other.committed : other
  return other.lastEpoch > own.lastEpoch || endOffset > own.endOffset
}
