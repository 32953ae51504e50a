/** Finds the groups that read topics, and their lag. */
import type { Client } from '../../../client/client.ts'
import { committedOffsets, shareProgress } from '../../../client/committed.ts'
import { describeGroup } from '../../../client/group-members.ts'
import { grouped } from '../../../client/grouped.ts'
import { type GroupListing, listGroups } from '../../../client/groups.ts'
import { type ByPartition, listOffsets } from '../../../client/offsets.ts'
import type { CallContext } from '../../common/call.ts'
import type { Reader, Readers } from '../../model/topics.ts'
import { inPortions, withoutAnswer } from './partitions.ts'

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

/** Counts as `samsa groups` does: subscribers have still to read partitions without an offset. */
function readerOf(progress: Progress, begins: ByPartition, ends: ByPartition): Reader {
  const { topic, group, type, state, protocolType, offsets, lags } = progress
  const isSubscribed = type !== 'classic' || protocolType === 'consumer'
  let lag = 0
  for (const [partition, end] of ends.get(topic) ?? []) {
    const next = offsets.get(partition) ?? (isSubscribed ? begins.get(topic)?.get(partition) : end)
    lag += lags?.get(partition) ?? Math.max(0, end - (next ?? 0))
  }
  return { topic, group, type, state, lag }
}

/** @param only absent: the slowest group of each topic */
export async function readersOf({ client, signal }: CallContext, only?: string): Promise<Readers> {
  const groups = await listGroups(client)
  let isComplete = groups.length <= GROUPS_MAX
  const all: Progress[][] = []
  for (let at = 0; at < Math.min(groups.length, GROUPS_MAX); at += GROUPS_AT_ONCE) {
    signal.throwIfAborted()
    const asking = groups
      .slice(at, at + GROUPS_AT_ONCE)
      .map((group) => progressOf(client, group, only).catch(withoutAnswer))
    for (const progress of await Promise.all(asking)) {
      if (progress === undefined) isComplete = false
      else all.push(progress)
    }
  }
  const byTopic = grouped(all.flat(), ({ topic }) => topic)
  const readers: Reader[] = []
  for (const topics of inPortions((await client.metadata([...byTopic.keys()])).topics)) {
    const [begins, ends] = await Promise.all([
      listOffsets(client, topics, { at: 'earliest' }),
      listOffsets(client, topics, { at: 'latest' }),
    ])
    if (ends.failure !== undefined) isComplete = false
    for (const { name } of topics) {
      const ofTopic = (byTopic.get(name ?? '') ?? [])
        .map((progress) => readerOf(progress, begins.offsets, ends.offsets))
        .sort((a, b) => b.lag - a.lag)
      readers.push(...(only === undefined ? ofTopic.slice(0, 1) : ofTopic))
    }
  }
  return { readers, groups: all.length, isComplete }
}
