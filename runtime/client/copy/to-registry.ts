/** Registers the schemas of a copy in the target's registry, and translates the ids in its records. */
import { prefixed, UserError } from '../../../util/user-error.ts'
import { systemClock } from '../../system/clock.ts'
import { replaceId } from '../import/schema-ids.ts'
import { registryDecoder } from '../registry/decoder.ts'
import {
  type RegistryClient,
  RegistryClientError,
  type SchemaText,
  unlessMissing,
} from '../registry/registry.ts'
import {
  mayBeLong,
  type RecordPart,
  type RecordParts,
  schemaIdIn,
  schemaName,
} from '../wire-format.ts'
import { createUsedSchemas, type SchemaTarget } from './used-schemas.ts'

export type AddedSchema = { subject: string; version: number; id: number | null }

/** Changes the records. @returns whether any of them has another id now */
export type Translate = (
  topic: string,
  into: string,
  records: readonly RecordParts[],
) => Promise<boolean>

type Registries = { source: RegistryClient | undefined; target: RegistryClient | undefined }
type Options = { isDryRun: boolean; onAdded(schema: AddedSchema): void }

/** In a dry run, the registry lacks the references that were only listed. */
const lacksReferences = ({ references }: SchemaText): boolean =>
  references.some(({ version }) => version < 0)

export function registryTarget(
  registry: RegistryClient | undefined,
  { isDryRun, onAdded }: Options,
): SchemaTarget {
  const created = new Set<string>()
  return {
    find: async (subject, schema, deleted) =>
      lacksReferences(schema)
        ? undefined
        : registry && unlessMissing(registry.find(subject, schema, { deleted })),
    async add(subject, schema, { version, isDeleted }) {
      if (registry === undefined) {
        throw new UserError(
          `the records need the schemas of ${subject}, but the target has no Schema Registry; start Samsa with --schema-registry, or name one with --schema-registry URL, or add --raw to keep the ids of the source`,
        )
      }
      const isNew = (await unlessMissing(registry.versions(subject))) === undefined
      if (isDryRun) {
        const verdict = lacksReferences(schema)
          ? undefined
          : await unlessMissing(registry.check(subject, schema))
        if (verdict?.isCompatible === false) {
          throw new UserError(
            `subject ${subject} of the target: the schema is ${isNew ? 'invalid' : 'incompatible'}: ${verdict.messages.join('; ')}`,
          )
        }
        onAdded({ subject, version, id: null })
        return { id: -1, version: -1 }
      }
      if (isNew) created.add(subject)
      await registry.register(subject, schema).catch(async (why: unknown) => {
        const isIncompatible = why instanceof RegistryClientError && why.status === 409
        if (!isIncompatible || !created.has(subject))
          throw prefixed(`subject ${subject} of the target`, why)
        // The source has accepted these versions, by a lower level.
        await registry.setLevel(subject, 'NONE')
        await registry.register(subject, schema)
      })
      const placed = await registry.find(subject, schema)
      if (isDeleted) {
        await registry.delete(subject, placed.version).catch((why: unknown) => {
          throw prefixed(
            `the source has deleted version ${placed.version} of ${subject}, so delete it in the target, too, and copy again`,
            why,
          )
        })
      }
      onAdded({ subject, version: placed.version, id: placed.id })
      return placed
    },
  }
}

/** @returns undefined if no record needs a look */
export function translatorOf(
  { source, target }: Registries,
  options: Options,
): Translate | undefined {
  const decode = target && registryDecoder(target, systemClock)
  async function isMisread(into: string, part: RecordPart, records: readonly RecordParts[]) {
    for (const record of records) {
      const read = (await decode?.(into, record, [part]))?.[part]
      if (read !== undefined && read.error === undefined) return true
    }
    return false
  }
  if (source === undefined) {
    return (
      target &&
      (async (topic, into, records) => {
        const framed = records.filter((record) => schemaIdIn(record, 'value'))
        // Keys are often numbers, which may look like the wire format, so they count only if they fit a schema.
        const keyed = records.filter((each) => schemaIdIn(each, 'key') && !mayBeLong(each, 'key'))
        const hasValues =
          framed.some((record) => !mayBeLong(record, 'value')) ||
          (await isMisread(into, 'value', framed))
        if (!hasValues && !(await isMisread(into, 'key', keyed))) return false
        throw new UserError(
          `the ${hasValues ? 'values' : 'keys'} of ${topic} seem to have a schema, whose id means another one in the target; name the source's registry with --source-schema-registry URL, or add --raw to copy the bytes as they are`,
        )
      })
    )
  }
  const { bringUsed } = createUsedSchemas(source, registryTarget(target, options))
  return async (topic, into, records) => {
    let isChanged = false
    const unknown = await bringUsed(topic, into, records, (record, part, from, { id, guid }) => {
      // A GUID follows from the content, so it is usually the same in both registries.
      const to = 'guid' in from ? { guid: typeof guid === 'string' ? guid : from.guid } : { id }
      if (id < 0 || schemaName(to) === schemaName(from)) return
      replaceId(record, part, to)
      isChanged = true
    })
    // A few damaged records are usual among dead letters. If all are unknown, the registry is the wrong one.
    const longer = unknown.filter((record) => !mayBeLong(record, 'value'))
    const isAll = longer.length > 1 && longer.length === records.length
    if (!isAll && !(await isMisread(into, 'value', longer))) return isChanged
    throw new UserError(
      `values of ${topic} name schemas that the source's registry lacks; check --source-schema-registry, or add --raw to copy the bytes as they are`,
    )
  }
}
