/**
 * Writes a snapshot of the committed records in slices, and then deletes the log that it replaces
 * (KIP-630). The file becomes visible only when it is complete.
 */
import type { MetadataRecord } from '../../transport/records/metadata.ts'
import { invariant } from '../../util/invariant.ts'
import type { SnapshotId } from '../ports/quorum-store.ts'
import type { RaftReplica } from './replica.ts'
import { snapshotBatches, UNSYNCED_BYTES_MAX } from './snapshot-file.ts'
import type { Quorum } from './types.ts'

export function createSnapshotter(
  replica: RaftReplica,
): Pick<Quorum, 'writeSnapshot' | 'sinceSnapshot'> {
  const { log, clock } = replica
  let writtenAt = clock.monotonic()
  return {
    async writeSnapshot(lastOffset, lastEpoch, lastTimestampMs, slices, metadataVersion) {
      const id = { offset: lastOffset + 1, epoch: lastEpoch }
      const sizeBytes = await writeSnapshot(replica, id, lastTimestampMs, slices, metadataVersion)
      if (sizeBytes !== undefined) writtenAt = clock.monotonic()
      return sizeBytes
    },
    sinceSnapshot(endOffset = replica.highWatermark()) {
      const from = Math.max(log.latestSnapshot()?.offset ?? 0, log.startOffset())
      // No snapshot is due if `endOffset`, the end of the metadata image, is above the high watermark.
      // That happens while the disk hangs, because the node then reads new metadata without storing it.
      if (endOffset <= from || endOffset > replica.highWatermark()) return { bytes: 0, ms: 0 }
      return { bytes: log.bytesBetween(from, endOffset), ms: clock.monotonic() - writtenAt }
    },
  }
}

/** @returns the size in bytes; undefined if an existing snapshot reaches as far */
async function writeSnapshot(
  replica: RaftReplica,
  id: SnapshotId,
  lastContainedTimestampMs: number,
  slices: Iterable<MetadataRecord[]>,
  metadataVersion: number | undefined,
): Promise<number | undefined> {
  const { log, snapshots, voterSets, clock, config, logger } = replica
  const latest = log.latestSnapshot()
  if (latest !== undefined && latest.offset >= id.offset) return undefined
  invariant(id.offset <= replica.highWatermark(), 'R16: a snapshot holds only what is committed', {
    ...id,
    highWatermark: replica.highWatermark(),
  })
  log.rollIfLarge()
  const startedMs = clock.monotonic()
  const bytes = snapshotBatches(id, clock.now())
  const writer = snapshots.createSnapshot(id)
  try {
    writer.append(bytes.head({ lastContainedTimestampMs, ...voterSets.before(id.offset) }))
    for (const records of slices) {
      if (records.length > 0) writer.append(bytes.data(records, metadataVersion))
      await replica.sleep(0)
      await writer.drain(UNSYNCED_BYTES_MAX)
      if (!replica.running()) break
    }
    // If syncs hang, wait here and not in `freeze`, which would block the event loop (L9).
    if (replica.running()) await writer.drain(0)
    if (!replica.running()) {
      writer.abandon()
      return undefined
    }
    writer.append(bytes.footer())
    const sizeBytes = writer.sizeBytes()
    writer.freeze()
    const { retentionBytes, retentionMs } = config
    log.clean({ retentionBytes, retentionMs, nowMs: replica.expiryNow() })
    const tookMs = Math.round(clock.monotonic() - startedMs)
    logger.info({ ...id, sizeBytes, tookMs }, 'metadata snapshot written')
    return sizeBytes
  } catch (error) {
    writer.abandon()
    throw error
  }
}
