/** The committed records of `__cluster_metadata`, as plain JSON. */

export type LogRecord = {
  offset: number
  /** The first offset of its batch, which was committed as a whole. */
  batch: number
  epoch: number
  /** By the clock of the leader that appended it. */
  timeMs: number
  /** Kafka's name, such as `PartitionChangeRecord` or `LeaderChangeMessage`. */
  type: string
  /** The name that belongs to the `topicId` among its fields, if it is known. */
  topic?: string
  fields: Record<string, unknown>
}

export type LogQuery = {
  /** Only lower offsets. Absent: from the end. */
  before?: number | undefined
  /** Absent: all types except NoOpRecord. */
  type?: string | undefined
  /** Is part of the type, the topic or the fields, in any case. */
  text?: string | undefined
  limit: number
}

export type LogPage = {
  /** The newest first. */
  records: LogRecord[]
  /** The search has come down to this offset. It is the `before` of the next page. */
  searchedTo: number
  /** Lower offsets are only in a snapshot. */
  startOffset: number
  highWatermark: number
}

export const NO_OP = 'NoOpRecord'
export const LOG_RECORDS_MAX = 200

export const hasType = (record: LogRecord, { type }: LogQuery): boolean =>
  type === undefined ? record.type !== NO_OP : record.type === type

/** Call it only for a record whose secrets are hidden, or a search could reveal them. */
export const hasText = ({ type, topic, fields }: LogRecord, { text }: LogQuery): boolean =>
  !text ||
  `${type} ${topic ?? ''} ${JSON.stringify(fields)}`.toLowerCase().includes(text.toLowerCase())
