/** Copies a topic to a file of JSON lines, or topics with their schemas and groups to a directory with a setup file. */
import { mkdir, open, readdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { stringify } from 'yaml'
import { UserError } from '../../../util/user-error.ts'
import type { Client } from '../client.ts'
import { committedOffsets } from '../committed.ts'
import { unlessCode } from '../failures.ts'
import { listGroups } from '../groups.ts'
import { jsonLine } from '../json.ts'
import type { ReceivedRecord } from '../records.ts'
import { schemaLines } from '../registry/changes.ts'
import type { RegistryClient, SchemaText } from '../registry/registry.ts'
import { parts, type RecordParts } from '../wire-format.ts'
import { addTopic, type Copying } from './report.ts'
import { piecesOf, type Selection } from './selection.ts'
import { configToCopy } from './topic-config.ts'
import { createUsedSchemas, type SchemaTarget } from './used-schemas.ts'

export const SETUP_FILE = 'setup.yaml'
const extensions = { AVRO: 'avsc', PROTOBUF: 'proto', JSON: 'json' }

type BeforeWrite = (records: readonly ReceivedRecord[]) => Promise<void>

/** @throws UserError if the file exists, because it may be the only copy of something else */
export async function copyToFile(
  to: Copying,
  selection: Selection,
  path: string,
  beforeWrite?: BeforeWrite,
): Promise<void> {
  const { topic, range, where, decode } = selection
  const source = { topic, partitionCount: range.leaders.size }
  const report = addTopic(to, topic, path, range)
  const file = to.isDryRun
    ? undefined
    : await open(path, 'wx').catch((cause: NodeJS.ErrnoException) => {
        const problem =
          cause.code === 'EEXIST'
            ? `${path} exists; remove it, or choose another name`
            : cause.message
        throw new UserError(problem, { cause })
      })
  try {
    for await (const { partition, next, records } of piecesOf(selection)) {
      const all = where === undefined ? await decode(await records()) : await records()
      await beforeWrite?.(all)
      await file?.appendFile(all.map((record) => `${jsonLine(record, source)}\n`).join(''))
      report.records += all.length
      report.next[partition] = next
      to.onProgress()
    }
  } finally {
    await file?.close()
  }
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

type Version = Omit<SchemaText, 'schema'> & { file: string; formerId: number }

/** The section `schemas` of the setup file, with its files. */
function schemaFiles(
  to: Copying,
  registry: RegistryClient,
  write: (file: string, text: string) => Promise<void>,
) {
  const subjects = new Map<string, { compatibility?: string; versions: Partial<Version>[] }>()
  const nameOf = fileNamer()
  const target: SchemaTarget = {
    find: async () => undefined,
    async add(subject, schema, { id }) {
      const entry = subjects.get(subject) ?? { versions: [] }
      subjects.set(subject, entry)
      const { schemaType, references } = schema
      const version = entry.versions.length + 1
      const file = `schemas/${nameOf(`${subject}-v${version}`)}.${extensions[schemaType]}`
      await write(file, `${schemaLines(schema).join('\n')}\n`)
      entry.versions.push({
        file,
        schemaType,
        formerId: id,
        ...(references.length > 0 && { references }),
      })
      const level = (await registry.level(subject)) ?? (await registry.level())
      if (level !== undefined && level !== 'BACKWARD') entry.compatibility = level
      to.report.schemas.push({ subject, version, id })
      return { id, version }
    },
  }
  const bringUsed = createUsedSchemas(registry, target)
  async function beforeWrite(topic: string, records: readonly ReceivedRecord[]): Promise<void> {
    const used = { key: new Set<RecordParts>(), value: new Set<RecordParts>() }
    await bringUsed(topic, topic, records, (record, part) => used[part].add(record))
    // A load translates the id of each part that a line calls encoded.
    for (const record of records)
      for (const part of parts)
        if (record.decoded && !used[part].has(record)) record.decoded[part] = undefined
  }
  return { subjects, beforeWrite }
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
    throw new UserError(why.message, { cause: why })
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
  if (!to.isDryRun) await mkdir(join(directory, 'records'), { recursive: true })
  for (const selection of selections) {
    const { topic, range, isStopped } = selection
    const records = `records/${nameOf(topic)}.jsonl`
    // The directory may be loaded long after its records have expired.
    const config = { ...(await configToCopy(to.client, topic))?.config, 'retention.ms': '-1' }
    await copyToFile(
      to,
      selection,
      join(directory, records),
      schemas && ((all) => schemas.beforeWrite(topic, all)),
    )
    if (isStopped()) return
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
  await write(SETUP_FILE, withoutVariables(stringify({ topics })) + ofSchemas)
}
