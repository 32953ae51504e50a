/** Plays a recovery on the model's disks. The real module and the real chart make all its decisions. */
import { initialTransition, type SnapshotFrom, transition } from 'xstate'
import type * as BestLog from '../../../../../actors/replica/recovery/best-log.ts'
import { type RecoveryEvent, replicaRecovery } from '../../../../../machines/replica-recovery.ts'
import * as table from '../../../../../runtime/storage/log/leader-epochs.ts'
import { cut, type Disk, EMPTY, type Group } from './groups.ts'
import { lastEpochOf } from './histories.ts'

export type Rules = typeof BestLog
export type Outcome = { leads: Disk } | { waitsFor: number[] }

const logs = new Map<number, table.LeaderEpochs>()

function epochsOf({ log, latestEpoch, start }: Disk) {
  const key = (Number(`1${log}`) * 8 + latestEpoch) * 8 + start
  const known = logs.get(key)
  if (known !== undefined) return known
  const epochs = { entries: [], changed: false }
  for (let at = 0; at < log.length; at++) table.assignEpoch(epochs, Number(log[at]), at)
  if (latestEpoch >= 0) table.assignEpoch(epochs, latestEpoch, log.length)
  table.truncateEpochsFromStart(epochs, start)
  logs.set(key, epochs)
  return epochs
}

export function logOf(disk: Disk): BestLog.InspectedLog {
  const epochs = epochsOf(disk)
  const epochAt = (offset: number) => table.epochAt(epochs, offset) ?? -1
  return {
    startOffset: disk.start,
    endOffset: disk.log.length,
    highWatermark: disk.highWatermark,
    latestEpoch: disk.latestEpoch,
    hasHole: disk.hasHole,
    isSuspect: disk.log.length < disk.recoveryPoint,
    epochAt,
    epochAtStop: epochAt,
    endOfEpoch: (epoch) =>
      table.endOffsetFor(epochs, epoch, disk.log.length) ?? { epoch, endOffset: disk.start },
  }
}

/** The chart has few paths, so each transition is computed once. */
type Step = { state: SnapshotFrom<typeof replicaRecovery>; next: Map<string, Step> }
const FIRST: Step = { state: initialTransition(replicaRecovery)[0], next: new Map() }

function after({ state, next }: Step, event: RecoveryEvent): Step {
  const key = Object.values(event).join()
  if (!next.has(key))
    next.set(key, { state: transition(replicaRecovery, state, event)[0], next: new Map() })
  return next.get(key)!
}

type Read = (brokerId: number, position: BestLog.LogPosition) => BestLog.CandidateLog | undefined

/** Does to a disk what `copy.ts` does to a log. Without `records`, it only truncates. */
function copy(
  rules: Rules,
  read: Read,
  to: Disk,
  source: BestLog.CandidateLog,
  records?: string,
): Disk {
  let own = to
  for (
    let mayDiverge = source.divergingEnd >= 0;
    mayDiverge || own.log.length < source.endOffset;
  ) {
    const log = logOf(own)
    const more = read(source.brokerId, rules.logPositionOf(log))
    if (more === undefined) break
    mayDiverge = more.divergingEnd >= 0
    if (mayDiverge) {
      const end = Math.min(log.endOfEpoch(more.divergingEpoch).endOffset, more.divergingEnd)
      if (end <= more.startOffset) own = { ...EMPTY, recoveryPoint: own.recoveryPoint }
      else if (end < own.log.length) own = cut(own, end)
      else break
      if (log.endOffset === 0) break
    } else if (records === undefined) break
    else {
      const all =
        own.log.length < more.startOffset ? records : own.log + records.slice(own.log.length)
      const start = Math.max(own.start, more.startOffset)
      return { ...own, start, log: all, latestEpoch: lastEpochOf(all) }
    }
  }
  return own
}

export function elect(rules: Rules, { disks, epoch, logs = [] }: Group): Outcome {
  return { leads: disks[logs.indexOf(rules.bestLog(logs, epoch + 1)!)]! }
}

/** Unless the topic allows unclean elections, those of a history were the operator's. */
export function recover(
  rules: Rules,
  { disks, epoch, kafka }: Omit<Group, 'needed'>,
  minIsr = 1,
  isUnclean = false,
): Outcome {
  const leaderEpoch = epoch + 1
  const peers = disks.map(logOf)
  const notCopyable = kafka === undefined ? [] : [kafka]
  let own = disks[0]!
  let sources: BestLog.CandidateLog[] = []
  let rivals: number[] = []
  const read: Read = (brokerId, { endOffset, lastEpoch, latestEpoch, isEmptied }) => {
    const asking = { endOffset, lastEpoch, latestEpoch, isEmptied, leaderEpoch }
    const offer =
      disks[brokerId]!.isSilent || brokerId === kafka?.brokerId
        ? undefined
        : rules.offerFor(peers[brokerId]!, asking)
    return offer && Object.assign(offer, { brokerId })
  }
  const others = (isShort: boolean) =>
    [1, 2].map((brokerId): BestLog.OtherReplica => {
      if (disks[brokerId]!.isSilent) return { brokerId, is: 'unheard' }
      if (brokerId === kafka?.brokerId) return { brokerId, is: 'notCopyable', log: kafka }
      const isRanked = sources.some((each) => each.brokerId === brokerId)
      const log = isShort && !isRanked ? read(brokerId, rules.NO_LOG) : undefined
      return log ? { brokerId, is: 'notOffered', log } : { brokerId, is: 'settled' }
    })
  const unheard = rules.unheardOf(others(false))
  const [haveAllResponded, mayLeadUncleanly] = [unheard.length === 0, isUnclean]

  const work: Record<string, () => RecoveryEvent> = {
    inspecting() {
      const condition = own.hasHole ? 'hasHole' : logOf(own).isSuspect ? 'lacksEnd' : 'whole'
      return { type: 'inspected', condition, role: 'last' }
    },
    asking() {
      const log = logOf(own)
      const offers = [1, 2].map((id) => read(id, rules.logPositionOf(log))).filter((each) => !!each)
      const facts = {
        own: rules.ownLogOf(log, minIsr, offers, notCopyable),
        offers,
        notCopyable,
        leaderEpoch,
        mayElectUncleanly: isUnclean,
      }
      const responses = rules.followUpsOf(facts).map(({ brokerId, mark }) => {
        return { brokerId, mark, isOffered: !!read(brokerId, { ...mark, isEmptied: false }) }
      })
      const choice = rules.chooseLog(facts, responses)
      sources = choice.sources
      rivals = choice.rivals
      return {
        type: 'responded',
        offer: choice.offer,
        hasRival: rivals.length > 0,
        haveAllResponded: haveAllResponded,
        mayLeadUncleanly,
      }
    },
    truncating() {
      own = copy(rules, read, own, sources[0]!)
      return { type: 'truncated' }
    },
    copying() {
      if (own.hasHole) own = { ...EMPTY, recoveryPoint: Math.max(1, own.highWatermark) }
      const dropsAll = rules.dropsAll(sources, own.log.length)
      for (const each of sources) own = copy(rules, read, own, each, disks[each.brokerId]!.log)
      if (dropsAll) return { type: 'truncated' }
      return { type: 'copied', haveAllResponded: true, mayLeadUncleanly }
    },
    comparing() {
      const log = logOf(own)
      rivals = rules.rivalsOf(log, others(log.isSuspect), {
        minIsr,
        leaderEpoch,
      })
      const hasRival = rivals.length > 0
      return {
        type: 'compared',
        hasRival,
        haveAllResponded: haveAllResponded || !log.isSuspect,
        mayLeadUncleanly,
      }
    },
  }
  const run = (step: Step): Step =>
    step.state.value in work ? run(after(step, work[step.state.value]!())) : step
  let step = run(FIRST)
  // A wait must follow from the disks alone, since a broker may ask again or restart at any time.
  if (step.state.value === 'waitsForOperator') step = run(after(step, { type: 'askAgain' }))
  if (step.state.value === 'waitsForOperator') step = run(FIRST)
  if (step.state.value === 'waitsForReplica') return { waitsFor: unheard }
  return step.state.value === 'waitsForOperator' ? { waitsFor: rivals } : { leads: own }
}
