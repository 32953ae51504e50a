import { types } from 'node:util'
import { prefixed } from '../../../util/user-error.ts'
import { InvalidValue } from '../../schema-formats/model/schema.ts'
import { nextTurn } from '../../system/clock.ts'
import { type Content, WrittenJson } from '../content.ts'
import type { EncodingOptions } from '../input/record-options.ts'
import { type ImportedRecord, originOf, withOrigin } from '../json.ts'
import {
  looksEncoded,
  parts,
  type RecordPart,
  type RecordParts,
  schemaHeaderNames,
} from '../wire-format.ts'
import type { Decode } from './decoder.ts'
import { registryEncoder, type SchemaEncoder } from './encoder.ts'
import type { RegistryClient } from './registry.ts'

const RECORDS_PER_TURN = 1_000

/** Gives `decoded` to the records that name a schema. */
export async function addDecoded(
  decode: Decode,
  topic: string,
  records: readonly RecordParts[],
): Promise<void> {
  for (const [index, record] of records.entries()) {
    if (index % RECORDS_PER_TURN === RECORDS_PER_TURN - 1) await nextTurn()
    if (!looksEncoded(record)) continue
    const decoding = decode(topic, record)
    const decoded = decoding instanceof Promise ? await decoding : decoding
    if (decoded.key === undefined && decoded.value === undefined) continue
    // It is not enumerable, so that the record can be compared and written again as before.
    Object.defineProperty(record, 'decoded', { value: decoded })
  }
}

type Encoders = Record<RecordPart, SchemaEncoder | undefined>

/** @throws UserError that names the subject */
export async function encodersOf(
  registry: RegistryClient,
  options: EncodingOptions,
): Promise<Encoders> {
  const { subject, schemaVersion, message, keySubject, keySchemaVersion, keyMessage } = options
  const of = (subject?: string, version?: number | 'latest', message?: string) =>
    subject === undefined
      ? undefined
      : registryEncoder(registry, { subject, version, message }).catch((why: unknown) => {
          throw prefixed(`subject ${subject}`, why)
        })
  return {
    key: await of(keySubject, keySchemaVersion, keyMessage),
    value: await of(subject, schemaVersion, message),
  }
}

/** If both fail, the first error is thrown. */
export function eitherWay(first: () => Buffer, second: () => Buffer): Buffer {
  try {
    return first()
  } catch (why) {
    if (!(why instanceof InvalidValue)) throw why
    try {
      return second()
    } catch {
      throw why
    }
  }
}

/** Tombstones and bytes stay. A text may be a string of the schema, or the JSON of a value. */
function encodedContent(by: SchemaEncoder, content: Content | undefined, message?: string) {
  const stays = content === undefined || content === null || types.isUint8Array(content)
  if (stays) return content
  if (content instanceof WrittenJson) return by.encodeText(content.text, message)
  if (typeof content !== 'string') return by.encode(content, message)
  const [asString, asJson] = [
    () => by.encode(content, message),
    () => by.encodeText(content, message),
  ]
  return /^\s*[{[]/.test(content) ? eitherWay(asJson, asString) : eitherWay(asString, asJson)
}

/** @throws UserError that names the subject, too */
export function encodedPart<T>(
  part: RecordPart,
  encoders: Encoders,
  encode: (by: SchemaEncoder) => T,
) {
  const by = encoders[part]
  try {
    return by && encode(by)
  } catch (why) {
    const { subject, version } = by?.version ?? {}
    throw prefixed(`the ${part} does not match version ${version} of ${subject}`, why)
  }
}

/** @throws UserError that names the field */
export function encodedRecord(encoders: Encoders, record: ImportedRecord): ImportedRecord {
  const { decoded } = record
  function encoded(part: RecordPart) {
    const read = decoded?.[part]
    const message = read?.error === undefined ? read?.schema.message : undefined
    const bytes = encodedPart(part, encoders, (by) => encodedContent(by, record[part], message))
    return bytes ?? record[part]
  }
  // A part that was encoded here has an id of this registry.
  const kept = (part: RecordPart) =>
    encoders[part] && !types.isUint8Array(record[part]) ? undefined : decoded?.[part]
  const own = { ...record, key: encoded('key'), value: encoded('value') }
  for (const part of parts) {
    const name = schemaHeaderNames[part]
    // Readers would prefer the old id in this header to the new one.
    if (own[part] === record[part] || own.headers?.[name] === undefined) continue
    own.headers = Object.fromEntries(Object.entries(own.headers).filter(([each]) => each !== name))
  }
  return withOrigin(own, {
    ...originOf(record),
    decoded: decoded && { key: kept('key'), value: kept('value') },
  })
}

/** All records are encoded before any is written. @throws UserError that names record and field */
export async function encodedRecords(
  registry: RegistryClient,
  records: readonly ImportedRecord[],
  options: EncodingOptions,
): Promise<ImportedRecord[]> {
  const encoders = await encodersOf(registry, options)
  const encoded: ImportedRecord[] = []
  for (const [index, record] of records.entries()) {
    if (index % RECORDS_PER_TURN === RECORDS_PER_TURN - 1) await nextTurn()
    try {
      encoded.push(encodedRecord(encoders, record))
    } catch (why) {
      throw prefixed(`records[${index}]`, why)
    }
  }
  return encoded
}
