/**
 * The disk that storage uses. Most calls are synchronous and go to the page cache. The few that
 * must not block the event loop return promises. `node-disk.ts` provides real files; a simulated
 * disk loses data that was not synced.
 *
 * Paths are absolute, joined by `/`. A failed call throws the system's error with its `code`. For
 * `stat` and `readFile` a missing file is no error: they return undefined.
 */

export type FileStat = { sizeBytes: number; modifiedMs: number; isDirectory: boolean }

/** `usableBytes`: the space that this process may still use. */
export type DiskSpace = { totalBytes: number; usableBytes: number }

/** `read` and `write` need an existing file. `create` creates the file, or empties it. */
export type OpenMode = 'read' | 'write' | 'create'

export type FileRange = { fd: number; position: number; length: number }

/** After this time, a prefetch begins no further range. */
export const PREFETCH_CALL_MS = 20

export type DiskLock = { release(): void }

export type Disk = {
  /** Windows has rules of its own for names and for open files. */
  readonly isWindows: boolean
  open(path: string, mode: OpenMode): number
  close(fd: number): void
  /** @returns the number of bytes read; it is below `length` only at the end of the file */
  read(fd: number, into: Buffer, at: number, length: number, position: number): number
  /** Writes all of `bytes`, or throws. */
  write(fd: number, bytes: Buffer, position: number): void
  writev(fd: number, parts: Buffer[], position: number): void
  truncate(fd: number, sizeBytes: number): void
  rename(from: string, to: string): void
  /** Creates missing parents, too. No error if the directory exists. */
  mkdir(path: string): void
  /** Closes an existing directory of this user to other users. New directories and files are private already. */
  makePrivate?(path: string): void
  /** The names, sorted. */
  readdir(path: string): string[]
  stat(path: string): FileStat | undefined
  /** The path of an existing file or directory, without symbolic links. Absent: the disk has none. */
  realPath?(path: string): string
  /** Sets the time of the last write, for a copy that must be as old as its original. */
  setModified(path: string, modifiedMs: number): void
  /** The volume that holds a path, as `df` shows it; undefined if the system does not report it. */
  space(path: string): DiskSpace | undefined
  /** The limit of open files and sockets; undefined if unknown. */
  openFilesMax(): number | undefined
  /** For small files only. Deleting a GiB takes 0.2 s, so use `removeTree` for large ones. */
  unlink(path: string): void
  readFile(path: string): Buffer | undefined
  writeFile(path: string, bytes: Buffer): void
  sync(fd: number): void
  /** Makes the names in a directory durable after files were created, renamed or removed. */
  syncDirectory(path: string): void

  /**
   * Brings bytes into the page cache, so that `read` does not wait for them. It never fails, and the
   * files may be closed meanwhile. If it is absent, all reads are made at once.
   *
   * @returns how many of the ranges it has read, in their order; at least one
   */
  prefetch?: ((ranges: readonly FileRange[]) => Promise<number>) | undefined
  /**
   * @returns a counter that grows whenever this process reads from a device, and not from the page cache.
   * It is undefined if the system cannot tell that for the directory.
   */
  blockCounter?: ((directory: string) => (() => number | undefined) | undefined) | undefined
  datasync(fd: number): Promise<void>
  datasyncDirectory(path: string): Promise<void>
  /**
   * Makes all files and names on the volume of this path durable.
   *
   * @returns false if the system cannot do that; then each file needs its own sync
   */
  syncVolume(path: string): Promise<boolean>
  /** Deletes a file, or a directory with its content. No error if it does not exist. */
  removeTree(path: string): Promise<void>

  /**
   * Takes a file as the lock of its directory. The lock ends with its process.
   *
   * @returns a description of the holder if the lock is taken
   */
  lock(path: string): DiskLock | string
}

export const joinPath = (directory: string, name: string) => `${directory}/${name}`

/** Also false if the path cannot be examined. The next call on it reports the reason. */
export function exists(disk: Disk, path: string): boolean {
  try {
    return disk.stat(path) !== undefined
  } catch {
    return false
  }
}
