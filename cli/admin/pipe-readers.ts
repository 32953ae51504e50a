/** Finds the programs that read the output of this process through the pipes of a shell. */
import { spawnSync } from 'node:child_process'
import { fstatSync, readdirSync, readFileSync, readlinkSync } from 'node:fs'

/** A process may have ended meanwhile, or belong to another user. */
function orNothing(read: () => string): string {
  try {
    return read()
  } catch {
    return ''
  }
}

function readersInProc(): string[] {
  const opened = (pid: string, fd: number) => orNothing(() => readlinkSync(`/proc/${pid}/fd/${fd}`))
  const pids = orNothing(() => readdirSync('/proc').join(' ')).match(/\d+/g) ?? []
  const byInput = Map.groupBy(pids, (pid) => opened(pid, 0))
  const chain = new Set(['self'])
  for (const writer of chain) {
    const output = opened(writer, 1)
    if (output.startsWith('pipe:')) for (const pid of byInput.get(output) ?? []) chain.add(pid)
  }
  return (
    [...chain]
      .map((pid) => orNothing(() => readFileSync(`/proc/${pid}/cmdline`, 'utf8')))
      // A subshell shows the whole script of its parent.
      .filter((line) => !/\0-[a-z]*c\0/.test(line))
      .map((line) => line.replaceAll('\0', ' '))
  )
}

/** At a terminal, each pipe is a process group, which its first command leads. */
function membersOfJob(): string[] {
  const { stdout } = spawnSync('ps', ['-A', '-ww', '-o', 'pgid=', '-o', 'args='])
  return `${stdout}`.split('\n').filter((line) => Number.parseInt(line, 10) === process.pid)
}

/** @returns their command lines, as far as the system tells them */
export function pipeReaders(): string[] {
  if (process.platform === 'win32' || !fstatSync(1).isFIFO()) return []
  return process.platform === 'linux' ? readersInProc() : membersOfJob()
}
