/** The steps that the recovery chart requests. Each step returns one event. */
import type { Others, RecoveryEvent } from '../../../machines/replica-recovery.ts'
import { present } from '../../../util/invariant.ts'
import type { Log } from '../../ports/partition-log.ts'
import type { AssignedReplica } from '../state/assignments.ts'
import {
  type CandidateLog,
  chooseLog,
  dropsAll,
  NO_LOG,
  type OtherReplica,
  type RecoveryInputs,
  rivalsOf,
  unheardOf,
} from './best-log.ts'
import { ownLog, requestOffers, sendFollowUps } from './candidate-logs.ts'
import { type CopyPorts, copyFromReplica } from './copy.ts'
import { epochWithoutLeader } from './inspect.ts'
import { knownLog } from './log-ends.ts'
import type { RecoveryPeers } from './peers.ts'

/** The steps of a recovery keep their results here. */
export type RecoveryResults = {
  assigned: AssignedReplica
  /** Offers that were already requested for many replicas at once. The `ask` step uses them. */
  offered?: CandidateLog[] | undefined
  /** The logs that this replica can copy, the best first. The `ask` step sets them. */
  sources: CandidateLog[]
  /** The logs of other replicas that this replica cannot copy. The `ask` step sets them. */
  ends: RecoveryInputs['notCopyable']
  /** The brokers that have not responded in the last step. */
  unheard: number[]
  /** Brokers that possibly have a better log. The operator must then choose a log. */
  rivals: number[]
  /** True if the logs of the brokers in `rivals` differ, and none of them is certainly the best. */
  haveDiverged?: boolean
  /** The brokers in `unheard` that may have the log in an offline directory. */
  withoutDirectory: number[]
}

export type RecoveryStep = (
  ports: CopyPorts,
  peers: RecoveryPeers,
  found: RecoveryResults,
) => Promise<RecoveryEvent>

export const recoverySteps = {
  async ask(ports, peers, found) {
    const { assigned } = found
    const offered = found.offered ?? (await requestOffers(ports, peers, [assigned])).get(assigned)
    found.offered = undefined
    found.ends = (await peers.logEnds(assigned)).map(knownLog)
    const { inputs, responses: answers } = await sendFollowUps(
      ports,
      peers,
      assigned,
      offered ?? [],
      found.ends,
    )
    found.withoutDirectory = peers.withoutDirectory(assigned)
    const { sources, offer, rivals, haveDiverged } = chooseLog(inputs, answers)
    Object.assign(found, { sources, rivals, haveDiverged })
    found.unheard = unheardOf(replicasOf(peers, found))
    return { type: 'responded', offer, hasRival: rivals.length > 0, ...othersOf(ports, found) }
  },

  async truncate(ports, peers, { assigned, sources }) {
    await copyFromReplica(ports, peers, assigned, present(sources[0], 'an offer'), 'onlyTruncate')
    return { type: 'truncated' }
  },

  async copy(ports, peers, found) {
    const { assigned, sources } = found
    const best = present(sources[0], 'an offer')
    const isSuspect = ports.store.get(assigned)?.isSuspect() === true
    const formerEnd = ports.store.get(assigned)?.endOffset() ?? 0
    // Store the expected log end before copying. After a crash during the copy, the log then counts
    // as incomplete. The checkpoints can be too low to show that.
    await ports.store.expectEnd(assigned, best.endOffset)
    found.unheard = []
    for (const source of sources) {
      if (ports.isStopped()) break
      const isCopied = await copyFromReplica(ports, peers, assigned, source, 'all')
      if (isCopied || !(source === best || peers.isSilent(source.brokerId))) continue
      found.unheard.push(source.brokerId)
      // Do not try the next source. It is worse, and copying it would make this suspect log look
      // complete.
      if (isSuspect) break
    }
    if (found.unheard.length === 0 && dropsAll(sources, formerEnd)) return { type: 'truncated' }
    return { type: 'copied', ...othersOf(ports, found) }
  },

  async compare(ports, peers, found) {
    const { assigned } = found
    const isShort = ports.store.get(assigned)?.isSuspect() === true
    // Pretend that this log is empty, so that every broker offers its log.
    const shown = await requestOffers(
      ports,
      peers,
      isShort ? [{ ...assigned, instead: NO_LOG }] : [],
    )
    found.withoutDirectory = peers.withoutDirectory(assigned)
    const replicas = replicasOf(peers, found, shown.get(assigned))
    const own = ownLog(ports, assigned)
    const { minIsr } = ports.settingsOf(assigned.topic)
    const leaderEpoch = epochWithoutLeader(assigned)
    found.rivals = own === undefined ? [] : rivalsOf(own, replicas, { minIsr, leaderEpoch })
    found.unheard = isShort ? unheardOf(replicas) : []
    return { type: 'compared', hasRival: found.rivals.length > 0, ...othersOf(ports, found) }
  },
} satisfies Record<string, RecoveryStep>

function replicasOf(
  peers: RecoveryPeers,
  found: RecoveryResults,
  shown: readonly CandidateLog[] = [],
): OtherReplica[] {
  return found.assigned.state.replicas.map((brokerId) => {
    const isIts = (log: { brokerId: number }) => log.brokerId === brokerId
    const end = found.ends.find(isIts)
    if (end !== undefined) return { brokerId, is: 'notCopyable', log: end }
    if (peers.isSilent(brokerId) || found.withoutDirectory.includes(brokerId))
      return { brokerId, is: 'unheard' }
    const log = found.sources.some(isIts) ? undefined : shown.find(isIts)
    return log === undefined ? { brokerId, is: 'settled' } : { brokerId, is: 'notOffered', log }
  })
}

const othersOf = (ports: CopyPorts, { assigned, unheard }: RecoveryResults): Others => ({
  haveAllResponded: unheard.length === 0,
  mayLeadUncleanly: mayLeadUncleanly(ports, assigned),
})

export const hasRecords = (own: Log | undefined): boolean =>
  own !== undefined && own.endOffset() > own.startOffset()

/**
 * Whether the replica is allowed to lead although it possibly lacks records. An empty replica is never allowed,
 * because any other replica is at least as good.
 */
const mayLeadUncleanly = ({ store, settingsOf }: CopyPorts, of: AssignedReplica): boolean =>
  settingsOf(of.topic).mayElectUncleanly && hasRecords(store.get(of))

/** Whether a waiting recovery should retry, for example because a broker has come back. */
export function isWorthRetrying(
  ports: CopyPorts,
  found: RecoveryResults,
  waitsForOperator: boolean,
) {
  const { assigned, rivals, unheard } = found
  function isBackOrGone(id: number): boolean {
    const broker = ports.image().brokers().get(id)
    if (broker === undefined || !assigned.state.replicas.includes(id)) return true
    return !waitsForOperator && !broker.fenced
  }
  return (
    (waitsForOperator ? rivals : unheard).some(isBackOrGone) || mayLeadUncleanly(ports, assigned)
  )
}
