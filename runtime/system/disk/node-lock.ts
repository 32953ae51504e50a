/**
 * The lock file of a folder. It names the process that holds the lock. That process also holds the
 * operating system's lock on the file.
 *
 * Among processes that see each other, the name in the file decides. It consists of the pid, the
 * start time of the process and the boot id, so that a reused pid, or a file that a crash left
 * behind, locks nothing. For Kafka, and for processes of other containers, only the system's lock
 * counts.
 *
 * The file appears together with its content, through a link. A process that takes over a stale
 * file first moves it aside and then checks it again, so that only one of two processes succeeds.
 */
import {
  closeSync,
  fstatSync,
  linkSync,
  openSync,
  readFileSync,
  renameSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs'
import { isRunning, type ProcessName, thisProcess } from '../processes.ts'
import type { DiskLock } from './disk.ts'
import {
  type KernelLock,
  kernelLockHolder,
  takeKernelLock,
  takeKernelLockSoon,
} from './kernel-lock.ts'

/** This long after its file appeared, the holder also has the system's lock. */
const SETTLED_MS = 1_000
/** A killed process may need this long to close its files. */
const EXIT_MS = 2_000
const RETRY_MS = 50

let attempts = 0

export function lockFile(path: string): DiskLock | string {
  const content = JSON.stringify(thisProcess())
  for (let tries = 0; tries < 3; tries++) {
    const fd = createWith(path, content)
    if (fd !== undefined) {
      takeKernelLockSoon(fd)
      return { release: () => release(path, fd, content) }
    }
    const found = openExisting(path)
    if (found === undefined) continue
    try {
      const left = readFileSync(found, 'utf8')
      const holder = holderOf(found, left)
      if (holder !== undefined) return holder
      moveAside(path, left)
    } finally {
      closeSync(found)
    }
  }
  return 'another process, which took it at the same moment'
}

/** @returns the open file; undefined if there is a lock file already */
function createWith(path: string, content: string): number | undefined {
  const draft = `${path}.${process.pid}.${attempts++}`
  writeFileSync(draft, content)
  const fd = openSync(draft, 'r+')
  try {
    linkSync(draft, path)
    return fd
  } catch (error) {
    closeSync(fd)
    if (codeOf(error) === 'EEXIST') return undefined
    throw error
  } finally {
    unlinkSync(draft)
  }
}

/** Opens the file for writing if that is allowed, because Kafka's kind of lock needs it. */
function openExisting(path: string): number | undefined {
  for (const mode of ['r+', 'r']) {
    try {
      return openSync(path, mode)
    } catch (error) {
      if (codeOf(error) === 'ENOENT') return undefined
      if (mode === 'r') throw error
    }
  }
  return undefined
}

/** Describes the holder of the lock; undefined if nobody holds it. */
function holderOf(fd: number, content: string): string | undefined {
  const named = parse(content)
  const isNamedRunning = named !== undefined && isRunning(named)
  if (isNamedRunning) return `process ${named.pid}`
  const file = fstatSync(fd)
  if (isNamedRunning === undefined && Date.now() - file.mtimeMs < SETTLED_MS) sleep(SETTLED_MS)
  // Also try this if the named process has ended: Kafka does not change the content of the file.
  let lock = takeKernelLock(fd)
  if (lock === 'taken') return undefined
  const kafka = kernelLockHolder(file)
  if (kafka !== undefined) return `process ${kafka}`
  if (lock === 'held by another' && isNamedRunning === false) lock = takeAfterExit(fd)
  if (lock !== 'held by another') return undefined
  return isNamedRunning === undefined && named?.host !== undefined
    ? `process ${named.pid} of host ${named.host}`
    : 'a process of another container or machine'
}

/**
 * A killed process counts as ended when its first thread has. Its files stay open, and locked, until
 * its last thread and the helper that took the lock have ended too.
 */
function takeAfterExit(fd: number): KernelLock {
  for (let waitedMs = 0; waitedMs < EXIT_MS; waitedMs += RETRY_MS) {
    sleep(RETRY_MS)
    const lock = takeKernelLock(fd)
    if (lock !== 'held by another') return lock
  }
  return 'held by another'
}

/** Kafka's lock file is empty, so it names no process. */
function parse(content: string): ProcessName | undefined {
  try {
    const { pid, started, pidNamespace, host } = JSON.parse(content) as ProcessName
    return { pid, started, pidNamespace, host }
  } catch {
    return undefined
  }
}

function moveAside(path: string, stale: string) {
  const aside = `${path}.${process.pid}.${attempts++}`
  try {
    renameSync(path, aside)
    // Another process was faster, and this file is its valid lock. Put it back.
    if (readFileSync(aside, 'utf8') !== stale) linkSync(aside, path)
    unlinkSync(aside)
  } catch (error) {
    if (codeOf(error) !== 'ENOENT' && codeOf(error) !== 'EEXIST') throw error
  }
}

function release(path: string, fd: number, content: string) {
  try {
    if (readFileSync(path, 'utf8') === content) unlinkSync(path)
  } catch (error) {
    if (codeOf(error) !== 'ENOENT') throw error
  } finally {
    closeSync(fd)
  }
}

const codeOf = (error: unknown) => (error as NodeJS.ErrnoException).code

const sleep = (ms: number) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
