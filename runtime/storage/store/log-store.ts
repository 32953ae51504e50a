/**
 * All logs of one broker, in all its log directories.
 *
 * If a directory fails, its logs go offline and the others continue (S8).
 */

import type { Clock } from '../../../actors/ports/clock.ts'
import type { Logger } from '../../../actors/ports/logger.ts'
import { type LogConfig, type LogStore, StorageError } from '../../../actors/ports/partition-log.ts'
import type { Random } from '../../../actors/ports/random.ts'
import { type CheckpointFiles, type OffsetEntry, partitionName } from '../files/checkpoints.ts'
import { NO_BROKER_EPOCH, writeCleanMarker } from '../files/clean-marker.ts'
import { closeLogCleanly } from '../log/close.ts'
import { type LogState, recoveryPointToCheckpoint } from '../log/state.ts'
import type { Directories } from './directories.ts'
import { createLog } from './load-log.ts'
import { loadLogs } from './load-logs.ts'
import { logOf } from './log.ts'
import { settleCopies } from './log-copies.ts'
import { closeShared, createShared } from './shared.ts'
import { checkpointFiles, readCheckpoints } from './store-checkpoints.ts'
import {
  type DirectoryLogs,
  forgetOffline,
  isOnline,
  keep,
  originOf,
  type StoredLogs,
  take,
} from './stored-logs.ts'

const OPEN_FILES_MAX = 1024
/** The share of the files that the process may open. The rest is for connections. */
const OPEN_FILES_SHARE = 1 / 4
/**
 * Enough for readers that keep up, since they read at once. Buffers that are kept for longer burden
 * the garbage collector, which costs more than a read.
 */
const TAIL_BYTES_MAX = 4 * 1024 * 1024
/** Together with the one sync of the metadata log, fewer than the four threads of the pool. */
const SYNCS_MAX = 2

export type LogStoreOptions = {
  directories: Directories
  clock: Clock
  random: Random
  logger: Logger
  /** The configuration of a log until the metadata image is known and the log is reconfigured. */
  configOf: (topic: string) => LogConfig
  /** Whether this log directory must not get new replicas. If absent: none is cordoned. */
  isCordoned?: (path: string) => boolean
  /** How many nodes run in this process and share the files that it may open. */
  nodesInProcess?: number
  openFilesMax?: number
  tailBytesMax?: number
}

export async function openLogStore(options: LogStoreOptions): Promise<LogStore> {
  const { configOf, directories, isCordoned = () => false } = options
  const logs = emptyStore(options)
  const { byName, highWatermarks, logger, places, shared } = logs
  await loadLogs(logs, directories, configOf)

  function noteHighWatermarks(given: Iterable<OffsetEntry>) {
    for (const entry of given) {
      const name = partitionName(entry)
      if (byName.has(name)) highWatermarks.set(name, entry.offset)
    }
  }

  return {
    directories: () =>
      places.map((place) => ({
        id: place.directory.id,
        path: place.directory.path,
        online: isOnline(place),
        cordoned: isCordoned(place.directory.path),
      })),
    hasOfflineDirectory: () => directories.failed.length > 0 || !places.every(isOnline),
    space(directoryId) {
      const place = places.find(({ directory }) => directory.id === directoryId)
      if (place === undefined || !isOnline(place)) return undefined
      const { disk, path } = place.directory
      try {
        return disk.space(path)
      } catch (err) {
        logger.warn({ path, err }, 'the size of a volume is not known')
        return undefined
      }
    },
    previousBrokerEpoch: () => previousBrokerEpoch(places),
    *logs() {
      for (const { place, log } of byName.values()) if (isOnline(place)) yield log
    },
    get(of) {
      const found = byName.get(partitionName(of))
      return found !== undefined && isOnline(found.place) ? found.log : undefined
    },
    create({ topic, partition }, topicId, config, directoryId) {
      const place = chooseDirectory(places, directoryId, isCordoned)
      const identity = { topic, partition, topicId, config }
      forgetOffline(logs, identity)
      return keep(logs, place, createLog(originOf(logs, place, identity)))
    },
    blank({ topic, partition }, topicId, config, directoryId) {
      const place = chooseDirectory(places, directoryId, isCordoned)
      return logOf(createLog(originOf(logs, place, { topic, partition, topicId, config })))
    },
    settleCopies: (directoryOf) => settleCopies(logs, directoryOf),
    remove(of) {
      const taken = take(logs, of, 'delete')
      if (taken?.path === undefined) return
      const { directory, config } = taken.state
      shared.deletions.later(directory.disk, [taken.path], config.fileDeleteDelayMs)
    },
    setAside(of) {
      take(logs, of, 'stray')
    },
    checkpointedHighWatermark: (of) => highWatermarks.get(partitionName(of)) ?? 0,
    checkpointHighWatermarks(given) {
      noteHighWatermarks(given)
      return checkpointAll(places, 'highWatermarks')
    },
    checkpointRecoveryPoints: () => checkpointAll(places, 'recoveryPoints'),
    checkpointLogStarts: () => checkpointAll(places, 'logStarts'),
    onDirectoryFailure(listener) {
      directories.onFailure((failed, why) => {
        if (places.some(({ directory }) => directory.id === failed.id)) listener(failed, why)
      })
    },
    async closeCleanly(brokerEpoch, given) {
      noteHighWatermarks(given)
      await Promise.all(places.map((place) => closeDirectory(place, brokerEpoch)))
      closeShared(shared, statesIn(places))
    },
    abandon: () => closeShared(shared, statesIn(places)),
  }
}

function emptyStore(options: LogStoreOptions): StoredLogs {
  const { clock, directories, logger, random } = options
  const shared = createShared({
    clock,
    logger,
    openFilesMax: options.openFilesMax ?? openFilesMax(options),
    tailBytesMax: options.tailBytesMax ?? TAIL_BYTES_MAX,
    keepsFollowed: false,
    syncsMax: SYNCS_MAX,
  })
  for (const { disk } of new Set([...directories.logs, directories.metadata])) {
    disk.onTooManyOpenFiles(shared.files.closeSome)
  }
  const highWatermarks = new Map<string, number>()
  const places = directories.logs.map((directory): DirectoryLogs => {
    const logs = new Set<LogState>()
    const left = readCheckpoints(directory, logger)
    const stored = () => [...logs].filter(({ hasFolder }) => hasFolder)
    const { files, forget } = checkpointFiles(directory, left, stored, highWatermarks)
    return { directory, left, checkpoints: files, forget, logs }
  })
  return { shared, random, logger, places, byName: new Map(), copies: new Map(), highWatermarks }
}

function openFilesMax({ directories, nodesInProcess = 1 }: LogStoreOptions): number {
  const ofProcess = directories.metadata.disk.openFilesMax() ?? Number.POSITIVE_INFINITY
  return Math.min(OPEN_FILES_MAX, Math.ceil((ofProcess * OPEN_FILES_SHARE) / nodesInProcess))
}

const statesIn = (places: readonly DirectoryLogs[]): LogState[] =>
  places.flatMap(({ logs }) => [...logs])

/** One directory without the marker is enough: acknowledged records may be missing there. */
function previousBrokerEpoch(places: readonly DirectoryLogs[]): number {
  const [epoch = NO_BROKER_EPOCH, ...others] = new Set(
    places.map(({ directory }) => directory.previousBrokerEpoch),
  )
  return others.length === 0 ? epoch : NO_BROKER_EPOCH
}

/** The directory for a new log: the one that is asked for, or the one with the fewest logs. */
function chooseDirectory(
  places: readonly DirectoryLogs[],
  directoryId: string | undefined,
  isCordoned: (path: string) => boolean,
): DirectoryLogs {
  const online = places.filter(isOnline)
  const named = online.find(({ directory }) => directory.id === directoryId)
  if (named !== undefined) return named
  const open = online.filter(({ directory }) => !isCordoned(directory.path))
  // A new replica may arrive just before all directories are cordoned, and it needs a place.
  const usable = open.length > 0 ? open : online
  const [fewest] = usable.sort((a, b) => a.logs.size - b.logs.size)
  if (fewest !== undefined) return fewest
  throw new StorageError(places[0]?.directory.path ?? '', 'no log directory is online')
}

/** If a write fails, the directory is offline now, and its listeners handle that. */
async function checkpointAll(places: readonly DirectoryLogs[], what: keyof CheckpointFiles) {
  const online = places.filter(isOnline)
  await Promise.allSettled(online.map(({ checkpoints }) => checkpoints[what].writeLater()))
}

/** Writes the marker last, and only if everything before it was written. */
async function closeDirectory(place: DirectoryLogs, brokerEpoch: number) {
  if (!isOnline(place)) return
  const { directory, logs, checkpoints } = place
  try {
    await Promise.all([...logs].map(closeLogCleanly))
    for (const log of logs) log.checkpointedRecoveryPoint = recoveryPointToCheckpoint(log)
    for (const file of Object.values(checkpoints)) file.write()
    writeCleanMarker(directory.disk, directory.path, brokerEpoch)
  } catch (error) {
    if (!(error instanceof StorageError)) throw error
  }
}
