/** Wakes the fetches that wait for a change of a partition. They are answered in the same turn. */
import type { FetchEntry, FetchSession, Partition } from './partition.ts'

/** Wakes followers after these logs have grown. One answer carries as many logs as possible. */
export function wakeFollowerFetches(grown: readonly Partition[]): void {
  let sessions: Set<FetchSession> | undefined
  for (const { replicaFetches } of grown) {
    for (const entry of replicaFetches) {
      if (entry.session.parked?.passDirectly(entry)) continue
      entry.session.dirty.add(entry)
      if (entry.session.parked === undefined) continue
      sessions ??= new Set()
      sessions.add(entry.session)
    }
  }
  if (sessions !== undefined) for (const { dirty, parked } of sessions) parked?.look(dirty)
}

/**
 * Wakes consumers after the high watermark has moved. Followers get it with their next answer, or
 * at once if consumers read from them.
 */
export function wakeConsumerFetches(partition: Partition): void {
  if (partition.isReadAtFollowers) wakeFetches(partition.replicaFetches)
  for (const entry of partition.replicaFetches) entry.session.dirty.add(entry)
  wakeFetches(partition.consumerFetches)
  wakeShareGroups(partition)
}

/** Called after a change of role, epoch or log start. */
export function wakeAllFetches(partition: Partition): void {
  wakeFetches(partition.replicaFetches)
  wakeFetches(partition.consumerFetches)
  wakeShareGroups(partition)
}

/**
 * Consumers read from followers from now on. Wake the followers, because they may not know yet that
 * the latest records are committed.
 */
export function beginReadingAtFollowers(partition: Partition): void {
  if (partition.isReadAtFollowers) return
  partition.isReadAtFollowers = true
  wakeFetches(partition.replicaFetches)
}

function wakeFetches(entries: Set<FetchEntry>): void {
  if (entries.size === 0) return
  for (const entry of entries) entry.session.dirty.add(entry)
  for (const entry of [...entries]) entry.session.parked?.look([entry])
}

function wakeShareGroups({ sharePartitions }: Partition): void {
  if (sharePartitions !== undefined) for (const share of sharePartitions) share.wake()
}
