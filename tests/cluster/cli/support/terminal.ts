import { samsaArgs } from '../../../support/launch/samsa.ts'
import { endOf, start } from '../../../support/processes.ts'
import { saved } from './saved-files.ts'

const terminal = saved(
  'terminal.cjs',
  'for (const name of ["stdin", "stdout", "stderr"]) process[name].isTTY = true',
)

/** Runs a command that believes it is at a terminal. @returns its exit code, and all that it printed */
export async function typing(input: string, words: string): Promise<string> {
  const args = ['-r', terminal, ...samsaArgs, ...words.split(' ')]
  const command = start(process.execPath, args, { input })
  return [await endOf(command), ...command.errors, ...command.lines].join(' ')
}
