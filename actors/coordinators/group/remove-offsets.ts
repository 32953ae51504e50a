/**
 * Writes tombstones for offsets and groups: after OffsetDelete or DeleteGroups, for offset expiration,
 * and for deleted topics (G6).
 *
 * Source: Kafka's OffsetMetadataManager; KIP-211 (retention), KIP-496 (OffsetDelete), KIP-229.
 */

import { type ErrorName, KafkaError, reject } from '../../../transport/protocol/errors.ts'
import { ZERO_UUID } from '../../../transport/protocol/schema.ts'
import { warnLimited } from '../../../util/warnings.ts'
import type { KeyValue } from '../base/log.ts'
import { isServing, type SlicedTask } from '../base/shard.ts'
import { isOfDeletedTopic, offsetRulesOf } from './commit-offsets.ts'
import { offsetTombstone } from './offset-records.ts'
import type { GroupEnv } from './shard/environment.ts'
import type { OffsetRules } from './shard/group-kind.ts'
import type { CommittedOffset, OffsetKey } from './shard/offsets.ts'
import type { Group, GroupShard } from './shard/shard.ts'
import { countUncommitted, onceCommitted } from './shard/transact.ts'

/**
 * The size limit for one batch of tombstones. It is far below the default of `max.message.bytes`.
 */
const BATCH_BYTES_MAX = 512 * 1024
/** The maximum size of a tombstone, without its group id. */
const TOMBSTONE_BYTES_MAX = 300
/** How many groups or offsets a cleanup checks before the event loop runs again. */
const GROUPS_PER_SLICE = 200
const OFFSETS_PER_SLICE = 5_000

/**
 * Writes the tombstones of the offsets in batches. The group's own tombstones go into the last
 * batch. If a write fails, the earlier batches stay in effect.
 */
function remove(
  env: GroupEnv,
  shard: GroupShard,
  groupId: string,
  keys: OffsetKey[],
  andGroup: Group | null,
  done?: (error: ErrorName) => void,
): void {
  const perBatch = Math.ceil(BATCH_BYTES_MAX / (Buffer.byteLength(groupId) + TOMBSTONE_BYTES_MAX))
  for (let from = 0; from === 0 || from < keys.length; from += perBatch) {
    const slice = keys.slice(from, from + perBatch)
    const isLast = from + perBatch >= keys.length
    const group = isLast ? andGroup : null
    const records = tombstones(groupId, slice, group ? env.kindOf(group).tombstones(group) : [])
    if (records.length === 0) continue
    let commits: (() => void)[] = []
    shard.log.write({
      owner: { groupId },
      records,
      apply() {
        countUncommitted(shard, groupId, 1)
        commits = slice.map((key) => {
          shard.pending.forget(groupId, key)
          return shard.offsets.append(groupId, key, null)
        })
        if (group !== null) dropGroup(env, shard, group)
      },
      committed() {
        countUncommitted(shard, groupId, -1)
        for (const commit of commits) commit()
      },
      ...(isLast && done !== undefined ? { done } : {}),
    })
  }
}

function tombstones(groupId: string, keys: OffsetKey[], ofGroup: KeyValue[]): KeyValue[] {
  return [...keys.map((key) => offsetTombstone(groupId, key)), ...ofGroup]
}

function dropGroup(env: GroupEnv, shard: GroupShard, group: Group): void {
  shard.groups.delete(group.groupId)
  shard.log.oversized.forget(group.groupId)
  env.kindOf(group).stop(shard, group)
  env.log.info({ groupId: group.groupId }, 'group deleted')
}

/**
 * The group's offsets, including those in open transactions. A deletion must cover these too, or the
 * commit of the transaction would bring them back.
 */
function allOffsets(
  { offsets, pending }: GroupShard,
  groupId: string,
  topics?: ReadonlySet<string>,
): [OffsetKey, CommittedOffset][] {
  const all = [...offsets.allAppended(groupId, topics)]
  for (const { key, value } of pending.of(groupId)) {
    if (topics?.has(key.topic) === false) continue
    if (offsets.appended(groupId, key) === null) all.push([key, value])
  }
  return all
}

/** Resolves when the tombstones are replicated. Rejects with a KafkaError. */
export async function deleteGroupAndOffsets(
  env: GroupEnv,
  shard: GroupShard,
  groupId: string,
): Promise<ErrorName> {
  // An earlier deletion may have timed out. Wait until its tombstones are replicated before
  // reporting "not found".
  while (!shard.groups.has(groupId) && shard.uncommitted.has(groupId)) {
    await onceCommitted(shard, groupId, undefined)
  }
  const group = deletable(env, shard, groupId)
  const removeGroup = () => {
    const keys = allOffsets(shard, groupId).map(([key]) => key)
    remove(env, shard, groupId, keys, group)
  }
  const { deleteWithState } = env.kindOf(group)
  if (deleteWithState === undefined) removeGroup()
  else await deleteWithState(shard, group, removeGroup)
  return onceCommitted<ErrorName>(shard, groupId, 'NONE')
}

/** @returns an error for each offset, in their order. @throws KafkaError */
export function deleteGroupOffsets(
  env: GroupEnv,
  shard: GroupShard,
  groupId: string,
  keys: OffsetKey[],
): ErrorName[] | Promise<ErrorName[]> {
  const group = existing(shard, groupId)
  const rules = offsetRulesOf(env, group)
  rules.checkDelete?.(group)
  const subscribed = rules.subscribedTopics(group)
  const kept = keys.map(({ topic }) => subscribed === undefined || subscribed.has(topic))
  // Delete an offset again if its first tombstone is not replicated yet. The response then waits for
  // the replication.
  const exists = (key: OffsetKey) =>
    shard.offsets.appended(groupId, key) !== null ||
    shard.offsets.committed(groupId, key) !== null ||
    shard.pending.has(groupId, key)
  const known = keys.filter((key, i) => !kept[i] && exists(key))
  const outcome = (error: ErrorName): ErrorName[] =>
    kept.map((keep) => (keep ? 'GROUP_SUBSCRIBED_TO_TOPIC' : error))
  if (known.length === 0) return outcome('NONE')
  return new Promise((resolve) => {
    remove(env, shard, groupId, known, null, (error) => resolve(outcome(error)))
  })
}

const existing = (shard: GroupShard, groupId: string): Group =>
  shard.groups.get(groupId) ?? reject('GROUP_ID_NOT_FOUND', `group ${groupId} does not exist`)

function deletable(env: GroupEnv, shard: GroupShard, groupId: string): Group {
  const group = existing(shard, groupId)
  if (env.kindOf(group).isEmpty(group)) return group
  return reject('NON_EMPTY_GROUP', `group ${groupId} has members; stop them first`)
}

/**
 * Offset expiration: removes offsets past their retention, and empty groups without offsets. It also
 * removes offsets of deleted topics that `removeTopics` has missed.
 */
export function* removeExpiredOffsets(env: GroupEnv, shard: GroupShard): SlicedTask {
  const now = env.expiryNow()
  const retentionMs = env.config.int('offsets.retention.minutes') * 60_000
  let slice = 0
  for (const group of [...shard.groups.values()]) {
    if (slice >= 1) {
      slice = 0
      yield
    }
    if (!isServing(shard)) return
    const rules = env.kindOf(group).offsets
    if (rules === undefined || shard.groups.get(group.groupId) !== group) continue
    const age = ageOf(group, now, rules)
    const all = [...shard.offsets.allAppended(group.groupId)]
    slice += 1 / GROUPS_PER_SLICE + all.length / OFFSETS_PER_SLICE
    const expired = all.filter(([key, value]) => {
      // Keep the offset if an open transaction has an offset for this partition. A tombstone would delete
      // both, but the transaction's offset can belong to a new topic of the same name.
      if (shard.pending.has(group.groupId, key)) return false
      if (isOfDeletedTopic(env, value.topicId)) return true
      const ms = age(key, value)
      if (ms === undefined) return false
      return value.expireTimestampMs === null ? ms >= retentionMs : now >= value.expireTimestampMs
    })
    const isGroupExpired = expired.length === all.length && mayExpire(env, shard, group)
    if (expired.length === 0 && !isGroupExpired) continue
    const keys = expired.map(([key]) => key)
    ignoringFailure(env, group.groupId, () =>
      remove(env, shard, group.groupId, keys, isGroupExpired ? group : null),
    )
  }
}

function mayExpire(env: GroupEnv, { pending }: GroupShard, group: Group): boolean {
  const kind = env.kindOf(group)
  return (
    kind.isEmpty(group) && !kind.offsets?.isAwaited?.(group) && !pending.hasGroup(group.groupId)
  )
}

/** Returns a function that gives how long an offset has been unused, or undefined if it is in use. */
function ageOf(
  group: Group,
  now: number,
  rules: OffsetRules<Group>,
): (key: OffsetKey, value: CommittedOffset) => number | undefined {
  const sinceMs = rules.retainedSinceMs(group)
  const subscribed = rules.subscribedTopics(group)
  if (sinceMs === undefined || subscribed === undefined) return () => undefined
  return ({ topic }, { commitTimestampMs }) =>
    subscribed.has(topic) ? undefined : now - Math.max(sinceMs, commitTimestampMs)
}

/** Removes offsets of deleted topics (G8). @param topics - id → name */
export function* removeTopics(
  env: GroupEnv,
  shard: GroupShard,
  topics: ReadonlyMap<string, string>,
): SlicedTask {
  const names = new Set(topics.values())
  let looked = 0
  for (const groupId of new Set([...shard.offsets.groups(), ...shard.pending.groups()])) {
    if (++looked % GROUPS_PER_SLICE === 0) yield
    if (!isServing(shard)) return
    const gone = allOffsets(shard, groupId, names).filter(([{ topic }, { topicId }]) =>
      isOneOf(topics, topic, topicId),
    )
    if (gone.length === 0) continue
    const keys = gone.map(([key]) => key)
    ignoringFailure(env, groupId, () => remove(env, shard, groupId, keys, null))
  }
}

/**
 * An offset without a topic id was written by an old broker. It is matched by the topic name alone.
 */
const isOneOf = (topics: ReadonlyMap<string, string>, topic: string, topicId: string) =>
  topics.get(topicId) === topic || topicId === ZERO_UUID

/** If `act` throws a KafkaError, logs it and continues, because the next cleanup tries again. */
function ignoringFailure(env: GroupEnv, groupId: string, act: () => void): void {
  try {
    act()
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error
    warnLimited(
      env,
      { groupId, error: error.code },
      'offsets of a group could not be removed; the next cleanup tries again',
    )
  }
}
