/**
 * Syncs a whole file system with one call, `syncfs`, instead of one call for each file. Node lacks
 * that call, so the program `sync` makes it.
 */
import { statfsSync } from 'node:fs'
import { createRequire } from 'node:module'
import { release } from 'node:os'

/** ext4, XFS, Btrfs and tmpfs. On others, such as FUSE, the call may return before data is durable. */
export const SYNCED_AS_VOLUME = [0xef53, 0x58465342, 0x9123683e, 0x01021994]

/** The call reports an error only once, so a later success would prove nothing (S6). */
let hasFailed = false

/** Linux reports failed writes to `syncfs` since version 5.8. */
function reportsErrors(): boolean {
  const [major = 0, minor = 0] = release().split('.').map(Number)
  return process.platform === 'linux' && (major > 5 || (major === 5 && minor >= 8))
}

/** @returns false if the files still need syncs of their own, which then report any error */
export async function syncVolume(path: string): Promise<boolean> {
  if (hasFailed || !reportsErrors() || !SYNCED_AS_VOLUME.includes(statfsSync(path).type))
    return false
  const require = createRequire(import.meta.url)
  const { spawn } = require('node:child_process') as typeof import('node:child_process')
  const status = await new Promise((resolve) => {
    spawn('sync', ['-f', path], { stdio: 'ignore' }).on('error', resolve).on('exit', resolve)
  }).catch((error: unknown) => error)
  hasFailed ||= status !== 0
  return !hasFailed
}
