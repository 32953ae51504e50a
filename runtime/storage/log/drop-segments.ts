/** Renames the files of segments that are no longer part of the log, and unlinks them later. */

import { DELETED_SUFFIX } from '../files/deletions.ts'
import { type Segment, segmentFiles } from '../segment/segment.ts'
import { type DurableLog, filesChanged } from './durability.ts'

export function dropSegments(log: DurableLog, dropped: readonly Segment[], delayMs: number) {
  // Otherwise a power cut could bring the segments back after the recovery point has passed them.
  filesChanged(log)
  unlinkLater(log, hideSegments(log, dropped), delayMs)
}

export function unlinkLater({ shared, directory }: DurableLog, paths: string[], delayMs: number) {
  if (paths.length > 0) shared.deletions.later(directory.disk, paths, delayMs)
}

/** @returns the paths to unlink */
export function hideSegments(log: DurableLog, dropped: readonly Segment[]): string[] {
  return dropped.flatMap((segment) => {
    segment.isDropped = true
    return segmentFiles(segment).map((file) => {
      log.shared.files.close(file)
      log.directory.disk.rename(file.path, file.path + DELETED_SUFFIX)
      return file.path + DELETED_SUFFIX
    })
  })
}
