/**
 * The segments of a log, with its offsets and caches (Kafka's LocalLog). Only this file changes them.
 *
 * Once the log is loaded (P14, P15):
 * - It has a segment. Segments are sorted by their base offsets, and none begins above `endOffset`.
 * - `startOffset <= endOffset`, and no leader epoch begins above `endOffset`.
 * - The caches hold nothing that the segments have lost.
 */

import { bisect } from '../../../util/bisect.ts'
import { InvariantError, invariant } from '../../../util/invariant.ts'
import { closeSegment, type Segment } from '../segment/segment.ts'
import {
  type LeaderEpochs,
  truncateEpochsFromEnd,
  truncateEpochsFromStart,
} from './leader-epochs.ts'
import type { OpenedLog } from './origin.ts'
import { dropCursors, type ReadCursors } from './read-cursors.ts'
import { dropTail, type LogTail } from './tail-cache.ts'

type Fields = {
  /** False until the partition directory is created. Until then, the log is empty and has no files. */
  hasDir: boolean
  /** The last one is the active segment. */
  segments: readonly Segment[]
  /** Segments that retention has removed, but whose files still exist. One group per removal. */
  deleting: readonly (readonly Segment[])[]
  /** The log start offset. It may lie inside the first segment, as after DeleteRecords. */
  startOffset: number
  /** The log end offset: the offset of the next record. */
  endOffset: number
  /** Chosen once per segment, so that logs do not all roll at the same time. */
  rollJitterMs: number
  epochs: LeaderEpochs
  tail: LogTail
  cursors: ReadCursors
}

export type LocalLog = OpenedLog & Readonly<Fields>
type Own = OpenedLog & Fields

/** @throws InvariantError if the log has no segment at this index */
export function segmentAt(log: LocalLog, index: number): Segment {
  const segment = log.segments[index]
  if (segment !== undefined) return segment
  const { topic, partition, segments } = log
  const details = { topic, partition, index, segments: segments.length }
  throw new InvariantError('a log has the segment that is asked for', details)
}

export const firstSegment = (log: LocalLog): Segment => segmentAt(log, 0)
export const activeSegment = (log: LocalLog): Segment => segmentAt(log, log.segments.length - 1)

/** Closes the handles of all segments (S29). */
export function closeFiles({ deleting: leaving, segments, shared }: LocalLog): undefined {
  for (const segment of [...leaving.flat(), ...segments]) closeSegment(segment, shared.files)
}

/** The last segment that begins at or below an offset; -1 if the log begins above it. */
export function segmentIndexAt(log: LocalLog, offset: number): number {
  return bisect(0, log.segments.length, (at) => segmentAt(log, at).baseOffset <= offset) - 1
}

/** Checks the invariants of this file. It looks only at the last segment and epoch, so each append can call it. */
export function checkOffsets(log: LocalLog) {
  const { startOffset, endOffset, epochs } = log
  const lastSegment = activeSegment(log).baseOffset
  const lastEpoch = epochs.entries.at(-1)?.startOffset ?? 0
  if (startOffset <= endOffset && lastSegment <= endOffset && lastEpoch <= endOffset) return
  const details = { startOffset, endOffset, lastSegment, lastEpoch }
  invariant(startOffset <= endOffset, 'P15: log start <= log end', details)
  invariant(lastSegment <= endOffset, 'P15: no segment begins above the log end', details)
  invariant(false, 'P14: no epoch begins above the log end', details)
}

/** A load has listed the files. It still has to find the log end. */
export function segmentsFound(log: Own, segments: readonly Segment[], startOffset: number) {
  invariant(log.segments.length === 0, 'a log is loaded once')
  log.segments = segments
  log.startOffset = Math.max(startOffset, firstSegment(log).baseOffset)
}

/** The log ends here without an append: a load has read its batches, or a copy passes a gap. */
export function endFound(log: Own, endOffset: number) {
  log.endOffset = endOffset
}

export function epochsFound(log: Own, epochs: LeaderEpochs) {
  log.epochs = epochs
}

/** The segments and epochs are complete, so the log can be used. */
export function logOpened(log: Own) {
  checkOffsets(log)
  log.rollJitterMs = rollJitter(log)
}

export function dirMade(log: Own) {
  const { path, endOffset } = log
  invariant(!log.hasDir, 'a log gets its directory once', { path })
  invariant(endOffset === 0, 'a log without a directory is empty', { path, endOffset })
  log.hasDir = true
}

/** @param cached - the batches, if they belong into the tail cache */
export function batchesAppended(log: Own, first: number, next: number, cached: Buffer | undefined) {
  log.endOffset = next
  checkOffsets(log)
  if (cached !== undefined) log.shared.tail.push(log.tail, first, next, cached)
  else if (log.tail.entries.length > 0) dropTail(log.tail)
}

export function segmentRolled(log: Own, segment: Segment) {
  const [baseOffset, before] = [segment.baseOffset, activeSegment(log).baseOffset]
  invariant(baseOffset > before, 'P15: segments follow each other', { baseOffset, before })
  log.segments = [...log.segments, segment]
  log.rollJitterMs = rollJitter(log)
}

/** A hash instead of a random number, so that a replayed simulation rolls at the same points. */
function rollJitter({ topic, partition, endOffset, config }: LocalLog): number {
  if (config.segmentJitterMs <= 0) return 0
  let hash = partition + endOffset
  for (let i = 0; i < topic.length; i++) hash = (hash * 31 + topic.charCodeAt(i)) >>> 0
  return hash % Math.min(config.segmentJitterMs, config.segmentMs)
}

/** Call this before the files change. The log start follows a truncation that goes below it. */
export function truncationBegins(log: Own, end: number) {
  dropCaches(log)
  log.startOffset = Math.min(log.startOffset, end)
}

function dropCaches({ tail, cursors }: LocalLog) {
  dropTail(tail)
  dropCursors(cursors)
}

/** Makes this segment the active one. @returns the later ones, whose files the caller removes */
export function takeSegmentsAfter(log: Own, segment: Segment): Segment[] {
  const kept = log.segments.indexOf(segment) + 1
  invariant(kept > 0, 'a truncation ends in a segment of the log')
  const later = log.segments.slice(kept)
  log.segments = log.segments.slice(0, kept)
  return later
}

export function truncationEnded(log: Own, end: number) {
  truncateEpochsFromEnd(log.epochs, end)
  log.endOffset = end
  invariant(log.tail.entries.length === 0, 'the tail cache serves no truncated records')
  checkOffsets(log)
}

/** The files of all former segments are gone, and the log begins again with this empty one. */
export function logEmptied(log: Own, segment: Segment, startOffset: number) {
  log.segments = [segment]
  log.deleting = []
  log.epochs = { entries: [], changed: true }
  log.startOffset = startOffset
  log.endOffset = segment.baseOffset
}

export function raiseStart(log: Own, offset: number) {
  log.startOffset = Math.max(log.startOffset, offset)
  checkOffsets(log)
}

/** @returns the segments, which stay in `deleting` until `oldestDeleted` */
export function takeOldest(log: Own, count: number): readonly Segment[] {
  invariant(count < log.segments.length, 'retention keeps the active segment')
  const oldest = log.segments.slice(0, count)
  log.segments = log.segments.slice(count)
  log.deleting = [...log.deleting, oldest]
  const { baseOffset } = firstSegment(log)
  dropCursors(log.cursors)
  truncateEpochsFromStart(log.epochs, baseOffset)
  raiseStart(log, baseOffset)
  return oldest
}

export function oldestDeleted(log: Own, oldest: readonly Segment[]) {
  log.deleting = log.deleting.filter((each) => each !== oldest)
}

/** A cleaned segment takes the place of adjacent ones. @returns the offset at which they end */
export function segmentsCleaned(log: Own, old: readonly Segment[], cleaned: Segment): number {
  const { baseOffset } = cleaned
  const index = segmentIndexAt(log, baseOffset)
  const areInLog = old.every((segment, at) => log.segments[index + at] === segment)
  invariant(areInLog, 'only segments of the log are replaced', { baseOffset })
  invariant(baseOffset === old[0]?.baseOffset, 'S9: a cleaned segment keeps its base offset')
  const end = segmentAt(log, index + old.length).baseOffset
  log.segments = log.segments.toSpliced(index, old.length, cleaned)
  dropCaches(log)
  return end
}
