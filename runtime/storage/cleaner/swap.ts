/**
 * Replaces segments by a cleaned one, so that a crash at any point leaves either the old ones or
 * the new one.
 *
 * The new files are written as `.cleaned` and synced. Once they are renamed to `.swap`, they are
 * complete, and the next start finishes the replacement if a crash interrupts it. Each step is
 * durable before the next one begins.
 *
 * Source: Kafka's LocalLog.replaceSegments and LogLoader.
 */

import { nextOffset, storedOffset } from '../../../transport/records/batch.ts'
import { invariant, present } from '../../../util/invariant.ts'
import { joinPath } from '../../system/disk/disk.ts'
import { DELETED_SUFFIX } from '../files/deletions.ts'
import { closedFile } from '../files/open-files.ts'
import { hideSegments } from '../log/drop-segments.ts'
import { writeChecksums } from '../log/index-checksums.ts'
import { type Cleaning, isCleaningStopped } from '../log/integrity.ts'
import { segmentsCleaned } from '../log/local-log.ts'
import { dropProducerSnapshots } from '../log/producer-snapshots.ts'
import { setFileAside } from '../log/set-aside.ts'
import type { LogState } from '../log/state.ts'
import { isWhole } from '../segment/read-batches.ts'
import { createSegment, LOG_SUFFIX, type Segment, segmentFiles } from '../segment/segment.ts'
import { walkBatches } from '../segment/walk.ts'

export const CLEANED = '.cleaned'
export const SWAP = '.swap'

/** Adjacent segments that one cleaned segment replaces. */
export type SegmentGroup = [Segment, ...Segment[]]

const SEGMENT_FILE = /^(\d{20})\.(log|index|timeindex|txnindex)$/

export const createDraft = ({ shared, directory, path }: LogState, of: Segment): Segment =>
  createSegment(shared.files, directory.disk, path, of.baseOffset, of.createdMs, CLEANED)

/** @returns false if the cleaning was aborted meanwhile, or the log removed */
export async function replaceSegments(
  log: LogState,
  cleaning: Cleaning,
  old: SegmentGroup,
  draft: Segment,
): Promise<boolean> {
  invariant(!draft.dirty && !draft.indexesDirty, 'a cleaned segment is synced before its swap')
  renameAll(log, draft, CLEANED, SWAP)
  await syncNames(log)
  if (isCleaningStopped(log, cleaning)) return false
  cleaning.draft = undefined
  const end = segmentsCleaned(log, old, draft)
  const { recoveryPoint, cleanedTo } = log
  invariant(end <= recoveryPoint, 'only flushed segments are replaced', { end, recoveryPoint })
  invariant(cleanedTo !== undefined, 'a log has a cleaner offset before its first gap', { end })
  // Delete the producer snapshots inside the merged range. Each roll writes a snapshot, and a
  // compacted log would otherwise keep them for ever.
  if (!log.unsyncedSnapshots.includes(end)) {
    dropProducerSnapshots(log, (offset) => offset > draft.baseOffset && offset < end)
  }
  const hidden = hideSegments(log, old)
  writeChecksums(log, [draft])
  await syncNames(log)
  if (log.isGone) return false
  if (!draft.isDropped) renameAll(log, draft, SWAP, '')
  await syncNames(log)
  if (log.isGone) return false
  log.shared.deletions.later(log.directory.disk, hidden, log.config.fileDeleteDelayMs)
  return true
}

/** Renames the `.log` file last. So if it has its new name, the indexes have theirs too. */
function renameAll(log: LogState, segment: Segment, from: string, to: string) {
  for (const file of segmentFiles(segment).reverse()) {
    const path = file.path.slice(0, file.path.length - from.length) + to
    log.directory.disk.rename(file.path, path)
    file.path = path
  }
}

async function syncNames(log: LogState) {
  await log.shared.syncs.run(log.directory, async () => {
    if (!log.isGone) await log.directory.disk.datasyncDirectory(log.path)
  })
}

/**
 * At startup: finishes replacements that a crash interrupted. Missing indexes are rebuilt later.
 *
 * @returns the file names in the partition directory afterwards
 */
export function finishSwaps(log: LogState): string[] {
  const { directory, path } = log
  const { disk } = directory
  const names = disk.readdir(path)
  const named = (suffix: string) =>
    names.filter((name) => /^\d{20}\./.test(name) && name.slice(20) === LOG_SUFFIX + suffix)
  // Kafka can write several new segments in one replacement, and renames them to `.swap` from last to first. So a
  // `.swap` file that sorts after a `.cleaned` file belongs to an incomplete replacement. Ignore it.
  const [unfinished] = named(CLEANED)
  const swaps = named(SWAP).filter((name) => unfinished === undefined || name < unfinished)
  if (swaps.length === 0) return names
  for (const swap of swaps) {
    const base = Number(swap.slice(0, 20))
    const { end, isIntact } = readSwap(log, joinPath(path, swap), base)
    if (!isIntact && names.includes(swap.slice(0, -SWAP.length))) {
      const why = `${swap} is damaged, so the segments that it was to replace stay`
      setFileAside(log, why, { path: joinPath(path, swap), offset: base })
      continue
    }
    for (const name of names) {
      const offset = Number(SEGMENT_FILE.exec(name)?.[1] ?? -1)
      if (offset < base || offset >= end) continue
      disk.rename(joinPath(path, name), joinPath(path, name + DELETED_SUFFIX))
    }
    disk.syncDirectory(path)
    disk.rename(joinPath(path, swap), joinPath(path, swap.slice(0, -SWAP.length)))
  }
  disk.syncDirectory(path)
  return disk.readdir(path)
}

/** @returns where the intact batches of a swap file end */
function readSwap({ directory: { disk }, shared }: LogState, path: string, base: number) {
  const log = closedFile(disk, path)
  const sizeBytes = present(disk.stat(path), 'a listed file exists').sizeBytes
  let end = base
  const stopped = walkBatches(
    { log, sizeBytes },
    shared.files,
    0,
    'whole',
    (b, at, _, isChecked) => {
      if (!isWhole(b, at, isChecked) || storedOffset(b, at) < end) return false
      end = nextOffset(b, at)
      return true
    },
  )
  shared.files.close(log)
  return { end: Math.max(end, base + 1), isIntact: stopped === sizeBytes }
}
