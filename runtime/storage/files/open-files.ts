/**
 * File handles. They are opened when they are needed. If there are too many, the least recently
 * used are closed, so thousands of idle logs have none open. A file whose sync is running stays
 * open. The owner of a file closes it when it is deleted (S29).
 */
import type { Disk } from '../../system/disk/disk.ts'

export type OpenFile = {
  readonly disk: Disk
  path: string
  /** -1 if the file is closed. */
  fd: number
  /** The number of asynchronous calls that use the handle. */
  pins: number
}

export type OpenFiles = {
  /** The handle, valid until the next call for another file. */
  fd(file: OpenFile): number
  /** Keeps the handle open through an asynchronous call. */
  whilePinned(file: OpenFile, act: (fd: number) => Promise<void>): Promise<void>
  /** So many files can be used one after the other before the first of them may be closed. */
  usableAtOnce(): number
  /** Creates the file, or empties it. */
  make(file: OpenFile): void
  close(file: OpenFile): void
  /**
   * Closes half of the files that no call uses, the least recently used first. @returns whether
   * there were any
   */
  closeSome(): boolean
  closeAll(): void
}

export const closedFile = (disk: Disk, path: string): OpenFile => ({ disk, path, fd: -1, pins: 0 })

const FEW_FILES = 4

/** @param limit a function is called only when more than a few files are needed, since it may be slow */
export function createOpenFiles(limit: number | (() => number)): OpenFiles {
  let filesMax = typeof limit === 'number' ? limit : FEW_FILES
  let askLimit = typeof limit === 'number' ? undefined : limit
  /** In order of use, the latest last. */
  const open = new Set<OpenFile>()
  let latest: OpenFile | undefined
  const abandoned = new Set<number>()

  function used(file: OpenFile) {
    if (file === latest) return
    // The order matters only near the limit, and each move leaves garbage in V8's old generation.
    if (open.size * 2 < filesMax && open.has(file)) return
    open.delete(file)
    open.add(file)
    latest = file
  }
  function makeRoom() {
    if (askLimit !== undefined && open.size >= filesMax) {
      filesMax = askLimit()
      askLimit = undefined
    }
    for (const file of open) {
      if (open.size < filesMax) return
      if (file.pins === 0) close(file)
    }
  }
  function opened(file: OpenFile, mode: 'write' | 'create'): number {
    makeRoom()
    file.fd = file.disk.open(file.path, mode)
    used(file)
    return file.fd
  }
  function close(file: OpenFile) {
    if (file.fd === -1) return
    open.delete(file)
    if (latest === file) latest = undefined
    // If a call still uses the handle, `whilePinned` closes it afterwards.
    if (file.pins === 0) file.disk.close(file.fd)
    else abandoned.add(file.fd)
    file.fd = -1
  }
  function fdOf(file: OpenFile): number {
    if (file.fd === -1) return opened(file, 'write')
    used(file)
    return file.fd
  }

  return {
    fd: fdOf,
    async whilePinned(file, act) {
      const fd = fdOf(file)
      file.pins++
      try {
        await act(fd)
      } finally {
        file.pins--
        if (file.pins === 0 && abandoned.delete(fd)) file.disk.close(fd)
      }
    },
    usableAtOnce: () => Math.max(1, filesMax >> 1),
    make(file) {
      opened(file, 'create')
    },
    close,
    closeSome() {
      const idle = [...open].filter(({ pins }) => pins === 0)
      for (const file of idle.slice(0, Math.ceil(idle.length / 2))) close(file)
      return idle.length > 0
    },
    closeAll() {
      for (const file of open) close(file)
    },
  }
}
