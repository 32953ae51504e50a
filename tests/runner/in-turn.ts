/** The main program of a pool. It runs suites one after the other, and prints a line between them. */
import { once } from 'node:events'
import { procStat } from '../support/proc-stat.ts'
import { isUnfinished, resetUvu } from './named-tests.ts'

/** Only Linux reports the time of ended children. Elsewhere it counts for the last suite. */
function cpuSeconds(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1e6 + (procStat('self')?.endedChildrenCpuMs ?? 0) / 1_000
}

/** The argument of the process says how many suites an earlier process has already run. */
export async function runInTurn(suites: (() => Promise<unknown>)[]): Promise<void> {
  const done = Number(process.argv.pop())
  for (const load of suites.slice(done)) {
    resetUvu()
    // A failed import is not caught, so it ends the process.
    void load()
    if (load === suites.at(-1)) return
    // A suite ends where its own process would end. So a timer or socket that it leaks still shows.
    await once(process, 'beforeExit')
    // A test or hook waits for something that cannot happen any more. uvu reports that at the exit.
    if (isUnfinished()) return
    // `child.ts` reads this line.
    console.log(`\nNEXT SUITE ${process.exitCode ?? 0} ${cpuSeconds()}`)
    process.exitCode = undefined
    await new Promise(setImmediate)
  }
}
