/** `samsa copy` with topics as its source. */
import { existsSync } from 'node:fs'
import { internalContentOf } from '../../actors/metadata/topic-names.ts'
import type { Client } from '../../runtime/client/client.ts'
import { commitOffsets, committedOffsets } from '../../runtime/client/committed.ts'
import type { Copying } from '../../runtime/client/copy/report.ts'
import type { Selection } from '../../runtime/client/copy/selection.ts'
import { checkOrdinary, copyToTopics } from '../../runtime/client/copy/to-topic.ts'
import { unlessCode } from '../../runtime/client/failures.ts'
import { offsetsOf } from '../../runtime/client/offsets.ts'
import { rangeOf } from '../../runtime/client/records.ts'
import type { RegistryClient } from '../../runtime/client/registry/registry.ts'
import { ZERO_UUID } from '../../transport/protocol/schema.ts'
import { prefixed, UserError } from '../../util/user-error.ts'
import { rejectMisspelt } from './names.ts'
import { checkReached, placesOf, warnIfCommitted } from './position.ts'
import { profileNames } from './profile-directory.ts'
import { stopping } from './stopping.ts'
import { asOfSource, type TargetCluster, targetClusterOf } from './target.ts'
import { namedTopics } from './topics.ts'
import { announcedTarget, type CommonOptions, warn, withClientOf } from './with-client.ts'

export type CopyOptions = CommonOptions & {
  into?: string
  source?: string
  sourceConfig?: string
  sourceSchemaRegistry?: string
  from?: string
  to?: string
  partition?: number[]
  where?: string[]
  group?: string
  newTimestamps?: boolean
  raw?: boolean
  dryRun?: boolean
  new?: boolean
}

type End = { client: Client; cluster: TargetCluster }

const isFile = (name: string): boolean => /\.(jsonl|ndjson)$/i.test(name)

const isOtherFile = (name: string): boolean => /^-$|\.(json|csv|txt)$/.test(name)
const ONLY_JSONL = 'a file must end in .jsonl'

const isDirectory = (name: string): boolean => existsSync(`${name}/`)
const asDirectory = (name: string): string => `for a directory, write --into ./${name}`

/** For names that were not found as topics. */
function adviceForFiles(names: readonly string[]): string | undefined {
  if (!names.every((name) => existsSync(name))) return undefined
  if (names.length > 1) return 'these are names of files, so put a pattern such as "*" in quotes'
  return names.some(isDirectory) ? `for the directory, write ./${names}` : undefined
}

/** No topic has a slash in its name, and none is named `.` or `..`. */
export const isPath = (name: string): boolean => /[\\/]|^\.\.?$/.test(name) || isFile(name)

/** @returns undefined if the options name no second cluster */
async function sourceClusterOf({
  source,
  sourceConfig,
  sourceSchemaRegistry,
}: CopyOptions): Promise<TargetCluster | undefined> {
  if (source === undefined && sourceConfig === undefined) {
    if (sourceSchemaRegistry === undefined) return undefined
    throw new UserError(
      '--source-schema-registry needs --source; with one cluster, write --schema-registry',
    )
  }
  const isAddress = source?.includes(':')
  if (source !== undefined && !isAddress && sourceConfig !== undefined) {
    throw new UserError('a profile and --source-config exclude each other; give one of them')
  }
  const cluster = await targetClusterOf({
    ...(source !== undefined && (isAddress ? { bootstrapServer: source } : { profile: source })),
    ...(sourceConfig !== undefined && { commandConfig: sourceConfig }),
    ...(sourceSchemaRegistry !== undefined && { schemaRegistry: sourceSchemaRegistry }),
  })
  for (const warning of cluster.file?.warnings ?? []) warn(warning)
  if (source === undefined && !cluster.file?.properties.get('bootstrap.servers')) {
    throw new UserError(`${sourceConfig} names no brokers; add --source host:port`)
  }
  return { ...cluster, isSource: true }
}

function ofSource(why: unknown): never {
  if (!(why instanceof UserError)) throw why
  throw prefixed('the source', new UserError(asOfSource(why.message), { cause: why }))
}

async function registryOf(
  { client, cluster }: End,
  { raw }: CopyOptions,
): Promise<RegistryClient | undefined> {
  if (raw) return undefined
  const found = (await import('./find-registry.ts')).registryIfAny(cluster, client)
  return cluster.isSource ? found.catch(ofSource) : found
}

async function rangeToCopy(client: Client, topic: string, options: CopyOptions) {
  const { group, partition } = options
  const { from, to } = placesOf(options)
  await checkReached(client, topic, { from, partition })
  const range = await rangeOf(client, topic, { from, to, partition, isolation: 'read_committed' })
  await warnIfCommitted(client, topic, options)
  const committed =
    group === undefined
      ? undefined
      : await committedOffsets(client, group).catch(unlessCode('GROUP_ID_NOT_FOUND'))
  for (const [each, offset] of committed?.get(topic) ?? [])
    if (range.positions.has(each)) range.positions.set(each, offset)
  if (to !== undefined) return range
  const partitions = [...range.ends.keys()]
  const ends = await offsetsOf(client, topic, { at: 'latest', partitions })
  const stable = await offsetsOf(client, topic, {
    at: 'latest',
    partitions,
    isolation: 'read_committed',
  })
  const held = partitions.find(
    (each) => stable.get(each) === range.ends.get(each) && stable.get(each) !== ends.get(each),
  )
  if (held !== undefined)
    warn(
      `${topic}-${held} has an open transaction, so its records from offset ${stable.get(held)} on are left out`,
    )
  return range
}

async function selectionsOf(
  source: End,
  names: string[],
  options: CopyOptions,
  decodes: boolean,
): Promise<Selection[]> {
  const { client, cluster } = source
  const where =
    options.where && (await import('./where.ts')).whereWithWarnings(options.where, options.group)
  const needsDecoder = !options.raw && (decodes || where !== undefined)
  const decode = needsDecoder
    ? await (await import('./decoding.ts')).recordDecoder(client, cluster, true)
    : undefined
  const isStopped = stopping()
  const selections: Selection[] = []
  const topics = await namedTopics(client, names, false, internalContentOf).catch((why) => {
    const advice = why instanceof UserError && adviceForFiles(names)
    throw advice ? new UserError(`${why.message} (${advice})`) : why
  })
  for (const topic of topics) {
    const range = await rangeToCopy(client, topic, options)
    selections.push({
      client,
      topic,
      range,
      where,
      isStopped,
      decode: async (records) => decode?.(topic, records) ?? records,
    })
  }
  return selections
}

async function toFiles(
  copying: Copying,
  source: End,
  names: string[],
  options: CopyOptions & { into: string },
) {
  const { copyToDirectory, copyToFile } = await import('../../runtime/client/copy/to-files.ts')
  const { into, group, newTimestamps } = options
  if (group !== undefined || newTimestamps) {
    throw new UserError(
      `${newTimestamps ? '--new-timestamps' : '--group'} needs a topic as its target, and ${into} is a file`,
    )
  }
  if (isOtherFile(into))
    throw new UserError(`--into ${into}: ${ONLY_JSONL}. If you mean a directory, add a slash`)
  const selections = await selectionsOf(source, names, options, true)
  if (!isFile(into)) {
    for (const { topic } of selections) checkOrdinary(topic)
    return copyToDirectory(
      { ...copying, client: source.client, registry: await registryOf(source, options) },
      selections,
      into,
    )
  }
  const [only, ...others] = selections
  if (only === undefined || others.length > 0)
    throw new UserError('a file takes one topic; name a directory, such as --into ./sample')
  await copyToFile(copying, only, into)
}

async function rejectCopyOntoItself(source: End, target: End, topic: string): Promise<void> {
  /** Before Kafka 2.8, topics have no id. Clusters from one Docker image may share theirs. */
  async function identityIn({ client }: End): Promise<string> {
    const { topics, clusterId, brokers } = await client.metadata([topic])
    const id = topics[0]?.topicId ?? ZERO_UUID
    const addresses = brokers.map(({ host, port }) => `${host}:${port}`).sort()
    return id === ZERO_UUID ? `${clusterId} ${addresses}` : id
  }
  if ((await identityIn(source)) !== (await identityIn(target))) return
  throw new UserError(
    `${topic} would be copied onto itself; name another topic with --into, or another cluster with --source`,
  )
}

/** A copy creates its target, so a mistake in the name would put the records where nobody reads them. */
export async function checkInto(client: Client, { into, new: isNew }: CopyOptions): Promise<void> {
  if (into === undefined || isNew) return
  if (!into.includes(':') && (await client.metadata([into])).topics[0]?.errorCode === 0) return
  if (into.includes(':') || profileNames().includes(into)) {
    throw new UserError(
      `--into names a topic, but ${into} is a cluster; write ${into.includes(':') ? '-b' : '--profile'} ${into} for the target, and name the source with --source`,
    )
  }
  const advice = isOtherFile(into) ? ONLY_JSONL : isDirectory(into) && asDirectory(into)
  if (advice)
    throw new UserError(
      `--into ${into} would be a topic; ${advice}. If you mean a topic, add --new`,
    )
  rejectMisspelt(
    into,
    (await client.metadata()).topics.flatMap(({ name }) => name ?? []),
    'topic',
  )
}

async function toTopics(
  copying: Copying,
  source: End,
  target: End,
  names: string[],
  options: CopyOptions,
) {
  const { into, group, newTimestamps = false } = options
  const selections = await selectionsOf(source, names, options, false).catch((why) =>
    source.cluster.isSource ? ofSource(why) : Promise.reject(why),
  )
  if (into !== undefined && selections.length > 1) {
    throw new UserError(`--into ${into} takes one topic; ${asDirectory(into)}`)
  }
  for (const { topic } of selections) {
    if ((into ?? topic) === topic) await rejectCopyOntoItself(source, target, topic)
  }
  await checkInto(target.client, options)
  async function beforeWrite(): Promise<void> {
    if (group === undefined || copying.isDryRun) return
    // This fails if the group has members, before anything is written.
    await commitOffsets(
      source.client,
      { group },
      new Map(selections.map(({ topic, range }) => [topic, range.positions])),
    ).catch(unlessActive(group))
  }
  const registries = source.cluster.isSource && {
    source: await registryOf(source, options),
    target: await registryOf(target, options),
  }
  const translate =
    registries && (registries.source ?? registries.target)
      ? (await import('../../runtime/client/copy/to-registry.ts')).translatorOf(registries, {
          ...copying,
          onAdded: (schema) => copying.report.schemas.push(schema),
        })
      : undefined
  await copyToTopics(
    { ...copying, client: target.client, translate, newTimestamps, group, beforeWrite },
    selections,
    (topic) => into ?? topic,
  )
  const [made] = copying.report.topics
  if (into !== undefined && !options.new && made?.isCreated)
    made.notes.push(`it is a topic; ${asDirectory(into)}`)
}

const unlessActive =
  (group: string) =>
  (why: unknown): never => {
    unlessCode('UNKNOWN_MEMBER_ID')(why)
    throw new UserError(
      `group ${group} has members; stop them, or give the copy a group of its own`,
    )
  }

export async function copyTopics(
  copying: Copying,
  names: string[],
  options: CopyOptions,
): Promise<void> {
  const { into } = options
  const named = await sourceClusterOf(options)
  if (into !== undefined && isPath(into)) {
    const cluster = named ?? (await announcedTarget(options))
    return withClientOf(cluster, (client) =>
      toFiles(copying, { client, cluster }, names, { ...options, into }),
    )
  }
  const cluster = await announcedTarget(options)
  const from = named ?? cluster
  // Even within one cluster, the writes get their own connections, so that they do not wait behind fetches.
  await withClientOf(from, (reader) =>
    withClientOf(cluster, (client) =>
      toTopics(copying, { client: reader, cluster: from }, { client, cluster }, names, options),
    ),
  )
}
