/** Finds the records that a topic would reject or soon delete, before they are written. */
import { encodeBatch } from '../../../transport/records/records.ts'
import { UserError } from '../../../util/user-error.ts'
import type { Client } from '../client.ts'
import { alterConfigs, describeConfigs } from '../configs.ts'
import { unlessCode } from '../failures.ts'
import { offsetsOf } from '../offsets.ts'
import { type PlainRecord, sizeOf } from '../produce.ts'

export type TopicRules = Awaited<ReturnType<typeof topicRules>>

export type RulesOptions = {
  /** The topic was created for these records, so its retention may be changed. */
  isNew: boolean
  /** The caller's way to give records the present time, such as `add --new-timestamps`. */
  toRenew: string
  /** The configuration of a topic that does not exist yet. Nothing is changed then. */
  planned?: readonly { name: string; value: string | null }[] | undefined
}

const NO_LIMIT = Number.POSITIVE_INFINITY
/** Kafka's default of `max.message.bytes`. */
export const BATCH_BYTES_USUAL = 1_048_588

const dateOf = (ms: number): string => new Date(ms).toJSON() ?? `${ms} ms`

/** A user who may not read the topic's configuration gets no checks. */
export async function topicRules(
  client: Client,
  topic: string,
  { isNew, toRenew, planned }: RulesOptions,
) {
  const resource = { type: 'topic', name: topic } as const
  const configs =
    planned ??
    (await client
      .retrying(() => describeConfigs(client, resource), { newTopic: true })
      .catch(unlessCode('TOPIC_AUTHORIZATION_FAILED')))
  const config = (wanted: string) => configs?.find(({ name }) => name === wanted)?.value
  const limit = (name: string) => Number(config(name) ?? NO_LIMIT)
  const keepsTimes = config('message.timestamp.type') === 'CreateTime'
  const isCompacted = config('cleanup.policy')?.includes('compact') === true
  const deletes =
    keepsTimes && config('cleanup.policy')?.includes('delete') && limit('retention.ms') >= 0
  const bytesMax = limit('max.message.bytes')
  const [beforeMs, afterMs] = [
    limit('message.timestamp.before.max.ms'),
    limit('message.timestamp.after.max.ms'),
  ]
  let retentionMs = deletes ? limit('retention.ms') : NO_LIMIT
  /** Retention deletes only the start of a log, so a record protects all that follow it. It counts if it has half its time left. */
  const protectedPartitions = new Set<number | undefined>()
  let hasLooked = false

  let retentionBytes =
    config('cleanup.policy')?.includes('delete') && limit('retention.bytes') >= 0
      ? limit('retention.bytes')
      : NO_LIMIT
  const sizes = new Map<number | undefined, number>()
  const notes: string[] = []

  async function lift(name: string): Promise<void> {
    notes.push(`it has ${name}=-1, because retention would delete some of its records`)
    if (planned === undefined) await alterConfigs(client, resource, new Map([[name, '-1']]))
  }

  async function keepOld(timestamp: number, partition: number | undefined): Promise<void> {
    if (isNew) {
      retentionMs = NO_LIMIT
      return lift('retention.ms')
    }
    if (!hasLooked) {
      const recent = await offsetsOf(client, topic, { at: client.clock.now() - retentionMs / 2 })
      for (const [each, offset] of recent) if (offset >= 0) protectedPartitions.add(each)
      // A record without a key may go to any partition.
      if ([...recent.values()].every((offset) => offset >= 0)) protectedPartitions.add(undefined)
      hasLooked = true
    }
    if (protectedPartitions.has(partition)) return
    throw new UserError(
      `a record is dated ${dateOf(timestamp)}, so the retention of ${topic} would delete it at once; run samsa configs topic ${topic} retention.ms=-1, or ${toRenew}, or choose a topic that does not exist yet`,
    )
  }

  return {
    isCompacted,
    /** The header of a batch does not tell whether the topic takes its records. */
    needsRecords: isCompacted || beforeMs < client.clock.now(),
    /** The largest batch that the topic takes. */
    batchBytesMax: configs === undefined ? BATCH_BYTES_USUAL : bytesMax,
    /** How the topic was changed to keep the records, as sentences. */
    notes,
    setsTimes: config('message.timestamp.type') === 'LogAppendTime',
    /** Adds bytes that a copy stores. @returns a promise only if they are too many */
    checkSize(partition: number | undefined, bytes: number): Promise<void> | undefined {
      if (retentionBytes === NO_LIMIT) return undefined
      const size = (sizes.get(partition) ?? 0) + bytes
      sizes.set(partition, size)
      if (size <= retentionBytes) return undefined
      if (!isNew) {
        throw new UserError(
          `the records exceed the retention.bytes of ${topic}, which would delete some of them; run samsa configs topic ${topic} retention.bytes=-1, or copy fewer`,
        )
      }
      retentionBytes = NO_LIMIT
      return lift('retention.bytes')
    },
    /** Call it in the order of the records. @returns a promise only for an old record */
    checkTime(
      timestamp: number,
      partition: number | undefined,
      nowMs: number,
    ): Promise<void> | undefined {
      if (!keepsTimes || timestamp < 0) return undefined
      const isEarly = nowMs - timestamp > beforeMs
      if (isEarly || timestamp - nowMs > afterMs) {
        const name = `message.timestamp.${isEarly ? 'before' : 'after'}.max.ms`
        throw new UserError(
          `a record is dated ${dateOf(timestamp)}, which ${topic} rejects; raise its ${name}, or ${toRenew}`,
        )
      }
      if (timestamp < nowMs - retentionMs)
        return protectedPartitions.has(partition) ? undefined : keepOld(timestamp, partition)
      if (partition !== undefined && timestamp >= nowMs - retentionMs / 2)
        protectedPartitions.add(partition)
      return undefined
    },
    /** @param isCompressed - its size is then unknown */
    checkContent(record: PlainRecord, isCompressed: boolean): void {
      if (isCompacted && record.key === null)
        throw new UserError(`${topic} is compacted, so each record needs a key`)
      if (isCompressed || sizeOf(record) < bytesMax / 2) return
      const { length } = encodeBatch({ baseOffset: 0, leaderEpoch: 0, records: [record] })
      if (length > bytesMax)
        throw new UserError(`the record needs ${length} bytes; raise max.message.bytes of ${topic}`)
    },
  }
}
