/** The registry's state, built from the records of `_schemas`. Nothing else changes it. */
import { compatibilityLevels } from '../../runtime/schema-formats/model/schema.ts'
import type { SchemaRecord } from '../log/batch.ts'
import {
  booleanField,
  integerField,
  type JsonFields,
  objectField,
  textField,
} from '../model/fields.ts'
import {
  contextOf,
  DEFAULT_CONTEXT,
  inContext,
  isWithin,
  qualifiedSubject,
} from '../model/subjects.ts'
import { asUuid, guidOf, schemaContentOf, schemaIdentity } from './content.ts'
import { createFormer, type OnReuse } from './former.ts'
import { HIGHEST_ID, keys, schemaRecordOf } from './records.ts'
import { modes, registryConfigOf, type ScopeSettings } from './settings.ts'
import { createVersions, type StoredVersion, type VersionIndex } from './versions.ts'

type Stored = ScopeSettings & {
  versions: VersionIndex
  /** All but the default one. */
  contexts: Set<string>
  /** By context, the highest id that a new reader of the topic finds. */
  storedIds: Map<string, number>
  /** The spellings that other writers have used for a key, by our spelling of it. */
  spellings: Map<string, Set<string>>
}

export type RegistryState = Stored & {
  /** By context. It never falls, so that an id is not given twice. */
  readonly highestIds: Map<string, number>
  readonly former: ReturnType<typeof createFormer>
}

const nothingStored = (): Stored => ({
  versions: createVersions(),
  configs: new Map(),
  modes: new Map(),
  contexts: new Set(),
  storedIds: new Map(),
  spellings: new Map(),
})

export const createRegistryState = (onReuse?: OnReuse): RegistryState => ({
  ...nothingStored(),
  highestIds: new Map(),
  former: createFormer(onReuse),
})

/** Call it before the topic is read from its beginning. */
export const clearState = (state: RegistryState): void => void Object.assign(state, nothingStored())

/** Deletes a key in all its spellings. Otherwise compaction would bring its old value back. */
export const removalOf = ({ spellings }: RegistryState, key: string): SchemaRecord[] =>
  [...(spellings.get(key) ?? []), key].map((each) => ({ key: each, value: null }))

/** Compaction removes the ids of these versions, so an extra record keeps the highest id. */
export function tombstonesOf(
  state: RegistryState,
  going: readonly StoredVersion[],
): SchemaRecord[] {
  const contexts = new Set(going.map(({ subject }) => contextOf(subject)))
  return [
    ...Array.from(contexts, (each) =>
      schemaRecordOf(keys.highestId(each), { id: state.highestIds.get(each) }),
    ),
    ...going.flatMap(({ subject, version }) => removalOf(state, keys.schema(subject, version))),
  ]
}

/** Records that tell other registries the highest ids, if the topic has lost them. */
export const lostIdRecords = ({ highestIds, storedIds }: RegistryState): SchemaRecord[] =>
  [...highestIds]
    .filter(([context, id]) => id > (storedIds.get(context) ?? 0))
    .map(([context, id]) => schemaRecordOf(keys.highestId(context), { id }))

export function keepIds({ versions, former }: RegistryState): void {
  for (const version of versions.all()) former.keep(version, versions)
}

function needed<T>(value: T | undefined, name: string): T {
  if (value === undefined) throw new Error(`${name} is missing`)
  return value
}

function known(name: string, names: readonly string[]): string {
  if (!names.includes(name)) throw new Error(`${name} is none of ${names.join(', ')}`)
  return name
}

function noteId({ highestIds, storedIds }: RegistryState, context: string, id: number): void {
  for (const ids of [highestIds, storedIds]) if (id > (ids.get(context) ?? 0)) ids.set(context, id)
}

function putSchema(
  state: RegistryState,
  subject: string,
  version: number,
  stored: JsonFields,
): void {
  const id = needed(integerField(stored.id, 'id'), 'id')
  const context = contextOf(subject)
  // Records may carry this id even if the rest is damaged.
  noteId(state, context, id)
  const content = schemaContentOf(stored)
  needed(content.schema || undefined, 'schema')
  const replaced = state.versions.at(subject, version)
  const other = state.versions.withId(context, id).find((each) => each !== replaced)
  if (other !== undefined && other.schema !== content.schema) {
    throw new Error(`the id ${id} belongs to another schema, in ${other.subject}`)
  }
  // Confluent stores the hash if it has encrypted a part of the metadata.
  const md5 = Buffer.from(textField(stored.md5, 'md5') ?? '', 'base64')
  const entry = {
    ...content,
    subject,
    version,
    id,
    stored,
    guid: md5.length === 16 ? asUuid(md5) : guidOf(content),
    identity: schemaIdentity(content),
    deleted: booleanField(stored.deleted, 'deleted') ?? false,
  }
  state.versions.put(entry)
  state.former.forget(entry)
  if (context !== DEFAULT_CONTEXT) state.contexts.add(context)
}

type Parsed = { subject: string; key: JsonFields; value: JsonFields | undefined }

/** Each returns our spelling of the key, if the registry may have to delete that key. */
const appliers: Record<string, (state: RegistryState, record: Parsed) => string | undefined> = {
  SCHEMA(state, { subject, key, value }) {
    const version = needed(integerField(key.version, 'version'), 'version')
    if (value === undefined) state.versions.remove(subject, version)
    else putSchema(state, subject, version, value)
    return keys.schema(subject, version)
  },
  CONFIG({ configs }, { subject, value }) {
    if (value === undefined) configs.delete(subject)
    else {
      const config = registryConfigOf(value)
      if (config.compatibilityLevel !== undefined)
        known(config.compatibilityLevel, compatibilityLevels)
      configs.set(subject, { config, stored: value })
    }
    return keys.config(subject)
  },
  MODE(state, { subject, value }) {
    if (value === undefined) state.modes.delete(subject)
    else state.modes.set(subject, known(needed(textField(value.mode, 'mode'), 'mode'), modes))
    return keys.mode(subject)
  },
  CONTEXT({ contexts }, { key, value }) {
    const context = needed(textField(key.context, 'context'), 'context')
    if (value === undefined) contexts.delete(context)
    else if (context !== DEFAULT_CONTEXT) contexts.add(context)
    return keys.context(context)
  },
  DELETE_SUBJECT({ versions }, { subject, value }) {
    const highest = integerField(value?.version, 'version') ?? 0
    for (const each of versions.of(subject)) each.deleted = each.version <= highest
    return undefined
  },
  CLEAR_SUBJECT({ versions }, { subject, value }) {
    for (const each of value ? versions.all() : []) {
      if (each.deleted && isWithin(each.subject, subject))
        versions.remove(each.subject, each.version)
    }
    return undefined
  },
  NOOP(state, { subject, value }) {
    const context = contextOf(subject)
    if (subject !== inContext(context, HIGHEST_ID)) return undefined
    noteId(state, context, integerField(value?.id, 'id') ?? 0)
    return undefined
  },
}

/** Skips unknown record types. @throws Error if the record is damaged */
export function applySchemaRecord(state: RegistryState, record: SchemaRecord): void {
  const key = objectField(JSON.parse(record.key), 'the key') ?? {}
  const type = needed(textField(key.keytype, 'keytype'), 'keytype')
  if (!Object.hasOwn(appliers, type)) return
  const value = record.value ? objectField(JSON.parse(record.value), 'the value') : undefined
  const subject = qualifiedSubject(textField(key.subject, 'subject') ?? '')
  const own = appliers[type]?.(state, { subject, key, value })
  if (own === undefined || own === record.key) return
  const spellings = state.spellings.get(own) ?? new Set()
  if (value === undefined) spellings.delete(record.key)
  else spellings.add(record.key)
  if (spellings.size === 0) state.spellings.delete(own)
  else state.spellings.set(own, spellings)
}
