/** Finds the schemas that records use, and brings them to another registry or into a directory. */
import { UserError } from '../../../util/user-error.ts'
import { InvalidValue, type ParsedSchema } from '../../schema-formats/model/schema.ts'
import { parsed, qualified } from '../registry/parsed.ts'
import {
  type RegistryClient,
  type SchemaText,
  type SubjectVersion,
  unlessMissing,
} from '../registry/registry.ts'
import {
  mayBeLong,
  parts,
  type RecordPart,
  type RecordParts,
  type SchemaId,
  schemaIdIn,
  schemaName,
} from '../wire-format.ts'

export type Placed = { id: number; version: number; guid?: unknown }

/** The place to which schemas are brought. */
export type SchemaTarget = {
  find(subject: string, schema: SchemaText): Promise<Placed | undefined>
  add(subject: string, schema: SchemaText, original: SubjectVersion): Promise<Placed>
}

/**
 * Brings a version after its references, and after the earlier versions that the target lacks. So the latest version
 * of a subject is its newest, in whatever order the records use them.
 */
function createBringer(source: RegistryClient, target: SchemaTarget) {
  const brought = new Map<string, Placed>()
  async function bring(subject: string, version: number, as = subject): Promise<Placed> {
    const key = JSON.stringify([subject, version, as])
    const known = brought.get(key)
    if (known !== undefined) return known
    const original = await source.version(subject, version, true)
    const references = []
    for (const each of original.references) {
      const placed = await bring(qualified(each.subject, subject), each.version)
      references.push({ ...each, version: placed.version })
    }
    const schema = { schema: original.schema, schemaType: original.schemaType, references }
    let placed = await target.find(as, schema)
    if (placed === undefined) {
      const earlier = (await unlessMissing(source.versions(subject)))?.findLast(
        (each) => each < version,
      )
      if (earlier !== undefined) await bring(subject, earlier, as)
      placed = await target.add(as, schema, original)
    }
    brought.set(key, placed)
    return placed
  }
  return bring
}

type Known = { subject: string; version: number; schema: ParsedSchema; placed?: Placed }

/** Binary data can begin like any id, and only those that exist are worth keeping. */
const MISSING_MAX = 10_000

function fits(schema: ParsedSchema, payload: Buffer): boolean {
  try {
    return schema.decode(payload) !== undefined
  } catch (why) {
    if (why instanceof InvalidValue) return false
    throw why
  }
}

/** Called for a part that has a schema, with its ids in the source and in the target. */
type OnUse = (record: RecordParts, part: RecordPart, from: SchemaId, to: Placed) => void

export type UsedSchemas = ReturnType<typeof createUsedSchemas>

export function createUsedSchemas(source: RegistryClient, target: SchemaTarget) {
  const bring = createBringer(source, target)
  const known = new Map<string, Known>()
  const missing = new Set<string>()

  async function load(name: SchemaId, usual: string): Promise<Known | undefined> {
    const [ofGuid] =
      ('guid' in name && (await unlessMissing(source.contextsOfGuid(name.guid)))) || []
    const id = 'id' in name ? name.id : (ofGuid?.id ?? undefined)
    if (id === undefined) return undefined
    const hint = ofGuid && ofGuid.context !== '.' ? `:${ofGuid.context}:` : usual
    const places = (await unlessMissing(source.versionsOfId(id, hint, true))) ?? []
    const place = places.find(({ subject }) => subject === usual) ?? places[0]
    if (place === undefined) return undefined
    const found = await source.version(place.subject, place.version, true)
    return { ...place, schema: await parsed(source, found, place.subject) }
  }

  /**
   * Numbers and other binary data can begin like a schema id, and a changed id would damage them. So bytes count as
   * encoded only if the subject is that of their topic, or if they fit the schema. A Long needs both.
   */
  function isEncoded(
    record: RecordParts,
    part: RecordPart,
    payload: Buffer,
    { subject, schema }: Known,
    usual: string,
  ) {
    if (!mayBeLong(record, part)) return subject === usual || fits(schema, payload)
    const isOfOtherPart = subject !== usual && /-(key|value)$/.test(subject)
    const isDeadLetterKey =
      part === 'key' && subject.endsWith('-key') && schemaIdIn(record, 'value') !== undefined
    return (!isOfOtherPart || isDeadLetterKey) && fits(schema, payload)
  }

  /** Brings the schemas of these records. The subjects of the topic get the name `into`. */
  return async (
    topic: string,
    into: string,
    records: readonly RecordParts[],
    onUse: OnUse,
  ): Promise<void> => {
    for (const record of records) {
      for (const part of parts) {
        const frame = schemaIdIn(record, part)
        if (frame === undefined) continue
        const usual = `${topic}-${part}`
        const key = `${schemaName(frame.schema)} ${usual}`
        if (missing.has(key)) continue
        const found = known.get(key) ?? (await load(frame.schema, usual))
        if (found === undefined) {
          if (missing.size >= MISSING_MAX)
            throw new UserError(
              `the records of ${topic} begin like ${MISSING_MAX} ids that the registry lacks, so they seem to have no schema; add --raw`,
            )
          missing.add(key)
          continue
        }
        known.set(key, found)
        if (!isEncoded(record, part, frame.payload, found, usual)) continue
        const { subject, version } = found
        found.placed ??= await bring(
          subject,
          version,
          subject === usual ? `${into}-${part}` : subject,
        )
        onUse(record, part, frame.schema, found.placed)
      }
    }
  }
}
