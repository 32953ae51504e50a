/** The calls that search, read and write records. Their contents travel as text or as base64. */
import type { DecoderName, Decoders } from '../../runtime/client/filter/decoders.ts'
import type { RecordFilter } from '../../runtime/client/filter/filters.ts'
import type { SubjectRef } from './schemas.ts'

export const FILTERS_MAX = 20

/** A field of keys or values in JSON, by its path as in a filter. */
export type FieldColumn = { part: 'key' | 'value'; path: string }

export const COLUMNS_MAX = 8

export type RecordSearch = {
  topic: string
  order: 'newest' | 'oldest'
  /** A record must pass all of them. */
  filters: readonly RecordFilter[]
  showsMarkers: boolean
  hidesAborted: boolean
  /** Absent: automatic. */
  decoders?: Decoders | undefined
  columns?: readonly FieldColumn[] | undefined
}

/** The offsets of a partition that a search must still read. `to` is exclusive. */
export type Remainder = {
  partition: number
  from: number
  to: number
  /** The timestamp at which the search has stopped here. Absent: it has not begun. */
  timestamp?: number | undefined
  /** The number of offsets that one fetch is expected to cover. */
  step?: number | undefined
}

export type RecordPosition = { partition: number; offset: number }

/** The filters that select exactly this record. */
export const filtersFor = (position: RecordPosition): RecordFilter[] =>
  (['partition', 'offset'] as const).map((field) => ({
    field,
    operator: 'is',
    value: String(position[field]),
  }))

export type SearchInput = RecordSearch & {
  limit: number
  /** Continues a search. */
  rest?: readonly Remainder[] | undefined
  /** Leaves out the records before these offsets. */
  after?: readonly RecordPosition[] | undefined
}

/** `ended`: the transaction is over, but its marker is too far ahead to find the outcome. */
export type TxnOutcome = 'committed' | 'aborted' | 'open' | 'ended'

/** The schema that a key or value names. `place` is null if the user sees no subject that has it. */
export type SchemaTag = {
  format: string
  id: number | null
  place: SubjectRef | null
  /** The name of a Protobuf message other than the first. */
  message?: string
}

type Encoded =
  | { mark: SchemaTag; json: string; problem?: undefined }
  | { mark?: undefined; json?: undefined; problem: string }

/** Set for a key or value that names a schema, or whose decoder requires one. */
export type BySchema = { key?: Encoded | undefined; value?: Encoded | undefined }

/** The beginning of a key or value; binary data is in hex. Null stands for null. */
export type Preview = {
  text: string
  isBinary: boolean
  isCut: boolean
  bytes: number
  mark?: SchemaTag | undefined
  /** The number type that the automatic decoder has guessed. */
  guess?: DecoderName | undefined
  /** Why the bytes do not fit the chosen decoder. */
  problem?: string | undefined
} | null

type RecordMetadata = RecordPosition & {
  timestamp: number
  /** Null outside a transaction. */
  outcome: TxnOutcome | null
  isMarker: boolean
  /** -1 if the producer has none. */
  producerId: number
}

/** The first values at the path of a column. Null if the key or value is too large to search. */
export type FieldValues = (string | null)[] | null

export type ListedRecord = RecordMetadata & { key: Preview; value: Preview; fields: FieldValues[] }

export type SearchSlice<Item> = {
  found: Item[]
  /** Empty when the search is complete. */
  rest: Remainder[]
  /** The end of each partition, in the first slice. */
  ends: RecordPosition[]
  /** The numbers of offsets that were left to search before and after this slice. */
  offsetsBefore: number
  offsetsLeft: number
  bytes: number
  ms: number
  /** Tells which records could not be searched. */
  warnings: string[]
}

export type WholeRecord = RecordMetadata & {
  key: string | null
  value: string | null
  headers: { name: string; value: string | null }[]
  /** Key and value as JSON, for markers and for the records of internal topics. */
  decoded: { key: string; value: string | null } | null
  bySchema: BySchema
  timestampType: string
  compression: string
  producerEpoch: number
  leaderEpoch: number
  /** The record as an export has it. */
  line: string
}

/** A record as `samsa consume --json` prints it. `line` is its line number in a file. */
export type RecordText = { text: string; line?: number | undefined }

export type WriteInput = {
  topic: string
  records: readonly RecordText[]
  keepsPartitions: boolean
  keepsTimestamps: boolean
  onlyChecks: boolean
}

export type RecordCalls = {
  searchRecords: { input: SearchInput; answer: SearchSlice<ListedRecord> }
  /** Finds complete records, each as a line of JSON. */
  exportRecords: { input: SearchInput; answer: SearchSlice<string> }
  readRecord: {
    input: RecordPosition & Pick<RecordSearch, 'topic' | 'decoders'>
    answer: WholeRecord
  }
  writeRecords: { input: WriteInput; answer: { last: RecordPosition | null } }
}
