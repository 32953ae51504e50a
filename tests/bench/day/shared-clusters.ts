/**
 * Keeps a cluster for each build between runs, since a run of a few seconds is shorter than a start.
 * The clusters of the other builds are idle meanwhile.
 */
import { inScope, type Scope } from '../scope.ts'

type Kept<T> = { cluster: T; played: Set<string>; close(): Promise<void> }

export type Run = { system: string; build: string; name: string; isLast: boolean }

function keep<T>(start: (scope: Scope) => Promise<T>): Promise<Kept<T>> {
  return new Promise((resolve, reject) => {
    const ended: Promise<void> = inScope(async (scope) => {
      const cluster = await start(scope)
      await new Promise<void>((end) => {
        const close = () => {
          end()
          return ended
        }
        resolve({ cluster, played: new Set(), close })
      })
    })
    ended.catch(reject)
  })
}

export function sharedClusters<T>() {
  const kept = new Map<string, Kept<T>>()
  let system: string | undefined

  async function close(build: string): Promise<void> {
    await kept.get(build)?.close()
    kept.delete(build)
  }
  const closeAll = async () => void (await Promise.all([...kept.keys()].map(close)))

  return {
    closeAll,
    /** A repeated run gets a new cluster, because V8 optimizes each process a little differently. */
    async play<R>(run: Run, start: (scope: Scope) => Promise<T>, work: (on: T) => Promise<R>) {
      if (run.system !== system) await closeAll()
      system = run.system
      if (kept.get(run.build)?.played.has(run.name)) await close(run.build)
      const current = kept.get(run.build) ?? (await keep(start))
      kept.set(run.build, current)
      current.played.add(run.name)
      let isReusable = false
      try {
        const result = await work(current.cluster)
        isReusable = !run.isLast
        return result
      } finally {
        if (!isReusable) await close(run.build)
      }
    },
  }
}
