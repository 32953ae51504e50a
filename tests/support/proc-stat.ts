/** Reads Linux's `/proc/PID/stat`. */
import { readFileSync } from 'node:fs'

/** The unit of its times. USER_HZ is 100 on every Linux that runs Node. */
const TICK_MS = 10

/**
 * @param pid also `self`, or `PID/task/TID` for a thread
 * @returns undefined if the process has ended, or the system has no /proc
 */
export function procStat(pid: number | string) {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1')
    // The second field is a name in parentheses, which may contain anything.
    const fromThird = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
    const field = (number: number) => Number(fromThird[number - 3])
    return {
      /** It runs, or waits for a core. */
      isRunnable: fromThird[0] === 'R',
      parent: field(4),
      group: field(5),
      cpuMs: (field(14) + field(15)) * TICK_MS,
      endedChildrenCpuMs: (field(16) + field(17)) * TICK_MS,
    }
  } catch {
    return undefined
  }
}
