/**
 * Reads and writes snapshot files (`OFFSET-EPOCH.checkpoint`). A snapshot is a sequence of record
 * batches with offsets from 0: first a control batch with header, kraft.version and voters, then
 * the data, and at the end a control batch with the footer.
 *
 * Source: KIP-630, KIP-853. Kafka's tools read these files, and we read theirs.
 */
import { batches, batchSize, isControl } from '../../transport/records/batch.ts'
import type { ControlRecord } from '../../transport/records/control.ts'
import type { MetadataRecord } from '../../transport/records/metadata.ts'
import { invariant } from '../../util/invariant.ts'
import type { LoadedSnapshot } from '../metadata/committed.ts'
import type { SnapshotId, SnapshotReader } from '../ports/quorum-store.ts'
import {
  controlRecords,
  encodeControlBatch,
  kraftVersionRecord,
  votersRecord,
} from './control-records.ts'
import { decodeDataBatch, encodeDataBatch } from './data-records.ts'
import type { Voter } from './types.ts'

/** The control records of a snapshot, which describe the quorum itself. */
export type SnapshotHead = {
  lastContainedTimestampMs: number
  kraftVersion: number
  voters: Voter[]
}

export type SnapshotBatches = {
  head(of: SnapshotHead): Buffer
  data(records: MetadataRecord[], metadataVersion?: number): Buffer
  footer(): Buffer
}

/** Encodes batches in the order of the calls. Each one takes the next offsets. */
export function snapshotBatches(id: SnapshotId, nowMs: number): SnapshotBatches {
  let next = 0
  const control = (records: ControlRecord[], timestampMs: number): Buffer => {
    const baseOffset = next
    next += records.length
    return encodeControlBatch({ baseOffset, leaderEpoch: id.epoch, timestampMs, records })
  }
  return {
    head({ lastContainedTimestampMs, kraftVersion, voters }) {
      const header: ControlRecord = {
        type: 'snapshotHeader',
        version: 0,
        lastContainedLogTimestamp: lastContainedTimestampMs,
      }
      const quorum =
        kraftVersion > 0 ? [kraftVersionRecord(kraftVersion), votersRecord(voters)] : []
      return control([header, ...quorum], nowMs)
    },
    data(records, metadataVersion) {
      const baseOffset = next
      next += records.length
      return encodeDataBatch({
        baseOffset,
        leaderEpoch: id.epoch,
        timestampMs: nowMs,
        records,
        metadataVersion,
      })
    },
    footer: () => control([{ type: 'snapshotFooter', version: 0 }], nowMs),
  }
}

/**
 * A snapshot writer waits for the disk while more bytes than this are unsynced. That keeps each sync
 * short.
 */
export const UNSYNCED_BYTES_MAX = 8 * 1024 * 1024
/**
 * The limit just before `freeze`. It is lower, because `freeze` blocks the event loop while it
 * syncs the remaining bytes.
 */
export const UNSYNCED_BYTES_AT_END = 256 * 1024

const CHUNK_BYTES = 1024 * 1024

/**
 * Reads the snapshot in chunks of whole batches. A chunk grows if a single batch does not fit into
 * it.
 */
function* pieces(reader: SnapshotReader): Generator<Buffer> {
  let size = CHUNK_BYTES
  for (let at = 0; at < reader.sizeBytes;) {
    const bytes = reader.read(at, size)
    let whole = 0
    for (const position of batches(bytes)) whole = position + batchSize(bytes, position)
    if (whole === 0) {
      invariant(bytes.length === size, 'R16: a snapshot ends with a whole batch', { at })
      size *= 2
      continue
    }
    yield bytes.subarray(0, whole)
    at += whole
    size = CHUNK_BYTES
  }
}

/** The append time of the snapshot's last record, by the leader's clock; -1 if unknown. */
export function lastContainedTimestampMs(reader: SnapshotReader): number {
  const head = reader.read(0, Math.min(reader.sizeBytes, CHUNK_BYTES))
  for (const { record } of controlRecords(head)) {
    if (record.type === 'snapshotHeader') return record.lastContainedLogTimestamp
  }
  return -1
}

/** A snapshot as listeners get it. Its batches are read from the file on demand. */
export function loadSnapshot(reader: SnapshotReader, decode = decodeDataBatch): LoadedSnapshot {
  return {
    lastContainedOffset: reader.id.offset - 1,
    lastContainedEpoch: reader.id.epoch,
    lastContainedTimestampMs: lastContainedTimestampMs(reader),
    sizeBytes: reader.sizeBytes,
    batches: {
      *[Symbol.iterator]() {
        for (const bytes of pieces(reader)) {
          for (const at of batches(bytes)) {
            if (!isControl(bytes, at)) yield decode(bytes, at)
          }
        }
      },
    },
  }
}
