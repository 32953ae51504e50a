/** Decodes keys and values in Confluent's wire format. The bytes of a record are never changed. */

import { UserError } from '../../../util/user-error.ts'
import type { ParsedSchema } from '../../schema-formats/model/schema.ts'
import {
  type Decoded,
  type DecodedParts,
  mayBeLong,
  type RecordPart,
  type RecordParts,
  type SchemaId,
  schemaIdIn,
  schemaName,
} from '../wire-format.ts'
import { parsed } from './parsed.ts'
import { type RegistryClient, RegistryClientError, unlessMissing } from './registry.ts'

/** Never throws for a bad record or registry. @param encoded - parts that surely have a schema */
export type Decode = (
  topic: string,
  record: RecordParts,
  encoded?: readonly RecordPart[],
) => DecodedParts | Promise<DecodedParts>

type Known = { schema: Promise<ParsedSchema | string>; chars: number; expiresAt: number }

const SCHEMAS_MAX = 1000
const CHARS_MAX = 32 * 1024 * 1024
/** Failures are cached for this long, so that not every record waits for a dead registry. */
const FAILURE_MS = 10_000

/** References are relative to the context of a schema, which older registries do not name. */
async function subjectOf(registry: RegistryClient, name: SchemaId, hint: string): Promise<string> {
  if ('guid' in name) {
    const context = (await unlessMissing(registry.contextsOfGuid(name.guid)))?.[0]?.context ?? '.'
    return context === '.' ? '' : `:${context}:`
  }
  return (await unlessMissing(registry.versionsOfId(name.id, hint)))?.[0]?.subject ?? hint
}

/** @param hint - the usual subject of the topic, by which the registry finds the context of an id */
async function load(registry: RegistryClient, name: SchemaId, hint: string) {
  const found =
    'guid' in name
      ? await unlessMissing(registry.byGuid(name.guid))
      : // Some registries find an id only under the subjects that have it.
        ((await unlessMissing(registry.byId(name.id, hint))) ??
        (await unlessMissing(registry.byId(name.id))))
  if (found === undefined) return noSchema(name)
  const isNeeded = found.references.length > 0
  const subject = found.subject ?? (isNeeded ? await subjectOf(registry, name, hint) : hint)
  return parsed(registry, found, subject)
}

const noSchema = (name: SchemaId): string => `the registry has no schema ${schemaName(name)}`

/** Otherwise the registry could not be asked, and another try may succeed. */
export const isFaultOfRecord = (error: string): boolean =>
  /^the (bytes do not match|registry has no) schema/.test(error)

/** An LRU cache of schemas, by topic and id. */
function cacheOf(registry: RegistryClient, clock: { monotonic(): number }) {
  const cache = new Map<string, Known>()
  let outage: { problem: string; endsAt: number } | undefined
  function trim(): void {
    let chars = 0
    for (const known of cache.values()) chars += known.chars
    for (const [key, known] of cache) {
      if (cache.size <= 1 || (cache.size <= SCHEMAS_MAX && chars <= CHARS_MAX)) return
      cache.delete(key)
      chars -= known.chars
    }
  }
  async function fetched(name: SchemaId, hint: string): Promise<ParsedSchema | string> {
    if (outage !== undefined && clock.monotonic() < outage.endsAt) return outage.problem
    try {
      return await load(registry, name, hint)
    } catch (why) {
      if (!(why instanceof UserError)) throw why
      const isDown = why instanceof RegistryClientError && why.status === 0
      if (!isDown) return `schema ${schemaName(name)}: ${why.message}`
      outage = { problem: why.message, endsAt: clock.monotonic() + FAILURE_MS }
      return why.message
    }
  }
  function fresh(name: SchemaId, hint: string): Known {
    const schema = fetched(name, hint).then((result) => {
      if (typeof result === 'string') known.expiresAt = clock.monotonic() + FAILURE_MS
      else known.chars = result.text.length
      trim()
      return result
    })
    const known: Known = { schema, chars: 0, expiresAt: Number.POSITIVE_INFINITY }
    return known
  }
  return (name: SchemaId, hint: string): Known['schema'] => {
    const key = `${schemaName(name)} ${hint}`
    const old = cache.get(key)
    const known = old !== undefined && clock.monotonic() < old.expiresAt ? old : fresh(name, hint)
    cache.delete(key)
    cache.set(key, known)
    return known.schema
  }
}

/** Tells whether a key's schema belongs only to other topics or to values. */
function foreignKeys(registry: RegistryClient) {
  const cache = new Map<string, string[]>()
  /** Without their contexts. Empty if the registry does not report them. */
  async function subjectsOf(name: SchemaId | undefined, hint: string): Promise<string[]> {
    if (name === undefined || 'guid' in name) return []
    const key = `${name.id} ${hint}`
    const known = cache.get(key)
    if (known !== undefined) return known
    const places = await registry.versionsOfId(name.id, hint).catch((why: unknown) => {
      if (why instanceof UserError) return []
      throw why
    })
    const subjects = places.map(({ subject }) => subject.replace(/^:[^:]*:/, ''))
    if (cache.size >= SCHEMAS_MAX) cache.clear()
    cache.set(key, subjects)
    return subjects
  }
  return async (topic: string, key: SchemaId, value: SchemaId | undefined): Promise<boolean> => {
    const subjects = await subjectsOf(key, `${topic}-key`)
    const mayBeOwn = (each: string) => each === `${topic}-key` || !/-(key|value)$/.test(each)
    if (subjects.length === 0 || subjects.some(mayBeOwn)) return false
    // A record that was copied from another topic has both schemas of that topic.
    const ofValue = await subjectsOf(value, `${topic}-value`)
    return !subjects.some(
      (each) => each.endsWith('-key') && ofValue.includes(`${each.slice(0, -4)}-value`),
    )
  }
}

type Frame = NonNullable<ReturnType<typeof schemaIdIn>>

function decodedBy(schema: ParsedSchema, { schema: name, payload }: Frame): Decoded {
  try {
    const [json, message] = [schema.decode(payload), schema.messageIn?.(payload)]
    const { type } = schema
    const named = 'id' in name ? { id: name.id, type } : { guid: name.guid, type }
    return { schema: message ? { ...named, message } : named, json }
  } catch (why) {
    if (!(why instanceof UserError)) throw why
    return {
      schema: name,
      error: `the bytes do not match schema ${schemaName(name)}: ${why.message}`,
    }
  }
}

/** It caches schemas. Make one for each task, since `reset()` reassigns ids. */
export function registryDecoder(registry: RegistryClient, clock: { monotonic(): number }): Decode {
  const schemaOf = cacheOf(registry, clock)
  const isForeign = foreignKeys(registry)
  /** Most records have the schema of the one before, and are decoded without a promise. */
  const last: Partial<Record<RecordPart, { topic: string; name: string; schema: ParsedSchema }>> =
    {}

  async function loadAndDecode(
    topic: string,
    record: RecordParts,
    part: RecordPart,
    frame: Frame,
    isDoubtful: boolean,
  ) {
    delete last[part]
    const schema = await schemaOf(frame.schema, `${topic}-${part}`)
    if (isDoubtful && schema === noSchema(frame.schema)) return undefined
    if (typeof schema === 'string') return { schema: frame.schema, error: schema }
    last[part] = { topic, name: schemaName(frame.schema), schema }
    const decoded = decodedBy(schema, frame)
    if (!isDoubtful) return decoded
    if (decoded.error !== undefined) return undefined
    const ofValue = schemaIdIn(record, 'value')?.schema
    return (await isForeign(topic, frame.schema, ofValue)) ? undefined : decoded
  }

  function decode(
    topic: string,
    record: RecordParts,
    part: RecordPart,
    encoded: readonly RecordPart[],
  ) {
    const frame = schemaIdIn(record, part)
    if (frame === undefined) return undefined
    // Longs are common as keys. A value whose schema is lost must still be reported.
    const isDoubtful = part === 'key' && mayBeLong(record, part) && !encoded.includes(part)
    const known = last[part]
    return !isDoubtful && known?.topic === topic && known.name === schemaName(frame.schema)
      ? decodedBy(known.schema, frame)
      : loadAndDecode(topic, record, part, frame, isDoubtful)
  }

  return (topic, record, encoded = []) => {
    const key = decode(topic, record, 'key', encoded)
    const valueNow = () => decode(topic, record, 'value', encoded)
    if (key instanceof Promise) return key.then(async (key) => ({ key, value: await valueNow() }))
    const value = valueNow()
    return value instanceof Promise ? value.then((value) => ({ key, value })) : { key, value }
  }
}
