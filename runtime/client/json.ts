/** Records as JSON. Bytes that are not text go into separate base64 fields, so nothing is lost. */
import { compacted, hasRewrittenNumber } from '../../util/json-tokens.ts'
import { isUtf8 } from '../../util/platform/values.ts'
import { UserError } from '../../util/user-error.ts'
import {
  type HeadersToSend,
  headerNamesIn,
  orderUnlessKept,
  type ReceivedHeaders,
} from './content.ts'
import type { ProducerRecord } from './produce.ts'
import type { ReceivedRecord } from './records.ts'
import type { Uncommitted } from './visible-records.ts'
import {
  type Decoded,
  type DecodedParts,
  parts,
  type RecordPart,
  schemaIdIn,
} from './wire-format.ts'

type Encoding = 'utf8' | 'base64'
type HeaderValue = ReceivedHeaders[string]
type JsonHeader = string | null | (string | null)[]

const isText = (bytes: Buffer | null): boolean => bytes === null || isUtf8(bytes)

const written = (value: HeaderValue, encoding: Encoding): JsonHeader =>
  Array.isArray(value)
    ? value.map((each) => each?.toString(encoding) ?? null)
    : (value?.toString(encoding) ?? null)

function headerParts({ headers, headerOrder }: ReceivedRecord): JsonRecord {
  const all = Object.entries(headers)
  if (all.length === 0) return { headers: {} }
  const write = (entries: typeof all, encoding: Encoding) =>
    Object.fromEntries(entries.map(([name, value]) => [name, written(value, encoding)]))
  const texts = all.filter(([, value]) => [value].flat().every(isText))
  const others = all.filter(([, value]) => ![value].flat().every(isText))
  const json: JsonRecord = { headers: write(texts, 'utf8') }
  if (others.length === 0) return headerOrder ? { ...json, headerOrder } : json
  json.headersBase64 = write(others, 'base64')
  const joined = { ...json.headers, ...json.headersBase64 }
  const order = orderUnlessKept(headerOrder ?? headerNamesIn(headers), joined)
  return order ? { ...json, headerOrder: order } : json
}

/** These stand beside the bytes of a key or value that names a schema. */
type DecodedFields = { [Name in `${RecordPart}Schema`]?: Decoded['schema'] } & {
  [Name in `${RecordPart}Json`]?: unknown
} & { [Name in `${RecordPart}Error`]?: string }

export type JsonRecord = DecodedFields & {
  partition?: number
  offset?: number
  timestamp?: number
  transaction?: Uncommitted
  key?: string | null
  keyBase64?: string
  value?: string | null
  valueBase64?: string
  headers?: Record<string, JsonHeader>
  headersBase64?: Record<string, JsonHeader>
  headerOrder?: string[]
}

export const asJson = (record: ReceivedRecord): JsonRecord => addFields({}, record)

function addFields(json: JsonRecord & Partial<SourceTopic>, record: ReceivedRecord) {
  const { key, value } = record
  json.partition = record.partition
  json.offset = record.offset
  json.timestamp = record.timestamp
  if (record.transaction) json.transaction = record.transaction
  if (isText(key)) json.key = key?.toString() ?? null
  else json.keyBase64 = key?.toString('base64') ?? ''
  if (isText(value)) json.value = value?.toString() ?? null
  else json.valueBase64 = value?.toString('base64') ?? ''
  for (const part of record.decoded ? parts : []) {
    const decoded = record.decoded?.[part]
    if (decoded === undefined) continue
    json[`${part}Schema`] = decoded.schema
    if (decoded.error === undefined) json[`${part}Json`] = decoded.json
    else json[`${part}Error`] = decoded.error
  }
  return Object.assign(json, headerParts(record))
}

/** The topic from which a record was read. With its count of partitions, an import can keep the record's partition. */
export type SourceTopic = { topic: string; partitionCount: number }

/** The line that `samsa consume --json` prints. */
export function jsonLine(record: ReceivedRecord, { topic, partitionCount }: SourceTopic): string {
  const json = addFields({ topic }, record)
  json.partitionCount = partitionCount
  let exact = ''
  for (const part of record.decoded ? parts : []) {
    // The decoded content of a JSON Schema has its long numbers as strings, and its decimals rounded.
    const read = record.decoded?.[part]
    const isJson = read?.error === undefined && read?.schema.type === 'JSON'
    const payload = isJson ? schemaIdIn(record, part)?.payload.toString() : undefined
    if (payload === undefined || !hasRewrittenNumber(payload) || !isStrictJson(payload)) continue
    delete json[`${part}Json`]
    exact += `,"${part}Json":${compacted(payload)}`
  }
  return exact === '' ? JSON.stringify(json) : `${JSON.stringify(json).slice(0, -1)}${exact}}`
}

function isStrictJson(text: string): boolean {
  try {
    return JSON.parse(text) !== undefined
  } catch {
    return false
  }
}

/** These fields are not enumerable, so that a record with them is still a plain `ProducerRecord`. */
type Origin = {
  readonly partitionCount?: number | undefined
  readonly transaction?: Uncommitted | undefined
  readonly decoded?: DecodedParts | undefined
  /** Its line in a file or in the input. */
  readonly line?: number | undefined
}

/** A record to write. If it was read from a topic, it has an offset, and may say more about its origin. */
export type ImportedRecord = ProducerRecord & Origin & { offset?: number | undefined }

export const originOf = ({ partitionCount, transaction, decoded, line }: Origin): Origin => ({
  partitionCount,
  transaction,
  decoded,
  line,
})

export function withOrigin(record: ImportedRecord, origin: Origin): ImportedRecord {
  for (const [name, value] of Object.entries(origin))
    if (value !== undefined) Object.defineProperty(record, name, { value, configurable: true })
  return record
}

/** People also write values that are no text, such as objects. */
type GivenRecord = ImportedRecord &
  DecodedFields &
  Pick<JsonRecord, `${RecordPart}Base64` | 'headersBase64'>

function decodedIn(given: GivenRecord, part: RecordPart): Decoded | undefined {
  const [schema, json] = [given[`${part}Schema`], given[`${part}Json`]]
  if (typeof schema !== 'object' || schema === null) return undefined
  return 'type' in schema && json !== undefined
    ? { schema, json }
    : { schema, error: given[`${part}Error`] ?? '' }
}

const bytesOf = (base64: string | null): Buffer | null =>
  base64 === null ? null : Buffer.from(String(base64), 'base64')

const bytesIn = (header: JsonHeader): HeadersToSend[string] =>
  Array.isArray(header) ? header.map(bytesOf) : bytesOf(header)

/** The subjects by which a record will be encoded. */
export type Subjects = { subject?: string | undefined; keySubject?: string | undefined }

/** The inverse of `asJson`. A part with a subject uses its decoded content instead of its bytes. */
export function fromJson(parsed: unknown, { subject, keySubject }: Subjects = {}): ImportedRecord {
  if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed)) {
    throw new UserError(`${JSON.stringify(parsed)} is no record such as {"key":"a","value":"1"}`)
  }
  const given: GivenRecord = parsed
  const { key, keyBase64, value, valueBase64, headers, headersBase64, timestamp, partition } = given
  const record: ImportedRecord = {
    key: keyBase64 === undefined ? key : bytesOf(keyBase64),
    value: valueBase64 === undefined ? value : bytesOf(valueBase64),
    headers: headers ?? undefined,
    partition,
  }
  if (keySubject !== undefined) record.key = given.keyJson ?? record.key
  if (subject !== undefined) record.value = given.valueJson ?? record.value
  if (timestamp !== undefined) record.timestamp = timestamp
  if (given.headerOrder !== undefined) record.headerOrder = given.headerOrder
  if (headersBase64) {
    const binary = Object.entries(headersBase64).map(([name, each]) => [name, bytesIn(each)])
    record.headers = { ...headers, ...Object.fromEntries(binary) }
  }
  const { offset, partitionCount, transaction, keySchema, valueSchema } = given
  if (typeof offset === 'number' && partition !== undefined && timestamp !== undefined)
    record.offset = offset
  const decoded = (keySchema ?? valueSchema) && {
    key: decodedIn(given, 'key'),
    value: decodedIn(given, 'value'),
  }
  return (partitionCount ?? transaction ?? decoded)
    ? withOrigin(record, { partitionCount, transaction, decoded })
    : record
}
