import { samsaArgs } from '../../../support/launch/samsa.ts'
import { endOf, start } from '../../../support/processes.ts'
import { saved } from './saved-files.ts'

/**
 * Runs a command that believes these streams are a terminal.
 *
 * @returns its exit code, and all that it printed
 */
export async function typing(
  input: string,
  words: string,
  streams = ['stdin', 'stdout', 'stderr'],
): Promise<string> {
  const lines = streams.map((name) => `process.${name}.isTTY = true`)
  const terminal = saved(`terminal-${streams.join('-')}.cjs`, lines.join('\n'))
  const args = ['-r', terminal, ...samsaArgs, ...words.split(' ')]
  const command = start(process.execPath, args, { input })
  return [await endOf(command), ...command.errors, ...command.lines].join(' ')
}
