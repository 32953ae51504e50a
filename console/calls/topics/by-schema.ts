/** Decodes the keys and values that name a schema. It is loaded with the first such record. */
import type { Clock } from '../../../actors/ports/clock.ts'
import { decoder } from '../../../runtime/client/schemas/decoder.ts'
import { RegistryError, registryClient } from '../../../runtime/client/schemas/registry.ts'
import {
  type Decoded,
  framed,
  type Part,
  type Parts,
  type SchemaId,
  schemaHeaderNames,
} from '../../../runtime/client/wire-format.ts'
import type { AskRegistry } from '../../../runtime/schemas/common/rest.ts'
import type { BySchema, Decoders, SchemaMark } from '../../model/records.ts'
import { formatOf } from '../../model/schemas.ts'

type Origin = Omit<SchemaMark, 'format'>

const ORIGINS_MAX = 1_000
const LONG_BYTES = 8

/** Makes a decoder for one slice of a search. It remembers schemas, which other users may not see. */
export function schemaDecoder(ask: AskRegistry, clock: Clock, topic: string) {
  const registry = registryClient(ask)
  const decode = decoder(registry, clock)
  const origins = new Map<string, Origin>()

  /** Subjects can share an id. The one that is named after the topic is most likely meant. */
  async function findOrigin(name: SchemaId, usual: string): Promise<Origin> {
    let id = 'id' in name ? name.id : null
    try {
      const [first] = 'guid' in name ? await registry.contextsOfGuid(name.guid) : []
      id ??= first?.id ?? null
      const hint = first && first.context !== '.' ? `:${first.context}:` : usual
      const places = id === null ? [] : await registry.versionsOfId(id, hint)
      return { id, place: places.find(({ subject }) => subject === usual) ?? places[0] ?? null }
    } catch (why) {
      if (why instanceof RegistryError) return { id, place: null }
      throw why
    }
  }

  async function marked(record: Parts, part: Part, found?: Decoded): Promise<BySchema[Part]> {
    if (found?.error !== undefined) return { problem: found.error }
    if (found === undefined) return undefined
    const { schema } = found
    const key = `${part} ${'id' in schema ? schema.id : schema.guid}`
    const origin = origins.get(key) ?? (await findOrigin(schema, `${topic}-${part}`))
    if (origins.size < ORIGINS_MAX) origins.set(key, origin)
    // A payload that is JSON already keeps its long numbers as they are written.
    const written = schema.type === 'JSON' ? framed(record, part)?.payload.toString() : undefined
    const mark = { ...origin, format: formatOf(schema.type) }
    return { mark, json: written ?? JSON.stringify(found.json) }
  }

  /**
   * A Long from 2^24 on begins like a schema id, and its last bytes may even fit that schema.
   * So eight bytes count only if they fit a schema of the topic's own subject.
   */
  function isLong(record: Parts, part: Part, found: BySchema[Part]): boolean {
    if (record[part]?.length !== LONG_BYTES || record.headers[schemaHeaderNames[part]]) return false
    // A subject may begin with its context, as in `:staging:orders-key`.
    return found?.mark?.place?.subject.split(':').at(-1) !== `${topic}-${part}`
  }

  return async (record: Parts, decoders: Decoders): Promise<BySchema> => {
    const decoded = await decode(topic, record)
    async function of(part: Part): Promise<BySchema[Part]> {
      const found = await marked(record, part, decoded[part])
      return decoders[part] === 'auto' && isLong(record, part, found) ? undefined : found
    }
    return { key: await of('key'), value: await of('value') }
  }
}
