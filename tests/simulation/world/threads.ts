/** The threads that validate a node's compressed batches. Their jobs take time, and may end in any order. */
import type { Clock } from '../../../actors/ports/clock.ts'
import {
  runValidationJob,
  type ValidationThreads,
} from '../../../runtime/storage/validation/validation-job.ts'
import { UNPACKED_BYTES_MAX } from '../../../transport/records/compression.ts'
import { sleep } from '../../../util/timers.ts'
import type { SeededRandom } from '../../support/random.ts'

export type ThreadsShape = {
  count: number
  /** A real node's limit is far above the batches of a simulation. */
  inlineBytesMax: number
  /** Absent: no job is large. */
  threadBytesMax?: number
  /** The shortest and the longest time of a job. */
  jobMs: [number, number]
  /** The share of jobs whose thread dies. */
  deathRate: number
}

export const simulatedThreads = (
  { count, inlineBytesMax, threadBytesMax = UNPACKED_BYTES_MAX, jobMs, deathRate }: ThreadsShape,
  { clock, random }: { clock: Clock; random: SeededRandom },
): ValidationThreads => ({
  inlineBytesMax,
  threadBytesMax,
  count: () => count,
  async run(job) {
    const threadMs = random.between(...jobMs)
    await sleep(clock, threadMs)
    return random.chance(deathRate) ? undefined : { batches: runValidationJob(job), threadMs }
  },
})
