/** Plays several histories at the same time, each in a thread. */
import type { Mutant } from '../mutants/mutant.ts'
import type { Script } from '../world/script.ts'
import type { BranchCounter } from './branches.ts'
import type { Outcome } from './outcome.ts'
import { buildProgram, createThread, type Thread } from './thread.ts'

export type Pool = {
  /** @param each gets the outcome of each history, and returns false to stop */
  run(scripts: Iterator<Script>, each: (outcome: Outcome) => boolean): Promise<void>
  /** Stops at once, even if histories are running. */
  end(): void
}

export function createPool(size: number, counter?: BranchCounter, mutant?: Mutant): Pool {
  let threads: Thread[] = []
  let finish: () => void = () => {}
  let isOver = false

  function end(): void {
    isOver = true
    for (const thread of threads) thread.end()
    finish()
  }

  return {
    end,
    async run(scripts, each) {
      async function feed(thread: Thread): Promise<void> {
        for (let next = scripts.next(); next.done !== true; next = scripts.next()) {
          const outcome = await thread.run('script', next.value, mutant)
          if (isOver || !each(outcome)) return end()
        }
      }
      const program = await buildProgram(mutant && [mutant], counter)
      if (isOver) return
      threads = Array.from({ length: size }, () => createThread(program))
      const ended = new Promise<void>((resolve) => {
        finish = resolve
      })
      await Promise.race([Promise.all(threads.map(feed)), ended]).finally(end)
    },
  }
}
