/** `samsa produce`: writes records from arguments, standard input or files. */
import { isUtf8 } from 'node:buffer'
import { createReadStream, readFileSync, statSync } from 'node:fs'
import type { Readable } from 'node:stream'
import type { Client } from '../../runtime/client/client.ts'
import { headerNamesIn } from '../../runtime/client/content.ts'
import { withJsonOnOneLine } from '../../runtime/client/input/indented-json.ts'
import { linesOf } from '../../runtime/client/input/lines.ts'
import type { EncodingOptions } from '../../runtime/client/input/record-options.ts'
import { type ImportedRecord, withOrigin } from '../../runtime/client/json.ts'
import type { ProducerRecord } from '../../runtime/client/produce.ts'
import type { Written } from '../../runtime/client/sender.ts'
import { writeAll } from '../../runtime/client/writer.ts'
import type { Compression } from '../../transport/records/compression.ts'
import { printable } from '../../util/printable.ts'
import { prefixed, UserError } from '../../util/user-error.ts'
import { pairOf } from '../arguments/pairs.ts'
import { progress } from '../output/progress.ts'
import { plainCounted } from '../output/table.ts'
import type { InputEncoder } from './encoding.ts'
import { unescaped } from './escapes.ts'
import type { TargetCluster } from './target.ts'
import { type CommonOptions, warn, withAnyBroker } from './with-client.ts'

type ProduceCommand = CommonOptions &
  EncodingOptions & {
    key?: string
    keySeparator?: string
    header?: string[]
    partition?: number
    file?: string[]
    whole?: boolean
    fromJson?: boolean
    keepPartitions?: boolean
    newTimestamps?: boolean
    tombstone?: boolean
    acks?: 'all' | '1' | '0'
    compression?: Compression
  }

type Sources = AsyncIterable<ProducerRecord[]> | Iterable<ProducerRecord[]>

/** @param number - counts from 1 @returns undefined for a line that is no record */
type Parse = (line: Buffer, number: number) => ProducerRecord | undefined

/** A line without a key gets the same error as in Kafka's console producer. */
const keyed =
  (separator: Buffer): Parse =>
  (line, number) => {
    if (line.length === 0) return undefined
    const at = line.indexOf(separator)
    if (at < 0) {
      const text = line.toString().slice(0, 60)
      throw new UserError(`No key separator found on line number ${number}: '${text}'`)
    }
    return { key: line.subarray(0, at), value: line.subarray(at + separator.length) }
  }

async function plainParserOf(topic: string, command: ProduceCommand): Promise<Parse> {
  const { keySeparator, fromJson, keepPartitions = false, partition, subject, keySubject } = command
  if (keySeparator !== undefined) return keyed(unescaped(keySeparator))
  if (!fromJson) return (line) => ({ value: line })
  const { recordFromLine } = await import('../../runtime/client/input/record-lines.ts')
  const isPartitionDecided = keepPartitions || partition !== undefined
  const target = { topic, isPartitionDecided, subject, keySubject }
  return (line, number) => {
    try {
      const record = recordFromLine(line, target)
      return record && withOrigin(record, { line: number })
    } catch (why) {
      throw prefixed(`line ${number}`, why)
    }
  }
}

async function parserOf(
  topic: string,
  command: ProduceCommand,
  encoding?: InputEncoder,
): Promise<Parse> {
  const parse = await plainParserOf(topic, command)
  if (encoding === undefined) return parse
  const encode = command.fromJson ? encoding.record : encoding.line
  return (line, number) => {
    const record = parse(line, number)
    try {
      return record && encode(record)
    } catch (why) {
      throw command.whole ? why : prefixed(`line ${number}`, why)
    }
  }
}

const isEncoded = ({ subject, keySubject }: ProduceCommand): boolean =>
  (subject ?? keySubject) !== undefined

/** All lines before an invalid one are written, so that the user can continue there. */
async function* recordsIn(batches: AsyncIterable<Buffer[]> | Buffer[][], parse: Parse) {
  let number = 0
  for await (const lines of batches) {
    const records: ProducerRecord[] = []
    try {
      lines.forEach((line) => {
        const record = parse(line, ++number)
        if (record !== undefined) records.push(record)
      })
    } catch (why) {
      yield records
      throw why
    }
    yield records
  }
}

/** Each line is a record, so indented JSON would be stored in pieces. */
const rejectingIndents =
  (parse: Parse): Parse =>
  (line, number) => {
    if (number === 1 && /^[{[]\s*$/.test(line.toString())) {
      throw new UserError(
        'each line would become a record, but this is indented JSON; pipe it through jq -c, or add --whole',
      )
    }
    return parse(line, number)
  }

/** Excel saves CSV in the code page of Windows, and PowerShell appends UTF-16. But lines may also be binary on purpose. */
function warningOfEncoding(parse: Parse): Parse {
  let hasWarned = false
  return (line, number) => {
    if (!hasWarned && (!isUtf8(line) || line.includes(0))) {
      hasWarned = true
      const problem = isUtf8(line) ? 'has a zero byte' : 'is not UTF-8'
      warn(`line ${number} ${problem}, and is written as it is; if it is text, save it as UTF-8`)
    }
    return parse(line, number)
  }
}

function recordsOfStream(stream: Readable, command: ProduceCommand, parse: Parse) {
  const { fromJson, subject, keySeparator } = command
  const lines = linesOf(stream, returnsOnly(command))
  return fromJson || (subject !== undefined && keySeparator === undefined)
    ? recordsIn(withJsonOnOneLine(lines), parse)
    : recordsIn(lines, rejectingIndents(isEncoded(command) ? parse : warningOfEncoding(parse)))
}

/** @throws UserError, before anything is written */
function checkFile(path: string): void {
  const found = statSync(path, { throwIfNoEntry: false })
  if (found === undefined) throw new UserError(`${path}: no such file`)
  if (found.isDirectory()) throw new UserError(`${path} is a directory; name its files`)
}

/** A value may contain CR, as HL7 messages do, so CR alone never ends a line. */
const returnsOnly =
  ({ keySeparator }: ProduceCommand) =>
  (): void => {
    const problem = "its lines end in CR alone; convert them with tr '\\r' '\\n'"
    if (keySeparator === undefined) warn(`the input counts as one line, because ${problem}`)
    else throw new UserError(`${problem}, or end the input with a newline if it is one record`)
  }

async function* recordsOfFiles(files: readonly string[], command: ProduceCommand, parse: Parse) {
  for (const path of files) {
    try {
      if (command.whole) yield* recordsIn([[readFileSync(path)]], parse)
      else
        yield* recordsOfStream(
          createReadStream(path, { highWaterMark: 1024 * 1024 }),
          command,
          parse,
        )
    } catch (why) {
      throw prefixed(path, why)
    }
  }
}

async function* recordsOfInput(command: ProduceCommand, parse: Parse) {
  const { whole } = command
  if (process.stdin.isTTY) console.error(`one record${whole ? '' : ' a line'}; Ctrl-D ends`)
  if (!whole) return yield* recordsOfStream(process.stdin, command, parse)
  const chunks = await Array.fromAsync<Buffer>(process.stdin)
  yield* recordsIn([[Buffer.concat(chunks)]], parse)
}

/** @throws UserError for the mistakes that the declaration of the options cannot express */
function checkCommand(values: readonly string[], command: ProduceCommand): void {
  const { key, header = [], tombstone, keepPartitions, fromJson } = command
  const other = (['file', 'whole', 'tombstone'] as const).find((name) => command[name])
  if (values.length > 0 && other !== undefined) {
    throw new UserError(`--${other} and values as arguments exclude each other; give one of them`)
  }
  if (tombstone && key === undefined) {
    throw new UserError('a tombstone needs the --key that it deletes')
  }
  if (keepPartitions && !fromJson) {
    throw new UserError('--keep-partitions needs --from-json, whose lines name partitions')
  }
  if (command.newTimestamps && !fromJson)
    throw new UserError('--new-timestamps needs --from-json, whose lines have timestamps')
  const { subject, schemaVersion, message, keySubject, keySchemaVersion, keyMessage } = command
  if (subject === undefined && (schemaVersion ?? message) !== undefined) {
    throw new UserError('--schema-version and --message need --subject')
  }
  if (keySubject === undefined && (keySchemaVersion ?? keyMessage) !== undefined) {
    throw new UserError('--key-schema-version and --key-message need --key-subject')
  }
  if (keySubject !== undefined && (key ?? command.keySeparator ?? fromJson) === undefined) {
    throw new UserError('--key-subject needs keys; add --key, --key-separator or --from-json')
  }
  if (command.schemaRegistry !== undefined && !isEncoded(command) && !fromJson) {
    throw new UserError('--schema-registry needs a subject to encode by; add --subject')
  }
  // Node has already replaced the bytes of an argument that are not UTF-8.
  const damaged = [...values, ...header, key].find((text) => text?.includes('\ufffd'))
  if (damaged !== undefined) {
    throw new UserError(`${damaged} is not UTF-8; give such bytes on standard input`)
  }
}

function sourcesOf(values: readonly string[], command: ProduceCommand, parse: Parse): Sources {
  const { file, tombstone } = command
  if (tombstone) return [[{ value: null }]]
  // A corrected command is run again as a whole, so a mistake in one argument writes none.
  if (values.length > 0)
    return [values.flatMap((value, at) => parse(Buffer.from(value), at + 1) ?? [])]
  if (file === undefined) return recordsOfInput(command, parse)
  for (const path of file) checkFile(path)
  return recordsOfFiles(file, command, parse)
}

function completed(
  command: ProduceCommand,
  encoding?: InputEncoder,
): (record: ImportedRecord) => ImportedRecord {
  const { partition, header, newTimestamps } = command
  const key = encoding && command.key !== undefined ? encoding.key(command.key) : command.key
  const usage = { option: '--header', form: 'name=value, such as source=test' }
  const given = header?.map((text) => pairOf(text, usage)) ?? []
  const names = given.map(([name]) => name)
  const byName = Map.groupBy(given, ([name]) => name)
  const headers = Object.fromEntries(
    [...byName].map(([name, pairs]) => [name, pairs.map(([, value]) => value)]),
  )
  return (record) => {
    if (key !== undefined) record.key = key
    if (newTimestamps) delete record.timestamp
    if (header !== undefined) {
      record.headerOrder = [
        ...(record.headerOrder ?? headerNamesIn(record.headers ?? {})),
        ...names,
      ]
      record.headers = { ...record.headers, ...headers }
    }
    // Another key belongs to another partition.
    if (partition !== undefined || (key !== undefined && !command.keepPartitions))
      record.partition = partition
    return record
  }
}

/** Lines of JSON may have been read from a topic, and a tombstone must find its key. */
async function importerOf(
  client: Client,
  topic: string,
  command: ProduceCommand,
  target: TargetCluster,
) {
  if (!command.fromJson && !command.tombstone) return undefined
  const { createImporter } = await import('../../runtime/client/import/importer.ts')
  return createImporter(client, {
    topic,
    keepsPartitions: command.keepPartitions === true || command.partition !== undefined,
    isCompressed: (command.compression ?? 'none') !== 'none',
    registry: async () => (await import('./find-registry.ts')).registryIfAny(target, client),
    toRenew: 'add --new-timestamps',
    toEncode: 'use samsa copy, which brings the schemas along, or add --subject to encode it anew',
  })
}

/** `samsa consume` rejects such a pipe, but cannot see it on every system. */
const COMMITTED_EARLY =
  'if samsa consume --group has read these lines, it has also committed those that were not written; samsa copy --group commits only after the write'

export const runProduce = (
  topic: string,
  values: string[],
  command: ProduceCommand,
): Promise<void> =>
  withAnyBroker(command, async (client, _, target) => {
    const { acks = 'all', compression } = command
    checkCommand(values, command)
    const encoding = isEncoded(command)
      ? await (await import('./encoding.ts')).encoding(client, target, command)
      : undefined
    const complete = completed(command, encoding)
    const sources = sourcesOf(values, command, await parserOf(topic, command, encoding))
    const importer = await importerOf(client, topic, command, target)
    let isFromConsume = false
    async function* records() {
      for await (const batch of sources) {
        const all = batch.map(complete)
        isFromConsume ||= command.file === undefined && all[0]?.offset !== undefined
        yield importer === undefined ? all : await importer.prepare(all)
      }
    }
    const options = { acks: acks === 'all' ? acks : acks === '1' ? 1 : 0, compression } as const
    const shown = progress('written')
    let count = 0
    let last: Written | undefined
    function onWritten(places: readonly Written[]): void {
      count += places.length
      last = places.at(-1) ?? last
      shown.add(places.length)
      if (command.json) for (const place of places) console.log(JSON.stringify({ topic, ...place }))
    }
    try {
      await writeAll(client, topic, records(), { ...options, onWritten })
    } catch (why) {
      if (isFromConsume) warn(COMMITTED_EARLY)
      throw count === 0
        ? why
        : prefixed(`stopped after writing ${plainCounted(count, 'record')}`, why)
    } finally {
      shown.end()
    }
    if (command.json) return
    const place =
      count === 1 && last !== undefined && last.offset >= 0
        ? `, partition ${last.partition}, offset ${last.offset}`
        : ''
    console.log(`wrote ${plainCounted(count, 'record')} to ${printable(topic)}${place}`)
  })
