/**
 * A consumer with `auto.offset.reset=latest` would skip the records that were written before it came
 * back. If it has found no committed offset, or has lost its position, it gets the end that the partition had after the reset.
 */
import type { InterceptedRequest } from '../../actors/connection/intercept.ts'
import type { MessageFields, TopicNameOf } from '../../runtime/observe/decode/subjects.ts'
import type { ListOffsets } from '../../transport/messages/02-list-offsets.ts'
import type { OffsetFetch } from '../../transport/messages/09-offset-fetch.ts'
import type { Request, Response } from '../../transport/protocol/api.ts'
import { errorCodes } from '../../transport/protocol/errors.ts'
import { LATEST } from '../../transport/protocol/timestamps.ts'

/** The end offset of each partition, by topic. An absent one is 0. */
export type Ends = ReadonlyMap<string, ReadonlyMap<number, number>>

const PARTITIONS_MAX = 100_000

export function startingPoints(topicNameOf: TopicNameOf) {
  /** For each client id and partition, how often no committed offset was found. */
  const wanted = new Map<string, number>()
  let ends: Ends = new Map()
  const keyOf = ({ caller }: InterceptedRequest, topic: string | undefined, partition: number) =>
    `${caller.clientId} ${topic}-${partition}`

  /** Several groups may share a client id, and KafkaJS sends one request per broker that it fetches from. */
  function takeOne(key: string): boolean {
    const count = wanted.get(key) ?? 0
    if (count > 1) wanted.set(key, count - 1)
    else wanted.delete(key)
    return count > 0
  }

  function want(call: InterceptedRequest, topic: string | undefined, partition: number): void {
    const key = keyOf(call, topic, partition)
    if (wanted.size < PARTITIONS_MAX) wanted.set(key, (wanted.get(key) ?? 0) + 1)
  }

  return {
    want,
    areWanted: () => wanted.size > 0,
    renew(now: Ends): void {
      ends = now
      wanted.clear()
    },
    note(call: InterceptedRequest, response: MessageFields): MessageFields {
      const { topics = [], groups = [] } = response as Partial<Response<typeof OffsetFetch>>
      for (const topic of [...topics, ...groups.flatMap((each) => each.topics)]) {
        const name = topic.name || ('topicId' in topic ? topicNameOf(String(topic.topicId)) : '')
        for (const { partitionIndex, committedOffset, errorCode } of topic.partitions) {
          if (errorCode === errorCodes.NONE && committedOffset < 0) want(call, name, partitionIndex)
        }
      }
      return response
    },
    moved(call: InterceptedRequest, response: MessageFields): MessageFields {
      const request = call.request as Request<typeof ListOffsets>
      const ofLatest = new Set(
        request.topics.flatMap(({ name, partitions }) =>
          partitions
            .filter(({ timestamp }) => timestamp === LATEST)
            .map(({ partitionIndex }) => keyOf(call, name, partitionIndex)),
        ),
      )
      for (const { name, partitions } of (response as Response<typeof ListOffsets>).topics) {
        for (const each of partitions.filter(({ errorCode }) => errorCode === errorCodes.NONE)) {
          const key = keyOf(call, name, each.partitionIndex)
          const end = ends.get(name)?.get(each.partitionIndex) ?? 0
          if (takeOne(key) && ofLatest.has(key)) each.offset = Math.min(each.offset, end)
        }
      }
      return response
    },
  }
}
