/** Steps for scenarios in which somebody removes the oldest segment of broker 1 after a clean stop. */
import type { Harness } from './harness.ts'
import { holes } from './hole-setup.ts'

export function oldestSegment(harness: Harness) {
  const steps = holes(harness)
  const { last } = steps

  return {
    ...steps,
    /** Broker 1 stops last, or together with all other nodes. */
    async writeAndRemove(stop: () => Promise<void>) {
      await steps.writeSegments('a', 'b', 'c')
      await stop()
      last.disk.wipe(harness.entries(last)[0]!.file)
      last.disk.syncAll()
      harness.checker.restored(last)
    },
    /** Starts broker 1. @returns the paths that this part of its message names */
    async refusal(advice: RegExp): Promise<string[]> {
      let why = ''
      last.mayRefuse = (error) => {
        why = String(error)
      }
      harness.cluster.start(last)
      await steps.until('broker 1 refuses to start', () => why !== '' && last.end === undefined)
      last.mayRefuse = undefined
      const paths = advice.exec(why)?.[1]?.split(' and ') ?? []
      const isClear = why.includes('first-0 lacks the offsets 0 to 0') && paths.length > 0
      harness.require(isClear, 'the message names the offsets and a way out', { why })
      return paths
    },
    wipe(paths: string[]) {
      for (const path of paths) last.disk.wipe(path)
      last.disk.syncAll()
      last.isSuspect = true
      harness.checker.restored(last)
    },
  }
}
