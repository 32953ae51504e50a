/**
 * `__cluster_metadata-0`: the log, the votes and the snapshots of the metadata quorum, in the metadata
 * log directory. It has its own syncs, so it never waits for those of the brokers' logs.
 *
 * As in Kafka, every start verifies the whole log, which snapshots keep short. Two checkpoints in the
 * partition directory are Samsa's own. If a start finds records missing,
 * `recovery-point-offset-checkpoint` keeps the offset up to which the log must be fetched again (S2);
 * Kafka does not remember that. `log-start-offset-checkpoint` names the first segment, since a power
 * cut may bring back some of the earlier ones.
 */

import type { Clock } from '../../../actors/ports/clock.ts'
import type { Logger } from '../../../actors/ports/logger.ts'
import type { Log, LogConfig } from '../../../actors/ports/partition-log.ts'
import type { QuorumStore, SnapshotWriter } from '../../../actors/ports/quorum-store.ts'
import { invariant } from '../../../util/invariant.ts'
import { pauseOf } from '../../../util/slices.ts'
import { UserError } from '../../../util/user-error.ts'
import { type Disk, joinPath } from '../../system/disk/disk.ts'
import { silentLogger } from '../../system/logging.ts'
import {
  formatOffsets,
  LOG_STARTS,
  partitionDirName,
  RECOVERY_POINTS,
  readOffsetCheckpoint,
} from '../files/checkpoints.ts'
import { readTopicId, writePartitionMetadata } from '../files/partition-metadata.ts'
import { MalformedFileError, replaceFile } from '../files/small-files.ts'
import { closeLogCleanly } from '../log/close.ts'
import { filesChanged, recoveryPointCheckpointed } from '../log/durability.ts'
import { damageFound, recoveryPointToCheckpoint } from '../log/integrity.ts'
import { firstSegment } from '../log/local-log.ts'
import { advanceStartOffset } from '../log/retention.ts'
import type { LogState } from '../log/state.ts'
import { truncateFullyAndStartAt } from '../log/truncate.ts'
import { loadLog } from '../store/load-log.ts'
import { logPortOf } from '../store/log.ts'
import type { Directories } from '../store/log-dirs.ts'
import { METADATA_PARTITION } from '../store/partition-dirs.ts'
import { closeShared, createShared } from '../store/shared.ts'
import { REWRITE_VOTE } from './lost-votes.ts'
import { newVoterFile, secondQuorumFile } from './markers.ts'
import { QUORUM_STATE, quorumStateWriter, readQuorumState } from './quorum-state.ts'
import {
  createSnapshot,
  dropParts,
  listSnapshots,
  openSnapshot,
  setDamagedAside,
  snapshotFileName,
} from './snapshots.ts'

const METADATA_TOPIC_ID = 'AAAAAAAAAAAAAAAAAAAAAQ'

const OPEN_FILES_MAX = 16
const TAIL_BYTES_MAX = 4 * 1024 * 1024
const SYNCS_MAX = 1

export type QuorumStoreOptions = {
  directories: Directories
  clock: Clock
  logger?: Logger
  halt?: (why: unknown) => void
  /** `metadata.log.segment.bytes` and similar ones. If absent: Kafka's defaults. */
  config?: Partial<LogConfig>
}

export type OpenQuorumStore = QuorumStore & {
  readonly log: Log
  closeCleanly(): Promise<void>
  /** Simulates kill -9. */
  abandon(): void
}

export async function openQuorumStore(options: QuorumStoreOptions): Promise<OpenQuorumStore> {
  const { clock, directories } = options
  const directory = directories.metadata
  const { disk, id } = directory
  const path = joinPath(directory.path, partitionDirName(METADATA_PARTITION))
  const shared = createShared({
    halt: options.halt,
    clock,
    logger: options.logger ?? silentLogger,
    openFilesMax: OPEN_FILES_MAX,
    tailBytesMax: TAIL_BYTES_MAX,
    // Each node applies committed records right after they arrive, so keep them in memory.
    keepsFollowed: true,
    syncsMax: SYNCS_MAX,
  })
  const origin = {
    ...METADATA_PARTITION,
    shared,
    directory,
    path,
    topicId: METADATA_TOPIC_ID,
    config: { ...metadataLogConfig, ...options.config },
    checkpoints: ownCheckpoints(() => state),
    journal: undefined,
  }
  const startOffset = readOffset(disk, path, LOG_STARTS)
  const stored = {
    startOffset,
    recoveryPoint: 0,
    cleanedTo: undefined,
    isClean: false,
    isDense: true,
  }
  // Formatting leaves a partition directory with the first voters, but without a log.
  const isNew = readTopicId(disk, path) === undefined
  if (isNew) {
    disk.mkdir(path)
    writePartitionMetadata(disk, path, METADATA_TOPIC_ID)
  }
  const state: LogState = (await loadLog(origin, stored, pauseOf(clock))).log
  if (isNew) filesChanged(state)
  dropParts(disk, path)
  compareWithRecoveryPoint(state)
  const checking = { files: shared.files, disk, pause: pauseOf(clock) }
  const keptAs = await setDamagedAside(checking, path, state.startOffset)
  if (keptAs.length > 0) shared.logger.warn({ keptAs }, 'damaged metadata snapshots set aside')
  startAtSnapshot(state)
  const votes = quorumStateWriter(disk, path)
  return {
    directoryId: id,
    log: logPortOf(state, state),
    readState: () => readState(state),
    writeState: votes.write,
    writeStateLater: votes.writeLater,
    ...newVoterFile(disk, path),
    ...secondQuorumFile(disk, path),
    ...snapshotsOf(state),
    async closeCleanly() {
      await votes.written()
      await closeLogCleanly(state)
      writeRecoveryPoint(state)
      closeShared(shared, [state])
    },
    abandon: () => closeShared(shared, [state]),
  }
}

type Snapshots = Pick<QuorumStore, 'snapshots' | `${'open' | 'create' | 'delete'}Snapshot`>

function snapshotsOf(state: LogState): Snapshots {
  const { directory, path, shared } = state
  const { disk } = directory
  /** The latest writer for each file name. */
  const writing = new Map<string, SnapshotWriter>()
  return {
    snapshots: () => listSnapshots(disk, path),
    openSnapshot: (snapshot) => openSnapshot(shared.files, disk, path, snapshot),
    createSnapshot(snapshot) {
      const name = snapshotFileName(snapshot)
      writing.get(name)?.abandon()
      const writer = createSnapshot(shared.files, disk, path, snapshot)
      writing.set(name, writer)
      return writer
    },
    deleteSnapshot(snapshot) {
      writing.delete(snapshotFileName(snapshot))
      const from = joinPath(path, snapshotFileName(snapshot))
      invariant(
        snapshot.offset !== state.startOffset || state.startOffset === 0,
        'R16: the snapshot that the log begins with stays',
        snapshot,
      )
      disk.rename(from, `${from}.deleted`)
      shared.deletions.later(disk, [`${from}.deleted`], 0)
    },
  }
}

/**
 * A log that does not begin at 0 must begin where a snapshot ends (R16; KIP-630). A crash may have come after
 * the snapshot was written, and before the log was adjusted.
 */
function startAtSnapshot(state: LogState) {
  const offsets = listSnapshots(state.directory.disk, state.path).map(({ offset }) => offset)
  const newest = offsets.at(-1) ?? 0
  if (newest > state.endOffset) truncateFullyAndStartAt(state, newest)
  const oldest = offsets.find((offset) => offset >= state.startOffset)
  if (state.startOffset > 0 && oldest !== undefined) {
    advanceStartOffset(state, oldest, state.shared.clock.now())
  }
  const { startOffset } = state
  const isAtSnapshot = startOffset === 0 || offsets.includes(startOffset)
  invariant(isAtSnapshot, 'R16: the log begins where a snapshot ends', { startOffset, offsets })
}

/** A node with a log must have its quorum state: without it, the node might vote twice (R2). */
function readState({ directory, path, endOffset }: LogState) {
  try {
    const found = readQuorumState(directory.disk, path)
    if (found !== undefined || endOffset === 0) return found
  } catch (error) {
    if (!(error instanceof MalformedFileError)) throw error
    throw new UserError(`${error.message}; ${REWRITE_VOTE}`)
  }
  throw new UserError(`${joinPath(path, QUORUM_STATE)} is missing beside a log; ${REWRITE_VOTE}`)
}

/** @param state - the log, which is loaded before any of its checkpoints is written */
const ownCheckpoints = (state: () => LogState): LogState['checkpoints'] => ({
  recoveryPoints: { ...notKept, write: () => writeRecoveryPoint(state()) },
  logStarts: {
    ...notKept,
    writeLater: async () => writeOffset(state(), LOG_STARTS, firstSegment(state()).baseOffset),
  },
  cleanerOffsets: notKept,
  forget() {},
})

function writeRecoveryPoint(state: LogState) {
  const offset = recoveryPointToCheckpoint(state)
  writeOffset(state, RECOVERY_POINTS, offset)
  recoveryPointCheckpointed(state, offset)
}

/** Every append is flushed, so damage before intact batches may have hit acknowledged records. */
function compareWithRecoveryPoint(state: LogState) {
  const checkpointed = readOffset(state.directory.disk, state.path, RECOVERY_POINTS)
  const heldEnd = state.damage?.heldEnd ?? 0
  const recoveryPoint = Math.max(checkpointed, heldEnd)
  recoveryPointCheckpointed(state, checkpointed)
  if (recoveryPoint <= state.endOffset) return
  damageFound(state, { endOffset: state.endOffset, recoveryPoint, heldEnd })
  if (recoveryPoint > checkpointed) writeRecoveryPoint(state)
}

const DAY_MS = 24 * 60 * 60 * 1000
const MIB = 1024 * 1024

const writeOffset = ({ directory, path }: LogState, name: string, offset: number) =>
  replaceFile(directory.disk, path, name, formatOffsets([{ ...METADATA_PARTITION, offset }]))

/** @returns 0 if the file does not name the log */
function readOffset(disk: Disk, path: string, name: string): number {
  try {
    return readOffsetCheckpoint(disk, path, name)?.get(partitionDirName(METADATA_PARTITION)) ?? 0
  } catch (error) {
    if (error instanceof MalformedFileError) return 0
    throw error
  }
}

const notKept = { write() {}, writeSoon() {}, async writeLater() {} }

/** The quorum does the retention itself: it removes records that its snapshots cover. */
const metadataLogConfig: LogConfig = {
  segmentBytes: 1024 * MIB,
  segmentMs: 7 * DAY_MS,
  segmentJitterMs: 0,
  segmentIndexBytes: 10 * MIB,
  indexIntervalBytes: 4096,
  retentionBytes: -1,
  retentionMs: -1,
  maxMessageBytes: 8 * MIB,
  cleanupPolicy: [],
  messageTimestampType: 'CreateTime',
  messageTimestampBeforeMaxMs: Number.MAX_SAFE_INTEGER,
  messageTimestampAfterMaxMs: Number.MAX_SAFE_INTEGER,
  compressionType: 'producer',
  compressionLevel: undefined,
  fileDeleteDelayMs: 60_000,
  flushMessages: Number.MAX_SAFE_INTEGER,
  flushMs: Number.MAX_SAFE_INTEGER,
  // A power cut may keep a new segment and lose the end of the one before it. That would look like a loss of
  // synced records (R24).
  rollsOnlyWhenFlushed: true,
  deleteRetentionMs: DAY_MS,
  minCompactionLagMs: 0,
  maxCompactionLagMs: Number.MAX_SAFE_INTEGER,
  minCleanableDirtyRatio: 0.5,
  producerIdExpirationMs: DAY_MS,
}
