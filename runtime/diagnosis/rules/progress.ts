/** Findings about partitions whose records could be read, but whose offsets do not move. */

import { bytes, count, counted, duration } from '../../../util/format.ts'
import type { DiagnosisFinding } from '../../observe/model/diagnosis.ts'
import { isSameClient, type MemberFacts, topicPartitionKey } from '../../observe/model/groups.ts'
import { evictionsWithoutProgress, restartsOf } from './evictions.ts'
import {
  commitsRarely,
  type DiagnosisInputs,
  type DiagnosisRule,
  eachOf,
  hasUnread,
  isFetched,
  type LedPartition,
  ledOf,
  memberName,
  ownersOf,
  partitionNames,
  REPEATS_MIN,
  STILL_MS,
  someOf,
  WORK_MS_MAX,
} from './facts.ts'
import { isSilent } from './membership.ts'
import { waitsAtEnd } from './topics.ts'
import { isReadCommitted } from './transactions.ts'

const hasWaited = (one: LedPartition): boolean => hasUnread(one) && one.at.stillMs >= STILL_MS

const isOutside = ({ at }: LedPartition, offset: number | null | undefined): boolean =>
  typeof offset === 'number' && (offset < at.logStart || offset > at.logEnd)

/** A consumer that has already reset its position only lacks a commit. */
const isOutOfRange = (one: LedPartition): boolean =>
  isOutside(one, one.committed) && isOutside(one, one.fetch?.offset ?? one.committed)

export const offsetsOutOfRange: DiagnosisRule = (inputs) => {
  const outside = ledOf(inputs).filter(isOutOfRange)
  // The leaders of a share group move its offsets into the range themselves.
  if (outside.length === 0 || inputs.group?.kind === 'share') return []
  const isStuck = (one: LedPartition) => hasWaited(one) || (one.committed ?? 0) > one.at.logEnd
  return {
    cause: 'outOfRange',
    level: outside.some(isStuck) ? 'stops' : 'note',
    title: `The committed offset of ${partitionNames(outside)} is out of range.`,
    evidence: eachOf(
      outside,
      ({ at, committed }) =>
        `The group has committed ${count(committed ?? 0)}, but ${topicPartitionKey(at)} starts at ${count(at.logStart)} and ends at ${count(at.logEnd)}.`,
    ),
    advice:
      'Stop the consumers, and reset the offsets. Otherwise auto.offset.reset decides: latest skips all present records, and none makes the consumer fail.',
    topic: outside[0]?.topic,
  }
}

/** Another finding explains why this member does nothing. */
const isExcused = (inputs: DiagnosisInputs, member: MemberFacts): boolean =>
  member.owes !== null ||
  (member.session === null && inputs.notes !== null) ||
  isSilent(member) ||
  [...inputs.denials, ...inputs.throttles, ...inputs.faults].some((met) =>
    isSameClient(met, member),
  )

/** Three groups whose consumers have the same client id also get the same records three times. */
const REPEATS_IN_ALL_MIN = 5
/** Longer than the pauses of KafkaJS between two attempts. */
const REPEAT_KEPT_MS = 45_000

/** A consumer that crashes has other connections after each start, and no partitions in between. */
function isRepeated(
  inputs: DiagnosisInputs,
  { fetch, at }: LedPartition,
  restarts: number,
): boolean {
  const delivery = fetch?.delivery
  if (!fetch || !delivery || delivery.from < at.next || delivery.agoMs > REPEAT_KEPT_MS)
    return false
  // Java's consumer has asked for the next records before it crashes.
  if (restarts > 1 && delivery.from === at.next) return fetch.timesInAll >= REPEATS_MIN
  if (fetch.offset !== delivery.from) return false
  if (fetch.loopedAgoMs !== null && fetch.loopedAgoMs <= REPEAT_KEPT_MS) return true
  if (delivery.oversizedBytes !== null) return fetch.timesInAll >= REPEATS_MIN
  return fetch.timesInAll >= REPEATS_IN_ALL_MIN && !inputs.notes?.sharesClientId
}

export const repeatedRecords: DiagnosisRule = (inputs) => {
  const restarts = restartsOf(inputs)?.all.length ?? 0
  // The successor of an evicted member gets the same records, although no handler has thrown.
  const timesMin = REPEATS_MIN + evictionsWithoutProgress(inputs)
  const repeated = ledOf(inputs).filter(
    (one) =>
      hasUnread(one) &&
      (one.fetch?.timesInAll ?? 0) >= timesMin &&
      isRepeated(inputs, one, restarts),
  )
  const [first] = repeated
  if (first === undefined) return []
  const { from = 0, oversizedBytes = null } = first.fetch?.delivery ?? {}
  const place = `${topicPartitionKey(first)} from offset ${count(from)}`
  const shared = {
    level: 'stops',
    topic: first.topic,
    evidence: eachOf(
      repeated,
      (one) =>
        `It has got ${topicPartitionKey(one)} from offset ${count(one.fetch?.delivery?.from ?? 0)} ${counted(one.fetch?.timesInAll ?? 0, 'time')}.`,
    ),
  } as const
  // Most clients accept a large batch, and only one that cannot drops its connection at once.
  if (oversizedBytes !== null && first.fetch?.delivery?.times === 1 && restarts === 0) {
    return {
      ...shared,
      cause: 'tooLarge',
      title: `A consumer fetches ${place} again and again, where a batch of ${bytes(oversizedBytes)} exceeds its limit.`,
      advice:
        'Raise receive.message.max.bytes, fetch.max.bytes and max.partition.fetch.bytes of the consumer above that size. librdkafka starts only if the first exceeds the second by 512 bytes or more.',
    }
  }
  return {
    ...shared,
    cause: 'sameOffset',
    title: `A consumer reads ${place} again and again.`,
    advice:
      'The log of the consumer tells why. If its handler throws on the record at that offset, or on one soon after it, handle the error, or stop the consumer and move the offset behind that record. With eachBatchAutoResolve off, KafkaJS also repeats records until you call resolveOffset().',
  }
}

/** How many records the owner has fetched and not committed. Undefined if that is not known. */
export function inHandOf(
  { notes }: DiagnosisInputs,
  { at, fetch }: LedPartition,
): number | undefined {
  if (at.share !== null) return at.share.locks.reduce((sum, { records }) => sum + records, 0)
  const to = Math.max(fetch?.delivery?.to ?? 0, fetch?.offset ?? 0)
  if (to > at.next) return to - at.next
  return notes?.isComplete || fetch?.delivery ? 0 : undefined
}

const WORK_MS_MIN = 30_000
const WORK_MS_PER_RECORD = 500
/** Twice the interval in which Kafka Connect commits by default. */
const RARE_COMMITS_MS = 120_000
/** One long pause must not hide all later stalls. */
const LEARNED_MS_MAX = 30 * 60_000

/** How long the offset may be stuck: longer with more records, and for a group that was slow before. */
export function patienceFor(inputs: DiagnosisInputs, { at }: LedPartition, records = 0): number {
  const leastMs = commitsRarely(inputs) ? RARE_COMMITS_MS : WORK_MS_MIN
  const guessedMs = Math.min(records * WORK_MS_PER_RECORD, WORK_MS_MAX)
  return Math.max(leastMs, guessedMs, Math.min(2 * at.lastWaitMs, LEARNED_MS_MAX))
}

type Stall = 'busy' | 'notFetching' | 'stuck' | 'notCommitting' | 'notAdvancing'

/** The indexes of the members whose offsets move, and of those that may hold records. */
type Occupied = { moving: ReadonlySet<number>; holding: ReadonlySet<number> }

/** Longer than the interval of automatic commits. */
const RECOMMIT_MS = 8_000

/** A handler that pauses its partition leaves the rest of its batch. */
const hasBegun = ({ committed, fetch }: LedPartition): boolean =>
  (committed ?? 0) > (fetch?.delivery?.from ?? Number.POSITIVE_INFINITY)

function isLeftOut(
  inputs: DiagnosisInputs,
  one: LedPartition,
  { moving, holding }: Occupied,
): boolean {
  const { fetch, owners, at } = one
  if (isFetched(one) || (inputs.notes?.forMs ?? 0) < STILL_MS) return false
  if (commitsRarely(inputs) && at.stillMs < RARE_COMMITS_MS) return false
  const inHand = inHandOf(inputs, one)
  const isMoving = owners.some((index) => moving.has(index))
  const fetchesOthers = fetch !== null && fetch.offset !== null && fetch.agoMs < STILL_MS
  if (fetchesOthers && (inHand === 0 || (hasBegun(one) && !isMoving))) return true
  return inHand === 0 && !isMoving && !owners.some((index) => holding.has(index))
}

/** @returns undefined while a healthy consumer could look the same */
function stallOf(
  inputs: DiagnosisInputs,
  one: LedPartition,
  occupied: Occupied,
): Stall | undefined {
  const { at, owners, committedAgoMs } = one
  if (isLeftOut(inputs, one, occupied)) return 'notFetching'
  // A share group has no commits, and its locks have findings of their own.
  if (inputs.group?.kind === 'share' && inputs.notes !== null) return undefined
  const inHand = inHandOf(inputs, one)
  if (owners.some((index) => occupied.moving.has(index))) {
    // A batch may wait long before it is handled, but a consumer finishes one that it has begun.
    const isAbandoned = hasBegun(one) && Boolean(inHand) && !isFetched(one)
    const limitMs = Math.max(patienceFor(inputs, one, inHand), isAbandoned ? 0 : WORK_MS_MAX)
    return at.stillMs >= limitMs ? 'busy' : undefined
  }
  // Java's consumer commits in poll(), so it has finished its batch and got no further.
  if (committedAgoMs !== null && at.stillMs - committedAgoMs >= RECOMMIT_MS) return 'stuck'
  const isOwn = !inputs.notes?.sharesClientId
  if (isFetched(one) && isOwn) {
    if (at.stillMs < patienceFor(inputs, one)) return undefined
    return inHand ? 'notCommitting' : 'notAdvancing'
  }
  if (at.stillMs < patienceFor(inputs, one, inHand ?? at.highWatermark - at.next)) return undefined
  if (inHand === 0 && owners.some((index) => occupied.holding.has(index))) return undefined
  return inHand && !isFetched(one) ? 'stuck' : 'notAdvancing'
}

const committedOf = ({ committed }: LedPartition): string =>
  committed === null ? 'no offset is committed' : `the committed offset is ${count(committed)}`

const positionOf = ({ fetch }: LedPartition): string =>
  typeof fetch?.offset === 'number' ? ` The member fetches from offset ${count(fetch.offset)}.` : ''

const waitOf = (one: LedPartition): string =>
  `Records have waited in ${topicPartitionKey(one)} for ${duration(one.at.stillMs)} or longer, and ${committedOf(one)}.`

/** These figures let the reader work out whether the handler could still be busy. */
function batchOf(one: LedPartition, inputs: DiagnosisInputs): string {
  const [inHand, { lastWaitMs }] = [inHandOf(inputs, one), one.at]
  return [
    waitOf(one),
    inHand && `The member has fetched ${counted(inHand, 'record')} from there on.`,
    lastWaitMs && `The longest wait that ended with a commit took ${duration(lastWaitMs)}.`,
  ]
    .filter(Boolean)
    .join(' ')
}

const IF_SLOW =
  'A broker cannot tell a slow handler from one that hangs, but the log of the consumer can: a slow one still begins new records, and commits when its batch is done. In that case, wait or commit more often, as with autoCommitInterval in KafkaJS.'

type Words = {
  does: string
  evidence(one: LedPartition, inputs: DiagnosisInputs): string
  advice: string
}

const stalls: Record<Stall, Words> = {
  busy: {
    does: 'makes progress in other partitions, but not in',
    evidence: waitOf,
    advice:
      'Check whether the partition is paused, or its handler hangs or fails. Otherwise a slow handler takes the partitions in turn: handle more of them at once, or add members.',
  },
  notFetching: {
    does: 'sends heartbeats, but does not fetch',
    evidence: (one) =>
      `Records have waited in ${topicPartitionKey(one)} for ${duration(one.at.stillMs)} or longer, and broker ${one.leader} has responded to no fetch for it in the last ${duration(STILL_MS)}.`,
    advice:
      'Resume the partition if the consumer has paused it. Otherwise check that it polls, that it can reach that broker, and that auto.offset.reset is not none.',
  },
  stuck: {
    does: 'is slow or has stopped at a record of',
    evidence: batchOf,
    advice: `${IF_SLOW} Otherwise look for a handler that never returns, a paused partition, or a record that the consumer cannot deserialize. Java’s poll() throws on such a record until you seek behind it.`,
  },
  notCommitting: {
    does: 'fetches, but does not commit',
    evidence: (one) =>
      `${topicPartitionKey(one)} ends at ${count(one.at.highWatermark)}, and for ${duration(one.at.stillMs)} or longer, ${committedOf(one)}.${positionOf(one)}`,
    advice:
      'Commit after handling, or turn automatic commits on. Also look for a handler that is slow or never returns, since librdkafka goes on fetching meanwhile.',
  },
  notAdvancing: {
    does: 'is slow or gets no further in',
    evidence: batchOf,
    advice: `${IF_SLOW} Otherwise look for a handler that never returns, a paused partition, or missing commits. If the consumer gets no records, read the warnings of the leader, which may be unable to read them.`,
  },
}

/** The client of Kafka 4.4 does this with Kafka's brokers, too. */
const AFTER_MARKER =
  'After a response with only a transaction marker, Java’s share consumer waits out its poll, so poll with a short timeout.'
const SHARED_ID =
  'Another group reads with the same client id, so the brokers cannot tell which of the two fetches.'
const OWN_ID =
  'To learn more, give each application its own client id: clientId in KafkaJS, and client.id elsewhere.'
/** Their users cannot commit, nor turn automatic commits on. */
const RARE_COMMITS =
  'Look for a processor or a task that hangs, or for state that is still being restored. Otherwise lower commit.interval.ms in Kafka Streams, or offset.flush.interval.ms in Kafka Connect.'

const ONE_SHORT =
  'If the consumer commits by hand, it must commit the offset of the handled record plus 1.'

const isOneShort = ({ at, committed, fetch }: LedPartition): boolean =>
  committed === at.highWatermark - 1 && fetch?.offset === at.highWatermark

function adviceFor(inputs: DiagnosisInputs, stall: Stall, partitions: LedPartition[]): string {
  const { advice } = stalls[stall]
  if (inputs.group?.kind === 'share') return `Check that the consumer polls. ${AFTER_MARKER}`
  if (stall === 'notCommitting' && commitsRarely(inputs)) return RARE_COMMITS
  return partitions.every(isOneShort) ? `${ONE_SHORT} ${advice}` : advice
}

export const stalledMembers: DiagnosisRule = (inputs) => {
  const { group, shortage } = inputs
  if (group === null || shortage !== null || /Rebalance/.test(group.state)) return []
  const led = ledOf(inputs)
  const pending = new Set(group.pending.map(topicPartitionKey))
  const stalled = led.filter(
    (one) =>
      hasWaited(one) &&
      (one.at.next < one.at.lastStable || isReadCommitted(one) === false) &&
      !one.at.share?.returned &&
      !(isOutOfRange(one) || waitsAtEnd(inputs, one) || pending.has(topicPartitionKey(one))) &&
      one.owners.length > 0 &&
      ownersOf(inputs, one).every((it) => it.topics.includes(one.topic) && !isExcused(inputs, it)),
  )
  const having = (test: (one: LedPartition) => boolean) =>
    new Set(led.filter(test).flatMap((one) => one.owners))
  const occupied = {
    moving: having(
      (one) => (one.at.movedAgoMs ?? Number.POSITIVE_INFINITY) < patienceFor(inputs, one),
    ),
    holding: having(
      (one) => hasUnread(one) && !waitsAtEnd(inputs, one) && inHandOf(inputs, one) !== 0,
    ),
  }
  return [...Map.groupBy(stalled, (one) => stallOf(inputs, one, occupied))].flatMap(
    ([cause, partitions]): DiagnosisFinding | [] => {
      if (cause === undefined) return []
      const { does, evidence } = stalls[cause]
      const members = [...new Set(partitions.flatMap((one) => ownersOf(inputs, one)))]
      const isHidden = cause === 'notAdvancing' && inputs.notes?.sharesClientId
      return {
        cause,
        level: cause === 'notFetching' ? 'stops' : 'warns',
        title: `${members.length === 1 ? 'A member' : `Each of ${members.length} members`} ${does} ${partitionNames(partitions)}.${isHidden ? ` ${SHARED_ID}` : ''}`,
        evidence: [
          ...eachOf(partitions, (one) => evidence(one, inputs)),
          `This concerns ${someOf(members.map(memberName))}.`,
        ],
        advice: `${adviceFor(inputs, cause, partitions)}${isHidden ? ` ${OWN_ID}` : ''}`,
        topic: partitions[0]?.topic,
      }
    },
  )
}
