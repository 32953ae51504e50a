/** Copies files of JSON lines to topics. All files are checked before the first record is written. */
import { createReadStream } from 'node:fs'
import { basename } from 'node:path'
import { prefixed, UserError } from '../../../util/user-error.ts'
import type { Client } from '../client.ts'
import type { Where } from '../filter/where.ts'
import {
  createImporter,
  type Importer,
  type ImportOptions,
  isCommitted,
  schemaIdImporter,
} from '../import/importer.ts'
import { withJsonOnOneLine } from '../input/indented-json.ts'
import { linesOf } from '../input/lines.ts'
import { recordFromLine } from '../input/record-lines.ts'
import { type ImportedRecord, withOrigin } from '../json.ts'
import { createTopic } from '../topics.ts'
import { writeAll } from '../writer.ts'
import { type OffsetsByGroup, trackGroups } from './group-offsets.ts'
import { addTopic, type Copying } from './report.ts'
import { partitionsOfTarget, TO_RENEW } from './to-topic.ts'
import { planCopy } from './topic-config.ts'

export type FileToCopy = {
  path: string
  /** Absent: the topic that its lines name, or else the name of the file. */
  into?: string | undefined
  /** These three are for a topic that does not exist. */
  partitions?: number | undefined
  config?: Record<string, string> | undefined
  groups?: OffsetsByGroup | undefined
}

export type FromFiles = Copying &
  Pick<ImportOptions, 'registry'> & {
    client: Client
    where: Where | undefined
    newTimestamps: boolean
    isStopped(): boolean
    /** Registers the schemas that came with the files. It gets the ids that their records use. */
    addSchemas?: ((used: ReadonlySet<number>) => Promise<ImportOptions['formerIds']>) | undefined
  }

const linesIn = (path: string) =>
  withJsonOnOneLine(linesOf(createReadStream(path, { highWaterMark: 256 * 1024 })))

async function topicIn(path: string): Promise<string> {
  const names = new Set<string>()
  for await (const lines of linesIn(path)) {
    for (const line of lines)
      names.add(/^\s*\{\s*"topic"\s*:\s*"([^"]+)"/.exec(line.toString('utf8', 0, 300))?.[1] ?? '')
    names.delete('')
    if (names.size > 1)
      throw new UserError(
        `it has records of ${[...names].slice(0, 2).join(' and ')}; to join them in one topic, add --into TOPIC`,
      )
  }
  return [...names][0] ?? basename(path).replace(/\.\w+$/, '')
}

async function* recordsIn(
  { where, newTimestamps, isStopped }: FromFiles,
  path: string,
  topic: string,
) {
  let line = 0
  for await (const lines of linesIn(path)) {
    if (isStopped()) return
    const records = lines.flatMap((text) => {
      try {
        line++
        const record = recordFromLine(text, { topic, isPartitionDecided: true })
        return record && (where?.(record) ?? true) ? withOrigin(record, { line }) : []
      } catch (why) {
        throw prefixed(`line ${line}`, why)
      }
    })
    if (newTimestamps) for (const record of records) delete record.timestamp
    yield records.filter(isCommitted)
  }
}

async function plan(from: FromFiles, file: FileToCopy, usedIds: Set<number>) {
  const { client } = from
  const topic = file.into ?? (await topicIn(file.path))
  const existing = await partitionsOfTarget(client, topic)
  const options = {
    topic,
    registry: from.registry,
    toRenew: TO_RENEW,
    mustAllStay: true,
    // The offsets of groups count in the partitions that the lines name.
    ...(existing === undefined && file.groups !== undefined && { keepsPartitions: true }),
    toEncode:
      'copy --into a directory, which keeps the schemas, or use samsa produce --from-json --subject',
  }
  // The ids of schemas that come with the files are translated later.
  const checking = { ...options, ...(from.addSchemas && { registry: async () => undefined }) }
  let [count, partitions] = [0, file.partitions]
  const config = { ...file.config }
  let importer: Importer | undefined
  for await (const records of recordsIn(from, file.path, topic)) {
    if (records.length === 0) continue
    if (importer === undefined) {
      partitions ??= records[0]?.partitionCount
      const planned =
        existing === undefined ? await planCopy(client, { topic, partitions, config }) : undefined
      importer = createImporter(client, { ...checking, planned, isNew: false })
    }
    count += (await importer.check(records)).length
    for (const { decoded } of records) {
      for (const { schema } of [decoded?.key ?? [], decoded?.value ?? []].flat())
        if ('id' in schema) usedIds.add(schema.id)
    }
  }
  return {
    ...file,
    partitions,
    config,
    count,
    notes: (await importer?.notes()) ?? [],
    options,
    isNew: existing === undefined,
    report: addTopic(from, file.path, topic),
  }
}

type Job = Awaited<ReturnType<typeof plan>>

async function load(from: FromFiles, job: Job, formerIds: ImportOptions['formerIds']) {
  const { client } = from
  const { path, options, isNew, partitions, config, groups = {}, report } = job
  const { topic } = options
  // Several files may share a topic.
  const creates =
    isNew && !from.report.topics.some(({ into, isCreated }) => isCreated && into === topic)
  if (creates && !from.isDryRun) await createTopic(client, { topic, partitions, config })
  report.isCreated = creates
  if (!isNew && Object.keys(groups).length > 0)
    report.notes.push('its groups are not moved, because it existed')
  if (from.isDryRun) {
    report.records = job.count
    report.notes.push(...job.notes)
    return
  }
  const importer = createImporter(client, { ...options, formerIds, isNew })
  const tracker = trackGroups(isNew ? groups : {})
  const counts = new Map<number, number>()
  function track(record: ImportedRecord): void {
    const { partition } = record
    if (partition === undefined) return
    const offset = counts.get(partition) ?? 0
    counts.set(partition, offset + 1)
    tracker.written(record, partition, offset)
  }
  async function* prepared() {
    for await (const given of recordsIn(from, path, topic)) {
      const records = await importer.prepare(given)
      records.forEach(track)
      yield records
    }
  }
  function onWritten({ length }: readonly unknown[]): void {
    report.records += length
    from.onProgress()
  }
  await writeAll(client, topic, prepared(), { onWritten })
  report.notes.push(...(await importer.notes()))
  if (from.isStopped() || !isNew) return
  await tracker.commit(client, topic)
  from.report.groups = [...new Set([...from.report.groups, ...Object.keys(groups)])]
}

export async function copyFromFiles(from: FromFiles, files: readonly FileToCopy[]): Promise<void> {
  const named =
    ({ path }: FileToCopy) =>
    (why: unknown) =>
      Promise.reject(prefixed(path, why))
  const jobs: Job[] = []
  const usedIds = new Set<number>()
  for (const file of files) jobs.push(await plan(from, file, usedIds).catch(named(file)))
  const formerIds = await from.addSchemas?.(usedIds)
  for (const job of formerIds && !from.isDryRun ? jobs : []) {
    const check = schemaIdImporter(from.client, { ...job.options, formerIds })
    const checkAll = async () => {
      for await (const records of recordsIn(from, job.path, job.options.topic)) await check(records)
    }
    await checkAll().catch(named(job))
  }
  for (const job of jobs) if (!from.isStopped()) await load(from, job, formerIds).catch(named(job))
}
