/** Lets `samsa` accept the command lines of Kafka's scripts. */

import type { Command } from 'commander'
import { readText } from '../runtime/config/file-text.ts'
import { UserError } from '../util/user-error.ts'
import { isScriptName } from './arguments/script-names.ts'
import { argumentTokens, type Spelling, type Spellings } from './arguments/spellings.ts'

/** The commands that take the place of one of Kafka's scripts. */
const commandOfScript = new Map([
  ['kafka-storage', 'format'],
  ['kafka-server-start', 'node'],
])

/** A file of arguments may name itself. */
const NESTED_FILES_MAX = 4

/** For `kafka-storage`, `@FILE` stands for the lines of that file. */
function expanded(word: string, depth = 0): string[] {
  if (!word.startsWith('@') || depth === NESTED_FILES_MAX) return [word]
  try {
    const lines = readText(word.slice(1)).split(/\r\n?|\n/)
    return lines.flatMap((line) => (line.trim() === '' ? [] : expanded(line, depth + 1)))
  } catch (why) {
    if (why instanceof UserError) throw why
    // The word may be a value. If not, the command rejects it.
    return [word]
  }
}

function spellingsOf(command: Command): Spellings {
  const options = command.createHelp().visibleOptions(command)
  return new Map(
    options.flatMap(({ long = '', short = long, required, optional }) => {
      const value = required ? 'needed' : optional ? 'optional' : 'none'
      const spelling: Spelling = { usual: long, value }
      return [long, short].map((name) => [name.replace(/^-+/, ''), spelling] as const)
    }),
  )
}

/** Rewrites each option in its usual form. Mistakes stay, so that Commander reports them. */
const respelled = (command: Command, args: readonly string[]): string[] =>
  [...argumentTokens(args, spellingsOf(command))].flatMap((token) => {
    if (token.kind !== 'flag') return token.kind === 'end' ? '--' : token.word
    const { usual, value, isJoined } = token
    if (value === undefined) return usual
    return isJoined ? `${usual}=${value}` : [usual, value]
  })

function adviceFor(called: string): string | undefined {
  const name = called.replace(/\.sh$/, '')
  if (isScriptName(name)) return `Did you mean samsa script ${name}?`
  if (commandOfScript.has(name)) return `Did you mean samsa ${commandOfScript.get(name)}?`
  return name.startsWith('kafka-') ? "samsa script --help lists Kafka's tools" : undefined
}

export async function runCommand(program: Command, args: readonly string[]): Promise<Command> {
  const [called = '', ...rest] = args
  const advice = adviceFor(called)
  if (advice !== undefined) program.error(`error: unknown command '${called}'\n(${advice})`)
  const isOfKafka = [...commandOfScript.values()].includes(called)
  const command = program.commands.find((each) => isOfKafka && each.name() === called)
  if (command === undefined) return program.parseAsync(args, { from: 'user' })
  const given = called === 'format' ? rest.flatMap((word) => expanded(word)) : rest
  return program.parseAsync([called, ...respelled(command, given)], { from: 'user' })
}
