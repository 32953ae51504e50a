/**
 * Loads a partition in slices, so that the event loop keeps running (Kafka's CoordinatorLoader).
 *
 * Unlike Kafka, it also waits until the loaded records are below the high watermark. This takes one fetch
 * of the followers. In return, no client reads a value that could be rolled back (G4).
 */

import { KafkaError } from '../../../transport/protocol/errors.ts'
import {
  batches,
  isControl,
  isTransactional,
  nextOffset,
  producerId,
} from '../../../transport/records/batch.ts'
import { decodeControlRecord } from '../../../transport/records/control.ts'
import { batchRecords } from '../../../transport/records/records.ts'
import { invariant } from '../../../util/invariant.ts'
import type { RunStep } from '../../../util/slices.ts'
import type { NodePorts } from '../../node-ports.ts'
import { StorageError, type TopicPartition } from '../../ports/partition-log.ts'
import type { PartitionView, ReplicaManager } from '../../replica/state/types.ts'
import { type CoordinatorKind, type CoordinatorShard, isLoading, type SlicedTask } from './shard.ts'

/** How many bytes to replay before the event loop runs again. This takes a few milliseconds. */
const SLICE_BYTES = 128 * 1024
/**
 * The metadata image may name this broker as leader before its replica has become leader. Loading
 * then checks again after this time.
 */
const RETRY_MS = 20
const NOTHING = Buffer.alloc(0)

export type LoadPorts = NodePorts<'clock' | 'log' | 'halt'> & {
  replicas: Pick<ReplicaManager, 'get' | 'whenCommitted'>
}

/** @param runStep - shared by all partitions, because dozens of them may load at once */
export function loadShard<S extends CoordinatorShard>(
  kind: CoordinatorKind<S>,
  shard: S,
  ports: LoadPorts,
  runStep: RunStep,
): void {
  const { clock, log, replicas } = ports
  const of: TopicPartition = { topic: kind.topic, partition: shard.partition }
  const beganAt = clock.monotonic()

  const run = (step: () => void) => runStep(() => guarded(step))

  function later(ms: number, step: () => void) {
    clock.setTimeout(() => run(step), ms)
  }

  /** Unreadable records fail only this partition. A broken invariant halts the node. */
  function guarded(step: () => void) {
    if (!isLoading(shard)) return
    try {
      step()
    } catch (error) {
      if (!(error instanceof KafkaError) && !(error instanceof StorageError)) {
        ports.halt(error)
        return
      }
      shard.actor.send({ type: 'loadFailed' })
      log.error({ err: error, ...of }, 'coordinator could not load its partition')
    }
  }

  let next = -1

  function begin() {
    const view = replicas.get(of)
    if (view === undefined || !view.isLeader()) {
      later(RETRY_MS, begin)
      return
    }
    if (next < 0) next = view.logStartOffset()
    replay(view, view.logEndOffset())
  }

  function replay(view: PartitionView, end: number, isPrefetched = false) {
    // Check the replica again, because its log directory may have failed. A read would then return
    // nothing, which would look like the end of the log.
    if (!view.isLeader()) {
      later(RETRY_MS, begin)
      return
    }
    const prefetching = isPrefetched ? undefined : view.prefetch?.(next, SLICE_BYTES)
    if (prefetching !== undefined) {
      prefetching.then(() => run(() => replay(view, end, true)), ports.halt)
      return
    }
    const highWatermark = view.highWatermark()
    const slice = next < highWatermark ? view.readCommitted(next, SLICE_BYTES) : NOTHING
    if (slice.length > 0) {
      next = Math.max(next, replayBatches(slice))
      later(0, () => replay(view, end))
    } else if (highWatermark >= end) {
      // Loading is complete. `next` may still be below `end`, if compaction has removed the last
      // records.
      resume(kind.resume(shard))
    } else {
      replicas.whenCommitted(of, end - 1, (committed) => {
        // If the wait failed, retry. If this broker is no longer the leader, new metadata will
        // unload the shard.
        if (committed) run(() => replay(view, end))
        else later(RETRY_MS, begin)
      })
    }
  }

  /** @returns the offset after the last whole batch */
  function replayBatches(slice: Buffer): number {
    let after = 0
    for (const at of batches(slice)) {
      after = nextOffset(slice, at)
      const id = producerId(slice, at)
      if (isControl(slice, at)) {
        const isCommit = isCommitMarker(slice, at)
        if (isCommit !== undefined) kind.endTransaction?.(shard, { producerId: id, isCommit })
        continue
      }
      for (const { key, value } of batchRecords(slice, at)) {
        if (key === null) continue
        if (isTransactional(slice, at)) kind.replayPending?.(shard, id, key, value)
        else kind.replay(shard, key, value)
      }
    }
    return after
  }

  function resume(slices: SlicedTask) {
    if (slices.next().done !== true) {
      later(0, () => resume(slices))
      return
    }
    invariant(isLoading(shard), 'only a loading shard finishes loading')
    shard.actor.send({ type: 'loaded' })
    log.info({ ...of, ms: Math.round(clock.monotonic() - beganAt) }, 'coordinator loaded')
  }

  later(0, begin)
}

/** @returns undefined if the batch is not a transaction marker, or compaction has emptied it */
function isCommitMarker(b: Buffer, at: number): boolean | undefined {
  for (const { key, value } of batchRecords(b, at)) {
    const type = decodeControlRecord(key, value)?.type
    if (type === 'commit' || type === 'abort') return type === 'commit'
  }
  return undefined
}
