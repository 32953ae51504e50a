/**
 * A consumer without a group keeps its position through a reset, and would skip the new records before it. So its next
 * fetch gets OFFSET_OUT_OF_RANGE, and it starts again by its `auto.offset.reset`.
 */
import type { InterceptedRequest } from '../../actors/connection/intercept.ts'
import type { DisconnectSignal } from '../../actors/requests/disconnect.ts'
import type { TopicNameOf } from '../../runtime/observe/decode/subjects.ts'
import type { Fetch } from '../../transport/messages/01-fetch.ts'
import type { ListOffsets } from '../../transport/messages/02-list-offsets.ts'
import type { Request, Response } from '../../transport/protocol/api.ts'
import { errorCodes } from '../../transport/protocol/errors.ts'
import type { Ends } from './starting-points.ts'

/** The offset of the latest fetch, by topic and partition. The consumer may have read beyond it. */
type Positions = Map<string, Map<number, number>>
/** One connection. `stale` is from before a reset, and `current` from after the latest one. */
type Reader = { clientId: string | null; current: Positions; stale: Positions }
type Named = { topic: string; topicId: string }

const TOPICS_MAX = 1_000

/** @param onRejected - the consumer will now ask for an offset of this partition */
export function stalePositions(
  topicNameOf: TopicNameOf,
  onRejected: (call: InterceptedRequest, topic: string, partition: number) => void,
) {
  const readers = new Map<DisconnectSignal, Reader>()
  const withStale = new Set<Reader>()
  let ends: Ends = new Map()
  const nameOf = ({ topic, topicId }: Named) => topic || topicNameOf(topicId) || ''

  function readerOf({ caller: { clientId, disconnectSignal } }: InterceptedRequest) {
    const known = disconnectSignal && readers.get(disconnectSignal)
    if (known !== undefined || disconnectSignal === undefined) return known
    const reader: Reader = { clientId, current: new Map(), stale: new Map() }
    readers.set(disconnectSignal, reader)
    // Afterwards, its client id may belong to another consumer.
    disconnectSignal.onDisconnect(() => {
      readers.delete(disconnectSignal)
      withStale.delete(reader)
    })
    return reader
  }

  function forget(reader: Reader, topic: string, partition: number): void {
    const offsets = reader.stale.get(topic)
    if (offsets?.delete(partition) && offsets.size === 0) reader.stale.delete(topic)
    if (reader.stale.size === 0) withStale.delete(reader)
  }

  function accept(reader: Reader, topic: string, partition: number, offset: number): void {
    const { current } = reader
    if (current.size < TOPICS_MAX)
      current.set(topic, (current.get(topic) ?? new Map()).set(partition, offset))
    if (reader.stale.size > 0) forget(reader, topic, partition)
  }

  /** @returns the connection from which this position comes, if it is stale */
  function originOf(reader: Reader, topic: string, partition: number, offset: number) {
    // At the end that the reset has left, the consumer misses nothing.
    if (offset === 0 || offset === ends.get(topic)?.get(partition)) return undefined
    if (reader.current.get(topic)?.has(partition)) return undefined
    const staleIn = ({ stale }: Reader) => stale.get(topic)?.get(partition)
    if (offset >= (staleIn(reader) ?? Number.POSITIVE_INFINITY)) return reader
    // The new leader may be another broker.
    return withStale
      .values()
      .find((each) => each.clientId === reader.clientId && staleIn(each) === offset)
  }

  async function fetch(call: InterceptedRequest, reader: Reader, request: Request<typeof Fetch>) {
    const origins = new Map<string, Reader>()
    const topics = request.topics.map((topic) => {
      const name = nameOf(topic)
      const partitions = topic.partitions.map((each) => {
        const origin = originOf(reader, name, each.partition, each.fetchOffset)
        if (origin) origins.set(`${name}-${each.partition}`, origin)
        else accept(reader, name, each.partition, each.fetchOffset)
        // The broker itself rejects an offset beyond each log end.
        return origin ? { ...each, fetchOffset: Number.MAX_SAFE_INTEGER } : each
      })
      return { ...topic, partitions }
    })
    const response = await call.handle({ ...request, topics })
    for (const topic of (response as Response<typeof Fetch> | undefined)?.responses ?? []) {
      for (const { partitionIndex, errorCode } of topic.partitions) {
        const origin = origins.get(`${nameOf(topic)}-${partitionIndex}`)
        if (origin === undefined || errorCode !== errorCodes.OFFSET_OUT_OF_RANGE) continue
        forget(origin, nameOf(topic), partitionIndex)
        onRejected(call, nameOf(topic), partitionIndex)
      }
    }
    return response
  }

  return {
    areThere: (): boolean => readers.size > 0,
    followingFetch(call: InterceptedRequest): InterceptedRequest {
      const reader = readerOf(call)
      if (reader === undefined) return call
      if (withStale.size > 0)
        return {
          ...call,
          handle: (request) => fetch(call, reader, request as Request<typeof Fetch>),
        }
      for (const topic of (call.request as Request<typeof Fetch>).topics) {
        const name = nameOf(topic)
        for (const each of topic.partitions) accept(reader, name, each.partition, each.fetchOffset)
      }
      return call
    },
    /** A consumer that asks for an offset has given up its old position. */
    noteListOffsets(call: InterceptedRequest): void {
      const reader = withStale.size > 0 ? readerOf(call) : undefined
      if (reader === undefined) return
      for (const { name, partitions } of (call.request as Request<typeof ListOffsets>).topics)
        for (const { partitionIndex } of partitions) accept(reader, name, partitionIndex, 0)
    },
    /** @param kept - the topics that the reset has not deleted */
    noteReset(isMember: (clientId: string | null) => boolean, kept: readonly string[], now: Ends) {
      ends = now
      for (const reader of readers.values()) {
        for (const topic of kept) reader.current.delete(topic)
        // A consumer that has not fetched since the last reset still has the positions from before it.
        if (!isMember(reader.clientId)) reader.stale = new Map([...reader.stale, ...reader.current])
        reader.current = new Map()
        if (reader.stale.size > 0) withStale.add(reader)
      }
    },
  }
}
