/**
 * A disk on which a power cut empties each small file that was written and not synced. The name of
 * the file stays.
 */
import { writeFileSync } from 'node:fs'
import { nodeDisk } from '../../../../runtime/system/disk/node-disk.ts'
import { withFaults } from '../../../support/disk.ts'

export function forgetfulDisk() {
  const unsynced = new Set<string>()
  const synced = new Set<string>()
  const disk = withFaults(nodeDisk, {
    after({ what, path }) {
      if (what === 'writeFile') unsynced.add(path)
      if (what === 'unlink' || what === 'datasync') unsynced.delete(path)
      if (what === 'datasync') synced.add(path)
    },
  })
  return {
    disk,
    /** The paths of the files that have been synced. */
    synced: synced as ReadonlySet<string>,
    /** Call it after the process has ended. */
    powerCut() {
      for (const path of unsynced) writeFileSync(path, '')
      unsynced.clear()
    },
  }
}
