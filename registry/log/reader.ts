/** Reads `_schemas` to its end. It starts over if the log has diverged from what it read (E4). */

import { noLeaderError } from '../../runtime/client/failures.ts'
import { KafkaError, reject } from '../../transport/protocol/errors.ts'
import {
  baseOffset,
  batches,
  isControl,
  nextOffset,
  partitionLeaderEpoch,
  recordCount,
} from '../../transport/records/batch.ts'
import type { RecordEntry } from '../../transport/records/entry.ts'
import { batchRecords } from '../../transport/records/records.ts'
import { sequenceAfter } from './batch.ts'
import {
  confirmHighWatermark,
  fetchFrom,
  leaderHasRecords,
  type SchemaLogTarget,
  sequenceAtLeader,
  startOffset,
} from './requests.ts'
import { findLeader, isDeposed, type Leader, type SchemasTopicOptions } from './topic.ts'

type ReaderOptions = SchemasTopicOptions & {
  take(record: RecordEntry): void
  clear(isDeleted: boolean): void
}

/** One pass through the log. A new object replaces it when the reader starts again. */
export type ReaderPosition = {
  /** The topic id and the start offset. It changes if a client deletes the topic or its records. */
  logName: string
  offset: number
  /** Compaction had removed records before this pass. */
  isCompacted?: true
  /** The epoch of the last batch; -1 before the first. */
  leaderEpoch: number
  /** The sequence number for the next batch of a registry. */
  sequence: number
}

export type SchemaLogReader = {
  /** Calls must not overlap. @throws KafkaError, UserError, SchemaLogError */
  readToEnd(): Promise<void>
  position(): ReaderPosition | undefined
  /** The last one that was found. */
  leader(): Leader | undefined
}

const DELETED =
  'the topic of schemas was deleted; its ids are not given again, but this registry resolves them only until it stops; register the schemas here again, or import them'

export function createReader(options: ReaderOptions): SchemaLogReader {
  const { client, log, topic } = options
  let leader: Leader | undefined
  let target: SchemaLogTarget | undefined
  let position: ReaderPosition | undefined

  function forget(reason: string, { isDeleted = false } = {}): void {
    if (position === undefined) return
    log.info({ topic, reason }, 'reads the schemas again')
    position = undefined
    options.clear(isDeleted)
  }

  async function connect(): Promise<SchemaLogTarget> {
    const found = await findLeader(options, leader)
    if (found.topicId !== leader?.topicId) {
      if (position?.offset) log.warn({ topic }, DELETED)
      forget('the topic was created again', { isDeleted: true })
    }
    leader = found
    if (leader.node < 0) throw noLeaderError(topic, 0)
    const fresh = { client, topic, leader }
    await confirmHighWatermark(fresh)
    const { leaderEpoch = -1, offset = 0 } = position ?? {}
    if (leaderEpoch >= 0 && !(await leaderHasRecords(fresh, leaderEpoch, offset))) {
      forget('the new leader lacks records')
    }
    return fresh
  }

  async function read(from: SchemaLogTarget): Promise<void> {
    const isFirst = position === undefined
    position ??= await firstPosition(from)
    const at = position
    let end: number | undefined
    while (end === undefined || at.offset < end) {
      const before = at.offset
      const { bytes, highWatermark, logStartOffset } = await fetchFrom(from, before)
      // A registry that starts later finds this name, and both must reserve ids under one.
      at.logName = logNameOf(from, logStartOffset)
      end ??= highWatermark
      // A tombstone for a record that was read earlier may have been in the gap.
      if (hasGap(bytes, before)) {
        at.isCompacted = true
        if (!isFirst) {
          forget('compaction has removed unread records')
          return read(from)
        }
      }
      advance(at, bytes, options.take)
      if (at.offset === before && before < end) {
        reject('REQUEST_TIMED_OUT', `${topic}-0: its leader sends no records`)
      }
    }
  }

  return {
    position: () => position,
    leader: () => leader,
    async readToEnd() {
      try {
        target ??= await connect()
        const deposed = isDeposed(options, target.leader)
        await read(target)
        if (await deposed) reject('FENCED_LEADER_EPOCH', `${topic}-0 has another leader`)
      } catch (why) {
        target = undefined
        if (!(why instanceof KafkaError && why.code === 'OFFSET_OUT_OF_RANGE')) throw why
        forget('the log has lost records')
        reject('OFFSET_NOT_AVAILABLE', why.message)
      }
    },
  }
}

const logNameOf = ({ leader }: SchemaLogTarget, start: number) => `${leader.topicId}.${start}`

async function firstPosition(from: SchemaLogTarget): Promise<ReaderPosition> {
  const offset = await startOffset(from)
  const sequence = offset === 0 ? 0 : await sequenceAtLeader(from)
  return { logName: logNameOf(from, offset), offset, leaderEpoch: -1, sequence }
}

function hasGap(bytes: Buffer, from: number): boolean {
  let expected = from
  for (const at of batches(bytes)) {
    expected = Math.min(expected, baseOffset(bytes, at)) + recordCount(bytes, at)
    if (expected !== nextOffset(bytes, at)) return true
  }
  return false
}

function advance(position: ReaderPosition, bytes: Buffer, take: ReaderOptions['take']): void {
  for (const at of batches(bytes)) {
    // A batch that cannot be decoded must not be applied in part.
    const entries = isControl(bytes, at) ? [] : [...batchRecords(bytes, at)]
    for (const entry of entries) if (entry.offset >= position.offset) take(entry)
    position.offset = nextOffset(bytes, at)
    position.leaderEpoch = partitionLeaderEpoch(bytes, at)
    position.sequence = sequenceAfter(bytes, at) ?? position.sequence
  }
}
