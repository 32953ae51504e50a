/** The records that a test writes, and the options for writing and reading them. */
import * as v from 'valibot'
import {
  date,
  either,
  list,
  name,
  named,
  numeral,
  type OptionsOf,
  oneOf,
  oneOrList,
  options,
  ruled,
  type Shape,
  type ShapeFields,
  satisfying,
  text,
  tolerating,
  whole,
} from '../../../util/shape.ts'
import type { Content } from '../content.ts'
import { zonedTimeOf } from '../time.ts'

/** JSON would store these as `{}`, `null` or nothing. */
const isLostInJson = (value: unknown): boolean =>
  typeof value === 'object'
    ? value !== null &&
      /^(Map|Set|Promise|Blob|File|DataView|(Shared)?ArrayBuffer)$/.test(
        Reflect.get(value, Symbol.toStringTag),
      ) &&
      !('toJSON' in value)
    : typeof value !== 'string' && typeof value !== 'boolean' && !Number.isFinite(value)

export const content = (): Shape<Content> =>
  satisfying('a text, a Buffer or a value that JSON can hold', (value) => !isLostInJson(value))

export const offset = (): Shape<number> => numeral(whole(0, Number.MAX_SAFE_INTEGER))

/** The first offset that `deleteRecords` keeps. As in Kafka, -1 stands for the high watermark. */
export const firstKeptOffset = (): Shape<number> => numeral(whole(-1, Number.MAX_SAFE_INTEGER))

/** KafkaJS takes null for "any partition". */
const partition = (): Shape<number> => tolerating(whole(), v.null())

export const recordFields = () => ({
  /** Text and bytes are stored as they are, everything else as JSON. */
  key: v.optional(content()),
  /** Null writes a tombstone, which deletes the key from a compacted topic. */
  value: v.optional(content()),
  /** By name. A list stands for a header that occurs several times. */
  headers: v.optional(named(v.optional(content()), "an object such as { source: 'test' }")),
  /** The name of each header in order, such as `['b', 'a', 'b']`. Absent: the order of `headers`. */
  headerOrder: v.optional(list(text(), "a list of the headers' names")),
  /** Absent: the time of the cluster, which `clock.advance` moves. */
  timestamp: v.optional(
    tolerating(
      either(
        'a time with its zone such as 2024-01-02T03:04:05Z, a day such as 2024-01-02, or milliseconds since 1970',
        numeral(whole(-1, Number.MAX_SAFE_INTEGER)),
        date(),
      ),
      satisfying('a time', (value) => (zonedTimeOf(value) ?? -1) >= 0),
    ),
  ),
  /** Absent: the partition of the key. */
  partition: v.optional(partition()),
  /** Only in a record that was read: where it was. Its copy gets the next offset of its partition. */
  offset: v.optional(tolerating(offset(), v.null())),
  /** Only in a record that was read. An aborted one is left out, and an open one is rejected. */
  transaction: v.optional(oneOf('state of a transaction', ['aborted', 'open'])),
})
export type RecordToSend = OptionsOf<typeof recordFields>

export const recordShape = (fields: ShapeFields = recordFields()): Shape<RecordToSend> =>
  options(fields, {
    what: 'field of records',
    expected: "a record, such as { key: 'a', value: '1' }",
  })

const chosenOffset = (given: RecordToSend): string | undefined =>
  given.offset !== undefined && (given.partition === undefined || given.timestamp === undefined)
    ? 'offset: the broker chooses it; leave it out'
    : undefined

export const recordList = (each = recordShape()): Shape<readonly RecordToSend[]> =>
  list(ruled(each, chosenOffset), "a list; give records, such as [{ key: 'a', value: '1' }]")

const schemaVersion = () => either("a version or 'latest'", whole(1), v.literal('latest'))

export const encodingFields = () => ({
  /**
   * Encodes the values by this subject of the cluster's registry, in Confluent's wire format.
   * Buffers and tombstones stay as they are.
   */
  subject: v.optional(name('subject')),
  /** The version of `subject`. @default 'latest' */
  schemaVersion: v.optional(schemaVersion()),
  /** The name of a message, if `subject` is Protobuf. Absent: the first one. */
  message: v.optional(name('message')),
  /** Encodes the keys by this subject. */
  keySubject: v.optional(name('subject')),
  /** The version of `keySubject`. @default 'latest' */
  keySchemaVersion: v.optional(schemaVersion()),
  /** The name of a message, if `keySubject` is Protobuf. Absent: the first one. */
  keyMessage: v.optional(name('message')),
})
export type EncodingOptions = OptionsOf<typeof encodingFields>

export const hasSubject = ({ subject, keySubject }: EncodingOptions): boolean =>
  subject !== undefined || keySubject !== undefined

export function withoutSubject(given: EncodingOptions): string | undefined {
  const { subject, schemaVersion, message, keySubject, keySchemaVersion, keyMessage } = given
  if (subject === undefined && (schemaVersion ?? message) !== undefined) {
    return 'schemaVersion and message need a subject'
  }
  const isLost = keySubject === undefined && (keySchemaVersion ?? keyMessage) !== undefined
  return isLost ? 'keySchemaVersion and keyMessage need a keySubject' : undefined
}

export const produceFields = () => ({
  /** For all records that name no partition themselves. Absent: the partition of the key. */
  partition: v.optional(partition()),
  /** How many replicas must have the records: all in sync, only the leader, or nobody. @default 'all' */
  acks: v.optional(oneOf('value of acks', ['all', -1, 0, 1])),
  /** @default 'none' */
  compression: v.optional(oneOf('compression', ['none', 'gzip', 'snappy', 'lz4', 'zstd'])),
  ...encodingFields(),
})
export type ProduceOptions = OptionsOf<typeof produceFields>

/** The commands take the same words. */
const ends = {
  earliest: 'earliest',
  beginning: 'earliest',
  start: 'earliest',
  latest: 'latest',
  end: 'latest',
} as const
type End = keyof typeof ends

/** September 2001 in milliseconds. No partition of a test has so many records. */
const TIMES_FROM = 1e12

const from = (): Shape<End | number | Date> =>
  ruled(
    either(
      "'earliest', 'beginning', 'latest', an offset or a time",
      oneOf('place', Object.keys(ends) as End[]),
      numeral(whole(Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER)),
      date(),
    ),
    (place) =>
      typeof place !== 'object' && Number(place) >= TIMES_FROM
        ? `${place} looks like a time, but numbers are offsets; give new Date(${place}), or a date in ISO 8601 by HTTP`
        : undefined,
  )

export const recordsFields = () => ({
  /** One partition, or several. Absent: all. */
  partition: v.optional(oneOrList(whole())),
  /**
   * Where to begin in each partition: at the first record ('earliest' or 'beginning'), at the end, at an
   * offset, at a time, or so many records before the end (negative).
   * @default 'earliest'
   */
  from: v.optional(from()),
  /** `read_committed` hides records of transactions that are open or aborted. @default 'read_uncommitted' */
  isolation: v.optional(oneOf('isolation', ['read_uncommitted', 'read_committed'])),
})
export type RecordsOptions = OptionsOf<typeof recordsFields>

function placeOf(from: End | number | Date) {
  // With fake timers, a test's Date may be of another class than the one that the client asks for.
  if (typeof from === 'object') return new Date(+from)
  return typeof from === 'string' && from in ends ? ends[from] : Number(from)
}

export const readOptionsOf = ({ from = 'earliest', partition, isolation }: RecordsOptions) => ({
  from: placeOf(from),
  partition,
  isolation,
})
