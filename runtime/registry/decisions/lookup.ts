/** Brings the schema of a request into its stored form, and finds the version of a subject that has it. */
import { InvalidSchema, type Schema } from '../../schemas/common/schema.ts'
import { refuse } from '../common/errors.ts'
import { withoutEmpty } from '../common/fields.ts'
import { type Content, digestOf, identityOf } from '../state/content.ts'
import { type Metadata, mergedMetadata, mergedRuleSet } from '../state/contract.ts'
import { configIn } from '../state/settings.ts'
import type { State } from '../state/state.ts'
import { targetOf, type Version } from '../state/versions.ts'
import { versionAt } from './common.ts'
import {
  invalid,
  missingReference,
  orInvalid,
  type Parse,
  parsedOrWhyNot,
  REFERENCES_MAX,
  SCHEMA_BYTES_MAX,
} from './parser.ts'

export type Registry = { state: State; parse: Parse }

export type Offer = {
  subject: string
  content: Content
  normalize: boolean
  /** Whether its references may name soft-deleted versions. */
  withDeleted?: boolean
}

export type Canonical = { content: Content; parsed: Schema }

/** The property of the metadata by which a schema knows its own version. */
export const VERSION_PROPERTY = 'confluent:version'

export function checkSize(bytes: number): void {
  if (bytes <= SCHEMA_BYTES_MAX) return
  refuse(
    'TOO_LARGE',
    `The schema has ${bytes} bytes, and the limit is ${SCHEMA_BYTES_MAX}. Split it, and use references.`,
  )
}

export async function canonicalOf({ state, parse }: Registry, offer: Offer): Promise<Canonical> {
  const { subject, content } = offer
  if (content.schema.trim() === '') invalid('it is empty; send its text in the field "schema"')
  checkSize(Buffer.byteLength(content.schema))
  if (content.references.length > REFERENCES_MAX.count) {
    invalid(`it may have at most ${REFERENCES_MAX.count} references`)
  }
  let references = content.references.map((each) => {
    const wanted = { subject: targetOf(each, subject), version: each.version }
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
export function withContract(state: State, subject: string, content: Content): Content {
  const config = configIn(state, subject)
  const latest = state.versions.of(subject).at(-1)
  const { metadata = latest?.metadata, ruleSet = latest?.ruleSet } = content
  return {
    ...content,
    metadata: mergedMetadata(config.defaultMetadata, metadata, config.overrideMetadata),
    ruleSet: mergedRuleSet(config.defaultRuleSet, ruleSet, config.overrideRuleSet),
  }
}

function withoutVersion({ properties, ...metadata }: Metadata = {}): Metadata {
  const { [VERSION_PROPERTY]: _, ...others } = properties ?? {}
  return withoutEmpty({ ...metadata, properties: others })
}

function hasSameContract(wanted: Content, stored: Version): boolean {
  const [named, own] = [wanted, stored].map((each) => each.metadata?.properties?.[VERSION_PROPERTY])
  if (named !== undefined && named !== (own ?? String(stored.version))) return false
  // Empty metadata or rules differ from absent ones, because they end the inheritance.
  const digest = ({ metadata, ruleSet }: Content) =>
    digestOf([(named ?? own) === undefined ? metadata : withoutVersion(metadata), ruleSet])
  return digest(wanted) === digest(stored)
}

/** The hashes of a stored schema as Samsa prints it, and with its references written out. */
const printed = new WeakMap<Version, string[]>()

/** Another registry may have printed the stored text, and Java's serializers write references out. */
async function printsAs(parse: Parse, stored: Version, digest: string): Promise<boolean> {
  if (!printed.has(stored)) {
    const parsed = await parsedOrWhyNot(parse, stored)
    if (typeof parsed === 'string') return false
    const texts = [parsed.text]
    try {
      if (stored.references.length > 0) texts.push(parsed.formatted('resolved'))
    } catch (why) {
      // It exceeds a limit in that form, so no request can have that text.
      if (!(why instanceof InvalidSchema)) throw why
    }
    printed.set(stored, texts.map(digestOf))
  }
  return printed.get(stored)?.includes(digest) ?? false
}

/** @param wanted in its canonical form. @returns the newest of the versions that has it */
async function findAmong(
  parse: Parse,
  versions: readonly Version[],
  wanted: Content,
): Promise<Version | undefined> {
  const references = JSON.stringify(wanted.references)
  const candidates = versions.filter(
    (each) =>
      each.schemaType === wanted.schemaType &&
      (wanted.references.length === 0 || JSON.stringify(each.references) === references),
  )
  const identity = identityOf(wanted)
  // A later version may differ only in the property that names its version.
  const exact =
    candidates.findLast((each) => each.identity === identity) ??
    candidates.findLast((each) => each.schema === wanted.schema && hasSameContract(wanted, each))
  if (exact !== undefined) return exact
  const digest = digestOf(wanted.schema)
  for (const each of candidates.reverse()) {
    if ((await printsAs(parse, each, digest)) && hasSameContract(wanted, each)) return each
  }
  return undefined
}

/**
 * Finds the schema as it is given, or with the metadata and rules that a registration would add.
 *
 * @param isAsGiven false to find only the latter
 */
export async function lookUp(
  registry: Registry,
  offer: Offer,
  versions: readonly Version[],
  isAsGiven = true,
): Promise<Version | undefined> {
  const { state, parse } = registry
  const { content } = await canonicalOf(registry, { ...offer, withDeleted: true })
  const exact = isAsGiven ? await findAmong(parse, versions, content) : undefined
  if (exact !== undefined) return exact
  const completed = withContract(state, offer.subject, content)
  // The inherited metadata may name the latest version, but the schema may be an older one.
  if (!content.metadata) completed.metadata &&= withoutVersion(completed.metadata)
  return findAmong(parse, versions, completed)
}
