/**
 * Reads whole batches. The newest come from the tail cache. Older ones come from one read of the segment file, which
 * begins where the last read ended or at a position from the index. The returned bytes stay unchanged until the reader
 * releases them (S12). A reader does not have to release them.
 *
 * The CRC of batches from a file is checked here. Kafka leaves that check to its clients, but librdkafka skips it by
 * default.
 */

import type { Allocator } from '../../../actors/ports/partition-log.ts'
import { allocatePooled, createCutter, retainBuffer } from '../../../transport/buffer-pool.ts'
import { reject } from '../../../transport/protocol/errors.ts'
import {
  BATCH_HEADER_BYTES,
  batchSize,
  checkBatch,
  holdsHeader,
  nextOffset,
  wholeBatch,
} from '../../../transport/records/batch.ts'
import { present } from '../../../util/invariant.ts'
import { confirmedPosition } from '../segment/offset-index.ts'
import { isWhole, readBatches } from '../segment/read-batches.ts'
import { RELATIVE_OFFSET_MAX, type Segment } from '../segment/segment.ts'
import { segmentAt, segmentIndexAt } from './local-log.ts'
import { isQuickAt, timedRead } from './quick-reads.ts'
import { dropCursors, knownPosition, rememberCursor } from './read-cursors.ts'
import type { LogState } from './state.ts'
import { findInTail, tailBatches } from './tail-cache.ts'
import { findPosition, isBeforeReader, ownBatchCheck } from './walk.ts'

/**
 * A read begins at an indexed position, which may be before the wanted batch. These extra bytes
 * usually make a second read unnecessary.
 */
const SLACK_BYTES = 8 * 1024
/**
 * Reads below this size do not use pooled buffers, because the encoder copies a small buffer into the response and
 * never releases it to the pool.
 */
const POOLED_BYTES_MIN = 4096
const nothing = Buffer.alloc(0)

/** The arguments of `Log.read`. */
type ReadRequest = {
  from: number
  maxBytes: number
  upTo: number
  minOneBatch: boolean
  allocate: Allocator
}
/** Whole batches in a buffer. */
type Run = { from: number; to: number; nextOffset: number }

export function readLog(log: LogState, request: ReadRequest): Buffer {
  const { from, upTo } = request
  if (from < log.startOffset || from > log.endOffset) {
    reject(
      'OFFSET_OUT_OF_RANGE',
      `offset ${from} was requested from ${log.topic}-${log.partition}, but the log has only ${log.startOffset} to ${log.endOffset}`,
    )
  }
  if (from >= upTo || from === log.endOffset) return nothing
  const inTail = findInTail(log.tail, from)
  if (inTail >= 0) return readTail(log, inTail, request)
  try {
    if (!isQuickAt(log, from)) return readFiles(log, request)
    return timedRead(log, request, (maxBytes) => readFiles(log, { ...request, maxBytes }))
  } catch (error) {
    // The remembered positions may come from a wrong read. Let the next read use the index.
    dropCursors(log.cursors)
    throw error
  }
}

function readTail(log: LogState, index: number, request: ReadRequest): Buffer {
  const { from, maxBytes, upTo, minOneBatch, allocate } = request
  const { entries } = log.tail
  const first = tailBatches(present(entries[index], 'the tail cache holds the entry that it found'))
  const run = cut(first, skipBelow(first, 0, from), maxBytes, upTo, minOneBatch)
  const part = first.subarray(run.from, run.to)
  const parts = [part]
  let bytes = run.to - run.from
  let reached = run.to === first.length
  for (let i = index + 1; reached; i++) {
    const entry = entries[i]
    if (entry === undefined) break
    const more = tailBatches(entry)
    const next = cut(more, 0, maxBytes - bytes, upTo, false)
    if (next.to === 0) break
    reached = next.to === more.length
    parts.push(reached ? more : more.subarray(0, next.to))
    bytes += next.to
  }
  if (parts.length > 1)
    return joined(
      parts,
      isShared(bytes, allocate) ? allocateShared(bytes) : allocateRead(bytes, allocate),
    )
  if (bytes < POOLED_BYTES_MIN) return Buffer.from(part)
  retainBuffer(part)
  return part
}

const SLAB_BYTES = 64 * 1024
let slab = nothing
let slabEnd = 0

/** To avoid slow allocations, small reads get parts of one larger buffer, the slab. No part is reused. */
function allocateRead(bytes: number, allocate: Allocator): Buffer {
  // Only fetches use the slab; they are the callers that pass an allocator. Other readers can keep their bytes
  // for a long time, and the whole slab would then stay in memory.
  if (bytes >= POOLED_BYTES_MIN || allocate === Buffer.allocUnsafeSlow) return allocate(bytes)
  if (slabEnd + bytes > slab.length) [slab, slabEnd] = [Buffer.allocUnsafeSlow(SLAB_BYTES), 0]
  slabEnd += bytes
  return slab.subarray(slabEnd - bytes, slabEnd)
}

/**
 * Whether this read shares one pooled buffer with other reads. Without sharing, a response for hundreds of partitions
 * would need hundreds of pooled buffers, and the pool could reuse few of them.
 */
const isShared = (bytes: number, allocate: Allocator): boolean =>
  allocate === allocatePooled && bytes >= POOLED_BYTES_MIN && bytes <= SLAB_BYTES / 2
const cutBuffer = createCutter(SLAB_BYTES)

function allocateShared(bytes: number): Buffer {
  const part = cutBuffer(bytes)
  retainBuffer(part)
  return part
}

function joined(parts: Buffer[], into: Buffer): Buffer {
  let at = 0
  for (const part of parts) {
    into.set(part, at)
    at += part.length
  }
  return into
}

function readFiles(log: LogState, request: ReadRequest): Buffer {
  const { from, maxBytes, upTo, minOneBatch, allocate } = request
  for (let index = segmentIndexAt(log, from); index < log.segments.length; index++) {
    const segment = segmentAt(log, index)
    const position = beginRead(log, segment, from)
    if (position >= segment.sizeBytes) continue
    const { bytes, isSound } = readSegment(log, segment, position, maxBytes + SLACK_BYTES, allocate)
    const start = skipBelow(bytes, 0, from)
    if (start === -1) return readFarther(log, segment, position, request)
    if (start === bytes.length && position + start >= segment.sizeBytes) continue
    const served = isSound ? bytes : soundPart(bytes, start)
    const run = cut(served, start, maxBytes, upTo, minOneBatch)
    if (run.to > run.from) {
      rememberCursor(log.cursors, { offset: run.nextOffset, segment, position: position + run.to })
      return bytes.subarray(run.from, run.to)
    }
    // A batch that ends beyond the log end has a damaged base offset, which no CRC covers. Report it,
    // or readers would wait for ever for the high watermark to pass it.
    if (!isSound && holdsHeader(bytes, start) && nextOffset(bytes, start) > log.endOffset)
      reject('CORRUPT_MESSAGE', `a batch ends beyond the log end ${log.endOffset}`)
    if (holdsBatch(bytes, start)) return nothing
    if (start === 0) return minOneBatch ? readOne(log, segment, position, request) : nothing
    // The bytes contain only the beginning of the wanted batch. Read again, starting at that batch.
    rememberCursor(log.cursors, { offset: from, segment, position: position + start })
    return readFiles(log, request)
  }
  return nothing
}

/**
 * Call this when the batch that holds `from` begins after the bytes that were read. It finds that
 * batch and reads again.
 */
function readFarther(
  log: LogState,
  segment: Segment,
  position: number,
  request: ReadRequest,
): Buffer {
  const { from, minOneBatch } = request
  const at = findPosition(log, segment, from, isBeforeReader)
  if (at <= position) return minOneBatch ? readOne(log, segment, at, request) : nothing
  rememberCursor(log.cursors, { offset: from, segment, position: at })
  return readFiles(log, request)
}

/** Returns the first batch even if it is larger than the requested size. */
function readOne(
  log: LogState,
  segment: Segment,
  position: number,
  { upTo, allocate }: ReadRequest,
): Buffer {
  const { bytes: header } = readSegment(log, segment, position, BATCH_HEADER_BYTES, allocate)
  if (!holdsHeader(header, 0)) return nothing
  const end = nextOffset(header, 0)
  // Return nothing if the batch ends above `upTo`, because it is not readable yet. Exception: a batch
  // that ends beyond the log end is damaged. It must reach the CRC check, or readers would wait for
  // ever.
  if (end > upTo && end <= log.endOffset) return nothing
  const { bytes, isSound } = readSegment(log, segment, position, batchSize(header, 0), allocate)
  if (!isSound) checkBatch(bytes, 0)
  if (end > upTo) return nothing
  rememberCursor(log.cursors, { offset: end, segment, position: position + bytes.length })
  return bytes
}

function readSegment(
  log: LogState,
  segment: Segment,
  position: number,
  bytesMax: number,
  allocate: Allocator,
): { bytes: Buffer; isSound: boolean } {
  const length = Math.min(bytesMax, segment.sizeBytes - position)
  const bytes = allocateRead(length, allocate)
  const isOwn = ownBatchCheck(log, segment)
  const { held, isSound } = readBatches(segment, log.shared.files, bytes, length, position, isOwn)
  return { bytes: held === length ? bytes : bytes.subarray(0, held), isSound }
}

/**
 * Returns the bytes before the first damaged batch.
 *
 * @throws KafkaError CORRUPT_MESSAGE if the batch at `start` is damaged
 */
function soundPart(bytes: Buffer, start: number): Buffer {
  if (wholeBatch(bytes, start) === 0) return bytes
  let end = start + checkBatch(bytes, start)
  while (isWhole(bytes, end)) end += batchSize(bytes, end)
  return bytes.subarray(0, end)
}

export function beginRead(
  log: LogState,
  segment: Segment,
  from: number,
  lookUp = confirmedPosition,
): number {
  const known = knownPosition(log.cursors, segment, from)
  if (known !== undefined) return known
  const relative = from - segment.baseOffset
  if (relative <= 0) return 0
  return lookUp(segment, log.shared.files, Math.min(relative, RELATIVE_OFFSET_MAX))
}

const holdsBatch = (bytes: Buffer, at: number) => wholeBatch(bytes, at) > 0

/** The position of the first batch that reaches beyond `offset`; -1 if it is not in these bytes. */
function skipBelow(bytes: Buffer, start: number, offset: number): number {
  let at = start
  while (at < bytes.length) {
    if (!holdsHeader(bytes, at)) return -1
    if (!isBeforeReader(bytes, at, offset)) return at
    const size = wholeBatch(bytes, at)
    if (size === 0) return -1
    at += size
  }
  return at
}

/** The whole batches from `start` that fit into `maxBytes` and end at or below `upTo`. */
function cut(
  bytes: Buffer,
  start: number,
  maxBytes: number,
  upTo: number,
  minOneBatch: boolean,
): Run {
  let at = start
  let next = -1
  while (holdsBatch(bytes, at)) {
    const size = batchSize(bytes, at)
    const isFirst = minOneBatch && at === start
    if (at + size - start > maxBytes && !isFirst) break
    const end = nextOffset(bytes, at)
    if (end > upTo) break
    at += size
    next = end
  }
  return { from: start, to: at, nextOffset: next }
}
