/**
 * Lets the fetches of followers wait for more records while tiny batches keep their leader busy.
 *
 * Each partition in a response costs the leader and its follower about the same, whether it has one batch
 * or ten. If a response followed each short turn, responses would take most of their time. So such a leader
 * sends a response for many partitions only every `GATHER_MS`.
 */
import type { Clock } from '../ports/clock.ts'
import { bytesToEnd, type Log } from '../ports/partition-log.ts'
import { ENTRY_COST_BYTES, GATHER_FROM_PARTITIONS, GATHER_MS, TURN_BYTES } from './limits.ts'

export type Gathering = {
  isGathering(): boolean
  /** Calls back in a later turn, when the leader may respond. */
  respondLater(respond: () => void): void
}

type Writes = { entries: number; bytes: number }

/** The entries alone cost a whole turn. A slow processor handles fewer, but then more writes wait. */
function isBusyWithTinyBatches({ entries, bytes }: Writes, areWritesWaiting: boolean): boolean {
  const entryBytes = entries * ENTRY_COST_BYTES
  return (entryBytes >= TURN_BYTES || areWritesWaiting) && bytes < entryBytes
}

/** @param release queues a response that waits no longer */
export function createGathering(clock: Clock, release: (respond: () => void) => void) {
  const held: (() => void)[] = []
  let heldSinceMs = 0
  let isGathering = false
  return {
    isGathering: (): boolean => isGathering,
    respondLater(respond: () => void): void {
      if (held.push(respond) === 1) heldSinceMs = clock.monotonic()
    },
    afterTurn(writes: Writes, areWritesWaiting: boolean): void {
      isGathering = isBusyWithTinyBatches(writes, areWritesWaiting)
      if (isGathering && clock.monotonic() - heldSinceMs < GATHER_MS) return
      // All go together, because a write is committed only when its last follower has it.
      for (const respond of held.splice(0)) release(respond)
    },
  }
}

type Fetched = {
  at: { log: Log | undefined; highWatermark: number } | undefined
  fetchOffset: number
  partitionMaxBytes: number
}

/**
 * Whether a response would have a few new records of many partitions. Waiting could leave a follower behind
 * for good if it is catching up, or if a later response might not hold all that it lacks by then.
 */
function isWideAndThin(changed: Iterable<Fetched>, maxBytes: number): boolean {
  let [partitions, totalBytes] = [0, 0]
  for (const { at, fetchOffset, partitionMaxBytes } of changed) {
    if (at?.log === undefined) continue
    const bytes = bytesToEnd(at.log, fetchOffset)
    if (fetchOffset < at.highWatermark || bytes > partitionMaxBytes / 2) return false
    if (bytes > 0) partitions++
    totalBytes += bytes
  }
  return partitions >= GATHER_FROM_PARTITIONS && totalBytes < maxBytes / 2
}

/** Whether a fetch that has enough records should wait for more. */
export const shouldGather = (
  gathering: Gathering | undefined,
  { replicaId, dirty }: { replicaId: number; dirty: Iterable<Fetched> },
  maxBytes: number,
): boolean => replicaId >= 0 && gathering?.isGathering() === true && isWideAndThin(dirty, maxBytes)

/** Whether a write to so many partitions leaves its records to the next responses, and does not call the followers. */
export const isGathered = (gathering: Gathering | undefined, partitions: number): boolean =>
  partitions >= GATHER_FROM_PARTITIONS && gathering?.isGathering() === true
