/** Explains why a group is stuck. It is a pure function of the gathered inputs. */
import {
  type Diagnosis,
  type DiagnosisFinding,
  type DiagnosisVerdict,
  levels,
} from '../observe/model/diagnosis.ts'
import { belowMinIsr, coordinatorTrouble, groupTooLarge, leaderTrouble } from './rules/brokers.ts'
import { injectedFaults, missingAcls, quotas, rejectedJoins } from './rules/client-incidents.ts'
import {
  endlessRebalances,
  evictionReason,
  expiredSessions,
  missedPolls,
  restarts,
} from './rules/evictions.ts'
import {
  type DiagnosisInputs,
  type DiagnosisRule,
  hasMoved,
  hasUnread,
  isFetched,
  ledOf,
  partitionNames,
  STILL_MS,
} from './rules/facts.ts'
import {
  awaitedMembers,
  commitsWithoutMembers,
  differentSubscriptions,
  idleMembers,
  noMembers,
  pendingRevocations,
  silentMembers,
  topologyNotReady,
  unassignedPartitions,
} from './rules/membership.ts'
import { inHandOf, offsetsOutOfRange, repeatedRecords, stalledMembers } from './rules/progress.ts'
import { shareLocks } from './rules/share.ts'
import {
  mayHaveStartedAtEnd,
  missingTopics,
  mistypedTopics,
  noRecords,
  noTopics,
  waitsAtEnd,
} from './rules/topics.ts'
import { openTransactions, pendingOffsetsRule } from './rules/transactions.ts'

const FINDINGS_PER_RULE_MAX = 5

const findingsOf = (inputs: DiagnosisInputs, rules: DiagnosisRule[]): DiagnosisFinding[] =>
  rules.flatMap((rule) => [rule(inputs)].flat().slice(0, FINDINGS_PER_RULE_MAX))

/** These causes lie outside the consumer's loop, and last until somebody changes something. */
const conditions: DiagnosisRule[] = [
  ...[coordinatorTrouble, groupTooLarge, missingAcls, injectedFaults, rejectedJoins],
  ...[leaderTrouble, belowMinIsr],
  ...[missingTopics, noTopics, mistypedTopics, topologyNotReady, differentSubscriptions],
  ...[openTransactions, pendingOffsetsRule, quotas, offsetsOutOfRange],
]

/** A consumer in a crash loop shows changing symptoms. The first matching rule replaces them all. */
const loops: DiagnosisRule[] = [
  expiredSessions,
  missedPolls,
  repeatedRecords,
  restarts,
  endlessRebalances,
]

const symptoms: DiagnosisRule[] = [
  ...[awaitedMembers, pendingRevocations, silentMembers, shareLocks],
  ...[stalledMembers, unassignedPartitions, noMembers, idleMembers],
]

function loopOrSymptoms(inputs: DiagnosisInputs): DiagnosisFinding[] {
  // Members then rebalance, crash or fail to commit through no fault of their own.
  if (findingsOf(inputs, [groupTooLarge]).length > 0) return []
  for (const rule of loops) {
    const found = findingsOf(inputs, [rule])
    if (found.length > 0) return found
  }
  return findingsOf(inputs, symptoms)
}

type State = { verdict: DiagnosisVerdict; summary: string }

function stateOf(inputs: DiagnosisInputs): State {
  const { group, partitions, notes, hasHiddenTopics } = inputs
  if (/Rebalance|Assigning|NotReady/.test(group?.state ?? ''))
    return { verdict: 'rebalancing', summary: 'The group rebalances.' }
  const led = ledOf(inputs)
  const unread = led.filter((one) => hasUnread(one) && !waitsAtEnd(inputs, one))
  if (partitions.length === 0 && !hasHiddenTopics)
    return { verdict: 'noPartitions', summary: 'The group reads no partitions.' }
  if (unread.length === 0) {
    return led.length > 0 && led.length === partitions.length
      ? { verdict: 'caughtUp', summary: 'The group has reached the end of its partitions.' }
      : { verdict: 'watching', summary: 'The progress of some partitions is not known.' }
  }
  if (led.some(hasMoved) || commitsWithoutMembers(inputs))
    return { verdict: 'reading', summary: 'Records are left, and the offsets of the group move.' }
  const held = unread.filter((one) => inHandOf(inputs, one))
  const done = group?.kind === 'share' ? 'acknowledged' : 'committed'
  if (held.length > 0 && held.every(mayHaveStartedAtEnd)) {
    const summary = `A member waits at the end of ${partitionNames(held)}. It has either started there, or read the records and not committed them yet.`
    return { verdict: 'working', summary }
  }
  if (held.length > 0) {
    const summary = held.some(isFetched)
      ? `A member has read records of ${partitionNames(held)}, and has not ${done} them yet.`
      : `A member is working on what it fetched from ${partitionNames(held)}.`
    return { verdict: 'working', summary }
  }
  const names = partitionNames(unread)
  const mayHold = unread.some((one) => inHandOf(inputs, one) === undefined && one.owners.length > 0)
  const hasWaited = unread.some(({ at }) => at.stillMs >= STILL_MS)
  if (mayHold && hasWaited) {
    const summary = `The offsets of ${names} do not move. A member may be working on what it fetched.`
    return { verdict: 'working', summary }
  }
  const isUnfetched = notes !== null && !unread.some(isFetched)
  const summary = `Records wait in ${names}, and no ${isUnfetched ? 'fetch or commit' : 'commit'} was seen yet.`
  return { verdict: 'watching', summary }
}

function omissionsOf(
  { group, notes, hasHiddenTopics }: DiagnosisInputs,
  isPartial: boolean,
): string[] {
  return [
    hasHiddenTopics && 'You may not describe some topics of this group, so they were not examined.',
    isPartial &&
      'Some brokers are reached over TCP or do not respond, so their partitions were not examined.',
    notes === null &&
      'Kafka’s protocol tells nothing of evictions, fetches, rejected requests and throttling, so these were not examined.',
    group?.isCut && 'The group is very large, so only a part of it was examined.',
  ].filter((sentence) => typeof sentence === 'string')
}

export function diagnose(inputs: DiagnosisInputs): Diagnosis {
  const { group, coordinator, partitions, unexamined, events, nowMs } = inputs
  const findings = [...findingsOf(inputs, conditions), ...loopOrSymptoms(inputs)].sort(
    (a, b) => levels.indexOf(a.level) - levels.indexOf(b.level),
  )
  const [worst] = findings
  let state: State =
    worst === undefined || worst.level === 'note'
      ? stateOf(inputs)
      : { verdict: worst.level, summary: worst.title }
  const why = state.verdict === 'caughtUp' ? noRecords(inputs) : undefined
  if (why !== undefined) {
    findings.unshift(why)
    state = { verdict: 'noRecords', summary: why.title }
  }
  const isPartial = partitions.some(({ leader }) => unexamined?.includes(leader))
  return {
    type: group?.kind ?? null,
    epoch: group?.epoch ?? null,
    coordinator: coordinator === null || coordinator.leader < 0 ? null : coordinator.leader,
    partitions: partitions.length,
    ...state,
    findings,
    omissions: omissionsOf(inputs, isPartial),
    isPartial,
    evictions: events.flatMap((event) => {
      const reason = evictionReason(event)
      return reason === undefined ? [] : { timeMs: nowMs - event.agoMs, reason }
    }),
  }
}
