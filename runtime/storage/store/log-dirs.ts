/**
 * The log directories of one node. They are locked once for all their users: in a combined node,
 * the broker's logs and the metadata log can share a directory.
 */

import type { LogDirectory } from '../../../actors/ports/log-store.ts'
import type { StorageError } from '../../../actors/ports/partition-log.ts'
import { present } from '../../../util/invariant.ts'
import { UserError } from '../../../util/user-error.ts'
import { closingDisk } from '../../system/disk/closing-disk.ts'
import { type Disk, type DiskLock, joinPath } from '../../system/disk/disk.ts'
import { guardDisk, logDirFailureOf } from '../../system/disk/guarded-disk.ts'
import { consumeCleanMarker, type LastStop } from '../files/clean-shutdown-file.ts'
import { groupCommit } from '../files/group-commit.ts'
import {
  checkOwner,
  META_PROPERTIES,
  type MetaProperties,
  readMetaProperties,
} from '../files/meta-properties.ts'
import type { StorageDirectory } from '../log/origin.ts'
import { ignoresCase, withSafeDirNames } from './partition-dir-names.ts'

const LOCK = '.lock'

export type Directories = {
  readonly clusterId: string
  /** The directories for the broker's logs. */
  readonly logs: readonly OpenDirectory[]
  /** The directory of `__cluster_metadata-0`. */
  readonly metadata: OpenDirectory
  /** Log directories that could not be read. Their ids are not known. */
  readonly failed: StorageError[]
  onFailure(listener: FailureListener): void
  /** Call it last: another process may use the directories from then on. */
  release(): void
}

export type FailureListener = (directory: LogDirectory, why: StorageError) => void

export type OpenDirectory = StorageDirectory & LastStop

export type DirectoryOptions = {
  disk: Disk
  /** `log.dirs`, as absolute paths. */
  logDirs: string[]
  /** `metadata.log.dir`. If absent: the first log directory. */
  metadataLogDir?: string | undefined
  nodeId: number
  /** If given, directories of other clusters are rejected. */
  clusterId?: string | undefined
}

/** @throws UserError if this node must not use one of the directories */
export function openDirectories(options: DirectoryOptions): Directories {
  const { disk, logDirs } = options
  const metadataPath = options.metadataLogDir ?? present(logDirs[0], 'a node has a log directory')
  const paths = [...new Set([...logDirs, metadataPath])]
  const listeners: FailureListener[] = []
  const locks: DiskLock[] = []
  const release = () => {
    for (const lock of locks.splice(0)) lock.release()
  }
  const failed: Directories['failed'] = []
  const opened: { meta: MetaProperties; directory: OpenDirectory }[] = []
  try {
    for (const path of paths) {
      try {
        const meta = readFormatted(options, path)
        locks.push(lockDirectory(disk, path))
        opened.push({ meta, directory: open(disk, path, meta, listeners) })
      } catch (error) {
        // The node can work without this directory, unless it holds the metadata log.
        if (error instanceof UserError) throw error
        const failure = logDirFailureOf(path, disk, error)
        if (path === metadataPath) throw failure
        failed.push(failure)
      }
    }
    const metadataDir = opened.find(({ directory }) => directory.path === metadataPath)
    const metadata = present(metadataDir, 'the metadata directory is open')
    const { clusterId } = metadata.meta
    checkOneCluster(clusterId, opened)
    return {
      clusterId,
      logs: opened.flatMap(({ directory }) =>
        logDirs.includes(directory.path) ? [directory] : [],
      ),
      metadata: metadata.directory,
      failed,
      onFailure: (listener) => listeners.push(listener),
      release,
    }
  } catch (error) {
    release()
    throw error
  }
}

function readFormatted(
  { disk, nodeId, clusterId }: DirectoryOptions,
  path: string,
): MetaProperties {
  const meta = readMetaProperties(disk, path)
  if (meta === undefined) {
    throw new UserError(
      `${path} is not formatted (no ${META_PROPERTIES}): run \`samsa format\` first`,
    )
  }
  checkOwner(path, meta, nodeId)
  if (clusterId !== undefined && meta.clusterId !== clusterId) {
    throw new UserError(
      `${path} belongs to cluster ${meta.clusterId}, not ${clusterId}: use another directory`,
    )
  }
  return meta
}

/** @throws UserError if another process uses the directory (S13) */
export function lockDirectory(disk: Disk, path: string): DiskLock {
  const taken = disk.lock(joinPath(path, LOCK))
  if (typeof taken !== 'string') return taken
  throw new UserError(`${path} is in use by ${taken}: stop it, or use another directory`)
}

function open(
  disk: Disk,
  path: string,
  meta: MetaProperties,
  listeners: readonly FailureListener[],
): OpenDirectory {
  const id = present(meta.directoryId, 'the check of the format gave each directory an id')
  const guarded = guardDisk(adaptToVolume(disk, path), path, (why) => {
    for (const listener of listeners) listener({ id, path, online: false }, why)
  })
  const lastStop = consumeCleanMarker(guarded, path)
  const syncNames = groupCommit(() => guarded.datasyncDirectory(path))
  return { id, path, disk: guarded, syncNames, ...lastStop }
}

/** Windows' rules also apply in volumes that Docker Desktop or WSL share. These ignore case. */
const adaptToVolume = (disk: Disk, path: string): Disk =>
  disk.isWindows || ignoresCase(disk, path) ? withSafeDirNames(closingDisk(disk), path) : disk

function checkOneCluster(clusterId: string, opened: readonly { meta: MetaProperties }[]) {
  const other = opened.find(({ meta }) => meta.clusterId !== clusterId)
  if (other === undefined) return
  throw new UserError(
    `log directories of two clusters, ${clusterId} and ${other.meta.clusterId}: use those of one`,
  )
}
