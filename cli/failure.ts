/**
 * Ends a command that failed: with one line if the user can correct the cause, and with the stack
 * if it is a bug of Samsa.
 */

import type { Command } from 'commander'
import pc from 'picocolors'
import { textFor } from '../runtime/system/journal.ts'
import { failureLine } from '../runtime/system/system-errors.ts'
import { errorMessage } from '../util/error-message.ts'
import { printable } from '../util/printable.ts'

/**
 * A broker has rejected the options, such as more replicas than brokers. `KafkaError` is not imported,
 * because every command would then load the protocol.
 */
const rejectionLine = (error: unknown): string | undefined =>
  error instanceof Error && error.name === 'KafkaError' ? error.message : undefined

/** A secret in an argument, after its name or in a URL. The group is the part that may be shown. */
const secrets =
  /([\w.-]*(?:pass?w\w*|secret|token|jaas\.config|store\.key)[=:]).+|(\/\/[^:/@]*:)[^/@]+(?=@)/gis

const secretOfUrl = /(\/\/(?:[^\s:/@]*:)?)[^\s/@]+(?=@)/g

/** Errors quote the argument or value that is wrong, and logs of CI keep them. */
export const withoutSecrets = (text: string): string =>
  process.argv
    .flatMap((argument) => [...argument.matchAll(secrets)])
    .reduce((all, [whole, name, user]) => all.replaceAll(whole, `${name ?? user}***`), text)
    .replace(secretOfUrl, '$1***')

const printError = (text: string) =>
  console.error(textFor(process.stderr, 'error', `${pc.red('samsa:')} ${withoutSecrets(text)}`))

/**
 * Writes to standard error and sets the exit code. The process ends when nothing keeps it alive.
 */
export function reportFailure(error: unknown, json = false): void {
  process.exitCode = 1
  const line = failureLine(error) ?? rejectionLine(error)
  if (json) {
    const message = withoutSecrets(line ?? errorMessage(error))
    const event = printable(JSON.stringify({ event: 'error', message }))
    console.log(textFor(process.stdout, 'error', event))
    return
  }
  if (line !== undefined) {
    printError(printable(line))
    return
  }
  const stack = error instanceof Error ? (error.stack ?? error.message) : String(error)
  printError(`this is a bug\n${stack.split('\n').map(printable).join('\n')}`)
}

/** After a mistake in its arguments, each command names its own help. */
export function hintAfterErrors(command: Command, path: string): void {
  command.showHelpAfterError(`(${path} --help lists the options)`)
  for (const each of command.commands) hintAfterErrors(each, `${path} ${each.name()}`)
}
