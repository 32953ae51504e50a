/** Creates the partition directory when the log first has something to store. */

import { partitionDirName } from '../files/checkpoints.ts'
import { writePartitionMetadata } from '../files/partition-metadata.ts'
import { dirCreated } from './durability.ts'
import { cancelEarlierEntries } from './journaled.ts'
import { activeSegment, dirMade } from './local-log.ts'
import type { LogState } from './state.ts'

/**
 * Does not sync. The first flush syncs the new directory and its files, before any record counts as
 * durable.
 */
export function makePartitionDir(log: LogState) {
  const { directory, path, shared } = log
  // The checkpoint files may still have entries of an earlier log of this name, so remove them. Keep them if this log
  // has lost its directory: the entries are then its own, and show that records are missing.
  if (log.damage === undefined) log.checkpoints.forget(partitionDirName(log))
  cancelEarlierEntries(log)
  directory.disk.mkdir(path)
  writePartitionMetadata(directory.disk, path, log.topicId)
  const segment = activeSegment(log)
  shared.files.make(segment.log)
  segment.createdMs = shared.clock.now()
  dirMade(log)
  dirCreated(log)
}
