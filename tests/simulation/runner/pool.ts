/** Plays several histories at the same time, in threads that play one after the other. */
import { Worker } from 'node:worker_threads'
import type { Script } from '../world/script.ts'
import { bundleFile } from './bundle.ts'
import type { Told } from './told.ts'

export type Pool = {
  /** @param each gets the result of each history, and returns false to stop */
  run(scripts: Iterator<Script>, each: (told: Told) => boolean): Promise<void>
  /** Stops at once, even if histories are running. */
  end(): void
}

/**
 * Few objects outlive the step that creates them. So a large young generation saves garbage
 * collections.
 */
const maxYoungGenerationSizeMb = 64

export function createPool(jobs: number): Pool {
  const workers = new Set<Worker>()
  let finish: () => void = () => {}
  let isOver = false

  function end(): void {
    isOver = true
    for (const worker of workers) void worker.terminate()
    workers.clear()
    finish()
  }

  return {
    end,
    async run(scripts, each) {
      const thread = await bundleFile(`import './runner/thread.ts'`)
      if (isOver) return
      await new Promise<void>((resolve, reject) => {
        finish = resolve
        const feed = (worker: Worker): void => {
          const { value, done } = scripts.next()
          if (done !== true) {
            worker.postMessage(value)
            return
          }
          workers.delete(worker)
          void worker.terminate()
          if (workers.size === 0) resolve()
        }
        for (let job = 0; job < jobs; job++) {
          const worker = new Worker(thread, {
            execArgv: [],
            resourceLimits: { maxYoungGenerationSizeMb },
          })
          workers.add(worker)
          worker.on('message', (told: Told) => {
            if (!workers.has(worker)) return
            if (each(told)) feed(worker)
            else end()
          })
          worker.on('error', (why) => {
            reject(why)
            end()
          })
          feed(worker)
        }
      })
    },
  }
}
