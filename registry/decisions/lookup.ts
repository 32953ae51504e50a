/** Brings the schema of a request into its stored form, and finds the version of a subject that has it. */
import { InvalidSchema, type ParsedSchema } from '../../runtime/schema-formats/model/schema.ts'
import { rejectCall } from '../model/errors.ts'
import { withoutEmpty } from '../model/fields.ts'
import { jsonDigest, type SchemaContent, schemaIdentity, servedText } from '../state/content.ts'
import { mergedMetadata, mergedRuleSet, type SchemaMetadata } from '../state/contract.ts'
import { configIn } from '../state/settings.ts'
import type { RegistryState } from '../state/state.ts'
import { referencedSubject, type StoredVersion } from '../state/versions.ts'
import { versionAt } from './decision.ts'
import {
  invalidSchema,
  missingReference,
  orInvalid,
  type Parse,
  parsedOrWhyNot,
  REFERENCES_MAX,
  SCHEMA_BYTES_MAX,
} from './parser.ts'

export type Registry = {
  state: RegistryState
  parse: Parse
  /** The default of `validateNewSchemas`. */
  validatesNewSchemas?: boolean | undefined
}

export type SubmittedSchema = {
  subject: string
  content: SchemaContent
  normalize: boolean
  /** Whether its references may name soft-deleted versions. */
  withDeleted?: boolean
}

export type Canonical = { content: SchemaContent; parsed: ParsedSchema }

/** The metadata property that holds a schema's own version. */
export const VERSION_PROPERTY = 'confluent:version'

export function checkSchemaSize(bytes: number): void {
  if (bytes <= SCHEMA_BYTES_MAX) return
  rejectCall(
    'TOO_LARGE',
    `The schema has ${bytes} bytes, and the limit is ${SCHEMA_BYTES_MAX}. Split it, and use references.`,
  )
}

export async function canonicalOf(
  { state, parse }: Registry,
  offer: SubmittedSchema,
): Promise<Canonical> {
  const { subject, content } = offer
  if (content.schema.trim() === '')
    invalidSchema('it is empty; send its text in the field "schema"')
  checkSchemaSize(Buffer.byteLength(content.schema))
  if (content.references.length > REFERENCES_MAX.count) {
    invalidSchema(`it may have at most ${REFERENCES_MAX.count} references`)
  }
  let references = content.references.map((each) => {
    const wanted = { subject: referencedSubject(each, subject), version: each.version }
    const { version } =
      versionAt(state, wanted, offer.withDeleted) ??
      missingReference(each.name, wanted.subject, wanted.version)
    return { ...each, version }
  })
  const parsed = await parse({ ...content, subject, references })
  if (!offer.normalize) return { parsed, content: { ...content, references, schema: parsed.text } }
  const byName = new Map(references.toReversed().map((each) => [each.name, each]))
  references = [...byName.keys()].sort().flatMap((name) => byName.get(name) ?? [])
  const schema = orInvalid(() => parsed.normalized())
  return { parsed, content: { ...content, references, schema } }
}

/** A new version keeps the metadata and rules of the one before it, unless it brings its own. */
export function withContract(
  state: RegistryState,
  subject: string,
  content: SchemaContent,
): SchemaContent {
  const config = configIn(state, subject)
  const latest = state.versions.of(subject).at(-1)
  const { metadata = latest?.metadata, ruleSet = latest?.ruleSet } = content
  return {
    ...content,
    metadata: mergedMetadata(config.defaultMetadata, metadata, config.overrideMetadata),
    ruleSet: mergedRuleSet(config.defaultRuleSet, ruleSet, config.overrideRuleSet),
  }
}

function withoutVersion({ properties, ...metadata }: SchemaMetadata = {}): SchemaMetadata {
  const { [VERSION_PROPERTY]: _, ...others } = properties ?? {}
  return withoutEmpty({ ...metadata, properties: others })
}

function hasSameContract(wanted: SchemaContent, stored: StoredVersion): boolean {
  const [named, own] = [wanted, stored].map((each) => each.metadata?.properties?.[VERSION_PROPERTY])
  if (named !== undefined && named !== (own ?? String(stored.version))) return false
  // Empty metadata or rules differ from absent ones, because they end the inheritance.
  const digest = ({ metadata, ruleSet }: SchemaContent) =>
    jsonDigest([(named ?? own) === undefined ? metadata : withoutVersion(metadata), ruleSet])
  return digest(wanted) === digest(stored)
}

/** A text that exceeds a limit can be in no request and in no record. */
function withinLimits<T>(print: () => T): T | undefined {
  try {
    return print()
  } catch (why) {
    if (why instanceof InvalidSchema) return undefined
    throw why
  }
}

/** Checks whether another spelling of a stored schema has a given hash. The hashes are cached. */
function matcher(
  textsOf: (parsed: ParsedSchema, stored: StoredVersion, parse: Parse) => Promise<unknown[]>,
) {
  const digests = new WeakMap<StoredVersion, string[]>()
  return async (parse: Parse, stored: StoredVersion, digest: string): Promise<boolean> => {
    if (!digests.has(stored)) {
      const parsed = await parsedOrWhyNot(parse, stored)
      if (typeof parsed === 'string') return false
      const texts = await textsOf(parsed, stored, parse)
      digests.set(stored, texts.filter(Boolean).map(jsonDigest))
    }
    return digests.get(stored)?.includes(digest) ?? false
  }
}

/** Another registry may have printed the stored text, and Java's serializers write references out. */
const printsAs = matcher(async (parsed, stored) => [
  parsed.text,
  servedText(stored),
  stored.references.length > 0 && withinLimits(() => parsed.formatted('resolved')),
])

/** Serializers print a fetched schema in their own way, and look that up. */
const hasCopy = matcher(async (parsed, stored, parse) => {
  const copies = withinLimits(() => parsed.copies?.()) ?? []
  const isNormalized =
    copies.length > 0 &&
    withinLimits(() =>
      [parsed.normalized(), parsed.formerText?.(true)].includes(servedText(stored)),
    )
  const texts = []
  for (const schema of copies) {
    const copy = await parsedOrWhyNot(parse, { ...stored, schema })
    if (typeof copy === 'string') continue
    texts.push([copy.form, copy.text])
    if (isNormalized) texts.push([copy.form, withinLimits(() => copy.normalized())])
  }
  return texts
})

function candidatesFor(wanted: SchemaContent, versions: readonly StoredVersion[]): StoredVersion[] {
  const references = JSON.stringify(wanted.references)
  return versions.filter(
    (each) =>
      each.schemaType === wanted.schemaType &&
      (wanted.references.length === 0 || JSON.stringify(each.references) === references),
  )
}

async function newest(
  candidates: StoredVersion[],
  wanted: SchemaContent,
  fits: (stored: StoredVersion) => boolean | Promise<boolean>,
): Promise<StoredVersion | undefined> {
  for (const each of candidates.toReversed()) {
    if ((await fits(each)) && hasSameContract(wanted, each)) return each
  }
  return undefined
}

/** @param wanted - in its canonical form. @returns the newest of the candidates that has it */
async function findAmong(
  parse: Parse,
  candidates: StoredVersion[],
  wanted: SchemaContent,
): Promise<StoredVersion | undefined> {
  const identity = schemaIdentity(wanted)
  // A later version may differ only in the property that names its version.
  const exact =
    candidates.findLast((each) => each.identity === identity) ??
    candidates.findLast((each) => each.schema === wanted.schema && hasSameContract(wanted, each))
  if (exact !== undefined) return exact
  const digest = jsonDigest(wanted.schema)
  return newest(candidates, wanted, (each) => printsAs(parse, each, digest))
}

/** @param isAsGiven - false: match only with the metadata and rules that a registration would add */
export async function lookUpSchema(
  registry: Registry,
  offer: SubmittedSchema,
  versions: readonly StoredVersion[],
  isAsGiven = true,
): Promise<StoredVersion | undefined> {
  const { state, parse } = registry
  const { content, parsed } = await canonicalOf(registry, { ...offer, withDeleted: true })
  const candidates = candidatesFor(content, versions)
  const completed = withContract(state, offer.subject, content)
  // The inherited metadata may name the latest version, but the schema may be an older one.
  if (!content.metadata) completed.metadata &&= withoutVersion(completed.metadata)
  const former = withinLimits(() => parsed.formerText?.(offer.normalize))
  const contents = isAsGiven ? [content, completed] : [completed]
  for (const wanted of contents) {
    const found =
      (await findAmong(parse, candidates, wanted)) ??
      (former && (await newest(candidates, wanted, (each) => servedText(each) === former)))
    if (found) return found
  }
  if (parsed.form === undefined) return undefined
  // Last, because a copy may have been registered as a version of its own.
  const digest = jsonDigest([parsed.form, content.schema])
  for (const wanted of contents) {
    const found = await newest(candidates, wanted, (each) => hasCopy(parse, each, digest))
    if (found) return found
  }
  return undefined
}
