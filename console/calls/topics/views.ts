import { isUtf8 } from 'node:buffer'
import {
  type DecoderName,
  decodeToText,
  hasControlCharacter,
} from '../../../runtime/client/filter/decoders.ts'
import { JSON_CHARACTERS, textsOfPart } from '../../../runtime/client/filter/record-test.ts'
import { jsonLine } from '../../../runtime/client/json.ts'
import { received } from '../../../runtime/client/records.ts'
import type { RecordPart } from '../../../runtime/client/wire-format.ts'
import {
  compression,
  isControl,
  partitionLeaderEpoch,
  producerEpoch,
  producerId,
  timestampType,
} from '../../../transport/records/batch.ts'
import { valuesAtEach } from '../../../util/json-paths.ts'
import { compacted } from '../../../util/json-tokens.ts'
import type {
  BySchema,
  FieldColumn,
  FieldValues,
  ListedRecord,
  Preview,
  WholeRecord,
} from '../../model/records.ts'
import type { MatchedRecord } from './scan.ts'

const PREVIEW_BYTES = 240
const PREVIEW_HEX_BYTES = 48
const FIELD_VALUES = 10

const inHex = (bytes: Buffer) => ({
  text: bytes.toString('hex', 0, PREVIEW_HEX_BYTES),
  isBinary: true,
  isCut: bytes.length > PREVIEW_HEX_BYTES,
})

const asText = (bytes: Buffer) => ({
  // Streaming leaves out a character that the cut has split.
  text: new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes.subarray(0, PREVIEW_BYTES), {
    stream: true,
  }),
  isBinary: false,
  isCut: bytes.length > PREVIEW_BYTES,
})

const beginningOf = (text: string) => asText(Buffer.from(text.slice(0, PREVIEW_BYTES + 1)))

function undecoded(bytes: Buffer) {
  const head = asText(bytes)
  return isUtf8(bytes) && !hasControlCharacter(head.text) ? head : inHex(bytes)
}

function contentOf(stored: Buffer, decoder: DecoderName, encoded: BySchema['key']) {
  if (encoded?.mark) return { ...beginningOf(encoded.json), mark: encoded.mark }
  if (decoder === 'hex') return inHex(stored)
  if (decoder === 'base64') return beginningOf(stored.toString('base64', 0, PREVIEW_BYTES))
  const { serializer, text, problem } = decodeToText(stored, decoder) ?? {}
  if (text === undefined) {
    return { ...undecoded(stored), problem: decoder === 'schema' ? encoded?.problem : problem }
  }
  // Indentation would fill the preview.
  const isCompacted = decoder === 'json' && text.length <= JSON_CHARACTERS
  const guess = decoder === 'auto' ? serializer : undefined
  return { ...beginningOf(isCompacted ? compacted(text) : text), guess }
}

function previewOf(
  match: MatchedRecord,
  part: RecordPart,
  internal: string | null | undefined,
): Preview {
  const stored = match[part]
  if (stored === null) return null
  const content = internal
    ? beginningOf(internal)
    : contentOf(stored, match.decoders[part], match.bySchema[part])
  return { ...content, bytes: stored.length }
}

function shortened(value: string | null): string | null {
  if (value === null) return null
  const { text, isCut } = beginningOf(value)
  return isCut ? `${text}…` : text
}

const firstOf = (values: (string | null)[]): FieldValues =>
  values
    .slice(0, FIELD_VALUES)
    .map(shortened)
    .concat(values.length > FIELD_VALUES ? '…' : [])

/** Parses a key or value once, however many columns there are. */
function fieldsOf(match: MatchedRecord, columns: readonly FieldColumn[]): FieldValues[] {
  const paths = columns.map(({ path }) => path)
  function valuesIn(part: RecordPart) {
    const json = columns.some((column) => column.part === part) && textsOfPart(part, match)[0]
    return json && json.length > JSON_CHARACTERS ? null : valuesAtEach(json || '', paths)
  }
  const found = { key: valuesIn('key'), value: valuesIn('value') }
  return columns.map(({ part }, at) => found[part] && firstOf(found[part][at] ?? []))
}

/** @example 'OffsetCommit billing orders 3'. The keys of internal topics have no 64-bit numbers. */
const wordsOf = (decodedKey: string): string => Object.values(JSON.parse(decodedKey)).join(' ')

const metadataOf = ({ partition, offset, timestamp, outcome, batch }: MatchedRecord) => ({
  partition,
  offset,
  timestamp,
  outcome,
  isMarker: isControl(batch, 0),
  producerId: producerId(batch, 0),
})

export const listedRecord = (
  match: MatchedRecord,
  columns: readonly FieldColumn[] = [],
): ListedRecord => ({
  ...metadataOf(match),
  key: previewOf(match, 'key', match.decoded && wordsOf(match.decoded.key)),
  value: previewOf(match, 'value', match.decoded?.value),
  fields: fieldsOf(match, columns),
})

const base64 = (bytes: Buffer | null) => bytes?.toString('base64') ?? null

export const wholeRecord = (topic: string, match: MatchedRecord): WholeRecord => ({
  ...metadataOf(match),
  key: base64(match.key),
  value: base64(match.value),
  headers: match.headers.map(({ key, value }) => ({ name: key, value: base64(value) })),
  decoded: match.decoded,
  bySchema: { key: match.bySchema.key, value: match.bySchema.value },
  timestampType: timestampType(match.batch, 0),
  compression: compression(match.batch, 0),
  producerEpoch: producerEpoch(match.batch, 0),
  leaderEpoch: partitionLeaderEpoch(match.batch, 0),
  line: exported(topic, match),
})

/** The line that `samsa consume --json` prints. */
export function exported(topic: string, match: MatchedRecord): string {
  const { partition, partitionCount, outcome, bySchema } = match
  const isCommitted = outcome === null || outcome === 'committed'
  const entry = isCommitted
    ? match
    : { ...match, transaction: outcome === 'aborted' ? outcome : ('open' as const) }
  const record = received(partition, entry)
  return jsonLine(
    bySchema.decoded ? Object.assign(record, { decoded: bySchema.decoded }) : record,
    { topic, partitionCount },
  )
}
