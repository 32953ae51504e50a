/** A batch on a simulated disk, as the checkers read it. */
import { isWhole } from '../../../runtime/storage/segment/read-batches.ts'
import {
  baseOffset,
  baseSequence,
  batchLayout,
  batchSize,
  crc,
  headerBytes,
  holdsHeader,
  isControl,
  isLegacy,
  isTransactional,
  lastOffset,
  maxTimestamp,
  partitionLeaderEpoch,
  producerEpoch,
  producerId,
} from '../../../transport/records/batch.ts'
import { decodeControlRecord } from '../../../transport/records/control.ts'
import { crc32c } from '../../../transport/records/crc32c.ts'
import { batchRecords } from '../../../transport/records/records.ts'
import type { SimDisk } from '../world/disk.ts'

export type Entry = {
  base: number
  last: number
  epoch: number
  crc: number
  file: string
  position: number
  size: number
  /** -1 if the producer is not idempotent. */
  producerId: number
  producerEpoch: number
  sequence: number
  timestamp: number
  isTransactional: boolean
  /** Set if the batch ends a transaction. */
  marker: Marker | undefined
  /** The batch, while a power cut has left it only in the journal. */
  journaled?: Buffer
}

export type Marker = { type: 'commit' | 'abort'; coordinatorEpoch: number }

export const bytesOf = (disk: SimDisk, { file, position, size, journaled }: Entry): Buffer =>
  journaled ?? disk.file(file)!.data.subarray(position, position + size)

/** Whether the entry is in a later file, or in this file and ends after this position. */
export const isBehind = ({ file, position, size }: Entry, path: string, from: number): boolean =>
  file > path || (file === path && position + size > from)

export const keyOfEntry = ({ base, epoch, crc: sum, position }: Entry) =>
  `${base}@${epoch}/${sum}/${position}`

export function parse(content: Buffer, file: string, at: number): Entry | 'damaged' | undefined {
  if (!holdsHeader(content, at)) return undefined
  const size = batchSize(content, at)
  if (size < headerBytes(content, at) || at + size > content.length) return undefined
  const sum = crc(content, at)
  const isIntact = isLegacy(content, at)
    ? isWhole(content, at)
    : sum === crc32c(content, at + batchLayout.attributes, at + size)
  if (!isIntact) return 'damaged'
  return {
    base: baseOffset(content, at),
    last: lastOffset(content, at),
    epoch: partitionLeaderEpoch(content, at),
    crc: sum,
    file,
    position: at,
    size,
    producerId: producerId(content, at),
    producerEpoch: producerEpoch(content, at),
    sequence: baseSequence(content, at),
    timestamp: maxTimestamp(content, at),
    isTransactional: isTransactional(content, at),
    marker: markerIn(content, at),
  }
}

/** Control batches with other records are only in the metadata log. */
function markerIn(content: Buffer, at: number): Marker | undefined {
  if (!isControl(content, at) || !isTransactional(content, at)) return undefined
  for (const { key, value } of batchRecords(content, at)) {
    const found = decodeControlRecord(key, value)
    if (found?.type === 'commit' || found?.type === 'abort') return found
  }
  return undefined
}
