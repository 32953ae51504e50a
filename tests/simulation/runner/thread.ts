/** A thread that plays histories, one after the other. */
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import type { Mutant } from '../mutants/mutant.ts'
import type { BranchCounter } from './branches.ts'
import { bundle } from './bundle.ts'
import type { Jobs } from './jobs.ts'
import type { JobRequest, JobResponse, WorkerData } from './worker.ts'

export type Thread = {
  /**
   * @param mutant plants this mutant, which must be in the thread's program
   * @throws if the thread fails, or if a replacement of the mutant does not fit the code any more
   */
  run<Job extends keyof Jobs>(
    job: Job,
    input: Parameters<Jobs[Job]>[0],
    mutant?: Mutant,
  ): Promise<Awaited<ReturnType<Jobs[Job]>>>
  /** Stops at once. A job that is running never ends. */
  end(): void
}

export type Program = { worker: string; jobs: string; counter: BranchCounter | undefined }

/**
 * Few objects outlive the step that creates them. So a large young generation saves garbage
 * collections.
 */
const YOUNG_GENERATION_MB = 64

/** @param counter gets the branches that each job has run */
export async function buildProgram(
  mutants: readonly Mutant[] = [],
  counter?: BranchCounter,
): Promise<Program> {
  const [worker, jobs] = await Promise.all([
    bundle('worker.ts'),
    bundle('jobs.ts', mutants, counter !== undefined),
  ])
  return { worker, jobs, counter }
}

export function createThread(program: Program): Thread {
  let worker: Worker | undefined

  function start(): Worker {
    return new Worker(program.worker, {
      eval: true,
      execArgv: [],
      workerData: {
        jobs: program.jobs,
        countsBranches: program.counter !== undefined,
      } satisfies WorkerData,
      resourceLimits: { maxYoungGenerationSizeMb: YOUNG_GENERATION_MB },
    }).once('error', () => {
      worker = undefined
    })
  }

  return {
    async run(job, input, mutant) {
      worker ??= start()
      worker.postMessage({ job, input, mutant: mutant?.name } satisfies JobRequest)
      const [{ result, mistake, blocks }] = (await once(worker, 'message')) as [JobResponse]
      if (mistake !== undefined) throw new Error(`the replacement does not fit: ${mistake}`)
      program.counter?.add(program.jobs, blocks)
      return result as never
    },
    end: () => void worker?.terminate(),
  }
}
