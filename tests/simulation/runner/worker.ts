/**
 * The program of a thread. It compiles the simulation's bundle once, and evaluates it again for each
 * mutant. So each mutant gets modules of its own, with new pools, caches and counters, and cannot
 * influence the next one. V8 keeps the compiled code, and an evaluation takes about 20 ms.
 */
import { createRequire } from 'node:module'
import { compileFunction } from 'node:vm'
import { parentPort, workerData } from 'node:worker_threads'
import type { Jobs } from './jobs.ts'

export type JobRequest = { job: keyof Jobs; input: unknown; mutant: string | undefined }
/** `mistake`: a ReferenceError or TypeError that a replacement of the mutant has thrown. */
export type JobResponse = { result: unknown; mistake: string | undefined }

type Loaded = { mutant: string | undefined; jobs: Jobs; mistake?: string }

// Faults cause errors by the thousand, so skip the stack traces. To see where an error was created,
// replay its seed.
Error.stackTraceLimit = 0

const evaluate = compileFunction(
  workerData,
  ['require', 'module', 'plantedMutant', 'reportMistake'],
  { filename: 'simulation-bundle.js' },
)

function load(mutant: string | undefined): Loaded {
  const module = { exports: {} as { jobs: Jobs } }
  evaluate(createRequire(import.meta.url), module, mutant, (why: Error) => {
    loaded.mistake ??= String(why)
  })
  const loaded: Loaded = { mutant, jobs: module.exports.jobs }
  return loaded
}

let current: Loaded | undefined

parentPort!.on('message', async ({ job, input, mutant }: JobRequest) => {
  if (current === undefined || current.mutant !== mutant) current = load(mutant)
  const result = await current.jobs[job](input as never)
  // The nodes of this history were killed. Let their promises settle before the next one starts.
  await new Promise(setImmediate)
  parentPort!.postMessage({ result, mistake: current.mistake } satisfies JobResponse)
})
