/** One queue for all jobs. A job starts as soon as the machine has room for what it needs. */
import { PORT_RANGES } from '../support/ports.ts'
import type { Need } from './suites.ts'

type Queued = { needs: Need; files: string[]; seconds: number }

/** Shorter suites spend about half of their time waiting for processes, timers and the disk, also in a pool. */
const SHORT_SECONDS = 15

/**
 * Each kind of need has `places` places. A short suite may also start while fewer than twice as many
 * jobs run, and it keeps no long one waiting. A job that needs the machine alone is not overtaken,
 * or it would wait until the end.
 */
function nextOf<Job extends Queued>(waiting: Job[], running: Job[], places: number) {
  // Each running job has a range of ports to itself.
  if (running.length >= PORT_RANGES) return undefined
  const count = (need: Need) => running.filter(({ needs }) => needs === need).length
  const isShort = ({ needs, seconds, files }: Job) =>
    needs === 'core' && seconds < SHORT_SECONDS * Math.max(1, files.length)
  const hasPlace = (job: Job) =>
    isShort(job)
      ? count('core') < places || running.length < 2 * places
      : running.filter((each) => each.needs === job.needs && !isShort(each)).length < places
  let isReserved = count('alone') > 0
  for (const job of waiting) {
    if (job.needs === 'alone') {
      if (!isReserved && count('core') + count('waits') === 0) return job
      isReserved = true
    } else if (hasPlace(job) && (job.needs === 'spare' || !isReserved)) {
      return job
    }
  }
  return undefined
}

export async function runQueue<Job extends Queued>(
  jobs: Job[],
  places: number,
  run: (job: Job) => Promise<void>,
): Promise<void> {
  const waiting = [...jobs]
  const running = new Map<Job, Promise<void>>()
  while (waiting.length > 0 || running.size > 0) {
    const job = nextOf(waiting, [...running.keys()], places)
    if (job === undefined) {
      await Promise.race(running.values())
      continue
    }
    waiting.splice(waiting.indexOf(job), 1)
    const ended = run(job).then(() => void running.delete(job))
    running.set(job, ended)
  }
}
