/**
 * Moves the log start of a partition that this broker leads, and waits until all live or eligible replicas
 * have followed.
 *
 * Source: KIP-107; Kafka's DelayedDeleteRecords and lowWatermarkIfLeader. Kafka does not wait for an eligible
 * replica that is fenced, which then serves the deleted records if it is elected (P23).
 */
import type { ErrorName } from '../../../transport/protocol/errors.ts'
import type { Timer } from '../../../util/timers.ts'
import type { PortsOf } from '../state/ports.ts'
import type { Replica } from '../state/replica.ts'
import { wakeAllFetches } from '../state/wake-fetches.ts'

export type DeleteRecordsResult = { error: ErrorName; lowWatermark: number }

type Ports = PortsOf<'clock' | 'image' | 'isEmbedded'>

const TIMED_OUT: DeleteRecordsResult = { error: 'REQUEST_TIMED_OUT', lowWatermark: -1 }
/**
 * How often a waiting DeleteRecords checks whether a follower was fenced. Do not check at each metadata
 * change. A former leader that replays old metadata would see fenced followers before it sees the new leader,
 * and would complete the request too early.
 */
const CHECK_MS = 500

export function createDeleteRecords({ clock, image, isEmbedded }: Ports) {
  /** An eligible replica can be elected before it has fetched again. A test cluster responds as Kafka does. */
  function mustFollow(id: number, { topicId, partition }: Replica): boolean {
    if (image().brokers().get(id)?.fenced === false) return true
    return (
      !isEmbedded && image().topicById(topicId)?.partition(partition)?.elr.includes(id) === true
    )
  }

  /** The lowest log start of the leader and of the replicas that must follow. */
  function lowWatermark(replica: Replica): number {
    const { log, followers } = replica
    const starts = followers
      .filter(({ id }) => mustFollow(id, replica))
      // A follower that has not fetched has the log start -1. Count that as 0. Otherwise a request
      // for an unused partition could time out, because followers need not fetch such a partition.
      .map(({ logStartOffset }) => Math.max(0, logStartOffset))
    return Math.min(log?.storedStartOffset() ?? -1, ...starts)
  }

  /** @returns undefined while a replica has not followed yet */
  function outcome(replica: Replica, offset: number): DeleteRecordsResult | undefined {
    if (replica.role === 'offline') return { error: 'KAFKA_STORAGE_ERROR', lowWatermark: -1 }
    if (replica.role !== 'leader') return { error: 'NOT_LEADER_OR_FOLLOWER', lowWatermark: -1 }
    const low = lowWatermark(replica)
    return low >= offset ? { error: 'NONE', lowWatermark: low } : undefined
  }

  /** @param offset - at most the high watermark */
  return async function deleteRecordsBefore(
    replica: Replica,
    offset: number,
    timeoutMs: number,
  ): Promise<DeleteRecordsResult> {
    advanceStart(replica, offset)
    // All log starts that change in this turn of the event loop are stored in one write. Wait for
    // that write, because it may fail.
    await Promise.resolve()
    const done = outcome(replica, offset)
    if (done !== undefined) return done
    return new Promise((resolve) => {
      const finish = (deleted: DeleteRecordsResult) => {
        clock.clearTimeout(timer)
        const others = new Set(replica.startWaiters)
        others.delete(tryComplete)
        replica.startWaiters = others
        resolve(deleted)
      }
      const tryComplete = () => {
        const now = outcome(replica, offset)
        if (now !== undefined) finish(now)
      }
      let leftMs = timeoutMs
      const wait = (): Timer => {
        const ms = Math.min(leftMs, CHECK_MS)
        leftMs -= ms
        return clock.setTimeout(() => {
          const now = outcome(replica, offset) ?? (leftMs > 0 ? undefined : TIMED_OUT)
          if (now === undefined) timer = wait()
          else finish(now)
        }, ms)
      }
      let timer = wait()
      replica.startWaiters = new Set([...replica.startWaiters, tryComplete])
    })
  }
}

function advanceStart(replica: Replica, offset: number): void {
  const { log } = replica
  if (log === undefined || offset <= log.storedStartOffset()) return
  log.advanceStartOffset(offset)
  wakeAllFetches(replica)
}
