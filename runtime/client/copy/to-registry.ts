/** Registers the schemas of a copy in the target's registry, and translates the ids in its records. */
import { prefixed, UserError } from '../../../util/user-error.ts'
import { replaceId } from '../import/schema-ids.ts'
import { type RegistryClient, RegistryClientError, unlessMissing } from '../registry/registry.ts'
import { type RecordParts, schemaIdIn, schemaName } from '../wire-format.ts'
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

function targetOf(
  registry: RegistryClient | undefined,
  { isDryRun, onAdded }: Options,
): SchemaTarget {
  const created = new Set<string>()
  return {
    // In a dry run, the registry lacks the references that were only listed.
    find: async (subject, schema) =>
      schema.references.some(({ version }) => version < 0)
        ? undefined
        : registry && unlessMissing(registry.find(subject, schema)),
    async add(subject, schema, { version }) {
      if (registry === undefined) {
        throw new UserError(
          `the records need the schemas of ${subject}, but the target has no Schema Registry; start Samsa with --schema-registry, or name one with --schema-registry URL, or add --raw to keep the ids of the source`,
        )
      }
      if (isDryRun) {
        onAdded({ subject, version, id: null })
        return { id: -1, version: -1 }
      }
      if ((await unlessMissing(registry.versions(subject))) === undefined) created.add(subject)
      await registry.register(subject, schema).catch(async (why: unknown) => {
        const isIncompatible = why instanceof RegistryClientError && why.status === 409
        if (!isIncompatible || !created.has(subject))
          throw prefixed(`subject ${subject} of the target`, why)
        // The source has accepted these versions, by a lower level.
        await registry.setLevel(subject, 'NONE')
        await registry.register(subject, schema)
      })
      const placed = await registry.find(subject, schema)
      onAdded({ subject, version: placed.version, id: placed.id })
      return placed
    },
  }
}

/** Keys are often numbers, which may look like the wire format, so only values count. */
const rejectingSchemas: Translate = async (topic, _, records) => {
  const hasSchema = (record: RecordParts) =>
    record.value?.length !== 8 && schemaIdIn(record, 'value')
  if (!records.some(hasSchema)) return false
  throw new UserError(
    `the values of ${topic} seem to have a schema, whose id means another one in the target; name the source's registry with --source-schema-registry URL, or add --raw to copy the bytes as they are`,
  )
}

/** @returns undefined if no record needs a look */
export function translatorOf(
  { source, target }: Registries,
  options: Options,
): Translate | undefined {
  if (source === undefined) return target && rejectingSchemas
  const bringUsed = createUsedSchemas(source, targetOf(target, options))
  return async (topic, into, records) => {
    let isChanged = false
    await bringUsed(topic, into, records, (record, part, from, { id, guid }) => {
      // A GUID follows from the content, so it is usually the same in both registries.
      const to = 'guid' in from ? { guid: typeof guid === 'string' ? guid : from.guid } : { id }
      if (id < 0 || schemaName(to) === schemaName(from)) return
      replaceId(record, part, to)
      isChanged = true
    })
    return isChanged
  }
}
