/**
 * A consumer without a group keeps its position through a reset, and would skip the new records before it. So its next
 * fetch at that position gets OFFSET_OUT_OF_RANGE, and it starts again by its `auto.offset.reset`.
 */
import type { InterceptedRequest } from '../../actors/connection/intercept.ts'
import type { DisconnectSignal } from '../../actors/requests/disconnect.ts'
import type { TopicNameOf } from '../../runtime/observe/decode/subjects.ts'
import type { Fetch } from '../../transport/messages/01-fetch.ts'
import type { Request, Response } from '../../transport/protocol/api.ts'
import { errorCodes } from '../../transport/protocol/errors.ts'

/** The offset of the latest fetch, by topic and partition. */
type Positions = Map<string, Map<number, number>>
type Reader = { clientId: string | null; current: Positions; stale: Positions }
type Named = { topic: string; topicId: string }

const TOPICS_MAX = 1_000

/** @param onRejected - the consumer will now ask for an offset of this partition */
export function stalePositions(
  topicNameOf: TopicNameOf,
  onRejected: (call: InterceptedRequest, topic: string, partition: number) => void,
) {
  /** By connection. Once that has closed, its client id may belong to another consumer. */
  const readers = new Map<DisconnectSignal, Reader>()
  const withStale = new Set<Reader>()
  const nameOf = ({ topic, topicId }: Named) => topic || topicNameOf(topicId) || ''

  function readerOf(departure: DisconnectSignal, clientId: string | null): Reader {
    const reader = { clientId, current: new Map(), stale: new Map() }
    readers.set(departure, reader)
    departure.onDisconnect(() => {
      readers.delete(departure)
      withStale.delete(reader)
    })
    return reader
  }

  function note({ caller: { clientId, disconnectSignal }, request }: InterceptedRequest): void {
    if (disconnectSignal === undefined) return
    const { current } = readers.get(disconnectSignal) ?? readerOf(disconnectSignal, clientId)
    for (const each of (request as Request<typeof Fetch>).topics) {
      if (current.size >= TOPICS_MAX) return
      const offsets = current.getOrInsertComputed(nameOf(each), () => new Map())
      for (const { partition, fetchOffset } of each.partitions) offsets.set(partition, fetchOffset)
    }
  }

  /** The new leader may be another broker, so all connections with this client id count. */
  const staleOf = ({ caller }: InterceptedRequest, topic: string) =>
    [...withStale].flatMap(
      ({ clientId, stale }) => (clientId === caller.clientId && stale.get(topic)) || [],
    )

  function forget(call: InterceptedRequest, topic: string, partition: number): void {
    for (const offsets of staleOf(call, topic)) offsets.delete(partition)
    for (const reader of withStale)
      if (reader.stale.values().every(({ size }) => size === 0)) withStale.delete(reader)
  }

  /** The broker itself rejects an offset beyond each log end. */
  async function handle(call: InterceptedRequest, request: Request<typeof Fetch>) {
    const rejected = new Set<string>()
    const topics = request.topics.map((topic) => {
      const [name, stale] = [nameOf(topic), staleOf(call, nameOf(topic))]
      const partitions = topic.partitions.map((each) => {
        const isStale =
          each.fetchOffset > 0 &&
          stale.some((offsets) => offsets.get(each.partition) === each.fetchOffset)
        if (isStale) rejected.add(`${name}-${each.partition}`)
        else forget(call, name, each.partition)
        return isStale ? { ...each, fetchOffset: Number.MAX_SAFE_INTEGER } : each
      })
      return { ...topic, partitions }
    })
    const response = await call.handle({ ...request, topics })
    for (const topic of (response as Response<typeof Fetch> | undefined)?.responses ?? []) {
      for (const { partitionIndex, errorCode } of topic.partitions) {
        const isRejected =
          errorCode === errorCodes.OFFSET_OUT_OF_RANGE &&
          rejected.has(`${nameOf(topic)}-${partitionIndex}`)
        if (!isRejected) continue
        forget(call, nameOf(topic), partitionIndex)
        onRejected(call, nameOf(topic), partitionIndex)
      }
    }
    return response
  }

  return {
    areThere: (): boolean => readers.size > 0,
    following(call: InterceptedRequest): InterceptedRequest {
      note(call)
      if (withStale.size === 0) return call
      return { ...call, handle: (request) => handle(call, request as Request<typeof Fetch>) }
    },
    /** @param kept - the topics that the reset has not deleted */
    noteReset(isMember: (clientId: string | null) => boolean, kept: readonly string[]): void {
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
