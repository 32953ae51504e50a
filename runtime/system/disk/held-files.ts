/** Tells a file that another program may hold from one for which this process lacks the rights. */
import { accessSync, constants, statfsSync } from 'node:fs'
import { dirname } from 'node:path'
import { SYNCED_AS_VOLUME } from './volume-sync.ts'

/** The last three are overlayfs, ZFS and F2FS. Folders that Windows shares have other types. */
const OF_LINUX = [...SYNCED_AS_VOLUME, 0x794c7630, 0x2fc12fc1, 0xf2f52010]

export function mayBeHeld(path: string): boolean {
  if (process.platform === 'win32') return true
  try {
    accessSync(dirname(path), constants.W_OK)
    return process.platform !== 'linux' || !OF_LINUX.includes(statfsSync(dirname(path)).type)
  } catch {
    return false
  }
}
