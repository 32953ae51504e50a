/** Registers the schemas of the options. A registry that has them already stays as it is. */

import { fileURLToPath } from 'node:url'
import { type AddedSchema, registryTarget } from '../../runtime/client/copy/to-registry.ts'
import type { SchemaTarget } from '../../runtime/client/copy/used-schemas.ts'
import type { FormerIds } from '../../runtime/client/import/schema-ids.ts'
import { missingImport } from '../../runtime/client/registry/messages.ts'
import { qualified } from '../../runtime/client/registry/parsed.ts'
import {
  type ClientReference,
  type RegistryClient,
  RegistryClientError,
  registryClient,
  unlessMissing,
} from '../../runtime/client/registry/registry.ts'
import type { SendToRegistry } from '../../runtime/client/registry/rest.ts'
import {
  readSchemaFile,
  type SchemaSource,
  schemaSourceOf,
} from '../../runtime/client/registry/source.ts'
import { pushTo } from '../../util/lists.ts'
import { isUrl } from '../../util/shape.ts'
import { prefixed, UserError } from '../../util/user-error.ts'
import { fullSubject, type SchemasToRegister, type VersionOptions } from './options.ts'

/** `place` says where the user wrote it, for errors. */
type Version = {
  place: string
  source: SchemaSource
  formerId: number | undefined
  isDeleted: boolean
  references: NonNullable<VersionOptions['references']>
}
type Seed = { subject: string; compatibility: string | undefined; versions: Version[] }

/** For a copy into a registry that is in use. Its subjects keep their levels, and get only the versions that are needed. */
type SeedCopy = {
  isDryRun: boolean
  usedIds: ReadonlySet<number>
  onAdded(schema: AddedSchema): void
}

/** @returns the ids of the versions that have a `formerId` */
export type RegisterSeeds = (
  registry: RegistryClient | SendToRegistry,
  copy?: SeedCopy,
) => Promise<FormerIds>

function versionOf(given: VersionOptions, where: string): Version {
  const { schema = '', schemaType, references = [], formerId, deleted: isDeleted = false } = given
  const rest = { references, formerId, isDeleted }
  const file = isUrl(given.file) ? fileURLToPath(given.file.href) : given.file
  const place = file === undefined ? where : `${where}: ${file}`
  try {
    if (isDeleted && formerId === undefined) throw new UserError('deleted needs a formerId')
    if (file !== undefined) return { place, source: readSchemaFile(file, schemaType), ...rest }
    if (typeof schema === 'string' && /^[^\s{"]+\.(avsc|proto|json)$/.test(schema)) {
      throw new UserError(`a text is the schema itself; write { file: '${schema}' }`)
    }
    return { place, source: schemaSourceOf(schema, schemaType), ...rest }
  } catch (why) {
    throw prefixed(place, why)
  }
}

/** Each subject comes after those that it refers to. */
function inOrder(schemas: SchemasToRegister): Seed[] {
  const waiting = new Map(Object.entries(schemas))
  const seeds: Seed[] = []
  function add(subject: string): void {
    const given = waiting.get(subject)
    if (given === undefined) return
    waiting.delete(subject)
    const { versions: all, compatibility } = fullSubject(given)
    const versions = all.map((each, index) =>
      versionOf(each, `schemas.${subject}${all.length > 1 ? `[${index}]` : ''}`),
    )
    for (const reference of versions.flatMap(({ references }) => references)) {
      add(qualified(reference.subject, subject))
    }
    seeds.push({ subject, compatibility, versions })
  }
  for (const subject of waiting.keys()) add(subject)
  return seeds
}

/** @param listed - the numbers of the versions that the options list, by subject @returns its id */
async function register(
  registry: RegistryClient,
  subject: string,
  { source, references: given, formerId, isDeleted }: Version,
  listed: Map<string, number[]>,
  ofCopies: SchemaTarget,
): Promise<number> {
  const references: ClientReference[] = []
  for (const { subject: other, name = other, version } of given) {
    const full = qualified(other, subject)
    // In a copy, a reference counts the listed versions. A registry that had others numbers them differently.
    const own =
      version === undefined ? listed.get(full)?.at(-1) : formerId && listed.get(full)?.[version - 1]
    const number = own ?? version ?? (await registry.version(full, 'latest')).version
    references.push({ name, subject: other, version: number })
  }
  const schema = { ...source, references }
  let found = await ofCopies.find(subject, schema, isDeleted)
  if (found === undefined && formerId !== undefined) {
    found = await ofCopies.add(subject, schema, {
      id: formerId,
      version: (listed.get(subject)?.length ?? 0) + 1,
      isDeleted,
    })
  }
  if (found === undefined) {
    await registry.register(subject, schema)
    found = await registry.find(subject, schema)
  }
  pushTo(listed, subject, found.version)
  return found.id
}

/** The registry's own advice does not show how to write it in the options. */
function withAdvice(why: unknown): unknown {
  if (!(why instanceof RegistryClientError)) return why
  const advised = (advice: string) => new UserError(`${why.message}; ${advice}`, { cause: why })
  if (why.status === 409)
    return advised("to register it anyway, add compatibility: 'NONE' to the subject")
  const name = missingImport(why.message)
  if (name === undefined) return why
  return advised(
    `list ${name} under a SUBJECT of its own, and write here { file: ..., references: [{ name: '${name}', subject: SUBJECT }] }`,
  )
}

/**
 * Reads all files now, so that `reset()` restores what the start has registered.
 *
 * @throws UserError that names the subject and the file
 */
export function readSeeds(schemas: SchemasToRegister): RegisterSeeds {
  const seeds = inOrder(schemas)
  const referenced = new Set(
    seeds.flatMap(({ subject, versions }) =>
      versions.flatMap(({ references }) =>
        references.map((each) => qualified(each.subject, subject)),
      ),
    ),
  )
  return async (given, copy) => {
    const registry = typeof given === 'function' ? registryClient(given) : given
    const formerIds = new Map<number, number>()
    const listed = new Map<string, number[]>()
    const ofCopies = registryTarget(registry, copy ?? { isDryRun: false, onAdded() {} })
    let place = ''
    try {
      for (const { subject, compatibility, versions } of seeds) {
        place = `schemas.${subject}`
        const isInUse = copy && (await unlessMissing(registry.versions(subject))) !== undefined
        const setsLevel = compatibility !== undefined && !isInUse && !copy?.isDryRun
        async function setLevel() {
          if (setsLevel && compatibility !== (await registry.level(subject)))
            await registry.setLevel(subject, compatibility)
        }
        await setLevel()
        for (const version of versions) {
          place = version.place
          const { formerId } = version
          if (copy && formerId === undefined)
            throw new UserError(
              'only samsa start --setup can load a schema that no copy has written',
            )
          if (isInUse && !referenced.has(subject) && !copy.usedIds.has(formerId ?? 0)) continue
          const id = await register(registry, subject, version, listed, ofCopies)
          if (formerId !== undefined) formerIds.set(formerId, id)
          // A subject loses its level with its last version.
          if (version.isDeleted) await setLevel()
        }
      }
    } catch (why) {
      throw prefixed(place, withAdvice(why))
    }
    return formerIds
  }
}
