/** Runs one process, measures it, and ends everything that it started. */
import { spawn, spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { isWindows } from '../support/platform.ts'
import { procStat } from '../support/proc-stat.ts'

export type Launch = {
  command: string[]
  cwd: string
  env: NodeJS.ProcessEnv
  /** The limit of each test, and of the time before and after the tests. */
  timeoutMs: number
  hasLowPriority: boolean
  /** Is called after each suite of the process. The last call follows its end. */
  ended(exit: Exit): void
  /** The runner's own tests bring their clock. @returns a function that stops it */
  everySecond?(tick: () => void): () => void
}

export type Exit = {
  output: string
  code: number | null
  timedOut: boolean
  /** Where a suite hung, such as `in the test "a"`. */
  where?: string | undefined
  seconds: number
  /** User and system time of the process, and of all descendants whose end was awaited. 0 on Windows. */
  cpuSeconds: number
}

/** `in-turn.ts` prints this between two suites, with the exit code and the CPU time so far. */
const NEXT = /\nNEXT SUITE (\d+) (\S+)\n/

const hasProc = existsSync('/proc/self/stat')

const NICE = '15'
/** Node does not report the CPU time of a child, but the shell's `times` does. */
const MEASURED = '"$@" 2>&1 3>&-; code=$?; times >&3; exit $code'

const running = new Map<number, Launch>()
const notes = mkdtempSync(join(tmpdir(), 'samsa-running-'))
let launches = 0
process.on('exit', () => {
  for (const pid of running.keys()) killTree(pid)
  rmSync(notes, { recursive: true, force: true })
})

function eachSecond(tick: () => void): () => void {
  const timer = setInterval(tick, 1_000)
  return () => clearInterval(timer)
}

/**
 * Calls `onHang` if the note of `named-tests.ts` stays the same for too long. The suite cannot time itself,
 * because a test may never yield.
 */
function watchNote(
  job: Launch,
  pid: number,
  file: string,
  onHang: (where: string | undefined) => void,
) {
  let [last, sameMs] = ['', 0]
  const usableMs = usableTimeOf(pid)
  return (job.everySecond ?? eachSecond)(() => {
    const note = existsSync(file) ? readFileSync(file, 'utf8') : ''
    if (note !== last) [last, sameMs] = [note, 0]
    // With a low priority, it may get almost no CPU time until the other suites have ended.
    const mayStarve =
      job.hasLowPriority && [...running.values()].some((each) => !each.hasLowPriority)
    sameMs += mayStarve ? usableMs() : 1_000
    if (sameMs >= job.timeoutMs) onHang(note.replace(/^\d+ /, '') || undefined)
  })
}

/**
 * @returns a function that tells how much of the last second counts. If a thread wants a core, that is only the CPU
 *   time that the processes got. If all of them sleep, it is the whole second. Only Linux tells this.
 */
function usableTimeOf(root: number): () => number {
  let before: number | undefined
  return () => {
    if (!hasProc) return 0
    const pids = treeOf(root).map(({ pid }) => pid)
    const stats = pids.flatMap((pid) => procStat(pid) ?? [])
    const cpuMs = stats.reduce((sum, each) => sum + each.cpuMs + each.endedChildrenCpuMs, 0)
    const gotMs = Math.max(0, cpuMs - (before ?? cpuMs))
    before = cpuMs
    return pids.some(wantsCore) ? Math.min(gotMs, 1_000) : 1_000
  }
}

function wantsCore(pid: number): boolean {
  try {
    return readdirSync(`/proc/${pid}/task`).some((id) => procStat(`${pid}/task/${id}`)?.isRunnable)
  } catch {
    // The process has ended.
    return false
  }
}

function launch({ command, cwd, env, hasLowPriority }: Launch) {
  if (isWindows) {
    return spawn(command[0]!, command.slice(1), { cwd, env, stdio: ['ignore', 'pipe', 'pipe'] })
  }
  const nice = hasLowPriority ? ['nice', '-n', NICE] : []
  return spawn('/bin/sh', ['-c', MEASURED, 'sh', ...nice, ...command], {
    cwd,
    env,
    detached: true, // a process group of its own, so that its children end with it
    stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
  })
}

export function runChild(job: Launch): Promise<void> {
  let startedAt = performance.now()
  const note = join(notes, String(++launches))
  const child = launch({ ...job, env: { ...job.env, SAMSA_TEST_NOTE: note } })
  const { pid } = child
  if (pid === undefined) return new Promise((_, reject) => child.on('error', reject))
  running.set(pid, job)
  if (job.hasLowPriority) lowerSession(pid)
  let unread = ''
  let times = ''
  let timedOut = false
  let cpuBefore = 0
  let where: string | undefined
  const stopWatching = watchNote(job, pid, note, (place) => {
    timedOut = true
    where = place
    killTree(pid)
  })
  function endJob(output: string, code: number | null, cpu: number): void {
    const seconds = (performance.now() - startedAt) / 1_000
    job.ended({ output, code, timedOut, where, seconds, cpuSeconds: Math.max(0, cpu - cpuBefore) })
    startedAt = performance.now()
    cpuBefore = cpu
  }
  function read(text: string): void {
    unread += text
    for (let line = NEXT.exec(unread); line; line = NEXT.exec(unread)) {
      endJob(unread.slice(0, line.index), Number(line[1]), Number(line[2]))
      unread = unread.slice(line.index + line[0].length)
    }
  }
  for (const stream of [child.stdout, child.stderr]) stream?.setEncoding('utf8').on('data', read)
  child.stdio[3]?.on('data', (chunk) => {
    times += chunk
  })
  return new Promise((resolve) => {
    child.on('close', (code) => {
      stopWatching()
      if (!isWindows) killGroup(pid)
      running.delete(pid)
      endJob(unread, code, sumOfTimes(times))
      resolve()
    })
  })
}

/** @param times durations such as `1m2.50s` */
const sumOfTimes = (times: string): number =>
  [...times.replaceAll(',', '.').matchAll(/(\d+)m([\d.]+)s/g)].reduce(
    (sum, [, minutes, seconds]) => sum + 60 * Number(minutes) + Number(seconds),
    0,
  )

/** Linux shares the CPU between sessions first, and each job has a session of its own. */
function lowerSession(pid: number): void {
  try {
    writeFileSync(`/proc/${pid}/autogroup`, NICE)
  } catch {
    // The system has no such groups, or the process has ended.
  }
}

/** Windows has no groups. There, the children of a Node process end with it. */
function killGroup(group: number): void {
  try {
    process.kill(isWindows ? group : -group, 'SIGKILL')
  } catch {
    // Everything in the group has ended already.
  }
}

/** Also ends descendants that have a group of their own, such as the NATS server of a Procfile. */
function killTree(root: number): void {
  for (const group of new Set([root, ...treeOf(root).map(({ group }) => group)])) killGroup(group)
}

/** A process and its descendants. */
function treeOf(root: number): Listed[] {
  const all = processes()
  const tree = new Set(all.filter(({ pid }) => pid === root))
  for (const member of tree) for (const each of all) if (each.parent === member.pid) tree.add(each)
  return [...tree]
}

type Listed = { pid: number; parent: number; group: number }

function processes(): Listed[] {
  if (isWindows) return []
  // A bare Linux has no `ps`, and macOS has no /proc.
  return hasProc ? listedInProc() : listedByPs()
}

function listedByPs(): Listed[] {
  const { stdout } = spawnSync('ps', ['-A', '-o', 'pid,ppid,pgid'], { encoding: 'utf8' })
  return [...(stdout ?? '').matchAll(/^ *(\d+) +(\d+) +(\d+)/gm)].map(([, pid, parent, group]) => ({
    pid: Number(pid),
    parent: Number(parent),
    group: Number(group),
  }))
}

function listedInProc(): Listed[] {
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name))
  return pids.flatMap((pid) => {
    const stat = procStat(pid)
    return stat ? [{ pid: Number(pid), ...stat }] : []
  })
}
