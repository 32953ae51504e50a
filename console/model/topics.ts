import type { PartitionDescription } from '../../runtime/client/descriptions.ts'
import type { RecordCalls } from './records.ts'

export type TopicSummary = {
  topic: string
  isInternal: boolean
  partitions: number
  replicationFactor: number
  underReplicated: number
  offline: number
}

/** A figure is null if the user may not see it, or if a broker does not respond. */
export type TopicFigures = {
  topic: string
  /** The distance between first and last offsets, so it includes markers and compacted records. */
  records: number | null
  /** The size of one copy. */
  bytes: number | null
}

export type PartitionDetail = PartitionDescription & {
  elr: number[]
  lastKnownElr: number[]
  /** The last stable offset, at which `read_committed` consumers stop. */
  stable: number | null
  bytes: number | null
}

/** A replay knows no `topicId`. */
export type TopicDetail = { topicId?: string; isInternal: boolean; partitions: PartitionDetail[] }

export type TopicConfig = { name: string; value: string | null; source: string }

export type TopicReader = { topic: string; group: string; type: string; state: string; lag: number }

export type TopicReaders = {
  readers: TopicReader[]
  /** The number of groups that were queried. */
  groups: number
  /** False if there are too many groups, or if one could not be read. */
  isComplete: boolean
}

type NewTopicInput = {
  topic: string
  partitions?: number | undefined
  replicationFactor?: number | undefined
  configs: readonly { name: string; value: string }[]
}

type OfTopic = { topic: string }
type Nothing = Record<string, never>

export type TopicCalls = RecordCalls & {
  topicList: { input: Nothing; answer: TopicSummary[] }
  topicFigures: { input: Nothing; answer: TopicFigures[] }
  /** Without a topic, the response has the group with the largest lag of each topic. */
  topicReaders: { input: { topic?: string | undefined }; answer: TopicReaders }
  topicDetail: { input: OfTopic; answer: TopicDetail }
  topicConfigs: { input: OfTopic; answer: TopicConfig[] }
  /** Without a value, the default applies again. */
  setTopicConfig: { input: OfTopic & { name: string; value?: string | undefined }; answer: Nothing }
  createTopic: { input: NewTopicInput; answer: Nothing }
  addPartitions: { input: OfTopic & { total: number }; answer: Nothing }
  emptyTopic: { input: OfTopic; answer: Nothing }
  deleteTopic: { input: OfTopic & { evenIfInternal?: boolean | undefined }; answer: Nothing }
}

type Placement = Pick<PartitionDetail, 'leader' | 'replicas' | 'isr'>

export const topicSummaryOf = (
  topic: string,
  isInternal: boolean,
  partitions: readonly Placement[],
): TopicSummary => ({
  topic,
  isInternal,
  partitions: partitions.length,
  replicationFactor: partitions[0]?.replicas.length ?? 0,
  underReplicated: partitions.filter(({ isr, replicas }) => isr.length < replicas.length).length,
  offline: partitions.filter(({ leader }) => leader === null).length,
})

export const recordCountIn = ({
  begin,
  end,
}: Pick<PartitionDetail, 'begin' | 'end'>): number | null =>
  begin === null || end === null ? null : Math.max(0, end - begin)
