/** The pool of worker threads: when threads start, and what happens if they cannot, or die. */
import { Worker } from 'node:worker_threads'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createThreadPool } from '../../../../runtime/system/thread-pool.ts'
import { fakeClock } from '../../../support/clock.ts'

const DOUBLING = `
const { parentPort } = require('node:worker_threads')
parentPort.on('message', (job) => {
  if (job === 'exit') process.exit(1)
  if (job === 'throw') throw new Error('a bug')
  parentPort.postMessage(2 * job)
})
parentPort.postMessage(undefined)`

function poolOf(program: string, threads = 2) {
  const workers: Worker[] = []
  const timers = fakeClock()
  const pool = createThreadPool<number | string, number>({
    startWorker() {
      workers.push(new Worker(program, { eval: true, execArgv: [] }))
      return workers.at(-1)!
    },
    threadsMax: () => threads,
    timers,
  })
  const close = () => Promise.all(workers.map((worker) => worker.terminate()))
  return { ...pool, timers, workers, [Symbol.asyncDispose]: async () => void (await close()) }
}

test('threads start only when jobs need them, and never more than allowed', async () => {
  await using pool = poolOf(DOUBLING)
  assert.is(pool.workers.length, 0)
  assert.equal([await pool.run(1), await pool.run(2), pool.workers.length], [2, 4, 1])
  assert.equal(await Promise.all([3, 4, 5, 6].map((job) => pool.run(job))), [6, 8, 10, 12])
  assert.is(pool.workers.length, 2)
})

test('large jobs all run on one thread, and other jobs pass them', async () => {
  const naming = DOUBLING.replace('2 * job', "require('node:worker_threads').threadId")
  await using pool = poolOf(naming, 4)
  const large = [1, 2, 3].map((job) => pool.run(job, [], true))
  assert.is(pool.workers.length, 1)
  const small = await pool.run(4)
  const threads = new Set(await Promise.all(large))
  assert.equal([threads.size, threads.has(small)], [1, false])
})

test('if the thread of large jobs dies, another one takes the next', async () => {
  await using pool = poolOf(DOUBLING)
  const results = await Promise.all(['exit', 1].map((job) => pool.run(job, [], true)))
  assert.equal(results, [undefined, 2])
})

test('a thread that dies gives its job back, and a new one takes the waiting jobs', async () => {
  await using pool = poolOf(DOUBLING, 1)
  const results = await Promise.all(['exit', 1, 'throw', 2].map((job) => pool.run(job)))
  assert.equal(results, [undefined, 2, undefined, 4])
})

test('if the program cannot start, all jobs come back, and the next thread is tried after 30 s', async () => {
  await using pool = poolOf('require("./missing.cjs")', 1)
  assert.equal(await Promise.all([pool.run(1), pool.run(2)]), [undefined, undefined])
  assert.equal([await pool.run(3), pool.workers.length], [undefined, 1])
  assert.match(String(pool.lastError()), 'missing.cjs')
  await pool.timers.advance(30_000)
  assert.equal([await pool.run(4), pool.workers.length], [undefined, 2])
})

test('a process that may not have threads gets its job back', async () => {
  const { run } = createThreadPool({
    startWorker: () => assert.unreachable('access denied') as never,
    threadsMax: () => 1,
  })
  assert.is(await run(1), undefined)
})

test.run()
