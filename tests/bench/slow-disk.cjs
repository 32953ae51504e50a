/**
 * Preloaded into a node: once the file `SLOW_DISK_SWITCH` exists, the segments of topics named `cold…`
 * lie on a disk that reads 10 MB/s. Pages that were read stay cached. Linux only.
 */
const fs = require('node:fs')
const { Worker } = require('node:worker_threads')

const PAGE_BYTES = 4096
const BYTES_PER_MS = 10_000
const { read, readSync } = fs
/** For each page of a file, the time from which it is cached. */
const files = new Map()
let busyUntil = 0
let blocksRead = 0

function waitMs(fd, position, length) {
  if (!fs.existsSync(process.env.SLOW_DISK_SWITCH)) return 0
  const path = fs.readlinkSync(`/proc/self/fd/${fd}`)
  if (!/\/cold\d+-\d+\/\d+\.log$/.test(path)) return 0
  if (!files.has(path)) files.set(path, [])
  const pages = files.get(path)
  const now = performance.now()
  let doneAt = now
  for (
    let page = Math.floor(position / PAGE_BYTES);
    page * PAGE_BYTES < position + length;
    page++
  ) {
    if (pages[page] === undefined) {
      busyUntil = Math.max(now, busyUntil) + PAGE_BYTES / BYTES_PER_MS
      pages[page] = busyUntil
      blocksRead += PAGE_BYTES / 512
    }
    doneAt = Math.max(doneAt, pages[page])
  }
  return doneAt - now
}

const { resourceUsage } = process
process.resourceUsage = () => ({ ...resourceUsage(), fsRead: blocksRead })

fs.readSync = (...args) => {
  const ms = waitMs(args[0], args[4], args[3])
  if (ms > 0) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
  return readSync(...args)
}
fs.read = (...args) => {
  const done = args.pop()
  const ms = waitMs(args[0], args[4], args[3])
  read(...args, (...result) => setTimeout(done, ms, ...result))
}
// A worker reads lists of ranges, and begins none after 20 ms. It does not load this file.
const { postMessage } = Worker.prototype
Worker.prototype.postMessage = function (ranges, ...more) {
  if (!Array.isArray(ranges)) return postMessage.call(this, ranges, ...more)
  let [made, ms] = [0, 0]
  while (made < ranges.length && ms < 20) {
    const { fd, position, length } = ranges[made++]
    ms = Math.max(ms, waitMs(fd, position, length))
  }
  setTimeout(() => postMessage.call(this, ranges.slice(0, made)), ms)
}
require('node:module').syncBuiltinESMExports()
