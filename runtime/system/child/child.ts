/** Starts the command of `samsa run`, passes signals to it, and reports how it exited. */
import { type ChildProcess, spawn } from 'node:child_process'
import { existsSync } from 'node:fs'

export type Ended = { code: number; signal: NodeJS.Signals | null }

export type Child = {
  ended: Promise<Ended>
  /** Samsa has got this signal. */
  pass(signal: NodeJS.Signals): void
}

function whatIsMissing(name: string): string {
  if (name.includes('/') && existsSync(name))
    return 'the program in its first line (#!) was not found; if the file was saved on Windows, change its line ends to LF'
  const isForShell = /\s|=/.test(name)
  return `command not found${isForShell ? "; there is no shell, so write sh -c '...'" : ''}`
}

/** Prints why the command did not start. The exit codes are those of a shell. */
export function notStarted(name: string, why: { code?: string | undefined; message?: string }) {
  const isMissing = why.code === 'ENOENT'
  const other =
    why.code === 'EACCES' ? 'it is no program that you may run; try chmod +x' : why.message
  console.error(`samsa: ${name}: ${isMissing ? whatIsMissing(name) : other}`)
  return { code: isMissing ? 127 : 126, signal: null } satisfies Ended
}

export function whenEnded(child: ChildProcess, name: string): Promise<Ended> {
  return new Promise((resolve) => {
    child.once('error', (why) => resolve(notStarted(name, why)))
    child.once('close', (code, signal) => resolve({ code: code ?? 1, signal }))
  })
}

export const isFromKeyboard = (signal: NodeJS.Signals): boolean =>
  signal === 'SIGINT' || signal === 'SIGBREAK'

/** A terminal also sends Ctrl-C to the command. A second signal would abort it. */
export const isForCommandToo = (signal: NodeJS.Signals): boolean =>
  isFromKeyboard(signal) && process.stdin.isTTY === true

export function startChild(name: string, args: string[], env: NodeJS.ProcessEnv): Child {
  let child: ChildProcess
  try {
    child = spawn(name, args, { stdio: 'inherit', env })
  } catch (why) {
    // Node reports only the usual errors as an event.
    return { ended: Promise.resolve(notStarted(name, why as NodeJS.ErrnoException)), pass() {} }
  }
  return {
    ended: whenEnded(child, name),
    pass(signal) {
      if (!isForCommandToo(signal)) child.kill(signal)
    },
  }
}
