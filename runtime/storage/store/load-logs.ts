/**
 * Loads the logs of all log directories at the start. Folders that name no topic id are set aside
 * (S11). If a directory fails, the others continue (S8).
 */
import {
  allDirectoriesFailed,
  type LogConfig,
  StorageError,
  type TopicPartition,
} from '../../../actors/ports/partition-log.ts'
import { joinPath } from '../../system/disk/disk.ts'
import { partitionName } from '../files/checkpoints.ts'
import { NO_BROKER_EPOCH } from '../files/clean-marker.ts'
import { PARTITION_METADATA, readTopicId } from '../files/partition-metadata.ts'
import { pauseOf } from '../files/pause.ts'
import { firstSegment, type LogState } from '../log/state.ts'
import type { Directories } from './directories.ts'
import { loadLog } from './load-log.ts'
import { logOf } from './log.ts'
import { asideName, listFolders, METADATA_PARTITION } from './log-folders.ts'
import {
  type DirectoryLogs,
  isOnline,
  keep,
  type LogIdentity,
  originOf,
  renameFolder,
  type StoredLogs,
} from './stored-logs.ts'

const LOADS_PER_PAUSE = 16

type ConfigOf = (topic: string) => LogConfig

/** @throws StorageError if no directory is left */
export async function loadLogs(logs: StoredLogs, directories: Directories, configOf: ConfigOf) {
  const failures = [...directories.failed]
  for (const place of logs.places) {
    try {
      await loadDirectory(logs, place, configOf)
    } catch (error) {
      if (!(error instanceof StorageError)) throw error
      failures.push(error)
    }
  }
  for (const { directory, message } of failures) {
    logs.logger.error({ directory, why: message }, 'log directory is offline')
  }
  const last = failures.at(-1)
  if (last === undefined || logs.places.some(isOnline)) return
  const paths = failures.map(({ directory }) => directory)
  throw allDirectoriesFailed([...new Set(paths)], last)
}

async function loadDirectory(logs: StoredLogs, place: DirectoryLogs, configOf: ConfigOf) {
  const { directory } = place
  const { clock, deletions } = logs.shared
  const pause = pauseOf(clock)
  // A killed run may have renamed a checkpoint without syncing its name. Sync it before acting on
  // it.
  directory.disk.syncDirectory(directory.path)
  let loaded = 0
  for (const folder of listFolders(directory)) {
    const path = joinPath(directory.path, folder.name)
    if (folder.kind === 'deleted') deletions.later(directory.disk, [path], 0)
    if (folder.kind !== 'log' || folder.name === partitionName(METADATA_PARTITION)) continue
    const topicId = readTopicId(directory.disk, path)
    if (topicId === undefined) {
      setUnnamedAside(logs, place, folder.of)
      continue
    }
    await load(logs, place, { ...folder.of, topicId, config: configOf(folder.of.topic) })
    if (++loaded % LOADS_PER_PAUSE === 0) await pause()
  }
  // Without this, a crash would make the next start read these logs, and take their gaps for damage.
  const isAhead = (log: LogState) =>
    log.recoveryPoint >
    Math.max(place.left.recoveryPoints.get(partitionName(log)) ?? 0, firstSegment(log).baseOffset)
  if ([...place.logs].some(isAhead)) place.checkpoints.recoveryPoints.write()
}

function setUnnamedAside({ logger, random }: StoredLogs, place: DirectoryLogs, of: TopicPartition) {
  const keptAs = renameFolder(place, of, asideName(of, random.uuid(), 'stray'))
  logger.warn(
    { directory: place.directory.path, log: partitionName(of), keptAs },
    `folder of a partition set aside: its ${PARTITION_METADATA} names no topic id; other replicas restore the partition. To read the records of this folder, create a topic with one replica on this node, stop the node, and copy the .log files into the folder of that topic`,
  )
}

async function load(logs: StoredLogs, place: DirectoryLogs, identity: LogIdentity) {
  const { directory, left } = place
  const name = partitionName(identity)
  const asLeft = {
    startOffset: left.logStarts.get(name) ?? 0,
    recoveryPoint: left.recoveryPoints.get(name) ?? 0,
    cleanedTo: left.cleanerOffsets.get(name),
    isClean: directory.previousBrokerEpoch !== NO_BROKER_EPOCH,
  }
  const origin = originOf(logs, place, identity)
  const state = await loadLog(origin, asLeft, pauseOf(logs.shared.clock))
  const { startOffset, endOffset, damage } = state
  const known = Math.min(left.highWatermarks.get(name) ?? 0, endOffset)
  const highWatermark = Math.max(known, startOffset)
  if (damage !== undefined) {
    const what = 'log damaged: records at its end are lost here, other replicas may have them'
    logs.logger.error({ log: name, ...damage }, what)
  }
  if (!logs.byName.has(name)) {
    keep(logs, place, state)
    logs.highWatermarks.set(name, highWatermark)
    return
  }
  place.logs.add(state)
  const copy = { place, state, log: logOf(state), highWatermark }
  logs.copies.set(name, [...(logs.copies.get(name) ?? []), copy])
}
