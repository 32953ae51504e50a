/**
 * The lock file of a directory. It names the process that holds the lock. That process also holds the
 * operating system's lock on the file.
 *
 * On Linux, the name in the file decides among processes that see each other. It consists of the pid, the
 * start time of the process and the boot id, so that a reused pid, or a file that a crash left behind, locks
 * nothing. For Kafka, and for processes of other containers, only the system's lock counts. The file appears
 * together with its content, through a link. A process that takes over a stale file first moves it aside and
 * then checks it again, so that only one of two processes succeeds. A copy of the directory names the same
 * process, but that process has no file of the copy open.
 *
 * Without `/proc`, the name is only a pid. There, a process takes the system's lock first, and then writes
 * its name. If the system has no lock, or the file is from an older Samsa, the name decides, too.
 */
import {
  closeSync,
  existsSync,
  fstatSync,
  ftruncateSync,
  linkSync,
  openSync,
  readFileSync,
  renameSync,
  unlinkSync,
  writeFileSync,
  writeSync,
} from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { block, systemClock } from '../clock.ts'
import { isRunning, openFilesOf, type ProcessName, startTimeOf, thisProcess } from '../processes.ts'
import type { DiskLock } from './disk.ts'
import {
  isLockConflict,
  type KernelLock,
  kernelLockHolder,
  openLocked,
  takeKernelLock,
  takeKernelLockSoon,
} from './kernel-lock.ts'

type Holder = ProcessName & {
  /** The writer held the system's lock. If that lock is free, the writer has exited. */
  hasKernelLock?: boolean | undefined
  writtenAtMs?: number | undefined
}

/** This long after its file appeared, the holder also has the system's lock. */
const SETTLED_MS = 1_000
/** A killed process may need this long to close its files. */
const EXIT_MS = 2_000
const RETRY_MS = 50
/** The time of a file may come from the clock of a file server. */
const CLOCK_SKEW_MS = 60_000
const UNNAMED = 'another process'

let attempts = 0

export function lockFile(path: string): DiskLock | string {
  const self: Holder = { ...thisProcess(), writtenAtMs: systemClock.now() }
  let isKernelFirst = self.started === ''
  for (let tries = 0; tries < 4; tries++) {
    if (isKernelFirst) {
      const taken = lockByKernel(path, JSON.stringify({ ...self, hasKernelLock: true }))
      if ('outcome' in taken) return taken.outcome
      isKernelFirst = taken.hasLocks
    }
    const outcome = (isKernelFirst ? undefined : create(path, self)) ?? removeStale(path)
    if (outcome !== undefined) return outcome
  }
  return 'another process, which took it at the same moment'
}

/** Without an outcome, the name in the file must decide. */
function lockByKernel(
  path: string,
  content: string,
): { outcome: DiskLock | string } | { hasLocks: boolean } {
  const fd = openAfterExit(path)
  if (typeof fd === 'string') return fd === 'unknown' ? { hasLocks: false } : { outcome: fd }
  const isWindows = process.platform === 'win32'
  let isMine = false
  try {
    if (mayLiveWithoutLock(parse(readFileSync(fd, 'utf8')))) return { hasLocks: true }
    ftruncateSync(fd)
    writeSync(fd, content, 0)
    // The last holder may have removed the file meanwhile, except on Windows.
    isMine = isWindows || read(path) === content
  } finally {
    if (!isMine) closeSync(fd)
  }
  if (!isMine) return { hasLocks: true }
  const free = () => (isWindows ? releaseOnWindows(path, fd) : release(path, fd, content))
  return { outcome: { release: free } }
}

/**
 * Waits for an exiting process or a virus scanner.
 * @returns the locked file, a description of its holder, or `unknown` if the system has no locks
 */
function openAfterExit(path: string): number | string {
  for (let waitedMs = 0; waitedMs < EXIT_MS; waitedMs += RETRY_MS) {
    const fd = openLocked(path)
    if (fd !== 'held by another') return fd
    const named = parse(read(path) ?? '')
    if (named !== undefined && isRunning(named)) return `process ${named.pid}`
    block(RETRY_MS)
  }
  return UNNAMED
}

/** A holder that names its host keeps the file open, which blocks others on Windows. */
const mayLiveWithoutLock = (named: Holder | undefined): boolean =>
  named !== undefined &&
  named.hasKernelLock !== true &&
  (process.platform !== 'win32' || named.host === undefined)

/** @returns undefined if there is a lock file already */
function create(path: string, self: Holder): DiskLock | undefined {
  const content = JSON.stringify(self)
  const fd = createWith(path, content)
  if (fd === undefined) return undefined
  takeKernelLockSoon(fd)
  return { release: () => release(path, fd, content) }
}

function createWith(path: string, content: string): number | undefined {
  const draft = `${path}.${process.pid}.${attempts++}`
  writeFileSync(draft, content)
  const fd = openSync(draft, 'r+')
  try {
    linkSync(draft, path)
    return fd
  } catch (error) {
    closeSync(fd)
    return codeOf(error) === 'EEXIST' ? undefined : createWithoutLink(path, content)
  } finally {
    unlinkSync(draft)
  }
}

/**
 * exFAT and some shared directories have no hard links. The file is empty for a moment, in which another
 * process may take it for stale and move it aside.
 */
function createWithoutLink(path: string, content: string): number | undefined {
  let fd: number | undefined
  try {
    fd = openSync(path, 'wx+')
    // A process that looks at the empty file has the system's lock until it has moved the file.
    const isAlone = takeKernelLock(fd) !== 'held by another'
    if (isAlone) writeSync(fd, content)
    if (isAlone && read(path) === content) return fd
  } catch (error) {
    if (fd !== undefined) closeSync(fd)
    if (codeOf(error) === 'EEXIST') return undefined
    throw error
  }
  closeSync(fd)
  return undefined
}

/** @returns the holder, if the file is not stale */
function removeStale(path: string): string | undefined {
  let found: number | undefined
  try {
    found = openExisting(path)
    if (found === undefined) return undefined
    const left = readFileSync(found, 'utf8')
    const holder = holderOf(path, found, left)
    // A faster process may have replaced the file. While that is aside, a third could take the directory.
    if (holder === undefined && read(path) === left) moveAside(path, left)
    return holder
  } catch (error) {
    if (isLockConflict(error)) return UNNAMED
    throw error
  } finally {
    if (found !== undefined) closeSync(found)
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
function holderOf(path: string, fd: number, content: string): string | undefined {
  const named = parse(content)
  const file = fstatSync(fd)
  const isNamedRunning = named !== undefined && isRunning(named) && !isReused(named, file.mtimeMs)
  if (isNamedRunning && !isCopy(path, fd, named)) return `process ${named.pid}`
  if (isNamedRunning === undefined && systemClock.now() - file.mtimeMs < SETTLED_MS)
    block(SETTLED_MS)
  // Also try this if the named process has exited: Kafka does not change the content of the file.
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
 * Whether the running process that the file names uses neither this file nor this directory. A holder
 * that names no host does not keep the file open, so its open files prove nothing.
 */
function isCopy(path: string, fd: number, { pid, host }: Holder): boolean {
  const open = host === undefined ? undefined : openFilesOf(pid)
  if (open === undefined) return false
  const held = open.filter((file) => pid !== process.pid || file.fd !== fd)
  const { dev, ino } = fstatSync(fd, { bigint: true })
  if (held.some((file) => file.dev === dev && file.ino === ino)) return false
  // Another mount may show the directory with other numbers, or a copy may have replaced it.
  const mark = `${path}.${process.pid}.${attempts++}`
  writeFileSync(mark, '')
  try {
    return !held.some((file) => existsSync(join(dirname(file.path), basename(mark))))
  } finally {
    unlinkSync(mark)
  }
}

/** A process that started after the file was written has only got the pid of its writer. */
function isReused({ pid, started, writtenAtMs }: Holder, modifiedMs: number): boolean {
  if (started !== '') return false
  const latestMs = (writtenAtMs ?? modifiedMs + CLOCK_SKEW_MS) + SETTLED_MS
  return (startTimeOf(pid) ?? latestMs) > latestMs
}

/**
 * A killed process counts as ended when its first thread has. Its files stay open, and locked, until
 * its last thread and the helper that took the lock have ended too.
 */
function takeAfterExit(fd: number): KernelLock {
  for (let waitedMs = 0; waitedMs < EXIT_MS; waitedMs += RETRY_MS) {
    block(RETRY_MS)
    const lock = takeKernelLock(fd)
    if (lock !== 'held by another') return lock
  }
  return 'held by another'
}

/** Kafka's lock file is empty, so it names no process. */
function parse(content: string): Holder | undefined {
  try {
    const holder = JSON.parse(content) as Holder
    return typeof holder.started === 'string' ? holder : undefined
  } catch {
    return undefined
  }
}

/** Undefined if the file is missing, or if Windows rejects it because it is locked. */
function read(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8')
  } catch (error) {
    if (codeOf(error) === 'ENOENT' || isLockConflict(error)) return undefined
    throw error
  }
}

function moveAside(path: string, stale: string) {
  const aside = `${path}.${process.pid}.${attempts++}`
  try {
    renameSync(path, aside)
    // Another process was faster, and this file is its valid lock.
    if (readFileSync(aside, 'utf8') !== stale) putBack(aside, path)
    unlinkSync(aside)
  } catch (error) {
    if (codeOf(error) !== 'ENOENT') throw error
  }
}

function putBack(aside: string, path: string) {
  try {
    linkSync(aside, path)
  } catch {
    if (!existsSync(path)) renameSync(aside, path)
  }
}

function release(path: string, fd: number, content: string) {
  try {
    if (read(path) === content) unlinkSync(path)
  } catch (error) {
    if (codeOf(error) !== 'ENOENT') throw error
  } finally {
    closeSync(fd)
  }
}

/** Windows removes no locked file: neither ours, nor that of a process that comes next. */
function releaseOnWindows(path: string, fd: number) {
  closeSync(fd)
  try {
    unlinkSync(path)
  } catch {
    // A leftover file locks nothing.
  }
}

const codeOf = (error: unknown) => (error as NodeJS.ErrnoException).code
