/**
 * OffsetCommit and OffsetFetch, as in Kafka's OffsetMetadataManager.
 *
 * Clients see an offset only after the high watermark has passed its record (G4). A client that is not
 * a member, such as a tool or a consumer that uses `assign`, may commit only to an empty group.
 */
import { type ErrorName, reject } from '../../../transport/protocol/errors.ts'
import { LONG_MAX, ZERO_UUID } from '../../../transport/protocol/schema.ts'
import { newClassicGroup } from './classic/members.ts'
import { offsetRecord } from './offset-records.ts'
import type { GroupEnv } from './shard/environment.ts'
import type { OffsetFetcher, OffsetRules } from './shard/group-kind.ts'
import {
  type CommitRequest,
  type CommittedOffset,
  isOfTopic,
  type OffsetKey,
  type OffsetToCommit,
} from './shard/offsets.ts'
import type { Group, GroupShard } from './shard/shard.ts'

const SAYS_GROUP_NOT_FOUND_SINCE = 9

/**
 * @returns an error code for each offset, in the order of the request
 * @throws KafkaError if the whole request is rejected. In that case nothing was stored.
 */
export function commitOffsets(
  env: GroupEnv,
  shard: GroupShard,
  request: CommitRequest,
  apiVersion: number,
): ErrorName[] | Promise<ErrorName[]> {
  const { groupId } = request
  const group = shard.groups.get(groupId)
  if (group !== undefined) {
    offsetRulesOf(env, group).checkCommit(group, request, { apiVersion, isTransactional: false })
  } else if (request.generationId >= 0) {
    const error =
      apiVersion < SAYS_GROUP_NOT_FOUND_SINCE ? 'ILLEGAL_GENERATION' : 'GROUP_ID_NOT_FOUND'
    reject(error, `group ${groupId} does not exist; join it first`)
  }
  const { offsets, outcome } = acceptedOffsets(env, request)
  if (offsets.length === 0) return outcome('NONE')
  return new Promise((resolve) => {
    append(env, shard, request, offsets, (error) => resolve(outcome(error)))
  })
}

/**
 * Drops an offset if its metadata is too large, or if its topic was deleted during the request. `outcome`
 * builds the errors for the response, one for each offset of the request.
 */
export function acceptedOffsets(env: GroupEnv, request: CommitRequest) {
  const metadataMax = env.config.int('offset.metadata.max.bytes')
  const rejections = request.offsets.map(({ topicId, metadata }): ErrorName | undefined => {
    if (isOfDeletedTopic(env, topicId)) return 'UNKNOWN_TOPIC_OR_PARTITION'
    return (metadata ?? '').length > metadataMax ? 'OFFSET_METADATA_TOO_LARGE' : undefined
  })
  return {
    offsets: request.offsets.filter((_, i) => rejections[i] === undefined),
    outcome: (error: ErrorName): ErrorName[] => rejections.map((rejection) => rejection ?? error),
  }
}

/**
 * Whether the topic with this id was deleted. False for ZERO_UUID, because old brokers stored
 * offsets without a topic id.
 */
export const isOfDeletedTopic = ({ image }: GroupEnv, topicId: string): boolean =>
  topicId !== ZERO_UUID && image().topicById(topicId) === undefined

export const offsetEntries = (
  { retentionTimeMs }: CommitRequest,
  offsets: OffsetToCommit[],
  now: number,
): [OffsetKey, CommittedOffset][] =>
  offsets.map((one) => [
    { topic: one.topic, partition: one.partition },
    {
      offset: one.offset,
      leaderEpoch: one.leaderEpoch,
      metadata: one.metadata ?? '',
      commitTimestampMs: now,
      // Clients may send the largest int64 to keep an offset for ever, so limit the sum. In Kafka it
      // overflows, and the offset expires at once.
      expireTimestampMs: retentionTimeMs === -1 ? null : Math.min(LONG_MAX, now + retentionTimeMs),
      topicId: one.topicId,
    },
  ])

/** @throws KafkaError GROUP_ID_NOT_FOUND if groups of this kind have no committed offsets */
export const offsetRulesOf = (env: GroupEnv, group: Group): OffsetRules<Group> =>
  env.kindOf(group).offsets ??
  reject('GROUP_ID_NOT_FOUND', `Group ${group.groupId} is not a consumer group.`)

/** A commit to an unknown group creates an empty classic group (a "simple" group in Kafka). */
export function ensureGroup({ clock }: GroupEnv, { groups }: GroupShard, groupId: string): void {
  if (!groups.has(groupId)) groups.set(groupId, newClassicGroup(groupId, clock.now()))
}

function append(
  env: GroupEnv,
  shard: GroupShard,
  request: CommitRequest,
  offsets: OffsetToCommit[],
  done: (error: ErrorName) => void,
): void {
  const { groupId } = request
  const now = env.clock.now()
  const entries = offsetEntries(request, offsets, now)
  let commits: (() => void)[] = []
  shard.log.write({
    owner: { groupId },
    records: entries.map(([key, value]) => offsetRecord(groupId, key, value)),
    apply() {
      ensureGroup(env, shard, groupId)
      commits = entries.map(([key, value]) => shard.offsets.append(groupId, key, value))
    },
    committed() {
      for (const commit of commits) commit()
    },
    done,
  })
}

export type FetchedOffset = OffsetKey & {
  topicId: string
  /** An open transaction has a pending offset for this partition. */
  isUnstable: boolean
  /** -1: no offset is committed. */
  offset: number
  leaderEpoch: number
  metadata: string
}

const none = { offset: -1, leaderEpoch: -1, metadata: '' }

/** @throws KafkaError if the request has an unknown member id or a stale member epoch */
export function checkFetcher(env: GroupEnv, shard: GroupShard, fetcher: OffsetFetcher): void {
  const group = shard.groups.get(fetcher.groupId)
  if (group !== undefined) env.kindOf(group).offsets?.checkFetch?.(group, fetcher)
}

/** @param wanted - null: all offsets of the group */
export function fetchOffsets(
  shard: GroupShard,
  groupId: string,
  wanted: (OffsetKey & { topicId: string })[] | null,
): FetchedOffset[] {
  const exists = shard.groups.has(groupId)
  if (wanted === null) {
    if (!exists) return []
    return Array.from(shard.offsets.allCommitted(groupId), ([key, value]) =>
      fetched(key, value.topicId, value, shard.pending.has(groupId, key)),
    )
  }
  return wanted.map((key) => {
    const value = exists ? shard.offsets.committed(groupId, key) : null
    const isThere = value !== null && isOfTopic(value, key.topicId)
    const isUnstable = shard.pending.has(groupId, key)
    return fetched(key, key.topicId, isThere ? value : none, isUnstable)
  })
}

const fetched = (
  { topic, partition }: OffsetKey,
  topicId: string,
  { offset, leaderEpoch, metadata }: typeof none,
  isUnstable: boolean,
): FetchedOffset => ({ topic, partition, topicId, isUnstable, offset, leaderEpoch, metadata })
