/** Members and partitions as the client describes them. The console's page uses these types, too. */
import { internalContentOf } from '../../actors/metadata/topic-names.ts'

export type AssignedPartitions = { topic: string; partitions: number[] }

export type MemberDescription = {
  memberId: string
  /** The `group.instance.id` of a static member. */
  instanceId: string | null
  clientId: string
  /** The member's address, as the coordinator sees it. */
  host: string
  /** The member epoch; null in a classic group. */
  epoch: number | null
  /** The names of topics, and a regular expression between slashes. */
  subscribed: string[]
  assigned: AssignedPartitions[]
  /** The target assignment; null if the group's protocol has none. */
  target: AssignedPartitions[] | null
}

export type PartitionDescription = {
  partition: number
  /** The id of the leading broker; null if there is none. */
  leader: number | null
  replicas: number[]
  isr: number[]
  /** The offset of the first record, and the one after the last; null without a leader. */
  begin: number | null
  end: number | null
}

export const whyCompactedStays = (topic: string): string =>
  internalContentOf(topic)
    ? `${topic} is an internal topic, so it cannot be emptied`
    : `${topic} is compacted, so Kafka does not empty it. Set its cleanup.policy to compact,delete first, and back afterwards; retention.ms applies meanwhile`
