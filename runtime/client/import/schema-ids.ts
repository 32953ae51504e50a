/** The schema ids in the bytes of a record belong to the registry from which it was read. */
import { isDeepStrictEqual } from 'node:util'
import { UserError } from '../../../util/user-error.ts'
import { contentBytes, headersByName, headersOf, WrittenJson } from '../content.ts'
import { type ImportedRecord, originOf, withOrigin } from '../json.ts'
import type { Decode } from '../registry/decoder.ts'
import {
  type Decoded,
  parts,
  type RecordPart,
  type RecordParts,
  type SchemaId,
  schemaHeaderNames,
  schemaIdIn,
  schemaName,
  withId,
} from '../wire-format.ts'

/** The id in the target's registry, by the id that a schema had where the records were read. */
export type FormerIds = ReadonlyMap<number, number>

export const partsOf = (record: ImportedRecord): RecordParts => ({
  key: contentBytes(record.key),
  value: contentBytes(record.value),
  headers: headersByName(headersOf(record)),
})

/** Changes the id where the record has it: in a header, or before the payload. `record` is changed, its bytes are not. */
export function replaceId(record: RecordParts, part: RecordPart, to: SchemaId): void {
  const name = schemaHeaderNames[part]
  const all = [record.headers[name] ?? []].flat()
  const header = all.at(-1)
  const inHeader =
    header &&
    schemaIdIn(
      { key: null, value: Buffer.of(), headers: { [schemaHeaderNames.value]: header } },
      'value',
    )
  const { payload = Buffer.of() } = inHeader || schemaIdIn(record, part) || {}
  const bytes =
    'id' in to
      ? withId(to.id, payload)
      : Buffer.concat([Buffer.from(`01${to.guid.replaceAll('-', '')}`, 'hex'), payload])
  if (inHeader) record.headers[name] = all.length > 1 ? all.with(-1, bytes) : bytes
  else record[part] = bytes
}

const plain = (json: unknown): unknown =>
  JSON.parse(json instanceof WrittenJson ? json.text : JSON.stringify(json))

/** A payload of JSON is the same by any JSON Schema. */
function isSame(read: Decoded, here: Decoded | undefined): boolean {
  if (read.error !== undefined) return true
  if (here === undefined || here.error !== undefined || here.schema.type !== read.schema.type)
    return false
  return read.schema.type === 'JSON' || isDeepStrictEqual(plain(read.json), plain(here.json))
}

/**
 * Translates the ids that `formerIds` has, and checks that the others mean the same in this registry.
 *
 * @param toEncode - the caller's way to encode by a subject, such as `add --subject`
 * @throws UserError if consumers would read something else than the record's decoded content
 */
export async function withOwnIds(
  record: ImportedRecord,
  {
    topic,
    decode,
    formerIds,
    toEncode,
  }: { topic: string; decode: Decode; formerIds?: FormerIds | undefined; toEncode: string },
): Promise<ImportedRecord> {
  const own = partsOf(record)
  const unknown = parts.filter((part) => {
    const name = record.decoded?.[part] && schemaIdIn(own, part)?.schema
    const id = name && 'id' in name ? formerIds?.get(name.id) : undefined
    if (id !== undefined) replaceId(own, part, { id })
    return name !== undefined && id === undefined
  })
  const here = unknown.length > 0 ? await decode(topic, own, unknown) : undefined
  for (const part of unknown) {
    const read = record.decoded?.[part]
    if (read === undefined || isSame(read, here?.[part])) continue
    throw new UserError(
      `the ${part} names schema ${schemaName(read.schema)}, but this registry ${here?.[part]?.error === undefined ? 'reads other content by that id' : `cannot read it (${here[part].error})`}; samsa copy brings the schemas along, or ${toEncode}`,
    )
  }
  return withOrigin({ ...record, ...own }, { ...originOf(record), decoded: undefined })
}
