/**
 * Repeats calls that fail because another program holds a file for a moment, as virus scanners and
 * indexers do (S24). Such a call has changed nothing. Syncs are never repeated (S6).
 */
import type { Disk } from './disk.ts'

export type Waits = {
  /** Stops the thread, since the caller of a synchronous call cannot do anything else meanwhile. */
  block(ms: number): void
  sleep(ms: number): Promise<void>
  /** False if waiting cannot help at this path. */
  mayBeHeld?(path: string): boolean
}

export const RETRY_FOR_MS = 10_000
const PAUSE_MS_MAX = 250

type SystemError = { code?: string; syscall?: string; path?: string }

/** Windows' directories that are shared with Linux give EACCES, and a mapped file gives UNKNOWN. */
function isHeld(error: unknown, isWindows: boolean): boolean {
  const { code, syscall } = error as SystemError
  if (code === 'EPERM' || code === 'EBUSY') return true
  if (code === 'EACCES') return isWindows || syscall === 'rename'
  return isWindows && (code === 'UNKNOWN' || (code === 'ENOTEMPTY' && syscall === 'rmdir'))
}

export function patientDisk(disk: Disk, { block, sleep, mayBeHeld }: Waits): Disk {
  /** @throws the error, if the call is not repeated */
  function pauseAfter(error: unknown, waitedMs: number): number {
    if (waitedMs >= RETRY_FOR_MS || !isHeld(error, disk.isWindows)) throw error
    const { path } = error as SystemError
    if (path !== undefined && mayBeHeld?.(path) === false) throw error
    return Math.min(waitedMs + 1, PAUSE_MS_MAX)
  }

  function patient<Args extends unknown[], T>(act: (...args: Args) => T) {
    /** Windows also gives EPERM for missing permissions. Do not wait for those twice. */
    const givenUp = new Set<unknown>()
    return (...args: Args): T => {
      for (let waitedMs = 0; ;) {
        try {
          const result = act(...args)
          if (givenUp.size > 0) givenUp.delete(args[0])
          return result
        } catch (error) {
          if (waitedMs >= RETRY_FOR_MS) givenUp.add(args[0])
          if (givenUp.has(args[0])) throw error
          const ms = pauseAfter(error, waitedMs)
          block(ms)
          waitedMs += ms
        }
      }
    }
  }

  async function removeTree(path: string) {
    for (let waitedMs = 0; ;) {
      try {
        return await disk.removeTree(path)
      } catch (error) {
        const ms = pauseAfter(error, waitedMs)
        await sleep(ms)
        waitedMs += ms
      }
    }
  }

  return {
    ...disk,
    open: patient(disk.open),
    truncate: patient(disk.truncate),
    rename: patient(disk.rename),
    mkdir: patient(disk.mkdir),
    readdir: patient(disk.readdir),
    stat: patient(disk.stat),
    setModified: patient(disk.setModified),
    unlink: patient(disk.unlink),
    readFile: patient(disk.readFile),
    writeFile: patient(disk.writeFile),
    removeTree,
  }
}
