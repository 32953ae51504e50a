/** A validation job and its result are plain data, because they are copied between threads. */

import {
  chargeCost,
  createFairQueue,
  type RecentCost,
} from '../../../actors/overload/fair-queue.ts'
import type { BatchToValidate, BatchValidator } from '../../../actors/ports/batch-validator.ts'
import type { Clock } from '../../../actors/ports/clock.ts'
import type { Logger } from '../../../actors/ports/logger.ts'
import {
  InflateLimitError,
  type LogConfig,
  type RecordError,
  RecordValidationError,
  type ValidatedBatch,
} from '../../../actors/ports/partition-log.ts'
import { estimateBytes } from '../../../actors/requests/budget.ts'
import { type ErrorName, KafkaError } from '../../../transport/protocol/errors.ts'
import { inflatedBytes } from '../../../transport/records/compression.ts'
import { validateLeaderAppend } from './validation.ts'

/** `bytes` has the batches one after the other, in memory of its own. */
export type ValidationJob = {
  bytes: Uint8Array
  batches: { length: number; config: LogConfig }[]
  nowMs: number
  /** The job ends before a batch that decompresses to more. Absent in a large job, which has no such limit. */
  inflatedBytesMax: number | undefined
}

type Rejection = { code: ErrorName; message: string; recordErrors?: readonly RecordError[] }

type BatchResult = { inflatedBytes: number } & (
  | { rejection: Rejection }
  | { largestTime: number | undefined; recompressed: Uint8Array | undefined }
)

export type ValidationResult = { batches: BatchResult[]; threadMs: number }

type Validating = ReturnType<BatchValidator['validate']>

/** The threads of a process, or those of a simulation. */
export type ValidationThreads = {
  inlineBytesMax: BatchValidator['inlineBytesMax']
  /** A batch that decompresses to more needs a large job. Only one of these runs at a time. */
  threadBytesMax: number
  /** How many jobs can run at a time. */
  count(): number
  /** @returns undefined if no thread could run the job. It never rejects. */
  run(job: ValidationJob): Promise<ValidationResult | undefined>
  /** Why a thread has died or could not start, if that is known. */
  lastError?(): unknown
}

/** A job ends after this many bytes of records and errors, so that other connections get the thread. */
const JOB_BYTES = 8 * 1024 * 1024
/** The default of Kafka's `queued.max.requests`. */
const WAITING_MAX = 500

export function runValidationJob(job: ValidationJob): BatchResult[] {
  const { bytes, batches } = job
  const results: BatchResult[] = []
  let [at, spentBytes] = [bytes.byteOffset, 0]
  for (const { length, config } of batches) {
    const result = validateBatch(Buffer.from(bytes.buffer, at, length), config, job)
    if (result === undefined) break
    results.push(result)
    at += length
    spentBytes += result.inflatedBytes + estimateBytes(result)
    if (spentBytes >= JOB_BYTES) break
  }
  return results
}

/** @returns undefined if the batch needs a large job */
function validateBatch(
  records: Buffer,
  config: LogConfig,
  { nowMs, inflatedBytesMax }: ValidationJob,
): BatchResult | undefined {
  const before = inflatedBytes()
  try {
    const valid = validateLeaderAppend(records, config, {
      origin: 'client',
      nowMs,
      inflatedBytesMax,
    })
    return { ...valid, inflatedBytes: inflatedBytes() - before }
  } catch (error) {
    if (error instanceof InflateLimitError) return undefined
    if (!(error instanceof KafkaError)) throw error
    const rejection: Rejection = { code: error.code, message: error.message }
    if (error instanceof RecordValidationError) rejection.recordErrors = error.recordErrors
    return { rejection, inflatedBytes: inflatedBytes() - before }
  }
}

function newJob(
  all: readonly BatchToValidate[],
  nowMs: number,
  inflatedBytesMax: number | undefined,
): ValidationJob {
  const batches: ValidationJob['batches'] = []
  let length = 0
  for (const { records, config } of all) {
    batches.push({ length: records.length, config })
    length += records.length
    if (length >= JOB_BYTES) break
  }
  const bytes = Buffer.allocUnsafeSlow(length)
  let at = 0
  for (const { records } of all.slice(0, batches.length)) at += records.copy(bytes, at)
  return { bytes, batches, nowMs, inflatedBytesMax }
}

function toValidated(result: BatchResult, config: LogConfig): ValidatedBatch {
  const { inflatedBytes } = result
  if ('rejection' in result) {
    const { code, message, recordErrors } = result.rejection
    const outcome = recordErrors
      ? new RecordValidationError(code, message, recordErrors)
      : new KafkaError(code, message)
    return { config, inflatedBytes, outcome }
  }
  const { largestTime, recompressed: bytes } = result
  const recompressed = bytes && Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  return { config, inflatedBytes, outcome: { largestTime, recompressed } }
}

/**
 * Jobs wait here and not in the threads, so that the connection with the lowest recent cost goes first (W10),
 * and the jobs of a stopped node never begin. A thread gets a copy of the batches, so nothing is lost if it
 * dies.
 *
 * A batch does not reliably declare its size. So it first gets a job with a limit, and a large job only if that
 * was too little. Large jobs wait for each other without holding a thread (W13).
 */
export function createBatchValidator(
  threads: ValidationThreads,
  clock: Clock,
  log: Logger,
): BatchValidator {
  const waiting = createFairQueue(clock)
  const waitingLarge = createFairQueue(clock)
  let hasLarge = false
  let running = 0
  const hasFreeThread = (): boolean => running < threads.count()
  let hasWarned = false

  function warnOnce(): undefined {
    if (hasWarned) return
    hasWarned = true
    log.warn(
      { err: threads.lastError?.() },
      'a worker thread has died or cannot start: the broker decompresses large batches itself until one runs, and other clients wait meanwhile',
    )
  }

  async function run(
    all: readonly BatchToValidate[],
    usage: RecentCost,
    isLarge: boolean,
  ): Validating {
    const job = newJob(all, clock.now(), isLarge ? undefined : threads.threadBytesMax)
    running++
    const result = await threads.run(job)
    clock.setTimeout(() => {
      running--
      if (isLarge) hasLarge = false
      waitingLarge.serveWhile(() => !hasLarge)
      waiting.serveWhile(hasFreeThread)
    }, 0)
    if (result === undefined) return warnOnce()
    if (result.batches.length === 0 && !isLarge) {
      const done = await runLarge(all.slice(0, 1), usage)
      return done && { ...done, threadMs: done.threadMs + result.threadMs }
    }
    const results = all.flatMap(({ config }, index) => {
      const batch = result.batches[index]
      return batch === undefined ? [] : toValidated(batch, config)
    })
    for (const { inflatedBytes } of results) chargeCost(usage, 0, inflatedBytes, clock.monotonic())
    return { results, threadMs: result.threadMs }
  }

  const runInTurn = (
    all: readonly BatchToValidate[],
    usage: RecentCost,
    isLarge: boolean,
  ): Validating =>
    new Promise((resolve) => {
      waiting.add(usage, () => resolve(run(all, usage, isLarge)))
      waiting.serveWhile(hasFreeThread)
    })

  /** Only queues the batch. The `run` that calls this has set a timer, which starts the next large batch. */
  const runLarge = (one: readonly BatchToValidate[], usage: RecentCost): Validating =>
    new Promise((resolve) => {
      waitingLarge.add(usage, () => {
        hasLarge = true
        resolve(runInTurn(one, usage, true))
      })
    })

  return {
    inlineBytesMax: threads.inlineBytesMax,
    validate: (all, usage = { cost: 0, atMs: 0 }) =>
      waiting.size() + waitingLarge.size() >= WAITING_MAX
        ? Promise.resolve(undefined)
        : runInTurn(all, usage, false),
  }
}
