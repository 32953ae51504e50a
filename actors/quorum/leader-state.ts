/**
 * The leader's state in one epoch (Kafka's LeaderState): it appends records and advances the high watermark of
 * the quorum.
 *
 * Source: Raft §5.3, KIP-595. The leader counts its own log only as far as it is synced (S4). An offset is
 *         committed when a majority of the current voters has it, and a record of this epoch lies below it
 *         (R9).
 */
import { isOutdated, withUpdate } from '../../machines/quorum/voter-changes.ts'
import type { ControlRecord } from '../../transport/records/control.ts'
import type { MetadataRecord } from '../../transport/records/metadata.ts'
import { invariant } from '../../util/invariant.ts'
import {
  encodeControlBatch,
  kraftVersionRecord,
  leaderChange,
  votersRecord,
} from './control-records.ts'
import { encodeDataBatch } from './data-records.ts'
import { createDelayedRaftFetches, type DelayedRaftFetches } from './delayed-fetches.ts'
import { createReplicaStates, type ObservedFetch, type ReplicaStates } from './progress.ts'
import { currentVoters, ownVoter, type RaftReplica } from './replica.ts'
import { RecordBatchTooLargeError, type ReplicaKey } from './types.ts'
import { hostVoterChanges, type VoterChanges } from './voter-changes.ts'

export type LeaderState = {
  readonly epoch: number
  /** The offset of the LeaderChange record that begins this epoch. */
  readonly epochStartOffset: number
  readonly progress: ReplicaStates
  readonly delayed: DelayedRaftFetches
  readonly voterChanges: VoterChanges
  /**
   * The high watermark of this epoch. It is -1 until the epoch's first record is committed. After
   * that, it is above `epochStartOffset`, and never decreases.
   */
  highWatermark(): number
  append(records: MetadataRecord[], metadataVersion?: number): number
  /** Records a fetch in this epoch. Even a fetch at an invalid position counts for check quorum. */
  contact(seen: Omit<ObservedFetch, 'leaderEndOffset'>): void
  /** Stops appends and completes all delayed fetches. */
  end(): void
}

const BATCH_BYTES_MAX = 8 * 1024 * 1024
/** Forget observers that have not fetched for five minutes, as Kafka does. */
const OBSERVER_SESSION_MS = 300_000

export function createLeaderState(
  replica: RaftReplica,
  epoch: number,
  granting: ReplicaKey[],
): LeaderState {
  const { log, clock, self } = replica
  const epochStartOffset = log.endOffset()
  invariant(replica.highWatermark() <= epochStartOffset, 'R7: a new leader has all commits')
  const progress = createReplicaStates(self, epochStartOffset, replica.config.fetchTimeoutMs)
  const delayed = createDelayedRaftFetches(clock)
  let committed: number | undefined
  let ended = false
  let waking = false
  let flushing = false

  const highWatermark = () => committed ?? -1

  /** Sends and syncs all appends of one turn of the event loop together. */
  function afterAppend(): void {
    if (!waking) {
      waking = true
      queueWake()
    }
    if (!flushing) {
      flushing = true
      replica.spawn(flush)
    }
  }

  function queueWake(): void {
    replica.spawn(async () => {
      await null
      waking = false
      if (!ended) delayed.wake(log.endOffset(), highWatermark())
    })
  }

  async function flush(): Promise<void> {
    await null
    while (!ended && replica.running() && log.durableEndOffset() < log.endOffset()) {
      await log.flush()
      maybeAdvanceHighWatermark()
    }
    flushing = false
  }

  /** Counts the leader's own records only if they are synced (S4). */
  const reachedByMajority = (): number | undefined =>
    progress.committed(currentVoters(replica), log.durableEndOffset())

  function maybeAdvanceHighWatermark(): void {
    if (ended) return
    const next = reachedByMajority()
    if (next === undefined || next <= highWatermark()) return
    invariant(next > epochStartOffset, 'R9: a commit includes a record of the current epoch')
    const isFirst = committed === undefined
    committed = next
    if (isFirst) replica.send({ type: 'epochCommitted', epoch })
    replica.raiseHighWatermark(next)
    delayed.wake(log.endOffset(), next)
    voterChanges.committed(next)
  }

  function append(batch: Buffer): number {
    invariant(!ended, 'R6: only a leader appends')
    // Followers could not fetch a larger batch (M10; KIP-868).
    if (batch.length > BATCH_BYTES_MAX) {
      throw new RecordBatchTooLargeError(
        `the metadata batch has ${batch.length} bytes, and the limit is ${BATCH_BYTES_MAX}`,
      )
    }
    invariant(log.endOffset() >= highWatermark(), 'R6: a leader appends above its high watermark')
    const { lastOffset } = log.appendAsLeader(batch, epoch, clock.now())
    afterAppend()
    return lastOffset
  }

  const batchHeader = () => ({
    baseOffset: log.endOffset(),
    leaderEpoch: epoch,
    timestampMs: clock.now(),
  })

  const appendControl = (records: ControlRecord[]): void =>
    void append(encodeControlBatch({ ...batchHeader(), records }))

  /**
   * Appends the LeaderChange record. It also appends the voter set if the log has none yet, or if the set
   * has old endpoints for this leader.
   */
  function appendStart(): void {
    const { offset, voters: set } = replica.voterSets.inForce()
    const records: ControlRecord[] = [leaderChange(self.id, set, granting)]
    const level = replica.voterSets.kraftVersion()
    const own = ownVoter(replica)
    if (level > 0 && (offset === -1 || isOutdated(set, own))) {
      records.push(kraftVersionRecord(level), votersRecord(withUpdate(set, own)))
    }
    appendControl(records)
  }

  appendStart()
  const voterChanges = hostVoterChanges(replica, { epoch, progress, append: appendControl })

  return {
    epoch,
    epochStartOffset,
    progress,
    delayed,
    voterChanges,
    highWatermark,
    append: (records, metadataVersion) =>
      append(encodeDataBatch({ ...batchHeader(), records, metadataVersion })),
    contact(seen) {
      const acknowledged = progress.fetched({ ...seen, leaderEndOffset: log.endOffset() })
      if (acknowledged !== undefined) {
        const { replica: key, incarnationId, offset } = seen
        replica.logger.error(
          { ...key, incarnationId, acknowledged, offset },
          'a replica lost metadata that it had stored, as with an old copy of its disk: ' +
            'its copy counts again when it has fetched the records again',
        )
      }
      if (seen.isValid) maybeAdvanceHighWatermark()
      voterChanges.fetched()
      if (progress.majorityFetched(currentVoters(replica))) {
        replica.send({ type: 'majorityFetched', epoch })
        progress.forgetIdle(currentVoters(replica), seen.nowMs - OBSERVER_SESSION_MS)
      }
    },
    end() {
      ended = true
      voterChanges.end()
      delayed.wakeAll()
    },
  }
}
