/**
 * The disk of a cluster that keeps nothing. It holds names and small files in memory, and all other
 * bytes in a real folder. That folder ends with the process, so nothing in it is synced or locked.
 */
import { nextTurn, systemClock } from '../clock.ts'
import { blobFiles } from './blob-files.ts'
import type { Disk } from './disk.ts'
import { memoryDisk } from './memory-disk.ts'
import { nodeDisk } from './node-disk.ts'

const MEMORY_BYTES = 4 * 1024 * 1024
const TAIL_BYTES = 64 * 1024

/** Call `close` before the folder is removed. */
export function temporaryDisk(folder: string): { disk: Disk; close(): void } {
  const files = blobFiles(nodeDisk, folder)
  const spill = { files, bytesMax: MEMORY_BYTES, tailBytesMax: TAIL_BYTES }
  // As with a real sync, one call covers everything that is written in this turn of the event loop.
  const disk = memoryDisk({ now: systemClock.now, later: nextTurn, spill })
  return { disk, close: files.close }
}
