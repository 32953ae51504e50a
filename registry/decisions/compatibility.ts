/** Checks a new schema against earlier versions, by the level of its subject. */
import type { Incompatibility } from '../../runtime/schema-formats/model/schema.ts'
import type { SchemaContent } from '../state/content.ts'
import { DEFAULT_LEVEL, type RegistryConfig } from '../state/settings.ts'
import type { StoredVersion } from '../state/versions.ts'
import type { Canonical, Registry } from './lookup.ts'
import { orInvalid, type Parse, parsedOrWhyNot } from './parser.ts'

const MESSAGES_MAX = 100
const AS_CONFLUENT_7 =
  '. To accept it as Confluent 7 does, start Samsa with --config schema.registry.validate.new.schemas=false, or with that setting in its file. A running registry takes PUT {"validateNewSchemas": false} at /config.'

/** A new schema must meet rules that stored ones need not, such as defaults of the right type. */
export function checkNewSchema(
  { validatesNewSchemas = true }: Registry,
  { parsed }: Canonical,
  config: RegistryConfig,
): void {
  const { validateNewSchemas = validatesNewSchemas, validateFields } = config
  if (validateFields) orInvalid(() => parsed.checkFields?.())
  if (validateNewSchemas)
    orInvalid(
      () => parsed.checkAsNew?.(),
      () => AS_CONFLUENT_7,
    )
}

async function conflictsWith(
  parse: Parse,
  { parsed }: Canonical,
  earlier: StoredVersion,
  { compatibilityLevel: level = DEFAULT_LEVEL, compatibilityPolicy }: RegistryConfig,
): Promise<Incompatibility[]> {
  if (earlier.schemaType !== parsed.type) {
    const description = `The new schema has the type ${parsed.type}, but the old one has ${earlier.schemaType}`
    return [{ errorType: 'SCHEMA_TYPE_CHANGED', description }]
  }
  const old = await parsedOrWhyNot(parse, earlier)
  if (typeof old === 'string') {
    const description = `The old schema cannot be compared; delete it, or use the level NONE. ${old}`
    return [{ errorType: 'INVALID_OLD_SCHEMA', description }]
  }
  const isLenient = compatibilityPolicy === 'LENIENT'
  return orInvalid(() => [
    ...(level.startsWith('FORWARD')
      ? []
      : parsed.whyCannotRead(old, { newer: 'reader', isLenient })),
    ...(level.startsWith('BACKWARD')
      ? []
      : old.whyCannotRead(parsed, { newer: 'writer', isLenient })),
  ])
}

/**
 * @param earlier - the oldest comes first
 * @returns the conflicts with the newest version that has any, in the notation of Confluent's messages
 */
export async function whyIncompatible(
  parse: Parse,
  candidate: Canonical,
  earlier: readonly StoredVersion[],
  config: RegistryConfig,
): Promise<string[]> {
  const { compatibilityLevel: level = DEFAULT_LEVEL, compatibilityGroup: property } = config
  if (level === 'NONE') return []
  const groupOf = ({ metadata }: SchemaContent) =>
    Object.entries(metadata?.properties ?? {}).find(([name]) => name === property)?.[1]
  const group = groupOf(candidate.content)
  const peers = earlier.filter((each) => groupOf(each) === group)
  for (const version of level.endsWith('_TRANSITIVE') ? peers.reverse() : peers.slice(-1)) {
    const conflicts = await conflictsWith(parse, candidate, version, config)
    if (conflicts.length === 0) continue
    return [
      ...conflicts
        .slice(0, MESSAGES_MAX)
        .map(
          ({ errorType, description }) =>
            `{errorType:'${errorType}', description:'${description}'}`,
        ),
      `{oldSchemaVersion: ${version.version}}`,
      `{compatibility: '${level}'}`,
    ]
  }
  return []
}
