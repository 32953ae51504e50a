/**
 * Prepares records from a file, a pipe or a test for one topic, so that they arrive as they were. The commands, the
 * console and the test kit all write through it.
 */
import { errorCodes } from '../../../transport/protocol/errors.ts'
import { prefixed, UserError } from '../../../util/user-error.ts'
import type { Client } from '../client.ts'
import type { ImportedRecord } from '../json.ts'
import { partitionForKey } from '../murmur2.ts'
import { recordOf } from '../produce.ts'
import type { RegistryClient } from '../registry/registry.ts'
import { leadersToWrite } from '../sender.ts'
import type { PlannedTopic } from '../topics.ts'
import type { FormerIds } from './schema-ids.ts'
import { isUnplacedTombstone, tombstonePlacer } from './tombstones.ts'
import { type RulesOptions, topicRules } from './topic-rules.ts'

export type ImportOptions = Pick<RulesOptions, 'toRenew'> & {
  /** For checks against a topic that does not exist yet. */
  planned?: PlannedTopic | undefined
  /** The topic's `retention.bytes` must hold all records. A stream of any length does not need that. */
  mustAllStay?: boolean
  topic: string
  /** Absent: the importer finds out whether it creates the topic. */
  isNew?: boolean
  /** Otherwise a record keeps its partition only if both topics have equally many. Absent: true unless it was read. */
  keepsPartitions?: boolean
  /** For records that have no partition. */
  partition?: number | undefined
  /** Records without an offset are left to the broker. */
  checksOnlyCopies?: boolean
  isCompressed?: boolean
  /** Undefined if the cluster has none. It is asked for at the first record with a schema. */
  registry(): Promise<RegistryClient | undefined>
  formerIds?: FormerIds | undefined
  toEncode: string
}

const placed = ({ line }: ImportedRecord, why: unknown) =>
  line === undefined ? why : prefixed(`line ${line}`, why)

/** @throws UserError for a record whose transaction may still be aborted */
export function isCommitted(record: ImportedRecord): boolean {
  if (record.transaction !== 'open') return record.transaction === undefined
  const problem = 'the record was read while its transaction was open, and may have been aborted'
  throw placed(
    record,
    new UserError(`${problem}; use samsa copy, or read with the isolation level read_committed`),
  )
}

/** Translates or checks the schema ids of records. Without a registry, nobody here could misread them. */
export function schemaIdImporter(
  { clock }: Pick<Client, 'clock'>,
  options: Pick<ImportOptions, 'topic' | 'registry' | 'formerIds' | 'toEncode'>,
) {
  async function load() {
    const registry = await options.registry()
    if (registry === undefined) return undefined
    const { registryDecoder } = await import('../registry/decoder.ts')
    const { withOwnIds } = await import('./schema-ids.ts')
    const own = { ...options, decode: registryDecoder(registry, clock) }
    return (record: ImportedRecord) =>
      withOwnIds(record, own).catch((why) => Promise.reject(placed(record, why)))
  }
  let loading: ReturnType<typeof load> | undefined
  return async (records: readonly ImportedRecord[]): Promise<readonly ImportedRecord[]> => {
    if (!records.some(({ decoded }) => decoded?.key ?? decoded?.value)) return records
    loading ??= load()
    const withOwnIds = await loading
    if (withOwnIds === undefined) return records
    const own: ImportedRecord[] = []
    for (const record of records) own.push(record.decoded ? await withOwnIds(record) : record)
    return own
  }
}

async function openTopic(client: Client, { topic, isNew, toRenew, planned }: ImportOptions) {
  if (planned !== undefined) {
    const rules = await topicRules(client, topic, {
      isNew: true,
      toRenew,
      planned: planned.configs,
    })
    return { topic, partitionCount: planned.partitions, rules }
  }
  isNew ??=
    (await client.metadata([topic])).topics[0]?.errorCode === errorCodes.UNKNOWN_TOPIC_OR_PARTITION
  const { size: partitionCount } = await leadersToWrite(client, topic)
  return { topic, partitionCount, rules: await topicRules(client, topic, { isNew, toRenew }) }
}

/** Whether a record can be written as it is, by a caller that needs no checks before it writes. */
export const needsNoImport = (record: ImportedRecord): boolean =>
  (record.offset ?? record.transaction ?? record.decoded) === undefined &&
  !isUnplacedTombstone(record)

export type Importer = ReturnType<typeof createImporter>

export function createImporter(client: Client, options: ImportOptions) {
  const { topic, keepsPartitions, isCompressed = false } = options
  const withOwnIds = schemaIdImporter(client, options)
  const withPlacedTombstones = tombstonePlacer(client, topic)
  let opening: ReturnType<typeof openTopic> | undefined

  /** Call it in the order of the records. It creates a missing topic. @throws UserError that names the line */
  async function check(given: readonly ImportedRecord[]): Promise<readonly ImportedRecord[]> {
    const records = await withOwnIds(given.filter(isCommitted))
    if (records.length === 0) return records
    opening ??= openTopic(client, options)
    const { partitionCount, rules } = await opening
    const nowMs = client.clock.now()
    const checked: ImportedRecord[] = []
    for (const record of records) {
      try {
        const isKept =
          (keepsPartitions ?? record.offset === undefined) ||
          record.partitionCount === partitionCount
        const plain = recordOf(record, nowMs)
        const { key, value, timestamp } = plain
        const partition = (isKept ? record.partition : undefined) ?? options.partition ?? undefined
        if ((partition ?? 0) >= partitionCount)
          throw new UserError(
            `${topic} has partitions 0 to ${partitionCount - 1}, not ${partition}`,
          )
        checked.push({ ...record, key, value, partition })
        if (options.checksOnlyCopies && record.offset === undefined) continue
        rules.checkContent(plain, isCompressed)
        const place = partition ?? (key === null ? undefined : partitionForKey(key, partitionCount))
        const checking = rules.checkTime(timestamp, partitionCount === 1 ? 0 : place, nowMs)
        if (checking !== undefined) await checking
        if (options.mustAllStay)
          await rules.checkSize(place, (key?.length ?? 0) + (value?.length ?? 0))
      } catch (why) {
        throw placed(record, why)
      }
    }
    return checked
  }

  return {
    check,
    /** As `check`, and finds the partitions of tombstones. */
    async prepare(given: readonly ImportedRecord[]): Promise<readonly ImportedRecord[]> {
      const records = await check(given)
      const opened = await opening
      return opened?.rules.isCompacted
        ? withPlacedTombstones(records, opened.partitionCount)
        : records
    },
    notes: async (): Promise<string[]> => (await opening)?.rules.notes ?? [],
  }
}
