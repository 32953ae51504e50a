/** Decodes the keys and values that name a schema. It is loaded with the first such record. */
import type { Clock } from '../../../actors/ports/clock.ts'
import type { Decoders } from '../../../runtime/client/filter/decoders.ts'
import { registryDecoder } from '../../../runtime/client/registry/decoder.ts'
import { RegistryClientError, registryClient } from '../../../runtime/client/registry/registry.ts'
import type { SendToRegistry } from '../../../runtime/client/registry/rest.ts'
import {
  type Decoded,
  type DecodedParts,
  mayBeLong,
  parts,
  type RecordPart,
  type RecordParts,
  type SchemaId,
  schemaIdIn,
} from '../../../runtime/client/wire-format.ts'
import type { BySchema, SchemaTag } from '../../model/records.ts'
import { formatName } from '../../model/schemas.ts'

type Origin = Pick<SchemaTag, 'id' | 'place'>

const ORIGINS_MAX = 1_000

/** A decoder for one slice of a search. It caches schemas, which other users must not see. */
export function schemaDecoder(send: SendToRegistry, clock: Clock, topic: string) {
  const registry = registryClient(send)
  const decode = registryDecoder(registry, clock)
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
      if (why instanceof RegistryClientError) return { id, place: null }
      throw why
    }
  }

  async function marked(
    record: RecordParts,
    part: RecordPart,
    found?: Decoded,
  ): Promise<BySchema[RecordPart]> {
    if (found?.error !== undefined) return { problem: found.error }
    if (found === undefined) return undefined
    const { schema } = found
    const key = `${part} ${'id' in schema ? schema.id : schema.guid}`
    const origin = origins.get(key) ?? (await findOrigin(schema, `${topic}-${part}`))
    if (origins.size < ORIGINS_MAX) origins.set(key, origin)
    // A payload that is JSON already keeps its long numbers as they are written.
    const written =
      schema.type === 'JSON' ? schemaIdIn(record, part)?.payload.toString() : undefined
    const mark = {
      ...origin,
      format: formatName(schema.type),
      ...(schema.message && { message: schema.message }),
    }
    return { mark, json: written ?? JSON.stringify(found.json) }
  }

  return async (
    record: RecordParts,
    decoders: Decoders,
  ): Promise<BySchema & { decoded: DecodedParts }> => {
    const encoded = parts.filter((part) => decoders[part] !== 'auto')
    const decoded = await decode(topic, record, encoded)
    async function of(part: RecordPart): Promise<BySchema[RecordPart]> {
      // The page can show a number even if the user is not authorized in the registry.
      const isLong = decoded[part]?.error && !encoded.includes(part) && mayBeLong(record, part)
      return isLong ? undefined : marked(record, part, decoded[part])
    }
    return { key: await of('key'), value: await of('value'), decoded }
  }
}
