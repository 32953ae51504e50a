import { OFFSETS_TOPIC } from '../../../actors/metadata/topic-names.ts'
import { count, duration } from '../../../util/format.ts'
import type { DiagnosisFinding } from '../../observe/model/diagnosis.ts'
import { topicPartitionKey } from '../../observe/model/groups.ts'
import {
  commandOf,
  type DiagnosisInputs,
  type DiagnosisRule,
  eachOf,
  ledOf,
  partitionNames,
  REJECTION_BESIDE_MEMBERS_MS,
  someOf,
} from './facts.ts'

const conditionOf = ({ conditions }: DiagnosisInputs, broker: number) =>
  conditions.get(broker) ?? 'unreachable'

const conditionsOf = (inputs: DiagnosisInputs, brokers: readonly number[]): string =>
  someOf(brokers.map((id) => `broker ${id} is ${conditionOf(inputs, id)}`))

const revive = (inputs: DiagnosisInputs, broker: number): string =>
  `${conditionOf(inputs, broker) === 'frozen' ? 'Thaw' : 'Start'} broker ${broker}. Otherwise an in-sync replica takes over once the controller has fenced it, if there is one.`

const belowMinimum = (inputs: DiagnosisInputs, topic: string, minIsr: number): string =>
  inputs.maySee('Topic:DescribeConfigs', topic)
    ? `and min.insync.replicas is ${minIsr}`
    : 'which is less than min.insync.replicas'

const START_REPLICA = 'Start a broker that has an in-sync replica.'
const RESTORE_ISR =
  'Start the missing replicas or repair their link, or lower min.insync.replicas of the topic.'

export const coordinatorTrouble: DiagnosisRule = (inputs) => {
  const { coordinator, isServing, shortage } = inputs
  if (coordinator === null) return []
  const { leader, replicas } = coordinator
  const name = `${OFFSETS_TOPIC}-${coordinator.partition}`
  const seesReplicas = inputs.maySee('Topic:Describe', OFFSETS_TOPIC)
  const found = (
    title: string,
    evidence: string,
    advice: string,
    level: DiagnosisFinding['level'] = 'stops',
  ): DiagnosisFinding => ({ cause: 'coordinator', level, title, evidence: [evidence], advice })
  if (leader < 0) {
    const evidence = `The group is stored in ${name}, which has no leader${seesReplicas ? `: ${conditionsOf(inputs, replicas)}` : ''}.`
    return found(
      'The group has no coordinator, so no member can join or commit.',
      evidence,
      START_REPLICA,
    )
  }
  const condition = conditionOf(inputs, leader)
  const leads = `Broker ${leader} leads ${name}, where the group is stored.`
  if (condition !== 'running') {
    return found(
      `The coordinator, broker ${leader}, is ${condition}.`,
      leads,
      revive(inputs, leader),
    )
  }
  if (!isServing) {
    const advice =
      'Wait. Clients repeat their requests until the coordinator has read that partition.'
    return found(
      `The coordinator, broker ${leader}, has not loaded the group yet.`,
      leads,
      advice,
      'delays',
    )
  }
  if (shortage === null) return []
  const evidence = seesReplicas
    ? `${name} has the ISR [${shortage.isr}], ${belowMinimum(inputs, OFFSETS_TOPIC, shortage.minIsr)}.`
    : `${name} has fewer in-sync replicas than min.insync.replicas.`
  return found('The coordinator cannot store commits or new members.', evidence, RESTORE_ISR)
}

export const groupTooLarge: DiagnosisRule = (inputs) => {
  const { oversized, group } = inputs
  if (oversized === undefined) return []
  const { sizeBytes, limit, limitBytes, remedy, agoMs } = oversized
  const isStopped = !group?.members.length || /Rebalance|Assigning/.test(group.state)
  if (!isStopped && agoMs >= REJECTION_BESIDE_MEMBERS_MS) return []
  const seesLimit = inputs.maySee('Topic:DescribeConfigs', OFFSETS_TOPIC)
  return {
    cause: 'groupTooLarge',
    level: isStopped ? 'stops' : 'warns',
    title: `The coordinator cannot store the group, because its records exceed ${limit} of ${OFFSETS_TOPIC}.`,
    evidence: [
      `A batch of ${count(sizeBytes)} bytes was rejected ${duration(agoMs)} ago.${seesLimit ? ` The limit is ${count(limitBytes)} bytes.` : ''}`,
      'Members get UNKNOWN_SERVER_ERROR for a request that needs such a batch.',
    ],
    advice:
      'Raise the limit, and start consumers again that have given up. Or split the group: its records grow with its members, topics and partitions.',
    ...(seesLimit && {
      command: commandOf(inputs, ['configs', 'topic'], [OFFSETS_TOPIC, ...remedy]),
    }),
  }
}

export const leaderTrouble: DiagnosisRule = (inputs) => {
  const lost = inputs.partitions.filter(({ leader }) => conditionOf(inputs, leader) !== 'running')
  return [...Map.groupBy(lost, ({ leader }) => leader)].map(
    ([leader, partitions]): DiagnosisFinding => {
      const names = partitionNames(partitions)
      const shared = { cause: 'leader', level: 'stops', topic: partitions[0]?.topic } as const
      if (leader >= 0) {
        return {
          ...shared,
          title: `The leader of ${names}, broker ${leader}, is ${conditionOf(inputs, leader)}.`,
          evidence: eachOf(
            partitions,
            (one) => `${topicPartitionKey(one)} has the replicas [${one.replicas}].`,
          ),
          advice: revive(inputs, leader),
        }
      }
      return {
        ...shared,
        title: `No broker leads ${names}.`,
        evidence: eachOf(
          partitions,
          (one) =>
            `${topicPartitionKey(one)} has the replicas [${one.replicas}]: ${conditionsOf(inputs, one.replicas)}.`,
        ),
        advice: START_REPLICA,
      }
    },
  )
}

export const belowMinIsr: DiagnosisRule = (inputs) => {
  const short = ledOf(inputs).filter(({ at }) => at.isr.length < at.minIsr)
  if (short.length === 0) return []
  return {
    cause: 'minIsr',
    level: 'stops',
    title: `The high watermark of ${partitionNames(short)} does not advance, because too few replicas are in sync.`,
    evidence: eachOf(
      short,
      ({ at }) =>
        `${topicPartitionKey(at)} has the ISR [${at.isr}], ${belowMinimum(inputs, at.topic, at.minIsr)}. Consumers can read up to offset ${count(at.highWatermark)}, and the log ends at ${count(at.logEnd)}.`,
    ),
    advice: RESTORE_ISR,
    topic: short[0]?.topic,
  }
}
