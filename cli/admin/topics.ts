/** `samsa topics`: lists, describes, creates, enlarges and deletes topics. */

import { internalContentOf } from '../../actors/metadata/topic-names.ts'
import type { Client } from '../../runtime/client/client.ts'
import { describeConfigs } from '../../runtime/client/configs.ts'
import { type PartitionDescription, whyCompactedStays } from '../../runtime/client/descriptions.ts'
import { type Eligible, withEligible } from '../../runtime/client/eligible.ts'
import { emptyTopic } from '../../runtime/client/emptying.ts'
import {
  createTopics,
  deleteTopics,
  describeTopics,
  setPartitionCount,
  type TopicDescription,
  type TopicResult,
} from '../../runtime/client/topics.ts'
import { KafkaError } from '../../transport/protocol/errors.ts'
import { totalOf } from '../../util/lists.ts'
import { printable } from '../../util/printable.ts'
import { pairsOf } from '../arguments/pairs.ts'
import { lines, plainCounted, table, tableOf } from '../output/table.ts'
import { type Confirming, confirmTopics } from './confirm.ts'
import { chosen, hasWildcard } from './names.ts'
import { type CommonOptions, printResult, withClient } from './with-client.ts'

const topicKind = { what: 'topic', verbs: ['create', 'alter', 'empty', 'delete'] }

/** @param spared - no pattern matches these */
export async function namedTopics(
  client: Client,
  names: string[],
  internal = false,
  spared?: (topic: string) => unknown,
): Promise<string[]> {
  // The list of all topics may be long. Only patterns and the hint for a wrong name need it.
  if (!names.some(hasWildcard)) {
    const named = await client.metadata(names)
    if (named.topics.every(({ errorCode }) => errorCode === 0)) return [...new Set(names)]
  }
  const { topics } = await client.metadata()
  const namesOf = (some: typeof topics) => some.flatMap(({ name }) => name ?? [])
  const hidden = internal ? [] : namesOf(topics.filter(({ isInternal }) => isInternal))
  return chosen(names, namesOf(topics), { ...topicKind, hidden, spared })
}

/** The topics that a command changes for good, once the user has agreed. */
async function confirmedTopics(client: Client, names: string[], verb: string, options: Confirming) {
  const topics = await namedTopics(client, names, false, internalContentOf)
  const isByPattern = names.some(hasWildcard)
  await confirmTopics(options, { verb, topics, isByPattern, advice: 'to do it anyway, add --yes' })
  return topics
}

const recordCount = ({ partitions }: TopicDescription): number | null =>
  totalOf(partitions.map(({ begin, end }) => (begin === null || end === null ? null : end - begin)))

const isInSync = ({ replicas, isr }: TopicDescription['partitions'][number]): boolean =>
  isr.length >= replicas.length

function listed(topics: readonly TopicDescription[]): string {
  if (topics.length === 0) return 'no topics; samsa topics create NAME makes one'
  const rows = topics.map((topic) => {
    const { partitions } = topic
    const behind = partitions.filter((partition) => !isInSync(partition)).length
    const replicas = partitions[0]?.replicas.length ?? 0
    return [topic.topic, partitions.length, replicas, recordCount(topic), behind]
  })
  return table(['TOPIC', 'PARTITIONS', 'REPLICAS', 'RECORDS', 'UNDER-REPLICATED'], rows)
}

type ListOptions = CommonOptions & { internal?: boolean }

/** Without names, lists the topics; with names, describes them. */
export const topics = (names: string[], options: ListOptions): Promise<void> =>
  withClient(options, async (client) => {
    if (names.length > 0) return describe(client, names, options)
    const all = await describeTopics(client)
    const shown = all.filter(({ isInternal }) => options.internal || !isInternal)
    printResult(options, shown, () => listed(shown))
  })

async function describe(client: Client, names: string[], options: ListOptions): Promise<void> {
  const found = await describeTopics(client, await namedTopics(client, names, options.internal))
  const described = await Promise.all(
    found.map(async (topic) => {
      const configs = await describeConfigs(client, { type: 'topic', name: topic.topic })
      const own = configs.filter(({ source }) => source === 'DYNAMIC_TOPIC_CONFIG')
      const partitions = await withEligible(client, topic.topic, topic.partitions)
      return {
        ...topic,
        partitions,
        config: Object.fromEntries(own.map(({ name, value }) => [name, value])),
      }
    }),
  )
  printResult(options, described, () => described.map(detailed).join('\n\n'))
}

type Detailed = Omit<TopicDescription, 'partitions'> & {
  partitions: (PartitionDescription & Eligible)[]
  config: Record<string, string | null>
}

function detailed(topic: Detailed): string {
  const { partitions, config } = topic
  const records = recordCount(topic)
  const parts = [
    plainCounted(partitions.length, 'partition'),
    ...(records === null ? [] : [plainCounted(records, 'record')]),
    ...Object.entries(config).map(([name, value]) => `${name}=${value}`),
  ]
  const hasElr = partitions.some(({ elr, lastKnownElr }) => elr.length + lastKnownElr.length > 0)
  const rows = tableOf(partitions, {
    PARTITION: ({ partition }) => partition,
    LEADER: ({ leader }) => leader,
    REPLICAS: ({ replicas }) => replicas.join(','),
    ISR: ({ isr }) => isr.join(',') || null,
    ...(hasElr && {
      ELR: ({ elr }) => elr.join(',') || null,
      'LAST KNOWN ELR': ({ lastKnownElr }) => lastKnownElr.join(',') || null,
    }),
    'FIRST OFFSET': ({ begin }) => begin,
    'END OFFSET': ({ end }) => end,
  })
  const hint = partitions.some(({ leader }) => leader === null)
    ? '\nsamsa elect shows the replicas of the partitions without a leader.'
    : ''
  return `${printable(`${topic.topic}: ${parts.join(', ')}`)}\n${rows}${hint}`
}

type CreateOptions = CommonOptions & {
  partitions?: number
  replicationFactor?: number
  config?: string[]
  ifNotExists?: boolean
}

/** Shows the topics that were changed, and then the first failure. */
function showOutcomes<T extends { topic: string }>(
  options: CommonOptions,
  outcomes: readonly TopicResult<T>[],
  text: (changed: TopicResult<T>) => string,
): void {
  const changed = outcomes.filter(({ failure }) => failure === undefined)
  const failed = outcomes.find(({ failure }) => failure !== undefined)
  if (changed.length > 0 || (options.json && failed === undefined)) {
    printResult(options, changed, () => lines(changed.map(text)))
  }
  if (failed?.failure !== undefined) throw failed.failure
}

export const create = (names: string[], options: CreateOptions): Promise<void> =>
  withClient(options, async (client) => {
    const usage = { option: '--config', form: 'name=value, such as retention.ms=86400000' }
    const config = Object.fromEntries(pairsOf(options.config ?? [], usage))
    const { partitions, replicationFactor, ifNotExists } = options
    const wanted = names.map((topic) => ({ topic, partitions, replicationFactor, config }))
    const outcomes = await createTopics(client, wanted)
    const isLeftAlone = ({ failure }: TopicResult<unknown>) =>
      ifNotExists && failure?.code === 'TOPIC_ALREADY_EXISTS'
    showOutcomes(
      options,
      outcomes.filter((outcome) => !isLeftAlone(outcome)),
      ({ topic, partitions: count, replicationFactor: copies }) =>
        `created ${topic} with ${plainCounted(count, 'partition')}, ${plainCounted(copies, 'replica')} each`,
    )
  })

type AlterOptions = CommonOptions & Confirming & { partitions: number }

export const alter = (names: string[], options: AlterOptions): Promise<void> =>
  withClient(options, async (client) => {
    const { partitions } = options
    const found = await confirmedTopics(client, names, 'Add partitions to', options)
    for (const topic of found) await setPartitionCount(client, topic, partitions)
    const changed = found.map((topic) => ({ topic, partitions }))
    const messages = found.map(
      (topic) => `${topic} has ${plainCounted(partitions, 'partition')} now`,
    )
    printResult(options, changed, () => lines(messages))
  })

async function showEmptying(client: Client, names: string[], options: CommonOptions) {
  const found = await namedTopics(client, names, false, internalContentOf)
  const outcomes: TopicResult<{ topic: string; recordsMax: number | null }>[] = []
  for (const described of await describeTopics(client, found)) {
    const { topic } = described
    const configs = await describeConfigs(client, { type: 'topic', name: topic })
    const stays = configs.some(
      ({ name, value }) => name === 'cleanup.policy' && value === 'compact',
    )
    const failure = stays ? new KafkaError('POLICY_VIOLATION', whyCompactedStays(topic)) : undefined
    outcomes.push({ topic, recordsMax: recordCount(described), failure })
  }
  showOutcomes(options, outcomes, ({ topic, recordsMax }) => {
    const size =
      recordsMax === null ? '' : `, which has at most ${plainCounted(recordsMax, 'record')}`
    return `would empty ${topic}${size}`
  })
}

type EmptyOptions = CommonOptions & Confirming & { dryRun?: boolean }

export const empty = (names: string[], options: EmptyOptions): Promise<void> =>
  withClient(options, async (client) => {
    if (options.dryRun) return showEmptying(client, names, options)
    const outcomes: TopicResult<{ topic: string }>[] = []
    for (const topic of await confirmedTopics(client, names, 'Delete all records of', options)) {
      const failure = await emptyTopic(client, topic).catch((why: unknown) =>
        why instanceof KafkaError ? why : Promise.reject(why),
      )
      outcomes.push({ topic, failure: failure ?? undefined })
    }
    showOutcomes(options, outcomes, ({ topic }) => `emptied ${topic}`)
  })

export const deleteNamedTopics = (
  names: string[],
  options: CommonOptions & Confirming,
): Promise<void> =>
  withClient(options, async (client) => {
    const found = await confirmedTopics(client, names, 'Delete', options)
    showOutcomes(options, await deleteTopics(client, found), ({ topic }) => `deleted ${topic}`)
  })
