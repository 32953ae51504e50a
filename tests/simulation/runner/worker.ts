/**
 * The program of a thread. It compiles the simulation's bundle once, and evaluates it again for each
 * mutant. So each mutant gets modules of its own, with new pools, caches and counters, and cannot
 * influence the next one. V8 keeps the compiled code, and an evaluation takes about 20 ms.
 */
import { Session } from 'node:inspector/promises'
import { createRequire } from 'node:module'
import { compileFunction } from 'node:vm'
import { parentPort, workerData } from 'node:worker_threads'
import type { Block } from './branches.ts'
import type { Jobs } from './jobs.ts'

export type WorkerData = { jobs: string; countsBranches: boolean }
export type JobRequest = { job: keyof Jobs; input: unknown; mutant: string | undefined }
/** `mistake`: a ReferenceError or TypeError that a replacement of the mutant has thrown. */
export type JobResponse = { result: unknown; mistake: string | undefined; blocks: Block[] }

type Loaded = { mutant: string | undefined; jobs: Jobs; mistake?: string }

// Faults cause errors by the thousand, so skip the stack traces. To see where an error was created,
// replay its seed.
Error.stackTraceLimit = 0

const { jobs: source, countsBranches }: WorkerData = workerData
const filename = 'simulation-bundle.js'

/** V8 counts only in code that it compiles afterwards. A session of this thread answers at once. */
function startCounting(): Session {
  const session = new Session()
  session.connect()
  void session.post('Profiler.enable')
  void session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true })
  return session
}

/** Also resets the counts. */
async function takeBlocks(session: Session): Promise<Block[]> {
  const { result } = await session.post('Profiler.takePreciseCoverage')
  const functions = result.find(({ url }) => url === filename)?.functions ?? []
  return functions.flatMap(({ ranges }) => ranges)
}

const session = countsBranches ? startCounting() : undefined

const evaluate = compileFunction(source, ['require', 'module', 'plantedMutant', 'reportMistake'], {
  filename,
})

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
  const blocks = session === undefined ? [] : await takeBlocks(session)
  parentPort!.postMessage({ result, mistake: current.mistake, blocks } satisfies JobResponse)
})
