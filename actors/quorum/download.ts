/**
 * Downloads a snapshot from the leader in pieces, and replaces the log with it (KIP-630).
 *
 * The snapshot becomes visible only when it is complete and every batch has a valid checksum (R16).
 * The download is abandoned when the leader or the epoch changes.
 */

import { FetchSnapshot } from '../../transport/messages/59-fetch-snapshot.ts'
import { errorName, KafkaError } from '../../transport/protocol/errors.ts'
import { batches, batchSize, checkBatch } from '../../transport/records/batch.ts'
import { warnLimited } from '../../util/warnings.ts'
import { METADATA_TOPIC } from '../metadata/topic-names.ts'
import type { SnapshotId, SnapshotReader, SnapshotWriter } from '../ports/quorum-store.ts'
import { contactByParts } from './contact.ts'
import { sendQuorumRequest } from './elections.ts'
import type { RaftReplica } from './replica.ts'
import { UNSYNCED_BYTES_AT_END, UNSYNCED_BYTES_MAX } from './snapshot-file.ts'

type Source = { leaderId: number; epoch: number; id: SnapshotId; isAnonymous?: boolean }

const FETCH_SNAPSHOT_VERSION = 1
/** Give up after this many bad responses in a row. The next Fetch starts a new download. */
const FAILURES_MAX = 5

/** The replicas whose snapshot download waits for a disk sync. Abandoned downloads count, too. */
const draining = new WeakSet<RaftReplica>()

export const isDownloadSyncing = (replica: RaftReplica): boolean => draining.has(replica)

/** @returns true if the snapshot has replaced the log */
export async function downloadSnapshot(
  replica: RaftReplica,
  source: Source,
  isCurrent: () => boolean,
): Promise<boolean> {
  const { log, snapshots, logger } = replica
  const { id, epoch, leaderId } = source
  if (id.offset <= replica.highWatermark()) return false
  logger.info({ ...id, leaderId }, 'downloading a metadata snapshot')
  const writer = snapshots.createSnapshot(id)
  async function drain(unsyncedBytes: number): Promise<void> {
    draining.add(replica)
    await writer.drain(unsyncedBytes)
    draining.delete(replica)
  }
  try {
    if (!(await pull(replica, source, { ...writer, drain }, isCurrent))) {
      writer.abandon()
      return false
    }
  } catch (error) {
    writer.abandon()
    throw error
  }
  log.installSnapshot(id, replica.highWatermark())
  replica.raiseHighWatermark(id.offset)
  replica.send({ type: 'fetched', epoch })
  logger.info({ ...id }, 'metadata snapshot installed')
  return true
}

/** Downloads a snapshot without using the disk. The requests have no replica id. */
export async function downloadToMemory(
  replica: RaftReplica,
  source: Source,
  isCurrent: () => boolean,
): Promise<SnapshotReader | undefined> {
  const pieces: Buffer[] = []
  let sizeBytes = 0
  const writer = {
    append(piece: Buffer) {
      pieces.push(piece)
      sizeBytes += piece.length
    },
    sizeBytes: () => sizeBytes,
    async drain() {},
    freeze() {},
  }
  if (!(await pull(replica, { ...source, isAnonymous: true }, writer, isCurrent))) return undefined
  const bytes = Buffer.concat(pieces.splice(0))
  return { id: source.id, sizeBytes, read: (at, maxBytes) => bytes.subarray(at, at + maxBytes) }
}

/** Downloads the whole snapshot into `writer`, and then makes the snapshot visible. */
async function pull(
  replica: RaftReplica,
  { leaderId, epoch, id, isAnonymous = false }: Source,
  writer: Omit<SnapshotWriter, 'abandon'>,
  isCurrent: () => boolean,
): Promise<boolean> {
  const checked = batchChecker()
  /** A snapshot never changes, so the size in the first response bounds the download. */
  let size: number | undefined
  for (let failures = 0; failures < FAILURES_MAX;) {
    const position = writer.sizeBytes()
    const response = await sendQuorumRequest(
      replica,
      FetchSnapshot,
      FETCH_SNAPSHOT_VERSION,
      leaderId,
      { ...request(replica, { epoch, id, position }), ...(isAnonymous && { replicaId: -1 }) },
      replica.config.requestTimeoutMs,
      { isAnonymous, onPart: contactByParts(replica, epoch, isCurrent) },
    )
    if (!isCurrent()) return false
    const piece = response?.topics[0]?.partitions[0]
    if (response?.errorCode !== 0 || piece === undefined) {
      failures++
      await replica.sleep(replica.config.retryBackoffMs)
      continue
    }
    const { leaderId: named, leaderEpoch } = piece.currentLeader
    replica.send({ type: 'learned', leaderId: named, epoch: leaderEpoch, fromId: leaderId })
    if (!isCurrent()) return false
    if (piece.errorCode !== 0) {
      warnLimited(
        { log: replica.logger, clock: replica.clock },
        { ...id, error: errorName(piece.errorCode) },
        'the leader refused to send a metadata snapshot',
      )
      return false
    }
    const bytes = piece.unalignedRecords ?? Buffer.alloc(0)
    size ??= piece.size
    if (piece.size !== size || piece.position !== position || bytes.length === 0) {
      failures++
      continue
    }
    failures = 0
    replica.send({ type: 'fetched', epoch })
    writer.append(bytes)
    if (!checked.check(bytes)) {
      warnLimited(
        { log: replica.logger, clock: replica.clock },
        { ...id, position },
        'the downloaded metadata snapshot is damaged; fetching again',
      )
      return false
    }
    const isLast = writer.sizeBytes() >= piece.size
    await writer.drain(isLast ? UNSYNCED_BYTES_AT_END : UNSYNCED_BYTES_MAX)
    if (!isCurrent()) return false
    if (isLast) {
      if (!checked.isWhole() || writer.sizeBytes() !== piece.size) return false
      writer.freeze()
      return true
    }
  }
  return false
}

const request = (
  { clusterId, self, config }: RaftReplica,
  { epoch, id, position }: { epoch: number; id: SnapshotId; position: number },
) => ({
  clusterId,
  replicaId: self.id,
  maxBytes: config.fetchSnapshotMaxBytes,
  topics: [
    {
      name: METADATA_TOPIC,
      partitions: [
        {
          partition: 0,
          currentLeaderEpoch: epoch,
          snapshotId: { endOffset: id.offset, epoch: id.epoch },
          position,
          replicaDirectoryId: self.directoryId,
        },
      ],
    },
  ],
})

/** Checks each batch of a stream when it is complete, and keeps at most one incomplete batch. */
export function batchChecker() {
  let rest: Buffer = Buffer.alloc(0)
  return {
    check(bytes: Buffer): boolean {
      rest = rest.length === 0 ? bytes : Buffer.concat([rest, bytes])
      try {
        let end = 0
        for (const at of batches(rest)) {
          checkBatch(rest, at)
          end = at + batchSize(rest, at)
        }
        rest = rest.subarray(end)
        return true
      } catch (error) {
        if (error instanceof KafkaError) return false
        throw error
      }
    },
    isWhole: () => rest.length === 0,
  }
}
