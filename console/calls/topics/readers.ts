/** Finds the groups that read topics, and their lag. */

import type { Client } from '../../../runtime/client/client.ts'
import { committedOffsets, shareProgress } from '../../../runtime/client/committed.ts'
import { ignoreKafkaError } from '../../../runtime/client/failures.ts'
import { describeGroup } from '../../../runtime/client/group-members.ts'
import { type GroupListing, listGroups } from '../../../runtime/client/groups.ts'
import { type ByPartition, listBothEnds } from '../../../runtime/client/offsets.ts'
import { topicPortions } from '../../../runtime/client/topic-parts.ts'
import { chunksOf } from '../../../util/lists.ts'
import type { CallContext } from '../../context/call.ts'
import type { TopicReader, TopicReaders } from '../../model/topics.ts'
import { PARTITIONS_AT_ONCE } from './partitions.ts'

const GROUPS_MAX = 2_000
const GROUPS_AT_ONCE = 20

/** The progress of one group in one topic, by partition. */
type Progress = GroupListing & {
  topic: string
  offsets: Map<number, number>
  lags: Map<number, number> | undefined
}

async function progressOf(client: Client, listing: GroupListing, only: string | undefined) {
  const { group, type, state } = listing
  const { offsets, lags } =
    type === 'share'
      ? await shareProgress(client, group)
      : { offsets: await committedOffsets(client, group), lags: undefined }
  // A new group has members before it has offsets.
  if (only !== undefined && !offsets.has(only) && state !== 'Empty') {
    const { members } = await describeGroup(client, group, type)
    const reads = members.some(({ assigned }) => assigned.some(({ topic }) => topic === only))
    if (reads) offsets.set(only, new Map())
  }
  return [...offsets]
    .filter(([topic]) => only === undefined || topic === only)
    .map(([topic, own]): Progress => ({ ...listing, topic, offsets: own, lags: lags?.get(topic) }))
}

/** As in `samsa groups`, a subscribed partition without a committed offset counts as unread. */
function lagOf(progress: Progress, begins: ByPartition, ends: ByPartition): number {
  const { topic, type, protocolType, offsets, lags } = progress
  const isSubscribed = type !== 'classic' || protocolType === 'consumer'
  let lag = 0
  for (const [partition, end] of ends.get(topic) ?? []) {
    const next = offsets.get(partition) ?? (isSubscribed ? begins.get(topic)?.get(partition) : end)
    lag += lags?.get(partition) ?? Math.max(0, end - (next ?? 0))
  }
  return lag
}

/** @param only - absent: the slowest group of each topic */
export async function readersOf(
  { client, signal }: CallContext,
  only?: string,
): Promise<TopicReaders> {
  const groups = await listGroups(client)
  let isComplete = groups.length <= GROUPS_MAX
  const all: Progress[][] = []
  for (const some of chunksOf(groups.slice(0, GROUPS_MAX), GROUPS_AT_ONCE)) {
    signal.throwIfAborted()
    const requests = some.map((group) => progressOf(client, group, only).catch(ignoreKafkaError))
    for (const progress of await Promise.all(requests)) {
      if (progress === undefined) isComplete = false
      else all.push(progress)
    }
  }
  const byTopic = Map.groupBy(all.flat(), ({ topic }) => topic)
  const { topics } = await client.metadata([...byTopic.keys()])
  const lags = new Map<Progress, number>()
  for (const portion of topicPortions(topics, PARTITIONS_AT_ONCE)) {
    signal.throwIfAborted()
    const [begins, ends] = await listBothEnds(client, portion)
    if (ends.failure !== undefined) isComplete = false
    for (const progress of portion.flatMap(({ name }) => byTopic.get(name ?? '') ?? []))
      lags.set(progress, (lags.get(progress) ?? 0) + lagOf(progress, begins.offsets, ends.offsets))
  }
  const readers = topics.flatMap(({ name }) => {
    const ofTopic = (byTopic.get(name ?? '') ?? [])
      .map((progress): TopicReader => {
        const { topic, group, type, state } = progress
        return { topic, group, type, state, lag: lags.get(progress) ?? 0 }
      })
      .sort((a, b) => b.lag - a.lag)
    return only === undefined ? ofTopic.slice(0, 1) : ofTopic
  })
  return { readers, groups: all.length, isComplete }
}
