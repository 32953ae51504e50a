/** `samsa consume`: prints the records of topics. */

import type { Client } from '../../runtime/client/client.ts'
import { readAsMember } from '../../runtime/client/group-reading.ts'
import { jsonLine } from '../../runtime/client/json.ts'
import { leadersOf } from '../../runtime/client/leaders.ts'
import { merged } from '../../runtime/client/merged.ts'
import type { Isolation } from '../../runtime/client/offsets.ts'
import { arrivals, type ReceivedRecord } from '../../runtime/client/records.ts'
import { decodedContent, looksEncoded, type RecordPart } from '../../runtime/client/wire-format.ts'
import type { Properties } from '../../runtime/config/types.ts'
import { printable } from '../../util/printable.ts'
import { UserError } from '../../util/user-error.ts'
import { progress } from '../output/progress.ts'
import type { DecodeRecords } from './decoding.ts'
import { unescaped } from './escapes.ts'
import { hasWildcard, shellWord } from './names.ts'
import { checkReached, placesOf, warnIfCommitted } from './position.ts'
import { formatter } from './record-format.ts'
import { stopping } from './stopping.ts'
import type { TargetCluster } from './target.ts'
import { type CommonOptions, warn, withAnyBroker } from './with-client.ts'

type ConsumeCommand = CommonOptions & {
  from?: string
  to?: string
  raw?: boolean
  fromBeginning?: boolean
  partition?: number[]
  maxMessages?: number
  follow?: boolean
  group?: string
  format?: string
  keySeparator?: string
  isolationLevel?: Isolation
  where?: string[]
}

type Print = (topic: string, record: ReceivedRecord) => readonly Buffer[]

const FEW = 1_000
const DECODED_AT_ONCE = 200

const newline = Buffer.from('\n')
const nothing = Buffer.alloc(0)

const escaped = (bytes: Buffer): Buffer => Buffer.from(printable(bytes.toString()))
const exact = (bytes: Buffer): Buffer => bytes

/** @param counts - the number of partitions of each topic */
function printerOf(
  { json, format, keySeparator }: ConsumeCommand,
  counts: ReadonlyMap<string, number>,
): Print {
  // A terminal would obey the escape sequences in a record.
  const shown = process.stdout.isTTY ? escaped : exact
  if (json) {
    return (topic, record) => [
      shown(Buffer.from(jsonLine(record, { topic, partitionCount: counts.get(topic) ?? 1 }))),
      newline,
    ]
  }
  if (format !== undefined) return formatter(format, shown)
  const part = (record: ReceivedRecord, which: RecordPart) =>
    shown(decodedContent(record, which) ?? nothing)
  if (keySeparator === undefined) return (_, record) => [part(record, 'value'), newline]
  const separator = unescaped(keySeparator)
  return (_, record) => [part(record, 'key'), separator, part(record, 'value'), newline]
}

/** @returns false if the reader has closed the pipe, as `| head` does */
const written = (chunk: Buffer): Promise<boolean> =>
  new Promise((resolve) => process.stdout.write(chunk, (error) => resolve(!error)))

type Piece = { topic: string; records: ReceivedRecord[] }

/** A pipe does not tell whether its reader has stored the lines, so the group would skip those that fail. */
async function rejectPipeToProduce([topic]: string[], group: string): Promise<void> {
  const readers = (await import('./pipe-readers.ts')).pipeReaders()
  if (!readers.some((line) => /samsa\S* produce /.test(line))) return
  throw new UserError(
    `a pipe into samsa produce would commit records before they are written. Use samsa copy ${topic} --into TOPIC --group ${shellWord(group)}, or save the lines in a file first`,
  )
}

/** Without `--follow`, one topic comes after the other. */
async function* arriving(client: Client, topics: string[], command: ConsumeCommand) {
  const { group, partition, maxMessages: max, follow } = command
  if (group !== undefined && topics.length > 1) {
    throw new UserError('--group reads one topic; run a command for each of them')
  }
  if (group !== undefined && max !== undefined && command.where !== undefined) {
    throw new UserError(
      '--where with --group cannot stop after --max-messages; leave out one of them',
    )
  }
  if (group !== undefined) await rejectPipeToProduce(topics, group)
  const { from, to } = placesOf(command)
  for (const topic of topics) {
    await checkReached(client, topic, { from, partition })
    await warnIfCommitted(client, topic, command)
  }
  // With many partitions, a usual fetch has far more than a few records.
  const partitionBytes =
    command.where === undefined && (max ?? FEW + 1) <= FEW ? 32 * 1024 : undefined
  const options = {
    from,
    to,
    isolation: command.isolationLevel,
    follow,
    partitionBytes,
    marksUncommitted: command.json,
  }
  let isOver = false
  async function* piecesOf(topic: string): AsyncGenerator<Piece> {
    const pieces =
      group === undefined
        ? arrivals(client, topic, { ...options, partition, isStopped: () => isOver })
        : readAsMember(client, topic, { ...options, group, max, isStopped: stopping() })
    for await (const records of pieces) yield { topic, records }
  }
  try {
    if (follow && topics.length > 1) yield* merged(topics.map(piecesOf))
    else for (const topic of topics) yield* piecesOf(topic)
  } finally {
    isOver = true
  }
}

/** Loads the decoders and finds the registry only when a record seems to need them. */
async function decodingOnDemand(
  client: Client,
  target: TargetCluster,
  isStrict: boolean,
): Promise<DecodeRecords> {
  const load = async () => (await import('./decoding.ts')).recordDecoder(client, target, isStrict)
  // A wrong address is rejected before anything is printed.
  let decode = target.options.schemaRegistry === undefined ? undefined : await load()
  return async (topic, records) => {
    if (!records.some(looksEncoded)) return records
    decode ??= await load()
    return decode(topic, records)
  }
}

const topicsOf = async (client: Client, names: string[]): Promise<string[]> =>
  names.length > 1 || names.some(hasWildcard)
    ? (await import('./topics.ts')).namedTopics(client, names)
    : names

/** The file may belong to an application, whose committed offsets must not change. */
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

export const runConsume = (names: string[], given: ConsumeCommand): Promise<void> =>
  withAnyBroker(given, async (client, properties, target) => {
    const command = withProperties(given, properties)
    const counts = new Map<string, number>()
    const print = printerOf(command, counts)
    const where =
      command.where && (await import('./where.ts')).whereWithWarnings(command.where, command.group)
    const decode = command.raw
      ? undefined
      : await decodingOnDemand(client, target, where !== undefined && command.group !== undefined)
    const topics = await topicsOf(client, names)
    for (const topic of command.json ? topics : [])
      counts.set(topic, (await leadersOf(client, topic)).size)
    const shown = progress('read')
    let left = command.maxMessages ?? Number.POSITIVE_INFINITY
    try {
      for await (const { topic, records } of arriving(client, topics, command)) {
        const output: Buffer[] = []
        // Decoded records are large, and cheap to collect only if they are dropped soon.
        for (let at = 0; at < records.length && left > 0; at += DECODED_AT_ONCE) {
          const count = where === undefined ? Math.min(left, DECODED_AT_ONCE) : DECODED_AT_ONCE
          const piece = records.slice(at, at + count)
          shown.add(piece.length)
          const read = (await decode?.(topic, piece)) ?? piece
          const some = where === undefined ? read : read.filter(where).slice(0, left)
          left -= some.length
          const printed: Buffer[] = []
          for (const record of some) printed.push(...print(topic, record))
          output.push(Buffer.concat(printed))
        }
        if (!(await written(Buffer.concat(output)))) return
        // A group member stops by itself, after it has committed the printed records.
        if (left <= 0 && command.group === undefined) return
      }
    } finally {
      shown.end()
    }
  })
