/** The disk of a process that dies at one of its calls: that call and all later ones fail. */
import { nodeDisk } from '../../../../runtime/system/disk/node-disk.ts'
import { type DiskCall, SystemError, withFaults } from '../../../support/disk.ts'

/** These calls change nothing that the process could leave half done. */
const harmless: readonly DiskCall['what'][] = ['close', 'read', 'readdir', 'readFile', 'mkdir']

export function faultyDisk() {
  let left = Number.POSITIVE_INFINITY
  let calls = 0
  const disk = withFaults(nodeDisk, {
    before({ what }) {
      if (harmless.includes(what)) return
      calls++
      if (left-- <= 0) throw new SystemError('EIO')
    },
  })
  return {
    disk,
    /** Lets this number of calls succeed from now on. */
    dieAfter(more: number) {
      left = more
    },
    heal() {
      left = Number.POSITIVE_INFINITY
    },
    /** The number of calls so far that change the disk. The process may die at each of them. */
    calls: () => calls,
  }
}
