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
}

const NO_LIMIT = Number.POSITIVE_INFINITY
/** Kafka's default of `max.message.bytes`. */
const BATCH_BYTES_USUAL = 1_048_588

const dateOf = (ms: number): string => new Date(ms).toJSON() ?? `${ms} ms`

/** A user who may not read the topic's configuration gets no checks. The topic must exist. */
export async function topicRules(client: Client, topic: string, { isNew, toRenew }: RulesOptions) {
  const resource = { type: 'topic', name: topic } as const
  const configs = await client
    .retrying(() => describeConfigs(client, resource), { newTopic: true })
    .catch(unlessCode('TOPIC_AUTHORIZATION_FAILED'))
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
  /** Retention deletes only the start of a log, so a recent record protects all that follow it. */
  const protectedPartitions = new Set<number | undefined>()
  let hasLooked = false

  async function keepOld(timestamp: number, partition: number | undefined): Promise<void> {
    if (isNew) {
      retentionMs = NO_LIMIT
      return alterConfigs(client, resource, new Map([['retention.ms', '-1']]))
    }
    if (!hasLooked) {
      const recent = await offsetsOf(client, topic, { at: client.clock.now() - retentionMs })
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
    /** The largest batch that the topic takes. */
    batchBytesMax: configs === undefined ? BATCH_BYTES_USUAL : bytesMax,
    /** Whether the topic was changed to keep old records. */
    keepsOld: (): boolean => deletes === true && retentionMs === NO_LIMIT,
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
      if (partition !== undefined) protectedPartitions.add(partition)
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
