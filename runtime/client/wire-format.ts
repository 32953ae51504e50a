/**
 * Confluent's wire format: byte 0 and a schema id before the payload, or a header with the id or
 * with byte 1 and a GUID. This file is small, so that readers load the decoders only on demand.
 */
import type { SchemaType } from '../schema-formats/model/schema.ts'
import type { ReceivedHeaders } from './content.ts'

export const parts = ['key', 'value'] as const
export type RecordPart = (typeof parts)[number]
export type RecordParts = { key: Buffer | null; value: Buffer | null; headers: ReceivedHeaders }
export type SchemaId = { id: number } | { guid: string }

/** A key or value that names a schema: its content as JSON, or why it stays bytes. */
export type Decoded =
  | { schema: SchemaId & { type: SchemaType; message?: string }; json: unknown; error?: undefined }
  | { schema: SchemaId; json?: undefined; error: string }

/** A part is undefined if its bytes name no schema. */
export type DecodedParts = Record<RecordPart, Decoded | undefined>

const ID_END = 5
const GUID_END = 17
const LONG_BYTES = 8
export const schemaHeaderNames = { key: '__key_schema_id', value: '__value_schema_id' } as const

/** Ids count from 1. Small numbers of eight bytes, which are common keys, begin like the id 0. */
function idIn(bytes: Buffer): { schema: SchemaId; payload: Buffer } | undefined {
  const id = bytes[0] === 0 && bytes.length >= ID_END ? bytes.readInt32BE(1) : 0
  return id > 0 ? { schema: { id }, payload: bytes.subarray(ID_END) } : undefined
}

function guidIn(bytes: Buffer): ReturnType<typeof idIn> {
  if (bytes[0] !== 1 || bytes.length < GUID_END) return undefined
  const guid = bytes
    .toString('hex', 1, GUID_END)
    .replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
  return { schema: { guid }, payload: bytes.subarray(GUID_END) }
}

/** @returns undefined unless the key or value looks like the wire format */
export function schemaIdIn(record: RecordParts, part: RecordPart): ReturnType<typeof idIn> {
  const bytes = record[part]
  if (bytes === null) return undefined
  const all = record.headers[schemaHeaderNames[part]]
  const header = Array.isArray(all) ? all.at(-1) : all
  const named = header && (guidIn(header) ?? idIn(header))
  // The indexes of a Protobuf message follow the id, also in a header.
  return named ? { ...named, payload: Buffer.concat([named.payload, bytes]) } : idIn(bytes)
}

/** A Long from 2^24 on begins like a schema id, and its last bytes may even fit that schema. */
export const mayBeLong = (record: RecordParts, part: RecordPart): boolean =>
  record[part]?.length === LONG_BYTES && record.headers[schemaHeaderNames[part]] === undefined

export const looksEncoded = (record: RecordParts): boolean =>
  schemaIdIn(record, 'value') !== undefined || schemaIdIn(record, 'key') !== undefined

export const schemaName = (name: SchemaId): string => ('guid' in name ? name.guid : String(name.id))

export function withId(id: number, payload: Buffer): Buffer {
  const bytes = Buffer.allocUnsafe(ID_END + payload.length)
  bytes[0] = 0
  bytes.writeInt32BE(id, 1)
  bytes.set(payload, ID_END)
  return bytes
}

/** The JSON of a key or value that was decoded, or else its bytes. */
export function decodedContent(
  record: RecordParts & { decoded?: DecodedParts },
  part: RecordPart,
): Buffer | null {
  const decoded = record.decoded?.[part]
  if (decoded === undefined || decoded.error !== undefined) return record[part]
  // JSON is given as it was written, with its long numbers.
  const written = decoded.schema.type === 'JSON' ? schemaIdIn(record, part)?.payload : undefined
  return written ?? Buffer.from(JSON.stringify(decoded.json))
}
