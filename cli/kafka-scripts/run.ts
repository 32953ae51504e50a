/** `samsa script NAME`: runs Samsa's version of one of Kafka's command-line tools. */

import { constants } from 'node:os'
import { PassThrough, pipeline } from 'node:stream'
import manifest from '../../package.json' with { type: 'json' }
import { printable } from '../../util/printable.ts'
import { prefixed, UserError } from '../../util/user-error.ts'
import { asUserError } from '../admin/with-client.ts'
import { isScriptName, type ScriptName, scriptNames } from '../arguments/script-names.ts'
import { exit, watchOutput } from '../output/exit.ts'
import { helpOf, parseArguments } from './arguments.ts'
import type { Script, Terminal } from './script.ts'

/** The release whose tools these follow. */
const KAFKA_VERSION = '4.4.0'

const scripts: Record<ScriptName, () => Promise<Script>> = {
  'kafka-topics': async () => (await import('./topics.ts')).script,
  'kafka-configs': async () => (await import('./configs.ts')).script,
  'kafka-acls': async () => (await import('./acls.ts')).script,
  'kafka-console-producer': async () => (await import('./console-producer.ts')).script,
  'kafka-console-consumer': async () => (await import('./console-consumer.ts')).script,
  'kafka-consumer-groups': async () => (await import('./consumer-groups.ts')).script,
  'kafka-get-offsets': async () => (await import('./get-offsets.ts')).script,
  'kafka-broker-api-versions': async () => (await import('./cluster.ts')).apiVersionsScript,
  'kafka-cluster': async () => (await import('./cluster.ts')).clusterScript,
  'kafka-metadata-quorum': async () => (await import('./metadata-quorum.ts')).script,
  cub: async () => (await import('./cub.ts')).script,
  ub: async () => (await import('./cub.ts')).script,
}

const overview = [
  'Usage: samsa script NAME [arguments]',
  '',
  "Runs one of Kafka's tools without a JVM, for health checks and init scripts. NAME may end in .sh:",
  ...scriptNames.map((name) => `  ${name}`),
  '',
  'Examples:',
  '  $ samsa script kafka-topics --bootstrap-server localhost:9092 --list',
  '  $ samsa script kafka-topics --help',
]

function versionLine(): string {
  return `${KAFKA_VERSION} (Samsa ${manifest.version})`
}

export async function runScript([called, ...args]: readonly string[], terminal: Terminal) {
  // Tabs separate the columns of some tools.
  const shown = (line: string) => `${line.split('\t').map(printable).join('\t')}\n`
  const print = (...lines: string[]) => void terminal.write(lines.map(shown).join(''))
  if (called === '--help' || called === '-h') return print(...overview)
  const name = called?.replace(/\.sh$/, '') ?? ''
  if (!isScriptName(name)) {
    const problem = name === '' ? 'the name of a script is missing' : `Samsa has no script ${name}`
    throw new UserError(`${problem}; write one of ${scriptNames.join(', ')}`)
  }
  const script = await scripts[name]()
  let parsed: ReturnType<typeof parseArguments>
  try {
    parsed = parseArguments(script, args)
  } catch (why) {
    if (!(why instanceof UserError)) throw why
    throw new UserError(`${name}: ${why.message} (--help lists the options)`)
  }
  if (parsed === 'help') return print(...helpOf(name, script))
  if (parsed === 'version') return print(versionLine())
  for (const word of parsed.ignored) terminal.warn(`warning: the argument ${word} is ignored`)
  try {
    await parsed.action.run({ ...parsed.given, ...terminal, print })
  } catch (why) {
    throw prefixed(name, asUserError(why))
  }
}

/** Runs a script in this process, and ends the process. */
export async function main(
  args: readonly string[],
  reportFailure: (why: unknown) => void,
): Promise<never> {
  const { stdout } = process
  watchOutput()
  let stop: (() => void) | undefined
  // The first process of a container gets no signal for which it has no handler.
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.on(signal, () => {
      process.exitCode = 128 + constants.signals[signal]
      if (stop === undefined) process.exit()
      stop()
      stop = undefined
    })
  }
  await runScript(args, {
    // Node does not read ahead from a terminal, and Ctrl-C discards the lines that wait there.
    input: () => pipeline(process.stdin, new PassThrough(), () => {}),
    isScreen: stdout.isTTY,
    isInteractive: stdout.isTTY && process.stdin.isTTY,
    write: (bytes) => new Promise((resolve) => stdout.write(bytes, (error) => resolve(!error))),
    warn: (line) => console.error(printable(line)),
    onSignal(stopping) {
      stop = stopping
    },
  }).catch(reportFailure)
  return exit()
}
