/**
 * Finds a thread for each background call of a real disk (L9). A hanging call keeps its thread, so disks use
 * only a part of Node's pool. Worker threads start when calls wait long or often.
 */
import { createRequire } from 'node:module'
import type { Worker } from 'node:worker_threads'
import type { Timer } from '../../../util/timers.ts'
import { backgroundClock, systemClock } from '../clock.ts'
import { type FileRange, PREFETCH_CALL_MS } from './disk.ts'
import { poolThreadsForDisks } from './pool-size.ts'

/** The work of a worker: ranges to read, or a function of node:fs with its arguments. */
type Job =
  readonly FileRange[] | { name: 'fdatasyncSync' | 'fsyncSync' | 'rmSync'; args: unknown[] }
/** A copy of an `Error` between threads would lose its code, so its fields are sent. */
type Outcome = { rangesRead?: number; error?: { message: string } }

type Call = {
  job: Job
  /** How many checks have found it waiting. */
  checks: number
  inPool(): Promise<void>
  resolve(rangesRead?: number): void
  reject(why: unknown): void
}
type Thread = { worker: Worker; call?: Call | undefined; timer?: Timer }

const CHECK_MS = 25
/**
 * A worker starts after a call has waited for this many checks. One check would not do, since after a long
 * turn it comes before the results of finished calls. Large syncs take long on a healthy disk, too, so they
 * get further workers only slowly.
 */
const CHECKS = { urgent: 2, patient: 40 }
/** A worker also starts after this many short waits. Otherwise the pool would limit frequent syncs. */
const WAITS_PER_WORKER = 100
/** A worker takes about 10 MB. Reads may exceed this limit, because each node has only a few. */
const CALLS_MAX = 16
const IDLE_MS = 10_000

/** It is text because the package is a bundle, in which a worker would find no file of its own. */
const WORKER_SOURCE = `
const fs = require('node:fs')
const { parentPort } = require('node:worker_threads')
let discarded = Buffer.alloc(0)
function prefetch(ranges) {
  const endMs = performance.now() + ${PREFETCH_CALL_MS}
  let made = 0
  do {
    const { fd, position, length } = ranges[made++]
    if (discarded.length < length) discarded = Buffer.allocUnsafeSlow(length)
    try {
      fs.readSync(fd, discarded, 0, length, position)
    } catch {
      // The file was closed meanwhile, or the node's own read will report the error.
    }
  } while (made < ranges.length && performance.now() < endMs)
  return made
}
parentPort.on('message', (job) => {
  const outcome = {}
  try {
    if (Array.isArray(job)) outcome.rangesRead = prefetch(job)
    else fs[job.name](...job.args)
  } catch ({ message, code, errno, syscall, path }) {
    outcome.error = { message, code, errno, syscall, ...(path && { path }) }
  }
  parentPort.postMessage(outcome)
})
parentPort.postMessage({})`

/** Oldest first. Each store of logs limits its own calls, which bounds this list. */
const waiting: Call[] = []
const idle: Thread[] = []
let [inPool, inWorkers, waits] = [0, 0, 0]
let inPoolMax: number | undefined
/** It runs while calls wait for a thread. */
let check: Timer | undefined
let isStarting = false
/** In Deno, a thread cannot use the file descriptors of another. */
let hasWorkers = process.versions['deno'] === undefined

const isRead = (job: Job): job is readonly FileRange[] => Array.isArray(job)
const mayBegin = ({ job }: Call) => isRead(job) || inPool + inWorkers < CALLS_MAX

/**
 * @param inPool - replaces the job if no worker runs it. It takes one thread of the pool at a time.
 * @returns how many ranges a worker has read
 */
export function inBackground(job: Job, inPool: Call['inPool']): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    waiting.push({ job, checks: 0, inPool, resolve, reject })
    beginCalls()
    if (check !== undefined && ++waits % WAITS_PER_WORKER === 0) startWorker()
  })
}

function hasFreeThread(): boolean {
  inPoolMax ??= poolThreadsForDisks()
  // Without workers, a limit would only let fewer hanging calls stop all others.
  return inPool < inPoolMax || !hasWorkers
}

function beginCalls(): void {
  for (let call = waiting.find(mayBegin); call !== undefined; call = waiting.find(mayBegin)) {
    const hasRanges = isRead(call.job) && call.job.length > 1
    const thread = hasRanges || !hasFreeThread() ? idle.pop() : undefined
    if (thread === undefined && !hasFreeThread()) {
      watch()
      return
    }
    waiting.splice(waiting.indexOf(call), 1)
    if (thread === undefined) void runInPool(call)
    else runInWorker(thread, call)
  }
  if (check !== undefined) systemClock.clearTimeout(check)
  check = undefined
}

function watch(): void {
  check ??= systemClock.setTimeout(() => {
    check = undefined
    for (const call of waiting.filter(mayBegin)) {
      const isUrgent = isRead(call.job) || inWorkers === 0
      if (++call.checks >= (isUrgent ? CHECKS.urgent : CHECKS.patient)) startWorker()
    }
    watch()
    beginCalls()
  }, CHECK_MS)
}

async function runInPool(call: Call): Promise<void> {
  inPool++
  try {
    await call.inPool()
    call.resolve()
  } catch (why) {
    call.reject(why)
  }
  inPool--
  beginCalls()
}

function runInWorker(thread: Thread, call: Call): void {
  if (thread.timer !== undefined) backgroundClock.clearTimeout(thread.timer)
  inWorkers++
  thread.call = call
  thread.worker.ref()
  thread.worker.postMessage(call.job)
}

function finish(thread: Thread, { rangesRead, error }: Outcome): void {
  const { call } = thread
  thread.call = undefined
  if (call === undefined) return
  inWorkers--
  if (error === undefined || isRead(call.job)) call.resolve(rangesRead)
  else call.reject(Object.assign(new Error(error.message), error))
}

function end(thread: Thread): void {
  if (idle.includes(thread)) idle.splice(idle.indexOf(thread), 1)
  void thread.worker.terminate()
}

/** The cause of a failure may pass, such as a lack of file descriptors. */
function pauseStarts(): void {
  hasWorkers = false
  backgroundClock.setTimeout(() => {
    isStarting = false
    hasWorkers = true
  }, IDLE_MS)
}

/** Does nothing if a worker is idle or is starting. */
export function startWorker(): void {
  if (!hasWorkers || isStarting || idle.length > 0) return
  const worker = newWorker()
  if (worker === undefined) {
    pauseStarts()
    return
  }
  const thread: Thread = { worker }
  isStarting = true
  worker.on('message', (outcome: Outcome) => {
    if (thread.call === undefined) isStarting = false
    finish(thread, outcome)
    worker.unref()
    idle.push(thread)
    thread.timer = backgroundClock.setTimeout(() => end(thread), IDLE_MS)
    beginCalls()
  })
  worker.on('error', (error: Error) => {
    pauseStarts()
    end(thread)
    // Its sync fails, because a second one could hide an error that the first has got (S6).
    finish(thread, { error })
    beginCalls()
  })
  worker.unref()
}

/** @returns undefined if this process may not have workers */
function newWorker(): Worker | undefined {
  try {
    const threads: { Worker: typeof Worker } = createRequire(import.meta.url)('node:worker_threads')
    // It must not load what the options of the process preload.
    const options = { eval: true, execArgv: [], env: {}, stdout: true, stderr: true }
    return new threads.Worker(WORKER_SOURCE, options)
  } catch {
    return undefined
  }
}
