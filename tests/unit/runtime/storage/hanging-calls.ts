/**
 * Makes syncs, deletions and background reads hang, in Node's pool and in worker threads. As in the kernel,
 * each call holds its thread: it opens a pipe that has no writer. Import this file before the product.
 */
import { execFileSync } from 'node:child_process'
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import threads from 'node:worker_threads'
import { temporaryFolder } from '../../../support/folders.ts'

const pipe = `${temporaryFolder()}/pipe`
/** How many calls hang, in all threads. */
const hanging = new Int32Array(new SharedArrayBuffer(4))

/** It is text, so that workers can run it, too. */
const HANGS = `(fs, { pipe, hanging }) => (file) => {
  const path = typeof file === 'number' ? fs.readlinkSync('/proc/self/fd/' + file) : String(file)
  return path.includes('/sick') && fs.existsSync(pipe) && Atomics.add(hanging, 0, 1) >= 0
}`
const IN_WORKER = `{
  const fs = require('node:fs'), { workerData } = require('node:worker_threads')
  const hangs = (${HANGS})(fs, workerData)
  for (const name of ['fsyncSync', 'fdatasyncSync', 'rmSync', 'readSync']) {
    const call = fs[name]
    fs[name] = (file, ...more) => {
      try {
        if (hangs(file)) fs.closeSync(fs.openSync(workerData.pipe, 'r'))
      } catch {
        // The hang has just ended, or the call itself reports the error.
      }
      return call(file, ...more)
    }
  }
}`

const hangs: (file: unknown) => boolean = new Function(`return ${HANGS}`)()(fs, { pipe, hanging })
const hold = (then: () => void) =>
  fs.open(pipe, 'r', (error, fd) => {
    if (error === null) fs.closeSync(fd)
    then()
  })

function patch() {
  for (const name of ['fsync', 'fdatasync', 'unlink', 'read'] as const) {
    const call = fs[name]
    const held = (...args: unknown[]) => {
      const goOn = () => Reflect.apply(call, fs, args)
      return hangs(args[0]) ? hold(goOn) : goOn()
    }
    Object.assign(fs, { [name]: held })
  }
  const { unlink } = fs.promises
  fs.promises.unlink = async (path) => {
    if (hangs(path)) await new Promise<void>(hold)
    return unlink(path)
  }
  threads.Worker = class extends threads.Worker {
    constructor(source: string | URL, options?: threads.WorkerOptions) {
      // The loader of TypeScript has workers, too.
      if (!options?.eval) super(source, options)
      else super(`${IN_WORKER}${source}`, { ...options, workerData: { pipe, hanging } })
    }
  }
  syncBuiltinESMExports()
}

if (process.platform === 'linux') patch()

export const hangingCalls = (): number => Atomics.load(hanging, 0)

/** While `play` runs, the calls hang for each path with a name that begins with `sick`. */
export async function whileSickFilesHang(play: () => Promise<void>): Promise<void> {
  Atomics.store(hanging, 0, 0)
  execFileSync('mkfifo', [pipe])
  try {
    await play()
  } finally {
    // A writer releases all threads.
    fs.openSync(pipe, 'r+')
    fs.unlinkSync(pipe)
  }
}
