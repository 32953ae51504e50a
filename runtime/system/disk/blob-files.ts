/** The real files of a disk in memory. They lie in one folder, and have numbers as names. */
import { type Disk, joinPath } from './disk.ts'

const OPEN_FILES_MAX = 1024
/** Sockets need file descriptors, too. */
const OPEN_FILES_SHARE = 0.25
/** Deleting a larger file would block the event loop. */
const UNLINKED_BYTES_MAX = 4 * 1024 * 1024

export type BlobFiles = ReturnType<typeof blobFiles>

/** Keeps the latest files open. */
function descriptors(disk: Disk, pathOf: (id: number) => string) {
  const open = new Map<number, number>()
  let filesMax: number | undefined

  function close(id: number): void {
    const fd = open.get(id)
    open.delete(id)
    if (fd !== undefined) disk.close(fd)
  }

  function keepAtMost(count: number): void {
    for (const id of open.keys()) {
      if (open.size <= count) return
      close(id)
    }
  }

  function opened(id: number, mode: 'create' | 'write'): number {
    filesMax ??= Math.min(OPEN_FILES_MAX, (disk.openFilesMax() ?? Infinity) * OPEN_FILES_SHARE)
    keepAtMost(filesMax - 1)
    try {
      const fd = disk.open(pathOf(id), mode)
      open.set(id, fd)
      return fd
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EMFILE' || open.size === 0) throw error
      keepAtMost(open.size / 2)
      return opened(id, mode)
    }
  }

  return {
    of: (id: number, mode: 'create' | 'write' = 'write') => open.get(id) ?? opened(id, mode),
    close,
    closeAll: () => keepAtMost(0),
  }
}

export function blobFiles(disk: Disk, folder: string) {
  const pathOf = (id: number) => joinPath(folder, String(id))
  const fds = descriptors(disk, pathOf)

  return {
    /** A write at position 0 creates the file. */
    write(id: number, parts: Buffer[], position: number): void {
      disk.writev(fds.of(id, position === 0 ? 'create' : 'write'), parts, position)
    },
    read(id: number, into: Buffer, at: number, length: number, position: number): void {
      if (disk.read(fds.of(id), into, at, length, position) === length) return
      throw new Error(`${pathOf(id)} has lost bytes; do not change files while the cluster runs`)
    },
    /** Frees the space behind `sizeBytes`, and deletes the file if that is 0. It never throws. */
    shorten(id: number, formerBytes: number, sizeBytes: number): void {
      try {
        if (sizeBytes > 0) {
          disk.truncate(fds.of(id), sizeBytes)
          return
        }
        fds.close(id)
        if (formerBytes <= UNLINKED_BYTES_MAX) disk.unlink(pathOf(id))
        else disk.removeTree(pathOf(id)).catch(() => {})
      } catch {
        // Nobody reads these bytes again, and they are removed with the folder.
      }
    },
    space: () => disk.space(folder),
    close: fds.closeAll,
  }
}
