/** Copies a topic to a file of JSON lines, or topics with their schemas and groups to a directory with a setup file. */

import { existsSync } from 'node:fs'
import { mkdir, open, readdir, rename, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { stringify } from 'yaml'
import { BATCH_HEADER_BYTES } from '../../../transport/records/batch.ts'
import { UserError } from '../../../util/user-error.ts'
import { InvalidSchema, type ParsedSchema } from '../../schema-formats/model/schema.ts'
import type { Client } from '../client.ts'
import { committedOffsets } from '../committed.ts'
import { unlessCode } from '../failures.ts'
import { listGroups } from '../groups.ts'
import { BATCH_BYTES_USUAL } from '../import/topic-rules.ts'
import { jsonLine } from '../json.ts'
import { recordOf, sizeOf } from '../produce.ts'
import type { ReceivedRecord } from '../records.ts'
import { schemaLines } from '../registry/changes.ts'
import { type RegistryClient, type SchemaText, unlessMissing } from '../registry/registry.ts'
import { mayBeLong, parts, type RecordParts } from '../wire-format.ts'
import { addTopic, type Copying, type TopicReport } from './report.ts'
import { piecesOf, type Selection } from './selection.ts'
import { configToCopy } from './topic-config.ts'
import { createUsedSchemas, type SchemaTarget } from './used-schemas.ts'

export const SETUP_FILE = 'setup.yaml'
const extensions = { AVRO: 'avsc', PROTOBUF: 'proto', JSON: 'json' }

type BeforeWrite = (records: readonly ReceivedRecord[]) => Promise<void>

/** The file gets its name when it is complete. */
async function writeLines(
  to: Copying,
  selection: Selection,
  report: TopicReport,
  beforeWrite?: BeforeWrite,
): Promise<void> {
  const { topic, range, where, decode } = selection
  const source = { topic, partitionCount: range.leaders.size }
  const path = report.into
  const file = to.isDryRun
    ? undefined
    : await mkdir(dirname(path), { recursive: true })
        .then(() => open(`${path}.partial`, 'w'))
        .catch((cause: Error) => {
          throw new UserError(cause.message, { cause })
        })
  if (file !== undefined) report.into = `${path}.partial`
  try {
    for await (const piece of piecesOf(selection)) {
      const all = where === undefined ? await decode(await piece.records()) : await piece.records()
      await beforeWrite?.(all)
      await file?.appendFile(all.map((record) => `${jsonLine(record, source)}\n`).join(''))
      report.records += all.length
      report.leftOut += piece.leftOut
      report.next[piece.partition] = piece.next
      to.onProgress()
    }
  } finally {
    await file?.close()
  }
  if (file === undefined || selection.isStopped()) return
  await rename(report.into, path)
  report.into = path
}

/** @throws UserError if the file exists, because it may be the only copy of something else */
export async function copyToFile(to: Copying, selection: Selection, path: string): Promise<void> {
  if (existsSync(path)) throw new UserError(`${path} exists; remove it, or choose another name`)
  await writeLines(to, selection, addTopic(to, selection.topic, path, selection.range))
}

/** Names that differ only in case are one file on macOS and Windows, and `con` is a device there. */
function fileNamer(): (name: string) => string {
  const taken = new Set<string>()
  return (name) => {
    const base = name
      .replace(/[^\w.-]|^\./g, '_')
      .replace(/^(con|prn|aux|nul|(com|lpt)\d)(?=\.|$)/i, '$1_')
      .slice(0, 200)
    let free = base
    for (let count = 2; taken.has(free.toLowerCase()); count++) free = `${base}+${count}`
    taken.add(free.toLowerCase())
    return free
  }
}

type Version = Omit<SchemaText, 'schema'> & { file: string; formerId: number; deleted: true }

/** Confluent 7 accepts names and defaults that Samsa rejects by default. */
function isValidAsNew(schema: ParsedSchema): boolean {
  try {
    schema.checkAsNew?.()
    return true
  } catch (why) {
    if (why instanceof InvalidSchema) return false
    throw why
  }
}

/** The section `schemas` of the setup file, with its files. */
function schemaFiles(
  to: Copying,
  registry: RegistryClient,
  write: (file: string, text: string) => Promise<void>,
) {
  const subjects = new Map<string, { compatibility?: string; versions: Partial<Version>[] }>()
  const texts = new Map<number, string>()
  let hasOlderAvro = false
  const nameOf = fileNamer()
  const target: SchemaTarget = {
    find: async () => undefined,
    async add(subject, schema, { id, isDeleted, parse }) {
      if ((texts.get(id) ?? schema.schema) !== schema.schema) {
        throw new UserError(
          `${subject} has the id ${id}, as a schema of another context has; copy each context to its own directory`,
        )
      }
      texts.set(id, schema.schema)
      if (schema.schemaType === 'AVRO' && parse) hasOlderAvro ||= !isValidAsNew(await parse())
      const entry = subjects.getOrInsert(subject, { versions: [] })
      const { schemaType, references } = schema
      const version = entry.versions.length + 1
      const file = `schemas/${nameOf(`${subject}-v${version}`)}.${extensions[schemaType]}`
      await write(file, `${schemaLines(schema).join('\n')}\n`)
      entry.versions.push({
        file,
        schemaType,
        formerId: id,
        ...(isDeleted && { deleted: true }),
        ...(references.length > 0 && { references }),
      })
      const level = (await registry.level(subject)) ?? (await registry.level())
      if (level !== undefined && level !== 'BACKWARD') entry.compatibility = level
      to.report.schemas.push({ subject, version, id })
      return { id, version }
    },
  }
  const { bring, bringUsed } = createUsedSchemas(registry, target)
  async function beforeWrite(topic: string, records: readonly ReceivedRecord[]): Promise<void> {
    const used = { key: new Set<RecordParts>(), value: new Set<RecordParts>() }
    const unknown = await bringUsed(topic, topic, records, (record, part) => used[part].add(record))
    // Their lines keep the error, so that a load rejects them if another schema would read them.
    for (const record of unknown) if (!mayBeLong(record, 'value')) used.value.add(record)
    // A load translates the id of each part that a line calls encoded.
    for (const record of records)
      for (const part of parts)
        if (record.decoded && !used[part].has(record)) record.decoded[part] = undefined
  }
  /** A colleague's application also needs the versions that no record uses yet. */
  async function addLatest(topic: string): Promise<void> {
    for (const subject of parts.map((part) => `${topic}-${part}`)) {
      const latest = (await unlessMissing(registry.versions(subject)))?.at(-1)
      if (latest !== undefined) await bring(subject, latest)
    }
  }
  return { subjects, beforeWrite, addLatest, hasOlderAvro: () => hasOlderAvro }
}

/** By topic and group: the committed offset of each partition. */
async function groupOffsets(client: Client, selections: readonly Selection[]) {
  const byTopic = new Map(
    selections.map(({ topic }) => [topic, new Map<string, Record<number, number>>()]),
  )
  for (const { group, type } of await listGroups(client)) {
    if (type === 'share') continue
    const committed = await committedOffsets(client, group).catch(
      unlessCode('GROUP_AUTHORIZATION_FAILED'),
    )
    for (const [topic, offsets] of committed ?? [])
      byTopic.get(topic)?.set(group, Object.fromEntries(offsets))
  }
  return byTopic
}

/** A setup file would take `${...}` in a name for a variable. */
const withoutVariables = (text: string): string => text.replaceAll('${', () => '$${')

/** The setup file is written last, so a directory that has one is complete. */
export async function copyToDirectory(
  to: Copying & { client: Client; registry: RegistryClient | undefined },
  selections: readonly Selection[],
  directory: string,
): Promise<void> {
  const present = await readdir(directory).catch((why: NodeJS.ErrnoException) => {
    if (why.code === 'ENOENT') return []
    const problem =
      why.code === 'ENOTDIR'
        ? `${directory} is a file; name a directory, or a new .jsonl file`
        : why.message
    throw new UserError(problem, { cause: why })
  })
  if (present.some((name) => !name.startsWith('.')))
    throw new UserError(`${directory} is not empty; remove it, or choose another directory`)
  async function write(file: string, text: string): Promise<void> {
    if (to.isDryRun) return
    await mkdir(join(directory, file, '..'), { recursive: true })
    await writeFile(join(directory, file), text)
  }
  const groups = await groupOffsets(to.client, selections)
  const schemas = to.registry && schemaFiles(to, to.registry, write)
  const nameOf = fileNamer()
  const topics = new Map<string, object>()
  const jobs = selections.map((selection) => {
    const records = `records/${nameOf(selection.topic)}.jsonl`
    return {
      selection,
      records,
      report: addTopic(to, selection.topic, join(directory, records), selection.range),
    }
  })
  for (const { selection, records, report } of jobs) {
    const { topic, range, isStopped } = selection
    let largest = 0
    await writeLines(to, selection, report, async (all) => {
      for (const record of all)
        largest = Math.max(largest, sizeOf(recordOf(record, 0)) + BATCH_HEADER_BYTES)
      await schemas?.beforeWrite(topic, all)
    })
    if (isStopped()) return
    await schemas?.addLatest(topic)
    // The records are loaded without compression, and perhaps long after they have expired.
    const { config: copied = {}, leftOut = [] } = (await configToCopy(to.client, topic)) ?? {}
    if (leftOut.length > 0) report.notes.push(`the setup file leaves out ${leftOut.join(', ')}`)
    const { 'retention.bytes': _, ...config } = copied
    config['retention.ms'] = '-1'
    if (largest > Number(config['max.message.bytes'] ?? BATCH_BYTES_USUAL))
      config['max.message.bytes'] = String(largest)
    const ofTopic = groups.get(topic)
    topics.set(topic, {
      partitions: range.leaders.size,
      config,
      records,
      ...(ofTopic?.size && { groups: ofTopic }),
    })
    to.report.groups = [...new Set([...to.report.groups, ...(ofTopic?.keys() ?? [])])]
  }
  const ofSchemas = schemas?.subjects.size ? stringify({ schemas: schemas.subjects }) : ''
  const config = schemas?.hasOlderAvro()
    ? { 'schema.registry.validate.new.schemas': false }
    : undefined
  await write(SETUP_FILE, withoutVariables(stringify({ config, topics })) + ofSchemas)
}
