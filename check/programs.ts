/** Turns the user's commands and functions into the ports of the search. */
import { stripVTControlCharacters } from 'node:util'
import { errorMessage } from '../util/error-message.ts'
import { UserError } from '../util/user-error.ts'
import type { Programs } from './model/ports.ts'
import type { CheckOptions } from './options.ts'
import { nameOfCommand } from './system/process-table.ts'
import {
  COMMAND_WITHIN_MS,
  hasSignals,
  type ProcessOptions,
  runShell,
  startProgram,
} from './system/processes.ts'
import { readyProbe } from './system/ready.ts'

export type CommandOption = 'command' | 'programs' | 'before' | 'result' | 'drive' | 'ready'
type SurroundingsOf = (option: CommandOption) => ProcessOptions

/** The user's function cannot be cancelled, but the search need not wait for it. */
const unlessAborted = <T>(work: T, signal?: AbortSignal) =>
  new Promise<Awaited<T>>((resolve, reject) => {
    const abort = () => reject(signal?.reason)
    signal?.addEventListener('abort', abort)
    Promise.resolve(work)
      .then(resolve, reject)
      .finally(() => signal?.removeEventListener('abort', abort))
  })

function driveOf({ drive }: CheckOptions, around: ProcessOptions): Programs['drive'] {
  if (drive === undefined) return undefined
  if (typeof drive === 'function') {
    return async (onLine, signal) => {
      const work = (async () => drive((id) => onLine(String(id)), signal))()
      await unlessAborted(work, AbortSignal.timeout(COMMAND_WITHIN_MS)).catch((why) => {
        throw new UserError(`drive fails: ${around.hide(errorMessage(why))}`)
      })
    }
  }
  return (onLine, signal) => {
    let rest = ''
    function split(text: string): void {
      // curl prints its responses without line breaks between them.
      const lines = (rest + text).split(/\r?\n|(?<=\})(?=\{")/)
      rest = lines.pop() ?? ''
      for (const line of lines) onLine(stripVTControlCharacters(line))
    }
    return runShell('--drive', drive, around, signal, split).finally(() => split('\n'))
  }
}

function textOfResult(result: unknown): string {
  if (typeof result === 'string') return result
  throw new UserError("result: the function must return one text, such as rows.join('\\n')")
}

function commandsOf({ command, programs = {} }: CheckOptions, around: SurroundingsOf) {
  if (command === undefined) {
    return Object.entries(programs).map(([name, line]) => ({
      name,
      start: () => startProgram(line, around('programs')),
    }))
  }
  // A line may begin with variables, whose values must not be printed.
  const words = typeof command === 'string' ? command.trim().split(/\s+/) : command
  const name = nameOfCommand(words.filter((word) => !word.includes('='))) || 'the application'
  return [{ name, start: () => startProgram(command, around('command')) }]
}

export function programsOf(
  given: CheckOptions,
  around: SurroundingsOf,
  network: Pick<Programs, 'proxies' | 'whyUncovered'>,
): Programs {
  const { before, result, ready, signal } = given
  const call = async (option: CommandOption, work: string | (() => unknown)) =>
    typeof work === 'string'
      ? runShell(`--${option}`, work, around(option), signal)
      : unlessAborted(work(), signal)
  const commands = commandsOf(given, around)
  const [first, second] = commands
  return {
    name: first && !second ? first.name : 'the application',
    commands,
    hasSignals,
    ...network,
    before: before ? () => call('before', before) : undefined,
    result: result ? () => call('result', result).then(textOfResult) : undefined,
    drive: driveOf(given, around('drive')),
    isReady:
      ready === undefined ? undefined : readyProbe(String(ready), (line) => call('ready', line)),
  }
}
