/** Real files, through node:fs. */
import {
  chmodSync,
  closeSync,
  existsSync,
  fdatasync,
  fsync,
  fsyncSync,
  ftruncateSync,
  lchownSync,
  mkdirSync,
  openSync,
  promises,
  readdirSync,
  readFileSync,
  readSync,
  realpathSync,
  renameSync,
  statfsSync,
  statSync,
  unlinkSync,
  utimesSync,
  writeFileSync,
  writeSync,
  writevSync,
} from 'node:fs'
import { dirname } from 'node:path'
import { promisify } from 'node:util'
import { sleep } from '../../../util/timers.ts'
import { backgroundClock, block } from '../clock.ts'
import { openFilesMax } from '../open-files-max.ts'
import { type Disk, type FileStat, joinPath, type OpenMode } from './disk.ts'
import { withPathInErrors } from './error-path.ts'
import { mayBeHeld } from './held-files.ts'
import { blockCounter } from './node-blocks.ts'
import { lockFile } from './node-lock.ts'
import { prefetchRanges } from './node-prefetch.ts'
import { patientDisk } from './patient-disk.ts'
import { inBackground } from './threads.ts'
import { syncVolume } from './volume-sync.ts'

const flags: Record<OpenMode, string> = { read: 'r', write: 'r+', create: 'w+' }
const datasync = promisify(fdatasync)
const syncAll = promisify(fsync)

const [PRIVATE_FILE, PRIVATE_DIRECTORY] = [0o600, 0o700]
const [GROUP_WRITES, OTHERS_WRITE, OTHERS_READ_OR_ENTER] = [0o020, 0o002, 0o005]
const [WITHOUT_OTHERS, WITHOUT_GROUP_AND_OTHERS] = [0o7770, 0o7700]

const ROOT = 0

const whole = { recursive: true, force: true }

const isWindows = process.platform === 'win32'

const files: Disk = {
  isWindows,
  open(path, mode) {
    const fd = openSync(path, flags[mode], PRIVATE_FILE)
    if (mode === 'create') giveToOwnerOfDirectory(path)
    return fd
  },
  close: (fd) => closeSync(fd),
  read: readFully,
  // On Windows, a read moves the file's position. A late prefetch could do that to a file that reuses the handle.
  prefetch: isWindows ? undefined : prefetchRanges,
  blockCounter,
  write: writeFully,
  writev(fd, parts, position) {
    const bytes = parts.reduce((sum, part) => sum + part.length, 0)
    const written = writevSync(fd, parts, position)
    if (written < bytes) writeFully(fd, Buffer.concat(parts).subarray(written), position + written)
  },
  truncate: (fd, sizeBytes) => ftruncateSync(fd, sizeBytes),
  rename: (from, to) => renameSync(from, to),
  mkdir(path) {
    const parent = dirname(path)
    // For the root of a drive, Windows gives EPERM.
    if (parent === path) return
    // Parent directories get the default mode. If root creates them, the node's user must still pass through them.
    if (!existsSync(parent)) mkdirSync(parent, { recursive: true })
    const created = mkdirSync(path, { recursive: true, mode: PRIVATE_DIRECTORY })
    if (created !== undefined) giveToOwnerOfDirectory(path)
  },
  makePrivate,
  readdir: (path) => readdirSync(path).sort(),
  stat,
  setModified: (path, modifiedMs) => utimesSync(path, modifiedMs / 1000, modifiedMs / 1000),
  space(path) {
    const { bsize, blocks, bavail } = statfsSync(path)
    return { totalBytes: bsize * blocks, usableBytes: bsize * bavail }
  },
  openFilesMax,
  unlink: (path) => unlinkSync(path),
  realPath: (path) => realpathSync(path),
  readFile: (path) => unlessMissing(() => readFileSync(path)),
  writeFile(path, bytes) {
    withPathInErrors(path, () => writeFileSync(path, bytes, { mode: PRIVATE_FILE }))
    giveToOwnerOfDirectory(path)
  },
  sync: (fd) => fsyncSync(fd),
  syncDirectory: (path) => (isWindows ? syncDirectoryOfWindows(path) : syncDirectory(path, 'r')),
  async datasync(fd) {
    await inBackground({ name: 'fdatasyncSync', args: [fd] }, () => datasync(fd))
  },
  async datasyncDirectory(path) {
    // Windows may refuse to rename a directory while it is open. NTFS keeps renames in order without a sync.
    if (isWindows) return
    const fd = openSync(path, 'r')
    try {
      await inBackground({ name: 'fsyncSync', args: [fd] }, () => syncAll(fd))
    } finally {
      closeSync(fd)
    }
  },
  syncVolume,
  async removeTree(path) {
    await inBackground({ name: 'rmSync', args: [path, whole] }, () => removeInTurn(path))
  },
  lock: (path) => withPathInErrors(path, () => lockFile(path)),
}

export const nodeDisk = patientDisk(files, {
  block,
  mayBeHeld,
  sleep: (ms) => sleep(backgroundClock, ms),
})

/**
 * Removes the access of other users. If the group or everybody may write to the directory, they keep their
 * access, because such a directory is shared on purpose, like a volume or /tmp.
 */
function makePrivate(path: string): void {
  try {
    const { mode, uid } = statSync(path)
    const isOpen = (mode & OTHERS_READ_OR_ENTER) !== 0 && (mode & OTHERS_WRITE) === 0
    if (isOpen && uid === process.getuid?.())
      chmodSync(path, mode & (mode & GROUP_WRITES ? WITHOUT_OTHERS : WITHOUT_GROUP_AND_OTHERS))
  } catch {
    // The directory is offline, or its file system has no modes. In that case, the mount options control access.
  }
}

/** If root formats a directory of the node's user, that user must own the new private files to read them. */
function giveToOwnerOfDirectory(path: string): void {
  if (process.geteuid?.() !== ROOT) return
  try {
    const { mode, uid, gid } = statSync(dirname(path))
    if (uid !== ROOT && (mode & OTHERS_WRITE) === 0) lchownSync(path, uid, gid)
  } catch {
    // The file system has no owners, or the container may not change them. Root can still use the file.
  }
}

function stat(path: string): FileStat | undefined {
  // An exception costs several times as much as the call.
  const found = statSync(path, { throwIfNoEntry: false })
  if (found === undefined) return undefined
  return {
    sizeBytes: found.size,
    modifiedMs: Math.trunc(found.mtimeMs),
    isDirectory: found.isDirectory(),
  }
}

/** `rm` alone would unlink all files of a directory at once, and so take every thread of the pool. */
async function removeInTurn(path: string): Promise<void> {
  try {
    if ((await promises.lstat(path)).isDirectory()) await removeDir(path)
    else await promises.unlink(path)
  } catch {
    // `rm` ignores a missing file, removes read-only files on Windows, and throws for any other error.
    await promises.rm(path, whole)
  }
}

async function removeDir(path: string): Promise<void> {
  for (const entry of await promises.readdir(path, { withFileTypes: true })) {
    const inner = joinPath(path, entry.name)
    await (entry.isDirectory() ? removeDir(inner) : promises.unlink(inner))
  }
  await promises.rmdir(path)
}

/** A signal, or the limit of 2 GiB per call, may end a read or a write early. */
function readFully(fd: number, into: Buffer, at: number, length: number, position: number) {
  let done = 0
  while (done < length) {
    const bytes = readSync(fd, into, at + done, length - done, position + done)
    if (bytes === 0) break
    done += bytes
  }
  return done
}

function writeFully(fd: number, bytes: Buffer, position: number) {
  let done = 0
  while (done < bytes.length) {
    done += writeSync(fd, bytes, done, bytes.length - done, position + done)
  }
}

function unlessMissing<T>(act: () => T): T | undefined {
  try {
    return act()
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw error
  }
}

function syncDirectory(path: string, flag: 'r' | 'r+') {
  const fd = openSync(path, flag)
  try {
    fsyncSync(fd)
  } finally {
    closeSync(fd)
  }
}

/**
 * Node's rename does not write through, so a power cut could bring back an old vote (R2). Windows syncs
 * only a directory that is open for writing, and some of its file systems reject that.
 */
function syncDirectoryOfWindows(path: string) {
  try {
    syncDirectory(path, 'r+')
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException
    if (['EIO', 'ENOSPC', 'EMFILE'].includes(code)) throw error
  }
}
