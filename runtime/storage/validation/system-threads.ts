/** The threads that validate batches for all nodes of this process. */
import { createRequire } from 'node:module'
import { availableParallelism } from 'node:os'
import { fileURLToPath } from 'node:url'
import type * as WorkerThreads from 'node:worker_threads'
import { createThreadPool } from '../../system/thread-pool.ts'
import type { ValidationJob, ValidationResult, ValidationThreads } from './validation-job.ts'

/** Decompressing this much takes about a millisecond. For less, a thread would cost more than it saves. */
const INLINE_BYTES_MAX = 256 * 1024
/** Few batches are larger. All threads may decompress this much at once, beside one large job. */
const THREAD_BYTES_MAX = 8 * 1024 * 1024
/** Each takes about 15 MB, and the node's own thread could not feed more. */
const THREADS_MAX = 4

/** In a bundle that a user has made of the package, the file is missing, so the thread fails to start. */
function startWorker(): WorkerThreads.Worker {
  const require = createRequire(import.meta.url)
  const { Worker }: typeof WorkerThreads = require('node:worker_threads')
  const isSource = import.meta.url.endsWith('.ts')
  const name = `validation-thread.${isSource ? 'ts' : 'cjs'}`
  const file = fileURLToPath(new URL(name, import.meta.url))
  // The thread must not inherit the modules that the process preloads.
  const options = { execArgv: [], env: {} }
  if (!isSource) return new Worker(file, options)
  const files = JSON.stringify([require.resolve('tsx/cjs'), file])
  return new Worker(`for (const file of ${files}) require(file)`, { ...options, eval: true })
}

let count: number | undefined
function threadsMax(): number {
  count ??= Math.min(THREADS_MAX, availableParallelism())
  return count
}

const pool = createThreadPool<ValidationJob, ValidationResult>({ startWorker, threadsMax })

export const systemValidationThreads: ValidationThreads = {
  inlineBytesMax: INLINE_BYTES_MAX,
  threadBytesMax: THREAD_BYTES_MAX,
  count: threadsMax,
  run: (job) =>
    pool.run(job, [job.bytes.buffer as ArrayBuffer], job.inflatedBytesMax === undefined),
  lastError: pool.lastError,
}
