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

/** Records may use a soft-deleted version. It must stay deleted, or producers could take it as the latest one. */
type Original = Pick<SubjectVersion, 'id' | 'version'> & {
  isDeleted: boolean
  /** Absent if the source is no registry. */
  parse?(): Promise<ParsedSchema>
}

/** The place to which schemas are brought. */
export type SchemaTarget = {
  find(subject: string, schema: SchemaText, isDeleted: boolean): Promise<Placed | undefined>
  add(subject: string, schema: SchemaText, original: Original): Promise<Placed>
}

/**
 * Brings a version after its references, and after the earlier versions that the target lacks. So the latest version
 * of a subject is its newest, in whatever order the records use them.
 */
function createBringer(source: RegistryClient, target: SchemaTarget) {
  const brought = new Map<string, Placed>()
  /** @param as - its subject in the target; absent for a reference, which a registry accepts only if it is not deleted */
  async function bring(subject: string, version: number, as?: string): Promise<Placed> {
    const name = as ?? subject
    const live = (await unlessMissing(source.versions(subject))) ?? []
    const isDeleted = as !== undefined && !live.includes(version)
    const key = JSON.stringify([subject, version, name, isDeleted])
    const known = brought.get(key)
    if (known !== undefined) return known
    const original = await source.version(subject, version, true)
    const references = []
    for (const each of original.references) {
      const placed = await bring(qualified(each.subject, subject), each.version)
      references.push({ ...each, version: placed.version })
    }
    const schema = { schema: original.schema, schemaType: original.schemaType, references }
    let placed = await target.find(name, schema, isDeleted)
    if (placed === undefined) {
      const earlier = live.findLast((each) => each < version)
      if (earlier !== undefined) await bring(subject, earlier, as)
      const parse = () => parsed(source, original, subject)
      placed = await target.add(name, schema, { id: original.id, version, isDeleted, parse })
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

  async function lookUp(name: SchemaId, topic: string, usual: string): Promise<Known | undefined> {
    const key = `${schemaName(name)} ${usual}`
    const found = missing.has(key) ? undefined : await load(name, usual)
    if (found !== undefined) known.set(key, found)
    else if (missing.add(key).size > MISSING_MAX) {
      throw new UserError(
        `the records of ${topic} begin like ${MISSING_MAX} ids that the registry lacks, so they seem to have no schema; add --raw`,
      )
    }
    return found
  }

  /** By the usual subject: how many more of its keys or values were encoded than only looked so, or had eight bytes. */
  const majorities = new Map<string, number>()

  /**
   * Numbers and other binary data can begin like a schema id, and a changed id would damage them. So bytes count as
   * encoded only if the subject is that of their topic, or if they fit the schema. A Long often fits by chance, so for
   * eight bytes with another subject, most of the topic's records must fit, too.
   */
  async function encodedIn(topic: string, part: RecordPart, records: readonly RecordParts[]) {
    const usual = `${topic}-${part}`
    const encoded: { record: RecordParts; name: SchemaId; found: Known; isSure: boolean }[] = []
    const unknown: RecordParts[] = []
    let majority = majorities.get(usual) ?? 0
    for (const record of records) {
      const [frame, isShort] = [schemaIdIn(record, part), mayBeLong(record, part)]
      const found =
        frame &&
        (known.get(`${schemaName(frame.schema)} ${usual}`) ??
          (await lookUp(frame.schema, topic, usual)))
      const isOwn = found?.subject === usual
      if (frame && found && ((isOwn && !isShort) || fits(found.schema, frame.payload))) {
        majority++
        // The key of a dead letter comes with a value that has a schema.
        const isPlausible = isOwn || !isShort || part === 'value' || schemaIdIn(record, 'value')
        if (isPlausible)
          encoded.push({ record, name: frame.schema, found, isSure: isOwn || !isShort })
      } else if (isShort || frame) majority--
      if (frame && !found) unknown.push(record)
    }
    majorities.set(usual, majority)
    return { encoded: encoded.filter(({ isSure }) => isSure || majority > 0), unknown }
  }

  /**
   * Brings the schemas of these records. The subjects of the topic get the name `into`.
   *
   * @returns the records whose values begin with an id that the source lacks
   */
  async function bringUsed(
    topic: string,
    into: string,
    records: readonly RecordParts[],
    onUse: OnUse,
  ): Promise<RecordParts[]> {
    const byPart = {
      key: await encodedIn(topic, 'key', records),
      value: await encodedIn(topic, 'value', records),
    }
    for (const part of parts) {
      for (const { record, name, found } of byPart[part].encoded) {
        const { subject, version } = found
        found.placed ??= await bring(
          subject,
          version,
          subject === `${topic}-${part}` ? `${into}-${part}` : subject,
        )
        onUse(record, part, name, found.placed)
      }
    }
    return byPart.value.unknown
  }

  return { bring, bringUsed }
}
