/**
 * Tells how the log of a partition without a leader ends on a broker, and which of several logs is the
 * best. It uses only Kafka's requests, so it also works over TCP, and with Kafka's brokers.
 *
 * Source: Kafka's Partition.readRecords, which lets a follower tell where an epoch ends (KIP-392, 595).
 */
import type { Api, Request, Response } from '../../../transport/protocol/api.ts'
import { errorName, refuse } from '../../../transport/protocol/errors.ts'
import { LONG_MAX, ZERO_UUID } from '../../../transport/protocol/schema.ts'
import { Fetch } from '../../../transport/schemas/01-fetch.ts'
import { ListOffsets } from '../../../transport/schemas/02-list-offsets.ts'
import type { Divergence } from '../reading/read.ts'

export type Ask = <A extends Api>(api: A, request: Request<A>) => Promise<Response<A>>
export type Leaderless = { topic: string; topicId: string; partition: number; leaderEpoch: number }

export type LogEnd = {
  endOffset: number
  highWatermark: number
  /** The last epochs, the latest one first. That one has no records if its leader has written none. */
  epochs: Divergence[]
}

/** With this replica id, followers answer ListOffsets, and tell their log end. */
const DEBUGGER = -2
const LATEST = -1
const EPOCHS_MAX = 64

/** @throws KafkaError if the broker refuses, and whatever `ask` throws */
export async function logEndOf(ask: Ask, of: Leaderless): Promise<LogEnd> {
  const endOffset = await endOffsetOf(ask, of)
  // A broker refuses an epoch above its latest one, so search for that.
  let known: Awaited<ReturnType<typeof endOfEpoch>>
  for (let low = 0, high = of.leaderEpoch; low <= high; ) {
    const middle = (low + high) >>> 1
    const found = await endOfEpoch(ask, of, middle)
    if (found === undefined) high = middle - 1
    else [known, low] = [found, middle + 1]
  }
  const highWatermark = Math.min(known?.highWatermark ?? 0, endOffset)
  const epochs: Divergence[] = []
  while (known !== undefined && epochs.push(known.divergingEpoch) < EPOCHS_MAX) {
    const { epoch, endOffset: end } = known.divergingEpoch
    const isEnough = epoch <= 0 || end < highWatermark || end <= known.logStartOffset
    known = isEnough ? undefined : await endOfEpoch(ask, of, epoch - 1)
  }
  return { endOffset, highWatermark, epochs }
}

async function endOffsetOf(ask: Ask, of: Leaderless): Promise<number> {
  const { topic, partition, leaderEpoch: currentLeaderEpoch } = of
  const partitions = [{ partitionIndex: partition, currentLeaderEpoch, timestamp: LATEST }]
  const topics = [{ name: topic, partitions }]
  const request = { replicaId: DEBUGGER, isolationLevel: 0, topics, timeoutMs: 0 }
  const answer = (await ask(ListOffsets, request)).topics[0]?.partitions[0]
  const error = errorName(answer?.errorCode ?? -1)
  return answer && error === 'NONE' ? answer.offset : refuse(error, `ListOffsets: ${error}`)
}

/** A fetch beyond the log end gets no records, but the end of the epoch that it names. */
async function endOfEpoch(ask: Ask, of: Leaderless, epoch: number) {
  const { topic, topicId, partition, leaderEpoch: currentLeaderEpoch } = of
  const position = { partition, fetchOffset: LONG_MAX, lastFetchedEpoch: epoch }
  const rest = { currentLeaderEpoch, logStartOffset: -1, highWatermark: LONG_MAX }
  const partitions = [{ ...position, ...rest, partitionMaxBytes: 1, replicaDirectoryId: ZERO_UUID }]
  const { errorCode, responses } = await ask(Fetch, {
    ...{ clusterId: null, replicaId: -1, replicaState: { replicaId: -1, replicaEpoch: -1 } },
    ...{ maxWaitMs: 0, minBytes: 0, maxBytes: 1, isolationLevel: 0, rackId: '' },
    ...{ sessionId: 0, sessionEpoch: -1, forgottenTopicsData: [] },
    topics: [{ topic, topicId, partitions }],
  })
  const answer = responses[0]?.partitions[0]
  // The answer to a client that exceeds its quota has no partitions.
  const error =
    answer || errorCode ? errorName(answer?.errorCode ?? errorCode) : 'REQUEST_TIMED_OUT'
  if (error === 'OFFSET_OUT_OF_RANGE') return undefined
  return error === 'NONE' ? answer : refuse(error, `Fetch: ${error}`)
}

/** @returns -1 if the log has no epochs, or ends before this offset */
export const epochAt = ({ epochs }: LogEnd, offset: number): number =>
  offset < 0 ? -1 : (epochs.findLast(({ endOffset }) => offset < endOffset)?.epoch ?? -1)

const latestEpoch = ({ epochs }: LogEnd): number => epochs[0]?.epoch ?? -1
const committedEpoch = (log: LogEnd): number => epochAt(log, log.highWatermark - 1)

/**
 * The log with the latest epoch, and the longest of these (KIP-966). But the records of an epoch may
 * never have been committed. So a log must also have what any of them knows to be committed, unless it
 * comes from the last leader.
 */
export function bestLog<L extends LogEnd>(logs: readonly L[], leaderEpoch: number): L | undefined {
  const [furthest] = logs.toSorted(
    (a, b) => committedEpoch(b) - committedEpoch(a) || b.highWatermark - a.highWatermark,
  )
  if (furthest === undefined) return undefined
  const hasCommitted = (log: L) =>
    epochAt(log, furthest.highWatermark - 1) === committedEpoch(furthest)
  // The epoch has risen once more when the partition lost its leader.
  const isOfLastLeader = (log: L) => latestEpoch(log) >= leaderEpoch - 1
  return logs
    .filter((log) => furthest.highWatermark === 0 || hasCommitted(log) || isOfLastLeader(log))
    .toSorted((a, b) => latestEpoch(b) - latestEpoch(a) || b.endOffset - a.endOffset)[0]
}
