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

/** A payload of JSON is the same by any JSON Schema. A part that could not be read must not become readable. */
function isSame(read: Decoded, here: Decoded | undefined): boolean {
  const isReadable = here !== undefined && here.error === undefined
  if (read.error !== undefined || !isReadable) return read.error !== undefined && !isReadable
  if (here.schema.type !== read.schema.type) return false
  return read.schema.type === 'JSON' || isDeepStrictEqual(plain(read.json), plain(here.json))
}

/** People who remove personal data edit the JSON, but the bytes would be stored. */
function checkUnedited(
  part: RecordPart,
  read: Decoded,
  own: RecordParts,
  here: Decoded | undefined,
): void {
  const payload = () => JSON.parse(String(schemaIdIn(own, part)?.payload))
  if (read.error !== undefined || here === undefined || here.error !== undefined) return
  if (isDeepStrictEqual(plain(read.json), plain(here.json))) return
  if (here.schema.type === 'JSON' && isDeepStrictEqual(plain(read.json), payload())) return
  throw new UserError(
    `${part}Json was edited, but the line still has the original bytes. Delete the line, or encode the file anew with samsa produce --from-json --${part === 'key' ? 'key-' : ''}subject`,
  )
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
  const named = parts.filter((part) => record.decoded?.[part] && schemaIdIn(own, part))
  const translated = named.filter((part) => {
    const name = schemaIdIn(own, part)?.schema
    const id = name && 'id' in name ? formerIds?.get(name.id) : undefined
    if (id !== undefined) replaceId(own, part, { id })
    return id !== undefined
  })
  const here = await decode(topic, own, named)
  for (const part of named) {
    const read = record.decoded?.[part]
    if (read !== undefined && translated.includes(part)) checkUnedited(part, read, own, here[part])
    if (read === undefined || translated.includes(part) || isSame(read, here[part])) continue
    throw new UserError(
      `the ${part} names schema ${schemaName(read.schema)}, but this registry ${here[part]?.error === undefined ? `does not read its ${part}Json by that id` : `cannot read it (${here[part].error})`}; ${toEncode}`,
    )
  }
  return withOrigin({ ...record, ...own }, { ...originOf(record), decoded: undefined })
}
