/** Wakes the fetches that wait for a change of a partition. They are answered in the same turn. */
import type { FetchEntry, FetchSession, Replica } from './replica.ts'

/** Wakes followers after these logs have grown. One answer carries as many logs as possible. */
export function wakeFollowerFetches(grown: readonly Replica[]): void {
  let sessions: Set<FetchSession> | undefined
  for (const { replicaFetches } of grown) {
    for (const entry of replicaFetches) {
      if (entry.session.parked?.passDirectly(entry, grown.length)) continue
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
export function wakeConsumerFetches(replica: Replica): void {
  if (replica.isReadAtFollowers) wakeFetches(replica.replicaFetches)
  for (const entry of replica.replicaFetches) entry.session.dirty.add(entry)
  wakeFetches(replica.consumerFetches)
  wakeShareGroups(replica)
}

/** Called after a change of role, epoch or log start. */
export function wakeAllFetches(replica: Replica): void {
  wakeFetches(replica.replicaFetches, true)
  wakeFetches(replica.consumerFetches, true)
  wakeShareGroups(replica)
}

/**
 * Consumers read from followers from now on. Wake the followers, because they may not know yet that
 * the latest records are committed.
 */
export function beginReadingAtFollowers(replica: Replica): void {
  if (replica.isReadAtFollowers) return
  replica.isReadAtFollowers = true
  wakeFetches(replica.replicaFetches)
}

function wakeFetches(entries: Set<FetchEntry>, isUrgent = false): void {
  if (entries.size === 0) return
  for (const entry of entries) entry.session.dirty.add(entry)
  for (const entry of [...entries]) entry.session.parked?.look([entry], isUrgent)
}

function wakeShareGroups({ sharePartitions }: Replica): void {
  if (sharePartitions !== undefined) for (const share of sharePartitions) share.wake()
}
