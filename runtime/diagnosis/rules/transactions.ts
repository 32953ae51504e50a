import { count, duration } from '../../../util/format.ts'
import type { DiagnosisFinding } from '../../observe/model/diagnosis.ts'
import { topicPartitionKey } from '../../observe/model/groups.ts'
import {
  commandOf,
  type DiagnosisInputs,
  type DiagnosisRule,
  eachOf,
  type LedPartition,
  ledOf,
  partitionNames,
  STILL_MS,
} from './facts.ts'

/** Healthy producers have a transaction open most of the time, but each one only briefly. */
const OPEN_MS = 5_000

type Transaction = DiagnosisInputs['transactions'][number]

const END_IT =
  'Commit or abort the transaction. If its producer is gone, wait for the timeout, or start a producer with the same transactional id, which aborts it at once.'

/** @returns undefined if the producer's last transaction has ended */
const openOf = (
  { transactions }: DiagnosisInputs,
  producerId: number | null,
): Transaction | undefined =>
  transactions.find((one) => one.producerId === producerId && /^(Ongoing|Prepare)/.test(one.state))

function described({ transactionalId, state, ageMs, timeoutMs }: Transaction): string {
  if (transactionalId === null) return 'You may not describe its transactional id.'
  const began = `The transaction of “${transactionalId}” began ${duration(ageMs)} ago.`
  if (state !== 'Ongoing')
    return `${began} It is decided (${state}), but not all of its markers are written.`
  const left = timeoutMs - ageMs
  return `${began} ${left > 0 ? `It times out in ${duration(left)}.` : 'It has timed out, and is aborted at the next check.'}`
}

/** @returns undefined until a fetch has shown the isolation level */
export const isReadCommitted = ({ at, fetch }: LedPartition): boolean | undefined =>
  at.share?.isReadCommitted ?? fetch?.isReadCommitted

const standsAtLastStable = (partition: LedPartition): boolean => {
  const { at, fetch } = partition
  const position = Math.max(at.next, fetch?.offset ?? 0)
  return (
    at.lastStable < at.highWatermark &&
    position >= at.lastStable &&
    position < at.highWatermark &&
    isReadCommitted(partition) !== false
  )
}

function heldBack(
  held: LedPartition[],
): Pick<DiagnosisFinding, 'cause' | 'level' | 'evidence' | 'topic'> {
  const isSure = held.some(isReadCommitted)
  return {
    cause: 'openTransaction',
    level: isSure ? 'stops' : 'warns',
    topic: held[0]?.topic,
    evidence: [
      ...eachOf(
        held,
        ({ at }) =>
          `The last stable offset of ${topicPartitionKey(at)} is ${count(at.lastStable)}, and its high watermark is ${count(at.highWatermark)}.`,
      ),
      isSure
        ? 'The group reads with read_committed, so it gets nothing from the last stable offset on, not even the records of other producers.'
        : 'Only consumers with read_committed wait, which is the default of KafkaJS and librdkafka. The isolation level of this group is not known.',
    ],
  }
}

export const openTransactions: DiagnosisRule = (inputs) => {
  const byProducer = Map.groupBy(ledOf(inputs).filter(standsAtLastStable), ({ at }) => at.heldBy)
  return [...byProducer].flatMap(([producerId, held]): DiagnosisFinding | [] => {
    // The next fetch will tell whether the group reads with read_committed.
    if (!held.some((one) => isReadCommitted(one) || one.at.stillMs >= STILL_MS)) return []
    const transaction = openOf(inputs, producerId)
    const { evidence, ...shared } = heldBack(held)
    const title = `An open transaction holds back ${partitionNames(held)}.`
    if (transaction !== undefined) {
      if (transaction.ageMs < OPEN_MS) return []
      return { ...shared, title, evidence: [described(transaction), ...evidence], advice: END_IT }
    }
    const { at } = held.find((one) => one.at.stillMs >= STILL_MS) ?? {}
    if (at === undefined) return []
    if (!inputs.areTransactionsComplete) {
      if (inputs.notes === null) return { ...shared, title, evidence, advice: END_IT }
      const advice =
        'Its coordinator may be down. Start all brokers, so that it can end the transaction.'
      return { ...shared, title, evidence, advice }
    }
    const place = ['--partition', `${at.partition}`, '--start-offset', `${at.lastStable}`]
    return {
      ...shared,
      title,
      evidence: ['No coordinator has this transaction open, so it will not time out.', ...evidence],
      advice: 'Abort the hanging transaction.',
      command: commandOf(inputs, ['transactions', 'abort', ...place], [at.topic]),
    }
  })
}

export const pendingOffsetsRule: DiagnosisRule = (inputs) =>
  [...Map.groupBy(inputs.group?.pending ?? [], ({ producerId }) => producerId)].flatMap(
    ([producerId, pending]): DiagnosisFinding | [] => {
      const transaction = openOf(inputs, producerId)
      if (transaction === undefined || transaction.ageMs < OPEN_MS) return []
      return {
        cause: 'pendingOffsets',
        level: 'stops',
        title: `The new offsets of ${partitionNames(pending)} wait in an open transaction.`,
        evidence: [
          described(transaction),
          'They count only when it commits. Until then, a member that takes over and asks for stable offsets gets UNSTABLE_OFFSET_COMMIT.',
        ],
        advice: END_IT,
      }
    },
  )
