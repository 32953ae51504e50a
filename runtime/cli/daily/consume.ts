/** `samsa consume`: prints the records of a topic. */
import { constants } from 'node:os'
import type { Client } from '../../client/client.ts'
import { committedOffsets } from '../../client/committed.ts'
import { readAsMember } from '../../client/group-reading.ts'
import { asJson } from '../../client/json.ts'
import type { Isolation } from '../../client/offsets.ts'
import { arrivals, type ReceivedRecord } from '../../client/records.ts'
import { printable } from '../../system/printable.ts'
import { UserError } from '../../system/user-error.ts'
import { unescaped } from './escapes.ts'
import { checkReached, fromOf } from './position.ts'
import { progress } from './progress.ts'
import { formatter } from './record-format.ts'
import { type CommonOptions, type Properties, warn, withClient } from './with-client.ts'

export type ConsumeCommand = CommonOptions & {
  from?: string
  fromBeginning?: boolean
  partition?: number[]
  maxMessages?: number
  follow?: boolean
  group?: string
  format?: string
  keySeparator?: string
  isolationLevel?: Isolation
}

/** The parts of a record's output. */
type Print = (topic: string, record: ReceivedRecord) => readonly Buffer[]

const newline = Buffer.from('\n')
const nothing = Buffer.alloc(0)

const escaped = (bytes: Buffer): Buffer => Buffer.from(printable(bytes.toString()))
const exact = (bytes: Buffer): Buffer => bytes

function printerOf({ json, format, keySeparator }: ConsumeCommand): Print {
  // A terminal would obey the escape sequences in a record.
  const shown = process.stdout.isTTY ? escaped : exact
  if (json) {
    return (topic, record) => [
      shown(Buffer.from(JSON.stringify({ topic, ...asJson(record) }))),
      newline,
    ]
  }
  if (format !== undefined) return formatter(format, shown)
  if (keySeparator === undefined) return (_, { value }) => [shown(value ?? nothing), newline]
  const separator = unescaped(keySeparator)
  return (_, { key, value }) => [shown(key ?? nothing), separator, shown(value ?? nothing), newline]
}

/** @returns false if nobody reads the output any more, as behind `| head` */
const written = (chunk: Buffer): Promise<boolean> =>
  new Promise((resolve) => process.stdout.write(chunk, (error) => resolve(!error)))

/** Ctrl-C ends a member of a group cleanly, so that the others take over its partitions at once. */
function stopping(): () => boolean {
  let isStopped = false
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.once(signal, () => {
      isStopped = true
      process.exitCode = 128 + constants.signals[signal]
    })
  }
  return () => isStopped
}

/** As Kafka's `auto.offset.reset`, the place counts only where the group has no offset. */
async function warnIfCommitted(client: Client, topic: string, command: ConsumeCommand) {
  const { group, from = command.fromBeginning && 'beginning' } = command
  if (group === undefined || !from) return
  if (!(await committedOffsets(client, group)).has(topic)) return
  const reset = `samsa groups reset ${group} --topic ${topic} --to ${from}`
  warn(`group ${group} continues at its committed offsets, not at ${from}; ${reset} moves it`)
}

async function arriving(client: Client, topic: string, command: ConsumeCommand) {
  const { group, partition, maxMessages: max, follow } = command
  const from = fromOf(command.from ?? 'beginning', Date.now())
  await checkReached(client, topic, { from, partition })
  await warnIfCommitted(client, topic, command)
  const options = { from, isolation: command.isolationLevel, follow }
  if (group === undefined) return arrivals(client, topic, { ...options, partition })
  return readAsMember(client, topic, { ...options, group, max, isStopped: stopping() })
}

/** The file may be that of an application, whose group a look at the topic must not move. */
function withProperties(command: ConsumeCommand, properties?: Properties): ConsumeCommand {
  const group = properties?.get('group.id')
  if (group && command.group === undefined) {
    warn(`${command.commandConfig}: group.id is not used; add --group ${group} to join and commit`)
  }
  const isolationLevel = command.isolationLevel ?? properties?.get('isolation.level')
  if (isolationLevel === undefined) return command
  if (isolationLevel === 'read_committed' || isolationLevel === 'read_uncommitted') {
    return { ...command, isolationLevel }
  }
  throw new UserError(
    `${command.commandConfig}: isolation.level: write read_committed or read_uncommitted`,
  )
}

export const run = (topic: string, given: ConsumeCommand): Promise<void> =>
  withClient(given, async (client, properties) => {
    const command = withProperties(given, properties)
    const print = printerOf(command)
    const shown = progress('read')
    let left = command.maxMessages ?? Number.POSITIVE_INFINITY
    try {
      for await (const records of await arriving(client, topic, command)) {
        const some = records.slice(0, left)
        left -= some.length
        shown.add(some.length)
        const output = Buffer.concat(some.flatMap((record) => print(topic, record)))
        if (!(await written(output))) return
        // A group ends by itself, after it has committed what was printed.
        if (left <= 0 && command.group === undefined) return
      }
    } finally {
      shown.end()
    }
  })
