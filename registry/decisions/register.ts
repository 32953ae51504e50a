/** Decides the id and the version of a schema that is registered or imported (E2). */
import { INT32_MAX } from '../../util/shape.ts'
import type { ReservedIds } from '../log/reserved-ids.ts'
import { rejectCall } from '../model/errors.ts'
import { checkSubject, contextOf, DEFAULT_CONTEXT } from '../model/subjects.ts'
import { guidOf, type SchemaContent, schemaFieldsOf, schemaIdentity } from '../state/content.ts'
import { checkRules, mergedMetadata } from '../state/contract.ts'
import { contextRecord, keys, schemaRecordOf } from '../state/records.ts'
import { configIn, modeIn } from '../state/settings.ts'
import { type RegistryState, tombstonesOf } from '../state/state.ts'
import type { StoredVersion } from '../state/versions.ts'
import { checkNewSchema, whyIncompatible } from './compatibility.ts'
import { checkWritable, LATEST_VERSION, type RegistryDecision } from './decision.ts'
import {
  canonicalOf,
  checkSchemaSize,
  lookUpSchema,
  type Registry,
  type SubmittedSchema,
  VERSION_PROPERTY,
  withContract,
} from './lookup.ts'
import { invalidSchema } from './parser.ts'

export type SchemaRegistration = SubmittedSchema & {
  /** Only for an import. */
  id: number | undefined
  /** Only for an import: the GUID that the schema has in its old registry. */
  guid: string | undefined
  /** 0: any version that has the schema, or the next one. -1: the latest one if it has it, or the next. */
  version: number
  force: boolean
}

export type Registered = SchemaContent & {
  subject: string
  version: number
  id: number
  guid: string
}

type Registrar = Registry & { ids: ReservedIds }

const nextVersionOf = ({ versions }: RegistryState, subject: string): number =>
  (versions.of(subject, true).at(-1)?.version ?? 0) + 1

/** Equal schemas share an id, also across subjects. */
async function idFor(
  { state, ids }: Registrar,
  subject: string,
  content: SchemaContent,
): Promise<number> {
  const { versions, former, highestIds } = state
  const context = contextOf(subject)
  const equal =
    versions.withIdentity(context, schemaIdentity(content))[0] ??
    former.equalTo(versions, subject, content)
  return equal?.id ?? ids.next(highestIds.get(context) ?? 0)
}

function stored(
  state: RegistryState,
  schema: Omit<Registered, 'guid'>,
): RegistryDecision<Registered> {
  const { subject, version, id } = schema
  if (id > INT32_MAX || version > INT32_MAX) {
    rejectCall('NOT_PERMITTED', `Ids and versions end at ${INT32_MAX}. Use another context.`)
  }
  const value = { subject, version, id, ...schemaFieldsOf(schema), deleted: false }
  const record = schemaRecordOf(keys.schema(subject, version), value)
  checkSchemaSize(Buffer.byteLength(record.value ?? ''))
  const context = contextOf(subject)
  const isNewContext = context !== DEFAULT_CONTEXT && !state.contexts.has(context)
  // As in Confluent's registry, a schema that returns replaces its soft-deleted version.
  const replaced = state.versions
    .of(subject, true)
    .filter((each) => each.deleted && each.id === id && each.version < version)
    .filter((each) => state.versions.referringTo(each).length === 0)
  return {
    records: [
      ...(isNewContext ? [contextRecord(context)] : []),
      record,
      ...tombstonesOf(state, replaced),
    ],
    result: { ...schema, guid: guidOf(schema) },
  }
}

/** Takes the given id and version, and checks no compatibility. */
async function imported(registry: Registrar, request: SchemaRegistration, id: number) {
  const { state } = registry
  const { subject } = request
  const canonical = await canonicalOf(registry, { ...request, normalize: false, withDeleted: true })
  // Records name their schema by its GUID, which only the old registry's own text gives.
  const content = request.guid === guidOf(request.content) ? request.content : canonical.content
  const identities = [content, canonical.content, request.content].map(schemaIdentity)
  const sharing = state.versions.withId(contextOf(subject), id)
  const [owner] = sharing
  if (owner !== undefined && !identities.includes(owner.identity)) {
    rejectCall(
      'NOT_PERMITTED',
      `The id ${id} belongs to another schema, in subject '${owner.subject}'.`,
    )
  }
  const known = sharing.findLast((each) => each.subject === subject && !each.deleted)
  const version =
    request.version > 0 ? request.version : (known?.version ?? nextVersionOf(state, subject))
  const taken = state.versions.at(subject, version)
  if (taken !== undefined && taken.id !== id) {
    rejectCall(
      'ID_MISMATCH',
      `Version ${version} of subject '${subject}' has the id ${taken.id}, not ${id}. Delete it permanently first.`,
    )
  }
  if (taken !== undefined && !taken.deleted) return { records: [], result: taken }
  await registry.ids.reserve(id)
  return stored(state, { ...(owner ?? content), subject, version, id })
}

/** A request without a schema changes only the metadata or the rules of the latest version. */
function withText(
  { versions }: RegistryState,
  { subject, content }: SchemaRegistration,
): SchemaContent {
  const latest = content.schema.trim() === '' && versions.of(subject).at(-1)
  return latest ? { ...latest, metadata: content.metadata, ruleSet: content.ruleSet } : content
}

function completed(state: RegistryState, request: SchemaRegistration): SchemaContent {
  const { subject, version } = request
  const all = withContract(state, subject, withText(state, request))
  if (version === 0 && all.metadata?.properties?.[VERSION_PROPERTY] === undefined) return all
  const properties = { [VERSION_PROPERTY]: String(nextVersionOf(state, subject)) }
  return { ...all, metadata: mergedMetadata(all.metadata, { properties }) }
}

/** A schema that the subject has already gives no records. */
export async function decideRegistration(
  registry: Registrar,
  request: SchemaRegistration,
): Promise<RegistryDecision<Registered>> {
  const { state, parse } = registry
  const { subject, id } = request
  checkSubject(subject)
  checkRules(request.content.ruleSet)
  const known = await alreadyRegistered(registry, request)
  if (known !== undefined) return { records: [], result: known }
  checkWritable(state, subject)
  const mode = modeIn(state, subject)
  // The mode FORWARD acts like IMPORT.
  if (mode !== 'READWRITE') {
    if (id !== undefined) return imported(registry, request, id)
    rejectCall(
      'NOT_PERMITTED',
      `Subject '${subject}' is in the mode ${mode}, so a schema needs an id.`,
    )
  }
  if (id !== undefined) {
    rejectCall(
      'NOT_PERMITTED',
      `Subject '${subject}' is not in import mode. Leave out the id, or set the mode IMPORT.`,
    )
  }
  const version = nextVersionOf(state, subject)
  if (request.version > 0 && request.version !== version) {
    invalidSchema(`the next version of subject '${subject}' is ${version}, not ${request.version}`)
  }
  const candidate = await canonicalOf(registry, { ...request, content: completed(state, request) })
  const config = configIn(state, subject)
  checkNewSchema(registry, candidate, config)
  const earlier = state.versions.of(subject)
  const conflicts = request.force ? [] : await whyIncompatible(parse, candidate, earlier, config)
  if (conflicts.length > 0) {
    // Programs look for the beginning of Confluent's message.
    rejectCall(
      'INCOMPATIBLE',
      `Schema being registered is incompatible with an earlier schema for subject "${subject}", details: [${conflicts.join(', ')}]`,
    )
  }
  const { content } = candidate
  return stored(state, {
    ...content,
    subject,
    version,
    id: await idFor(registry, subject, content),
  })
}

/** Finds an existing version with this schema. Serializers get it in every mode. */
export async function alreadyRegistered(
  registry: Registry,
  request: SchemaRegistration,
): Promise<StoredVersion | undefined> {
  const { state } = registry
  const { subject, id, version } = request
  if (version > 0 && id === undefined) return undefined
  const isEmpty = request.content.schema.trim() === ''
  const versions = state.versions
    .of(subject)
    .slice(version === LATEST_VERSION || isEmpty ? -1 : 0)
    .filter((each) => (id ?? each.id) === each.id && (version <= 0 || version === each.version))
  if (versions.length === 0) return undefined
  // If the config adds metadata or rules, a version without them needs a successor.
  const isAsGiven = !Object.keys(configIn(state, subject)).some((name) =>
    /^(default|override)/.test(name),
  )
  return lookUpSchema(
    registry,
    { ...request, content: withText(state, request) },
    versions,
    isAsGiven,
  )
}
