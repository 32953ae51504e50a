/**
 * Short suites of one directory share a process. To load the product and to warm it up costs more than
 * most of their tests do.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Job, root } from './plan.ts'

/** The jobs of one process, which runs them in this order. */
export type Pool = Pick<Job, 'needs' | 'seconds'> & { jobs: [Job, ...Job[]]; files: string[] }

/** A larger pool would still run when the other cores have finished. */
const SECONDS_MAX = 60

/** A suite with one of these words patches globals or measures memory, so it keeps its own process. */
const CHANGES_THE_PROCESS =
  /node:v8|memoryUsage|hidden-class|changed-internals|syncBuiltin|globalThis\.\w+ = |process\.(chdir|env\[.+\] = )|assign\(process/

const sourceOf = (file: string) => readFileSync(join(root, file), 'utf8')

function poolNameOf(job: Job, read: typeof sourceOf): string {
  if (job.kind === 'check' || !job.isPooled || !job.isBundled) return job.name
  if (CHANGES_THE_PROCESS.test(read(job.file))) return job.name
  const dir = job.file.split('/').slice(0, -1).slice(0, 3)
  return [...dir, job.needs].join()
}

export const poolOf = (job: Job): Pool => ({
  jobs: [job],
  files: job.kind === 'suite' ? [job.file] : [],
  needs: job.needs,
  seconds: job.seconds,
})

export function pooled(jobs: Job[], read = sourceOf): Pool[] {
  const pools: Pool[] = []
  const latest = new Map<string, Pool>()
  for (const job of jobs) {
    const name = poolNameOf(job, read)
    const own = poolOf(job)
    const pool = latest.get(name)
    if (pool === undefined || pool.seconds + job.seconds > SECONDS_MAX) {
      pools.push(own)
      latest.set(name, own)
    } else {
      pool.jobs.push(job)
      pool.files.push(...own.files)
      pool.seconds += job.seconds
    }
  }
  return pools
}

/**
 * Types and lint come first, because they find mistakes soonest. Then come the suites that need the
 * machine alone, while the simulation still has work for the time in which they wait. Of the others,
 * the longest start first, so that none is left over at the end.
 */
export function inOrder(pools: Pool[]): Pool[] {
  const rank = ({ files, needs }: Pool) => (files.length === 0 ? 0 : needs === 'alone' ? 1 : 2)
  return pools.toSorted((a, b) => rank(a) - rank(b) || b.seconds - a.seconds)
}
