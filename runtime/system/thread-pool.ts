/**
 * Runs jobs on worker threads, in the order of their arrival. A thread starts when a job finds none idle,
 * and ends when it has been idle for a while. Its program sends one message when it is ready, and then
 * one for each job.
 *
 * Large jobs need much memory. They run one after the other, and all on one thread, so that each reuses the
 * memory of the last. Other jobs pass them.
 */
import type { Transferable, Worker } from 'node:worker_threads'
import type { Timer, Timers } from '../../util/timers.ts'
import { backgroundClock } from './clock.ts'

const IDLE_MS = 30_000

type Pool = {
  /** @throws if this process may not have threads */
  startWorker(): Worker
  threadsMax(): number
  timers?: Timers
}

type Task<Job, Result> = {
  job: Job
  transfer: Transferable[]
  isLarge: boolean
  done(result: Result | undefined): void
}

type Thread<Job, Result> = {
  worker: Worker
  isReady: boolean
  task: Task<Job, Result> | undefined
  idleTimer: Timer | undefined
}

export function createThreadPool<Job, Result>(pool: Pool) {
  const { startWorker, threadsMax, timers = backgroundClock } = pool
  const threads = new Set<Thread<Job, Result>>()
  /** Each caller has at most as many jobs as there are threads, which bounds this list. */
  const waiting: Task<Job, Result>[] = []
  let ofLarge: Thread<Job, Result> | undefined
  let canStart = true
  let lastError: unknown

  /** Each further attempt would delay a job. But the cause may pass, such as a lack of file descriptors. */
  function pauseStarts(): void {
    canStart = false
    timers.setTimeout(() => {
      canStart = true
    }, IDLE_MS)
  }

  function dispatch(): void {
    for (const task of [...waiting]) {
      const own = task.isLarge ? ofLarge : undefined
      if (own?.task !== undefined) continue
      const thread = own ?? [...threads].find((each) => each.task === undefined) ?? start()
      if (thread === undefined && threads.size > 0) continue
      waiting.splice(waiting.indexOf(task), 1)
      if (thread === undefined) task.done(undefined)
      else assign(thread, task)
    }
  }

  function assign(thread: Thread<Job, Result>, task: Task<Job, Result>): void {
    if (thread.idleTimer !== undefined) timers.clearTimeout(thread.idleTimer)
    thread.task = task
    if (task.isLarge) ofLarge = thread
    thread.worker.ref()
    thread.worker.postMessage(task.job, task.transfer)
  }

  function finish(thread: Thread<Job, Result>, result: Result): void {
    thread.task?.done(result)
    thread.task = undefined
    thread.worker.unref()
    thread.idleTimer = timers.setTimeout(() => end(thread), IDLE_MS)
    dispatch()
  }

  function end(thread: Thread<Job, Result>): void {
    if (!threads.delete(thread)) return
    if (!thread.isReady) pauseStarts()
    if (thread === ofLarge) ofLarge = undefined
    void thread.worker.terminate()
    thread.task?.done(undefined)
    dispatch()
  }

  function start(): Thread<Job, Result> | undefined {
    if (!canStart || threads.size >= threadsMax()) return undefined
    let worker: Worker
    try {
      worker = startWorker()
    } catch (error) {
      lastError = error
      pauseStarts()
      return undefined
    }
    const thread: Thread<Job, Result> = {
      worker,
      isReady: false,
      task: undefined,
      idleTimer: undefined,
    }
    worker.on('message', (result: Result) => {
      if (thread.isReady) finish(thread, result)
      thread.isReady = true
    })
    worker.on('error', (error) => {
      lastError = error
    })
    for (const event of ['error', 'messageerror', 'exit']) worker.on(event, () => end(thread))
    threads.add(thread)
    return thread
  }

  /**
   * @param transfer - memory of the job that moves to the thread
   * @returns undefined if no thread can start, or if the thread has died
   */
  const run = (
    job: Job,
    transfer: Transferable[] = [],
    isLarge = false,
  ): Promise<Result | undefined> =>
    new Promise((done) => {
      waiting.push({ job, transfer, isLarge, done })
      dispatch()
    })

  return { run, lastError: (): unknown => lastError }
}
