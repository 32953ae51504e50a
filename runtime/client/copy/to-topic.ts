/** Copies topics to topics. All of them are checked before the first is created or written. */
import { internalContentOf } from '../../../actors/metadata/topic-names.ts'
import { errorCodes } from '../../../transport/protocol/errors.ts'
import { maxTimestamp, recordCount } from '../../../transport/records/batch.ts'
import { prefixed, UserError } from '../../../util/user-error.ts'
import type { Client } from '../client.ts'
import { commitOffsets } from '../committed.ts'
import { checkErrorCode } from '../failures.ts'
import { type TopicRules, topicRules } from '../import/topic-rules.ts'
import type { Leaders } from '../leaders.ts'
import { partitionForKey } from '../murmur2.ts'
import { type PlainRecord, produceBatch, producePlain, recordOf } from '../produce.ts'
import type { ReceivedRecord } from '../records.ts'
import { leadersToWrite, type Written } from '../sender.ts'
import { createTopic } from '../topics.ts'
import { addTopic, type Copying, type TopicReport } from './report.ts'
import { firstPiecesOf, mayHaveSchemas, type Piece, piecesOf, type Selection } from './selection.ts'
import type { Translate } from './to-registry.ts'
import { configToCopy, type NewCopy, planCopy } from './topic-config.ts'

export type ToTopics = Copying & {
  client: Client
  translate: Translate | undefined
  newTimestamps: boolean
  /** Its offsets in the source are committed after each write. */
  group: string | undefined
  /** Runs after the checks. */
  beforeWrite(): Promise<void>
}

type Job = {
  selection: Selection
  into: string
  partitionCount: number
  rules: TopicRules
  report: TopicReport
  /** Set if the topic is missing. */
  toCreate: NewCopy | undefined
  /** As far as the first records tell. */
  mayHaveSchemas: boolean
}

export const TO_RENEW = 'add --new-timestamps'
/** With the size of a fetch, this limits the memory of a copy. */
const PIECES_MAX = 16

/** @throws UserError for a topic of the cluster itself */
export function checkOrdinary(topic: string): void {
  const content = internalContentOf(topic)
  if (content !== undefined)
    throw new UserError(
      `${topic} holds ${content}, which a copy would damage. A copy of the other topics brings their schemas, and a directory also their groups`,
    )
}

/** @returns undefined if the topic does not exist */
export async function partitionsOfTarget(
  client: Client,
  topic: string,
): Promise<number | undefined> {
  checkOrdinary(topic)
  const [found] = (await client.metadata([topic])).topics
  if (found === undefined || found.errorCode === errorCodes.UNKNOWN_TOPIC_OR_PARTITION)
    return undefined
  checkErrorCode(found.errorCode, `topic ${topic}`)
  return found.partitions.length
}

const keepsPartitions = ({ selection, partitionCount }: Job): boolean =>
  selection.range.leaders.size === partitionCount

/** A group has one offset for records that go to several partitions. So none may be written before an earlier one is. */
const isOneByOne = (to: ToTopics, job: Job): boolean =>
  to.group !== undefined && !keepsPartitions(job)

/** Chooses the partitions of the records, and checks them against the target's rules. */
async function checked(
  to: ToTopics,
  job: Job,
  { compression, recordBytes }: Piece,
  records: readonly ReceivedRecord[],
): Promise<PlainRecord[]> {
  const { selection, partitionCount, rules } = job
  const nowMs = to.client.clock.now()
  const all: PlainRecord[] = []
  for (const record of records) {
    const plain = recordOf(record, nowMs)
    if (to.newTimestamps) plain.timestamp = nowMs
    // Records without a key keep their order, because those of one partition stay together.
    plain.partition =
      keepsPartitions(job) || plain.key === null
        ? record.partition % partitionCount
        : partitionForKey(plain.key, partitionCount)
    try {
      rules.checkContent(plain, compression !== 'none')
      const checking = rules.checkTime(plain.timestamp, plain.partition, nowMs)
      if (checking !== undefined) await checking
      const plainBytes = (plain.key?.length ?? 0) + (plain.value?.length ?? 0)
      const sizing = rules.checkSize(
        plain.partition,
        compression === 'none' ? plainBytes : recordBytes,
      )
      if (sizing !== undefined) await sizing
    } catch (why) {
      throw prefixed(`${selection.topic}-${record.partition}, offset ${record.offset}`, why)
    }
    all.push(plain)
  }
  return all
}

/** Checks a piece by the header of its batch. @returns the batch, unless it must be encoded anew */
async function checkedBatch(to: ToTopics, job: Job, { batch, partition }: Piece) {
  const { rules } = job
  const fits = batch !== undefined && batch.length <= rules.batchBytesMax
  if (!fits || to.newTimestamps || !keepsPartitions(job)) return undefined
  await rules.checkTime(maxTimestamp(batch, 0), partition, to.client.clock.now())
  await rules.checkSize(partition, batch.length)
  return batch
}

async function planMissing(
  { client }: ToTopics,
  selection: Selection,
  { into, notes }: TopicReport,
) {
  const { config = {}, leftOut } = (await configToCopy(selection.client, selection.topic)) ?? {}
  if (leftOut === undefined)
    notes.push("it has the default configuration, because you may not read the source's")
  else if (leftOut.length > 0) notes.push(`it has the target's default for ${leftOut.join(', ')}`)
  const toCreate = { topic: into, partitions: selection.range.leaders.size, config }
  return { toCreate, planned: (await planCopy(client, toCreate)).configs }
}

async function plan(to: ToTopics, selection: Selection, into: string): Promise<Job> {
  const existing = await partitionsOfTarget(to.client, into)
  const report = addTopic(to, selection.topic, into, selection.range)
  const { toCreate, planned } =
    existing === undefined ? await planMissing(to, selection, report) : {}
  const readRules = () =>
    topicRules(to.client, into, { isNew: existing === undefined, toRenew: TO_RENEW, planned })
  const partitionCount = existing ?? selection.range.leaders.size
  const rules = await readRules()
  const job = { selection, into, partitionCount, rules, report, toCreate, mayHaveSchemas: false }
  if (!keepsPartitions(job))
    report.notes.push(
      'the topics have different numbers of partitions, so keys are placed as the Java client places them',
    )
  if (rules.setsTimes && !to.newTimestamps)
    report.notes.push('its message.timestamp.type gives the records new timestamps')
  for await (const piece of firstPiecesOf(selection)) {
    if (to.translate) job.mayHaveSchemas ||= mayHaveSchemas(piece)
    if (rules.needsRecords || !(await checkedBatch(to, job, piece)))
      await checked(to, job, piece, await piece.records())
  }
  // The rules have counted these records.
  return { ...job, rules: await readRules() }
}

async function create({ client, isDryRun }: ToTopics, job: Job): Promise<void> {
  if (job.toCreate === undefined) return
  if (!isDryRun) await createTopic(client, job.toCreate)
  job.report.isCreated = true
  if (!isDryRun) job.rules = await topicRules(client, job.into, { isNew: true, toRenew: TO_RENEW })
}

/** How much of a piece was written. After a failure, `next` is the offset of its first missing record. */
type Outcome = { count: number; next?: number | undefined; failure?: { why: unknown } }

/** Resolves when the piece is queued, so that pieces keep their order. */
async function beginWrite(
  to: ToTopics,
  job: Job,
  piece: Piece,
  leaders: Leaders,
): Promise<{ outcome: Promise<Outcome> }> {
  const { client, translate, isDryRun } = to
  const { selection, into } = job
  const { partition, next, compression } = piece
  const seen = translate && mayHaveSchemas(piece) ? await piece.records() : undefined
  const isChanged = seen !== undefined && (await translate?.(selection.topic, into, seen))
  const batch = isChanged ? undefined : await checkedBatch(to, job, piece)
  if (batch !== undefined) {
    const writing = isDryRun
      ? Promise.resolve()
      : produceBatch(client, { topic: into, partition, leaders }, batch)
    return {
      outcome: writing.then(
        () => ({ count: recordCount(batch, 0), next }),
        (why) => ({ count: 0, failure: { why } }),
      ),
    }
  }
  const records = seen ?? (await piece.records())
  const plain = await checked(to, job, piece, records)
  let written: readonly (Written | undefined)[] = []
  const onFailure = (places: typeof written) => {
    written = places
  }
  const options = { compression, leaders, stopsAtFailure: true, onFailure }
  const writing = isDryRun
    ? Promise.resolve()
    : isOneByOne(to, job)
      ? writeInTurn()
      : producePlain(client, into, plain, options)
  async function writeInTurn(): Promise<void> {
    const places: Written[] = []
    while (places.length < plain.length) {
      const first = plain[places.length]
      let end = places.length + 1
      while (end < plain.length && plain[end]?.partition === first?.partition) end++
      const some = plain.slice(places.length, end)
      const onFailure = (last: typeof written) => {
        written = [...places, ...last]
      }
      written = places
      places.push(...(await producePlain(client, into, some, { ...options, onFailure })))
    }
  }
  const failed = (why: unknown): Outcome => ({
    count: written.filter(Boolean).length,
    next: records.find((_, index) => written[index] === undefined)?.offset,
    failure: { why },
  })
  return { outcome: writing.then(() => ({ count: records.length, next }), failed) }
}

async function transfer(to: ToTopics, job: Job): Promise<void> {
  const { selection, report } = job
  const underWay: { partition: number; outcome: Promise<Outcome> }[] = []
  const failed = new Map<number, unknown>()
  const leaders: Leaders = to.isDryRun ? new Map() : await leadersToWrite(to.client, job.into)
  // Fetches would keep the commits waiting on a shared connection.
  const committer = selection.client.fork()

  async function settleOldest(): Promise<void> {
    const oldest = underWay.shift()
    if (oldest === undefined) return
    const { count, next, failure } = await oldest.outcome
    const { partition } = oldest
    const hasMoved = next !== undefined && !failed.has(partition)
    report.records += count
    if (hasMoved) report.next[partition] = next
    if (failure !== undefined && !failed.has(partition)) failed.set(partition, failure.why)
    to.onProgress()
    if (!hasMoved || to.group === undefined || to.isDryRun) return
    const offsets = new Map([[selection.topic, new Map([[partition, next]])]])
    await commitOffsets(committer, { group: to.group }, offsets).catch((why) =>
      failed.set(partition, failed.get(partition) ?? why),
    )
  }

  try {
    for await (const piece of piecesOf(selection)) {
      underWay.push({ partition: piece.partition, ...(await beginWrite(to, job, piece, leaders)) })
      report.leftOut += piece.leftOut
      if (underWay.length >= (isOneByOne(to, job) ? 1 : PIECES_MAX)) await settleOldest()
      if (failed.size > 0) break
    }
  } finally {
    while (underWay.length > 0) await settleOldest()
    committer.close()
    report.notes.push(...job.rules.notes)
  }
  for (const why of failed.values()) throw why
}

/** @param intoOf - the name of a topic's copy */
export async function copyToTopics(
  to: ToTopics,
  selections: readonly Selection[],
  intoOf: (topic: string) => string,
): Promise<void> {
  const jobs: Job[] = []
  for (const selection of selections) jobs.push(await plan(to, selection, intoOf(selection.topic)))
  for (const { selection, into } of jobs.filter((job) => job.mayHaveSchemas)) {
    for await (const piece of firstPiecesOf(selection))
      await to.translate?.(selection.topic, into, await piece.records())
  }
  await to.beforeWrite()
  for (const job of jobs) await create(to, job)
  for (const job of jobs) await transfer(to, job)
}
