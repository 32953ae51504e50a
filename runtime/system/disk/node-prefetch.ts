/**
 * Reads ranges of real files in the background, and discards the bytes.
 *
 * Node's thread pool takes one range in a call. Hundreds of calls one after the other would each cost a
 * turn of the event loop, and all at once they would keep the syncs waiting on a slow disk. So a worker
 * thread goes through long lists. It runs only while such lists come, and the pool serves until it is ready.
 */
import { read } from 'node:fs'
import { createRequire } from 'node:module'
import { performance } from 'node:perf_hooks'
import type { Worker } from 'node:worker_threads'
import type { Timer } from '../../../transport/timers.ts'
import { backgroundClock } from '../clock.ts'
import { type FileRange, PREFETCH_CALL_MS } from './disk.ts'

/** A worker takes about 10 MB, which a few ranges are worth only if the event loop is busy. */
const WORKER_FROM_RANGES = 8
const BUSY_TURN_MS = 10
const IDLE_MS = 10_000

/** It is text because the package is a bundle, in which a worker would find no file of its own. */
const WORKER_SOURCE = `
const { readSync } = require('node:fs')
const { parentPort } = require('node:worker_threads')
let discarded = Buffer.alloc(0)
parentPort.on('message', (ranges) => {
  const endMs = performance.now() + ${PREFETCH_CALL_MS}
  let made = 0
  do {
    const { fd, position, length } = ranges[made++]
    if (discarded.length < length) discarded = Buffer.allocUnsafeSlow(length)
    try {
      readSync(fd, discarded, 0, length, position)
    } catch {
      // The file was closed meanwhile, or the node's own read will report the error.
    }
  } while (made < ranges.length && performance.now() < endMs)
  parentPort.postMessage(made)
})
parentPort.postMessage(0)`

type Thread = { worker: Worker; onMade?: ((ranges: number) => void) | undefined; timer?: Timer }

const idle: Thread[] = []
let isStarting = false
/** In Deno, a thread cannot use the file descriptors of another. */
let hasWorkers = process.versions['deno'] === undefined
/** All reads in the pool share this memory, since nobody looks at their bytes. */
let discarded = Buffer.alloc(0)

export function prefetch(ranges: readonly FileRange[]): Promise<number> {
  const thread = ranges.length > 1 ? idle.pop() : undefined
  if (thread !== undefined) return inWorker(thread, ranges)
  if (ranges.length >= WORKER_FROM_RANGES) startWorker()
  const [first] = ranges
  if (first === undefined) return Promise.resolve(0)
  const { fd, position, length } = first
  if (discarded.length < length) discarded = Buffer.allocUnsafeSlow(length)
  const wasBusy = ranges.length > 1 ? watchLoop() : undefined
  return new Promise((resolve) =>
    read(fd, discarded, 0, length, position, () => {
      if (wasBusy?.()) startWorker()
      resolve(1)
    }),
  )
}

/** @returns a function that tells whether the event loop has worked without a pause since, and for long */
function watchLoop(): () => boolean {
  const [beganMs, idleMs] = [backgroundClock.monotonic(), performance.nodeTiming?.idleTime]
  return () =>
    backgroundClock.monotonic() - beganMs > BUSY_TURN_MS &&
    performance.nodeTiming?.idleTime - idleMs < 1
}

function inWorker(thread: Thread, ranges: readonly FileRange[]): Promise<number> {
  if (thread.timer !== undefined) backgroundClock.clearTimeout(thread.timer)
  thread.worker.ref()
  thread.worker.postMessage(ranges)
  return new Promise((resolve) => {
    thread.onMade = resolve
  })
}

function rest(thread: Thread): void {
  thread.worker.unref()
  idle.push(thread)
  thread.timer = backgroundClock.setTimeout(() => end(thread), IDLE_MS)
}

function end(thread: Thread): void {
  if (idle.includes(thread)) idle.splice(idle.indexOf(thread), 1)
  void thread.worker.terminate()
}

function startWorker(): void {
  if (!hasWorkers || isStarting || idle.length > 0) return
  const worker = newWorker()
  hasWorkers = worker !== undefined
  if (worker === undefined) return
  const thread: Thread = { worker }
  isStarting = true
  worker.on('message', (made: number) => {
    if (thread.onMade === undefined) isStarting = false
    rest(thread)
    thread.onMade?.(made)
  })
  worker.on('error', () => {
    hasWorkers = false
    end(thread)
    thread.onMade?.(1)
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
