/** Asks before a command destroys something that its arguments do not spell out. */
import { createInterface } from 'node:readline'
import { internalContentOf } from '../../actors/metadata/topic-names.ts'
import { printable } from '../../util/printable.ts'
import { UserError } from '../../util/user-error.ts'
import { plainCounted } from '../output/table.ts'

export type Confirming = { yes?: boolean; json?: boolean; isUnattended?: boolean }

/** Only a terminal is asked, so that scripts do not block. @returns the stream that the user sees */
const terminalOf = ({ json, isUnattended }: Confirming) =>
  json || isUnattended || !process.stdin.isTTY
    ? undefined
    : [process.stderr, process.stdout].find(({ isTTY }) => isTTY)

/**
 * @param question - shows what the command will do. The caller makes it printable.
 * @throws UserError unless the user agrees
 */
export async function confirm(options: Confirming, question: string): Promise<void> {
  const terminal = terminalOf(options)
  if (options.yes || terminal === undefined) return
  terminal.write(`${question} [y/N] `)
  const reader = createInterface({ input: process.stdin })
  const { value = '' } = await reader[Symbol.asyncIterator]().next()
  reader.close()
  if (!/^y(es)?$/i.test(value.trim())) throw new UserError('nothing was changed')
}

/** Such as "Delete 2 topics?", below their names. */
export const questionAbout = (verb: string, noun: string, names: readonly string[]): string =>
  `${names.map((name) => `  ${printable(name)}\n`).join('')}${verb} ${plainCounted(names.length, noun)}?`

type TopicChange = {
  /** The beginning of the question, such as `Delete`. */
  verb: string
  topics: readonly string[]
  isByPattern: boolean
  /** How a script confirms the change of an internal topic. */
  advice: string
}

/** An internal topic needs a confirmation even in a script. */
export async function confirmTopics(options: Confirming, change: TopicChange): Promise<void> {
  const { verb, topics, isByPattern, advice } = change
  const question = questionAbout(verb, 'topic', topics)
  const dangers = topics.flatMap((topic) => {
    const content = internalContentOf(topic)
    return content ? `${topic} is an internal topic, and this loses ${content}` : []
  })
  if (dangers.length > 0 && !options.yes && !terminalOf(options)) {
    throw new UserError(`${dangers.join('; ')}; ${advice}`)
  }
  if (dangers.length > 0 || isByPattern) await confirm(options, [...dangers, question].join('\n'))
}
