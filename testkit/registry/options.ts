import * as v from 'valibot'
import { compatibilityLevels } from '../../runtime/schema-formats/model/schema.ts'
import {
  flag,
  isObject,
  isUrl,
  list,
  name,
  named,
  type OptionsOf,
  oneOf,
  options,
  ruled,
  type Shape,
  satisfying,
  tolerating,
  whole,
} from '../../util/shape.ts'

/** An Avro schema or a JSON Schema has one of these. Other objects hold options. */
const keywords = ['type', '$schema', '$ref', 'properties', 'oneOf', 'anyOf', 'allOf', 'enum']

/** An Avro schema or a JSON Schema, as an object. */
type SchemaObject = { readonly [keyword: string]: unknown }

const referenceFields = () => ({
  /** The full name of an Avro type, the path of an `import`, or the address in a `$ref`. Absent: the subject. */
  name: v.optional(name('reference')),
  subject: name('subject'),
  /** Absent: the last one that `schemas` lists. */
  version: v.optional(whole(1)),
})

const versionFields = () => ({
  /** The schema itself, as a text or an object. */
  schema: v.optional(
    satisfying<string | object>(
      'a text or an object',
      (given) => typeof given === 'string' || isObject(given) || Array.isArray(given),
    ),
  ),
  /** The file that holds the schema: a path from the working directory, or a `file:` URL. */
  file: v.optional(
    tolerating<string | URL>(
      name('file'),
      satisfying('a file: URL', (given) => isUrl(given) && given.protocol === 'file:'),
    ),
  ),
  /** Absent: inferred from the extension `.avsc` or `.proto`, or else from the content. */
  schemaType: v.optional(oneOf('schema type', ['AVRO', 'PROTOBUF', 'JSON'])),
  /** The id by which the records of `topics` name this schema, if they were read with another registry. */
  formerId: v.optional(whole(1)),
  /** With `formerId`: it is soft-deleted, so it only decodes those records. */
  deleted: v.optional(flag()),
  /** The schemas of other subjects that this one uses. */
  references: v.optional(
    list(options(referenceFields()), "a list, such as [{ name: 'a.proto', subject: 'a' }]"),
  ),
})
export type VersionOptions = OptionsOf<typeof versionFields>
type SchemaVersion = string | VersionOptions | SchemaObject

const subjectFields = () => ({
  ...versionFields(),
  /** Several versions, the oldest first, in place of `schema` or `file`. */
  versions: v.optional(versionList()),
  /** Absent: the level of the registry, which is BACKWARD. */
  compatibility: v.optional(oneOf('compatibility level', compatibilityLevels.toSorted())),
})
type SubjectOptions = OptionsOf<typeof subjectFields>

export type SubjectSchemas = SchemaVersion | readonly SchemaVersion[] | SubjectOptions
export type SchemasToRegister = Readonly<Record<string, SubjectSchemas>>

const isBare = (given: unknown): given is string | SchemaObject =>
  typeof given === 'string' ||
  (isObject(given) &&
    keywords.some((keyword) => keyword in given) &&
    !['schema', 'file', 'versions'].some((option) => option in given))

function sourceMistake(given: SubjectOptions): string | undefined {
  const { schema, file, versions, schemaType, references } = given
  const count = [schema, file, versions].filter((each) => each !== undefined).length
  if (count !== 1) return 'give either schema or file, or a list of versions'
  const isMisplaced = versions !== undefined && (schemaType ?? references) !== undefined
  return isMisplaced ? 'schemaType and references belong to each of the versions' : undefined
}

const expected = "a schema, or an object such as { file: 'order.avsc' }"

function versionList(): Shape<readonly SchemaVersion[]> {
  const described = ruled(options(versionFields(), { expected }), sourceMistake)
  const version = v.lazy((given) => (isBare(given) ? v.unknown() : described))
  return ruled(list(version as Shape<SchemaVersion>, 'a list of schemas'), (all) =>
    all.length === 0 ? 'give one version at least' : undefined,
  )
}

export function schemasShape(): Shape<SchemasToRegister> {
  const subject = v.lazy((given) => {
    if (isBare(given)) return v.unknown()
    if (Array.isArray(given)) return versionList()
    return ruled(options(subjectFields(), { expected }), sourceMistake)
  })
  const example = "an object such as { 'orders-value': { file: 'order.avsc' } }"
  return named(subject as Shape<SubjectSchemas>, example, name('subject'))
}

export type Subject = {
  versions: VersionOptions[]
  compatibility?: SubjectOptions['compatibility']
}

const isList = (given: SubjectSchemas): given is readonly SchemaVersion[] => Array.isArray(given)
const described = (given: SchemaVersion): VersionOptions =>
  isBare(given) ? { schema: given } : given

/** Expands the short forms of a subject's entry. */
export function fullSubject(given: SubjectSchemas): Subject {
  if (isList(given)) return { versions: given.map(described) }
  if (isBare(given)) return { versions: [described(given)] }
  const { versions, compatibility, ...only }: SubjectOptions = given
  return { versions: versions?.map(described) ?? [only], compatibility }
}

/** The same schemas, with other paths for their files. @param schemas - checked ones */
export const withPaths = (
  schemas: SchemasToRegister,
  pathOf: (file: string) => string,
): SchemasToRegister =>
  Object.fromEntries(
    Object.entries(schemas).map(([subject, given]) => {
      const { versions, compatibility } = fullSubject(given)
      const resolved = versions.map((each) =>
        typeof each.file === 'string' ? { ...each, file: pathOf(each.file) } : each,
      )
      return [subject, { versions: resolved, compatibility }]
    }),
  )
