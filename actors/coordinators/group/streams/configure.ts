/**
 * Applies a topology to the topics of the cluster: decides the partitions of repartition and changelog topics, and the
 * number of tasks of each subtopology (KIP-1071).
 *
 * The counts must be the same as in Kafka, because an application keeps its internal topics when it switches to another
 * group protocol or moves to another cluster.
 */
import { firstFew, type StreamsStatus, streamsStatus } from './status.ts'
import { TASKS_MAX } from './tasks.ts'
import {
  copartitionedTopics,
  type InternalTopic,
  invalidTopology,
  type Subtopology,
  sortedSubtopologies,
  sourceTopicsOf,
  type Topology,
} from './topology.ts'

/** A subtopology whose internal topics all have a partition count. */
export type ConfiguredSubtopology = Subtopology & { tasks: number }

export type ConfiguredTopology = {
  /** Why the topology cannot run; undefined if it is ready. */
  problem: StreamsStatus | undefined
  /** By id, in order. Empty unless the topology is ready. */
  subtopologies: ReadonlyMap<string, ConfiguredSubtopology>
  /** The internal topics to create. */
  missing: InternalTopic[]
}

/** The number of partitions of a topic; undefined if it does not exist. */
export type PartitionsOf = (topic: string) => number | undefined

/** @throws KafkaError STREAMS_INVALID_TOPOLOGY */
export function configureTopology(topology: Topology, existing: PartitionsOf): ConfiguredTopology {
  const subtopologies = sortedSubtopologies(topology)
  const sources = new Set(subtopologies.flatMap(({ sourceTopics }) => sourceTopics))
  const absent = [...sources].filter((topic) => existing(topic) === undefined).sort()
  if (absent.length > 0) {
    return notReady(
      streamsStatus('MISSING_SOURCE_TOPICS', `Source topics ${firstFew(absent)} are missing.`),
    )
  }

  const fixed = new Map(
    subtopologies
      .flatMap(({ repartitionSourceTopics }) => repartitionSourceTopics)
      .filter(({ partitions }) => partitions > 0)
      .map(({ name, partitions }) => [name, partitions]),
  )
  const planned = planRepartitionTopics(subtopologies, fixed, existing)
  const count = (topic: string) => existing(topic) ?? planned.get(topic) ?? 0
  for (const topics of subtopologies.flatMap(copartitionedTopics)) {
    const conflict = copartition(topics, { fixed, planned, count })
    if (conflict !== undefined) return wronglyPartitioned(conflict)
  }

  const configured = subtopologies.map((of) => {
    const tasks = largest(sourceTopicsOf(of).map(count))
    return {
      ...of,
      tasks,
      stateChangelogTopics: of.stateChangelogTopics.map((each) => ({ ...each, partitions: tasks })),
      repartitionSourceTopics: of.repartitionSourceTopics.map((each) => ({
        ...each,
        partitions: planned.get(each.name) ?? each.partitions,
      })),
    }
  })
  return compareInternalTopics(configured, existing)
}

/** A repartition topic gets as many partitions as the largest input of the subtopology that writes it. */
function planRepartitionTopics(
  subtopologies: Subtopology[],
  fixed: ReadonlyMap<string, number>,
  existing: PartitionsOf,
): Map<string, number> {
  const planned = new Map(fixed)
  const plan = (of: Subtopology): boolean => {
    const open = of.repartitionSinkTopics.filter((topic) => !planned.has(topic))
    const partitions = Math.max(
      largest(of.sourceTopics.map(existing)),
      largest(of.repartitionSourceTopics.map(({ name }) => planned.get(name))),
    )
    if (partitions === 0) return open.length === 0
    for (const topic of open) planned.set(topic, partitions)
    return true
  }
  for (let waiting = subtopologies; waiting.length > 0;) {
    const rest = waiting.filter((of) => !plan(of))
    if (rest.length === waiting.length) {
      invalidTopology('Failed to compute number of partitions: repartition topics form a loop.')
    }
    waiting = rest
  }
  for (const { name } of subtopologies.flatMap((of) => of.repartitionSourceTopics)) {
    if (planned.has(name)) continue
    invalidTopology(`Failed to compute number of partitions: no subtopology writes to ${name}.`)
  }
  return planned
}

type Counts = {
  /** The partition counts that the application has set for repartition topics. */
  fixed: ReadonlyMap<string, number>
  /** The planned partition count of every repartition topic. */
  planned: Map<string, number>
  count(topic: string): number
}

/**
 * Gives topics that are joined the same partition count. The source topics decide the count.
 * Without source topics, the repartition topics with a fixed count decide. Without those, the
 * largest topic decides.
 *
 * @returns an error message if the counts conflict
 */
function copartition(topics: string[], { fixed, planned, count }: Counts): string | undefined {
  const sources = topics.filter((topic) => !planned.has(topic))
  const deciding = sources.length > 0 ? sources : topics.filter((topic) => fixed.has(topic))
  if (new Set(deciding.map(count)).size > 1) {
    const counts = deciding.sort().map((topic) => `${topic}=${count(topic)}`)
    return `Following topics do not have the same number of partitions: [{${counts.join(', ')}}]`
  }
  const partitions = largest((deciding.length > 0 ? deciding : topics).map(count))
  for (const topic of topics.filter((each) => planned.has(each))) {
    if (!fixed.has(topic)) planned.set(topic, partitions)
    else if (count(topic) !== partitions) {
      return `Number of partitions [${count(topic)}] of repartition topic [${topic}] doesn't match number of partitions [${partitions}] of the source topic.`
    }
  }
  return undefined
}

function compareInternalTopics(
  all: ConfiguredSubtopology[],
  existing: PartitionsOf,
): ConfiguredTopology {
  const internal = all.flatMap((of) => [...of.repartitionSourceTopics, ...of.stateChangelogTopics])
  const missing: InternalTopic[] = []
  for (const topic of new Map(internal.map((each) => [each.name, each])).values()) {
    const found = existing(topic.name)
    if (found === undefined) missing.push(topic)
    else if (found !== topic.partitions) {
      return wronglyPartitioned(
        `Existing topic ${topic.name} has different number of partitions: expected ${topic.partitions}, found ${found}`,
      )
    }
  }
  if (missing.length > 0) {
    const names = firstFew(missing.map(({ name }) => name).sort())
    return notReady(
      streamsStatus('MISSING_INTERNAL_TOPICS', `Internal topics are missing: ${names}`),
      missing,
    )
  }
  const tasks = all.reduce((sum, of) => sum + of.tasks, 0)
  if (tasks > TASKS_MAX)
    invalidTopology(`The topology has ${tasks} tasks; the limit is ${TASKS_MAX}.`)
  const subtopologies = new Map(all.map((of) => [of.subtopologyId, of]))
  return { problem: undefined, subtopologies, missing }
}

const notReady = (problem: StreamsStatus, missing: InternalTopic[] = []): ConfiguredTopology => ({
  problem,
  subtopologies: new Map(),
  missing,
})

const wronglyPartitioned = (why: string) =>
  notReady(streamsStatus('INCORRECTLY_PARTITIONED_TOPICS', why))

const largest = (counts: (number | undefined)[]): number =>
  counts.reduce<number>((most, count) => Math.max(most, count ?? 0), 0)
