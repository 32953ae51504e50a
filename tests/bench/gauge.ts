/** Measures time, CPU and memory, and keeps one run from disturbing the next. It needs Linux's /proc. */
import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { freemem } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { procStat } from '../support/proc-stat.ts'

/**
 * The user and system time of all these processes so far, in seconds. Processes that have ended do
 * not count.
 */
export const cpuSeconds = (pids: readonly number[]): number =>
  sum(pids, (pid) => procStat(pid)?.cpuMs ?? 0) / 1_000

/** How many cores these processes use, on average over the next seconds. */
export async function coresBusy(pids: readonly number[], seconds: number): Promise<number> {
  const before = cpuSeconds(pids)
  await sleep(seconds * 1_000)
  return (cpuSeconds(pids) - before) / seconds
}

/** Resident memory in MB. */
export const residentMb = (pids: readonly number[]): number => statusMb(pids, 'VmRSS')

/** The largest resident memory in MB since the start, or since `forgetPeak`. */
export const peakMb = (pids: readonly number[]): number => statusMb(pids, 'VmHWM')

export function forgetPeak(pids: readonly number[]): void {
  for (const pid of pids) writeFileSync(`/proc/${pid}/clear_refs`, '5')
}

export async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const beganAt = performance.now()
  await work()
  return (performance.now() - beganAt) / 1e3
}

/** Write dirty pages of one run back, since they would slow the next one. */
export const writeBack = () => void spawnSync('sync')

/** More than any run writes to files in memory. */
const TOUCHED_BYTES = 3 * 2 ** 30

/**
 * The host of a virtual machine may reclaim free memory and return each page on its first use,
 * which makes writing to files five times as slow. So use the memory once before a run.
 */
export function touchMemory(scale: number): void {
  const bytes = Math.floor(Math.min(TOUCHED_BYTES * scale, freemem() / 2))
  spawnSync(process.execPath, ['-e', `Buffer.alloc(${bytes}, 1)`])
}

const statusMb = (pids: readonly number[], field: string): number =>
  sum(pids, (pid) => {
    const kb = new RegExp(`^${field}:\\s+(\\d+) kB`, 'm').exec(read(`/proc/${pid}/status`))?.[1]
    return Number(kb ?? 0) / 1024
  })

const sum = (pids: readonly number[], of: (pid: number) => number): number =>
  pids.reduce((all, pid) => all + of(pid), 0)

function read(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}
