/** Encodes and decodes records with the cluster's own registry. The code for that loads on demand. */

import type { FormerIds } from '../../runtime/client/import/schema-ids.ts'
import { type EncodingOptions, hasSubject } from '../../runtime/client/input/record-options.ts'
import type { ImportedRecord } from '../../runtime/client/json.ts'
import type { ReceivedRecord } from '../../runtime/client/records.ts'
import type { Decode } from '../../runtime/client/registry/decoder.ts'
import type { LocalRegistry } from '../../runtime/client/registry/rest.ts'
import { looksEncoded } from '../../runtime/client/wire-format.ts'
import { backgroundClock } from '../../runtime/system/clock.ts'
import { prefixed, UserError } from '../../util/user-error.ts'

type Registry = LocalRegistry | undefined
type WithRecords = EncodingOptions & { records?: readonly ImportedRecord[] | undefined }

/** Sets `decoded` on the records that name a schema. */
type DecodeAll = (records: readonly ReceivedRecord[]) => Promise<void>

const clientOf = async ({ send: ask }: LocalRegistry) =>
  (await import('../../runtime/client/registry/registry.ts')).registryClient(ask)

/** The decoder caches schemas, so create one for each call of a test. */
export function decoding(registry: Registry, topic: string): DecodeAll {
  let decode: Decode | undefined
  return async (records) => {
    if (registry === undefined || !records.some(looksEncoded)) return
    const { registryDecoder } = await import('../../runtime/client/registry/decoder.ts')
    decode ??= registryDecoder(await clientOf(registry), backgroundClock)
    await (await import('../../runtime/client/registry/records.ts')).addDecoded(
      decode,
      topic,
      records,
    )
  }
}

export async function encodeBySchema(
  registry: Registry,
  records: readonly ImportedRecord[],
  options: EncodingOptions,
): Promise<readonly ImportedRecord[]> {
  if (registry === undefined) {
    throw new UserError('a subject needs a cluster with the option schemas or schemaRegistry')
  }
  const { encodedRecords } = await import('../../runtime/client/registry/records.ts')
  return encodedRecords(await clientOf(registry), records, options)
}

export const registryOf = (registry: Registry) => async () => registry && clientOf(registry)

export const TO_ENCODE =
  'use samsa copy, which brings the schemas along, or give a subject, and the decoded content as the value'

export type Encoding = {
  formerIds?: FormerIds | undefined
  /** Results by the list that was given, for lists that are encoded again at each reset. */
  cache?: WeakMap<object, { ids: string; records: readonly ImportedRecord[] }>
}

async function encoded(
  registry: Registry,
  name: string,
  topic: WithRecords,
  { formerIds, cache }: Encoding,
) {
  const { records = [], subject, schemaVersion, keySubject, keySchemaVersion } = topic
  const idOf = async (subject?: string, version?: number | 'latest') =>
    subject &&
    registry &&
    (await (await clientOf(registry)).version(subject, version ?? 'latest').catch(() => undefined))
      ?.id
  const ids = JSON.stringify([
    await idOf(subject, schemaVersion),
    await idOf(keySubject, keySchemaVersion),
    ...(formerIds ?? []),
  ])
  const known = cache?.get(records)
  if (known?.ids === ids) return known.records
  const { isCommitted, schemaIdImporter } = await import('../../runtime/client/import/importer.ts')
  const committed = records.filter(isCommitted)
  const options = {
    topic: name,
    registry: registryOf(registry),
    formerIds,
    toEncode: 'name a subject for the topic',
  }
  const withOwnIds = schemaIdImporter({ clock: backgroundClock }, options)
  const own = await withOwnIds(
    hasSubject(topic) ? await encodeBySchema(registry, committed, topic) : committed,
  )
  cache?.set(records, { ids, records: own })
  return own
}

/** The same topics, with their committed records. Those with a schema are bytes, with the ids of this registry. */
export async function withEncodedRecords<Topic extends WithRecords>(
  registry: Registry,
  topics: Readonly<Record<string, Topic>>,
  encoding: Encoding = {},
): Promise<Record<string, Topic>> {
  const all = Object.entries(topics)
  for (const [index, [name, topic]] of all.entries()) {
    if (!hasSubject(topic) && !topic.records?.some((each) => each.decoded ?? each.transaction))
      continue
    const records = await encoded(registry, name, topic, encoding).catch((why: unknown) => {
      throw prefixed(`topic ${name}`, why)
    })
    all[index] = [name, { ...topic, records }]
  }
  return Object.fromEntries(all)
}
