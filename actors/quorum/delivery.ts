/**
 * Tells listeners which batches are committed, in order, and who leads (R8, R15).
 *
 * Listeners get a new batch in the turn of the event loop that commits it. A listener that is
 * far behind gets its batches in slices, so that the loop can do other work in between. If the log
 * starts above its position, it gets the snapshot first. Listeners may load a snapshot one batch at
 * a time, because 20,000 partitions take more than a tenth of a second.
 */
import {
  baseOffset,
  batches,
  batchSize,
  isControl,
  lastOffset,
  maxTimestamp,
  nextOffset,
  partitionLeaderEpoch,
} from '../../transport/records/batch.ts'
import type { MetadataRecord } from '../../transport/records/metadata.ts'
import { invariant } from '../common/invariant.ts'
import type { CommittedBatch, LeaderAndEpoch, QuorumListener } from '../metadata/committed.ts'
import type { SnapshotId } from '../ports/quorum-store.ts'
import { decodeDataBatch } from './data-records.ts'
import type { MetadataLog } from './metadata-log.ts'
import { loadSnapshot } from './snapshot-file.ts'

export type Delivery = {
  listen(listener: QuorumListener): void
  /** Call it when something may have been committed, or the leader may have changed. */
  deliver(): void
  /**
   * The lowest offset that some listener has not received yet; without listeners, the high
   * watermark.
   */
  behind(): number
  stop(): void
}

type ListenerContext = {
  listener: QuorumListener
  /** The first offset that the listener has not received yet. */
  next: number
  leader: LeaderAndEpoch
  /** The snapshot that the listener is loading. */
  loading: Loading | undefined
}

type Loading = { id: SnapshotId; steps: Iterator<unknown> }

const SLICE_BYTES = 256 * 1024

/** A controller becomes active only after it has replayed all records of earlier epochs (R15). */
const hasReplayedUpTo = (startOffset: number | undefined, { next }: ListenerContext): boolean =>
  startOffset === undefined || next > startOffset

export function createDelivery(ports: {
  log: MetadataLog
  running: () => boolean
  highWatermark: () => number
  /**
   * `startOffset` is set if this replica leads. Listeners are notified only after all batches below
   * it.
   */
  leader: () => LeaderAndEpoch & { startOffset: number | undefined }
  /** Calls `next` in a later turn of the event loop. */
  later: (next: () => void) => void
  halt: (why: unknown) => void
}): Delivery {
  const { log, running, highWatermark, leader, later, halt } = ports
  const contexts: ListenerContext[] = []
  let delivering = false
  let again = false
  let continued = false
  let stopped = false
  /**
   * The last decoded batch. Listeners are mostly at the same offset, so each batch is decoded once.
   */
  let decoded: CommittedBatch | undefined

  function deliverBatches(to: ListenerContext): boolean {
    const hw = highWatermark()
    if (to.next >= hw) return false
    if (to.next < log.startOffset()) return deliverSnapshot(to)
    const bytes = log.read(to.next, SLICE_BYTES, hw)
    for (const at of batches(bytes)) {
      invariant(baseOffset(bytes, at) === to.next, 'R8: listeners get the records without gaps', {
        next: to.next,
        baseOffset: baseOffset(bytes, at),
      })
      invariant(lastOffset(bytes, at) < hw, 'R8: listeners get only committed records', { hw })
      const batch = decode(bytes, at)
      to.next = nextOffset(bytes, at)
      to.listener.handleCommit(batch)
      if (stopped) return false
      deliverLeaderChange(to)
    }
    return to.next < highWatermark()
  }

  function deliverSnapshot(to: ListenerContext): boolean {
    const id = log.latestSnapshot()
    const reader = id && log.openSnapshot(id)
    invariant(id !== undefined && reader !== undefined, 'R16: a snapshot precedes the log start')
    if (to.loading?.id.offset !== id.offset) {
      // Start again if a newer snapshot has replaced the one that was being loaded.
      const steps = to.listener.handleLoadSnapshot(loadSnapshot(reader))
      to.loading = steps ? { id, steps } : undefined
    }
    if (to.loading !== undefined && !to.loading.steps.next().done) return true
    to.loading = undefined
    to.next = id.offset
    // No batch may follow if the snapshot ends in the epoch that this replica leads.
    deliverLeaderChange(to)
    return to.next < highWatermark()
  }

  function decode(bytes: Buffer, at: number): CommittedBatch {
    if (decoded?.baseOffset === baseOffset(bytes, at)) return decoded
    let records: MetadataRecord[] | undefined
    decoded = {
      baseOffset: baseOffset(bytes, at),
      lastOffset: lastOffset(bytes, at),
      epoch: partitionLeaderEpoch(bytes, at),
      appendTimestampMs: maxTimestamp(bytes, at),
      sizeBytes: batchSize(bytes, at),
      encoded: () => bytes.subarray(at, at + batchSize(bytes, at)),
      get records() {
        records ??= isControl(bytes, at) ? [] : decodeDataBatch(bytes, at)
        return records
      },
    }
    return decoded
  }

  function deliverLeaderChange(to: ListenerContext): void {
    const { leaderId, epoch, startOffset } = leader()
    const isDelivered = to.leader.leaderId === leaderId && to.leader.epoch === epoch
    if (isDelivered || !hasReplayedUpTo(startOffset, to)) return
    to.leader = { leaderId, epoch }
    to.listener.handleLeaderChange({ leaderId, epoch })
  }

  function deliver(): void {
    // A listener may append, and that may commit at once. Deliver such batches after this one.
    again = true
    if (delivering || stopped || !running()) return
    delivering = true
    try {
      let more = false
      while (again && !stopped) {
        again = false
        more = false
        for (const to of contexts) {
          deliverLeaderChange(to)
          more = deliverBatches(to) || more
        }
      }
      if (more && !continued) {
        continued = true
        later(() => {
          continued = false
          deliver()
        })
      }
    } catch (why) {
      stopped = true
      halt(why)
    } finally {
      delivering = false
    }
  }

  return {
    listen(listener) {
      contexts.push({ listener, next: 0, leader: { leaderId: -1, epoch: 0 }, loading: undefined })
      later(deliver)
    },
    deliver,
    behind: () => contexts.reduce((least, { next }) => Math.min(least, next), highWatermark()),
    stop() {
      stopped = true
    },
  }
}
