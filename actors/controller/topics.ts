/** Creates, deletes and enlarges topics (KIP-631). Each topic succeeds or fails on its own. */

import type { CreateTopics } from '../../transport/messages/19-create-topics.ts'
import type { DeleteTopics } from '../../transport/messages/20-delete-topics.ts'
import type { CreatePartitions } from '../../transport/messages/37-create-partitions.ts'
import type { Request, Response } from '../../transport/protocol/api.ts'
import { type ErrorName, errorCodes, KafkaError, reject } from '../../transport/protocol/errors.ts'
import { ZERO_UUID } from '../../transport/protocol/schema.ts'
import type { MetadataRecord } from '../../transport/records/metadata.ts'
import { duplicatesIn } from '../../util/duplicates.ts'
import { invariant } from '../../util/invariant.ts'
import { topicConfigDescriber } from '../config/describe.ts'
import { validateTopicConfigs } from '../config/topic-config.ts'
import { configResourceCodes } from '../config/types.ts'
import type { PartitionState, TopicView } from '../metadata/image.ts'
import { partitionRecord } from '../metadata/snapshot.ts'
import { METADATA_TOPIC, topicNameFault } from '../metadata/topic-names.ts'
import {
  type ClusterState,
  type Decision,
  directoryChooser,
  errorFields,
  mayLead,
  noError,
  noSuchTopic,
  OPERATION_RECORDS_MAX,
} from './cluster.ts'
import { takesReplicas, uncordonedBrokers } from './cordoned.ts'
import { RECOVERED } from './partition-change.ts'
import { placeReplicas } from './replica-placer.ts'
import { checkStorable } from './zk-storable.ts'

type CreatableTopic = Request<typeof CreateTopics>['topics'][number]
export type CreatedTopic = Response<typeof CreateTopics>['topics'][number]
type DeletedTopic = Response<typeof DeleteTopics>['responses'][number]
type EnlargedTopic = Response<typeof CreatePartitions>['results'][number]

/** A KafkaError becomes the error of one entry. Any other exception fails the whole request. */
export function catchKafkaError<T>(
  work: () => T,
  rejected: (error: ErrorName, message: string) => T,
): T {
  try {
    return work()
  } catch (error) {
    if (error instanceof KafkaError) return rejected(error.code, error.message)
    throw error
  }
}

export const failedTopic = (name: string, error: ErrorName, why: string | null): CreatedTopic => ({
  name,
  topicId: ZERO_UUID,
  ...errorFields(error, why),
  topicConfigErrorCode: errorCodes.NONE,
  numPartitions: -1,
  replicationFactor: -1,
  configs: [],
})

const CREATE_IN_STEPS = 'Create fewer partitions, and add the others in further requests.'

/** @throws KafkaError POLICY_VIOLATION if the request has too many partitions */
export function createTopics(
  cluster: ClusterState,
  { topics, validateOnly }: Request<typeof CreateTopics>,
): Decision<CreatedTopic[]> {
  const partitions = topics.reduce((sum, topic) => sum + requestedPartitions(cluster, topic), 0)
  if (partitions > OPERATION_RECORDS_MAX) {
    reject(
      'POLICY_VIOLATION',
      `Excessively large number of partitions per request: ${partitions}, at most ${OPERATION_RECORDS_MAX}. ${CREATE_IN_STEPS}`,
    )
  }
  const records: MetadataRecord[] = []
  const { distinct, repeated } = byName(topics)
  const describe = topicConfigDescriber(cluster.config, 'typed')
  const response = distinct.map((topic) =>
    catchKafkaError(
      () => {
        if (repeated.has(topic.name)) {
          reject('INVALID_REQUEST', `Duplicate topic name: ${topic.name}`)
        }
        const created = createTopic(cluster, topic, describe)
        checkStorable(cluster, created.records)
        if (!validateOnly) records.push(...created.records)
        return created.response
      },
      (error, message) => failedTopic(topic.name, error, message),
    ),
  )
  if (records.length > OPERATION_RECORDS_MAX) {
    reject(
      'POLICY_VIOLATION',
      `One request can create at most ${OPERATION_RECORDS_MAX} topics, partitions and configurations together, not ${records.length}. ${CREATE_IN_STEPS}`,
    )
  }
  return { records, response }
}

/** The response lists each name once, even if the request repeats it. */
function byName<T extends { name: string }>(topics: readonly T[]) {
  const distinct = new Map<string, T>()
  const repeated = new Set<string>()
  for (const topic of topics) {
    if (distinct.has(topic.name)) repeated.add(topic.name)
    else distinct.set(topic.name, topic)
  }
  return { distinct: [...distinct.values()], repeated }
}

/** The number of partitions that the request names, before any check. */
function requestedPartitions(
  { config }: ClusterState,
  { numPartitions, assignments }: CreatableTopic,
): number {
  if (assignments.length > 0) return assignments.length
  return numPartitions === -1 ? config.int('num.partitions') : Math.max(0, numPartitions)
}

function createTopic(
  cluster: ClusterState,
  topic: CreatableTopic,
  describe: ReturnType<typeof topicConfigDescriber>,
): Decision<CreatedTopic> {
  const { name } = topic
  checkNewName(cluster, name)
  const overrides = new Map(
    topic.configs.map((config) => [
      config.name,
      config.value ??
        reject('INVALID_CONFIG', `Null value not supported for topic configs: ${config.name}`),
    ]),
  )
  validateTopicConfigs(cluster.config, overrides, cluster.image.zkMigrationState() === 'migration')
  const replicaLists =
    topic.assignments.length > 0
      ? manualAssignment(cluster, topic)
      : automaticAssignment(cluster, topic)
  cluster.chargePartitions?.(replicaLists.length)
  const topicId = cluster.random.uuid()
  const [first] = replicaLists
  invariant(first !== undefined, 'a new topic has partitions')
  const configs = describe(overrides)
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .map(({ name, value, readOnly, configSource, isSensitive }) => ({
      name,
      value: isSensitive ? null : value,
      readOnly,
      configSource,
      isSensitive,
    }))
  return {
    records: [
      { type: 'TopicRecord', name, topicId },
      ...Array.from(
        overrides,
        ([key, value]): MetadataRecord => ({
          type: 'ConfigRecord',
          resourceType: configResourceCodes.topic,
          resourceName: name,
          name: key,
          value,
        }),
      ),
      ...newPartitions(cluster, { id: topicId, name }, 0, replicaLists),
    ],
    response: {
      name,
      topicId,
      ...noError,
      topicConfigErrorCode: errorCodes.NONE,
      numPartitions: replicaLists.length,
      replicationFactor: first.length,
      configs,
    },
  }
}

function checkNewName({ image }: ClusterState, name: string): void {
  const fault = topicNameFault(name)
  if (fault !== undefined) reject('INVALID_TOPIC_EXCEPTION', `Topic name is invalid: ${fault}`)
  if (name === METADATA_TOPIC)
    reject('INVALID_REQUEST', `${METADATA_TOPIC} is an internal topic, which no request can create`)
  if (image.topicByName(name) !== undefined) {
    reject('TOPIC_ALREADY_EXISTS', `Topic '${name}' already exists.`)
  }
  const [alike] = image.topicsLike(name)
  if (alike !== undefined) {
    reject(
      'INVALID_TOPIC_EXCEPTION',
      `Topic '${name}' collides with existing topic: ${alike}. Metrics show '.' as '_'.`,
    )
  }
}

/** @throws KafkaError INVALID_PARTITIONS, INVALID_REPLICATION_FACTOR */
function automaticAssignment(cluster: ClusterState, topic: CreatableTopic): number[][] {
  const { config } = cluster
  if (topic.replicationFactor < -1 || topic.replicationFactor === 0) {
    reject(
      'INVALID_REPLICATION_FACTOR',
      'Replication factor must be larger than 0, or -1 for default.replication.factor',
    )
  }
  if (topic.numPartitions < -1 || topic.numPartitions === 0) {
    reject(
      'INVALID_PARTITIONS',
      'Number of partitions must be larger than 0, or -1 for num.partitions',
    )
  }
  const partitions = topic.numPartitions === -1 ? config.int('num.partitions') : topic.numPartitions
  const replicationFactor =
    topic.replicationFactor === -1
      ? config.int('default.replication.factor')
      : topic.replicationFactor
  return assignReplicas(cluster, topic.name, partitions, replicationFactor)
}

/**
 * A fenced broker may get replicas, as in Kafka, because a stopped broker usually returns. Unlike in
 * Kafka, a broker in controlled shutdown may get them too, so that a request does not fail at that
 * moment.
 */
function assignReplicas(
  cluster: ClusterState,
  topicName: string,
  partitions: number,
  replicationFactor: number,
): number[][] {
  const usable = uncordonedBrokers(cluster, replicationFactor).map((broker) => ({
    id: broker.id,
    rack: broker.rack,
    fenced: !mayLead(cluster, broker.id),
  }))
  const random = cluster.random.forTopic?.(topicName) ?? cluster.random
  return placeReplicas(usable, partitions, replicationFactor, random)
}

/** @throws KafkaError INVALID_REQUEST, INVALID_REPLICA_ASSIGNMENT */
function manualAssignment(cluster: ClusterState, topic: CreatableTopic): number[][] {
  if (topic.replicationFactor !== -1 || topic.numPartitions !== -1) {
    reject(
      'INVALID_REQUEST',
      'A manual partition assignment was specified: leave numPartitions and replicationFactor at -1.',
    )
  }
  const lists: number[][] = []
  const size = topic.assignments[0]?.brokerIds.length
  for (const { partitionIndex, brokerIds } of topic.assignments) {
    const wrong = (why: string): never => reject('INVALID_REPLICA_ASSIGNMENT', why)
    if (lists[partitionIndex] !== undefined)
      wrong(`Found multiple manual assignments for partition ${partitionIndex}`)
    if (partitionIndex < 0 || partitionIndex >= topic.assignments.length) {
      wrong('partitions should be a consecutive sequence that starts at 0')
    }
    checkAssignment(cluster, brokerIds, size)
    checkHasActiveBroker(cluster, brokerIds, partitionIndex)
    lists[partitionIndex] = brokerIds
  }
  return lists
}

/**
 * @param size - the number of replicas of the other partitions
 * @throws KafkaError INVALID_REPLICA_ASSIGNMENT
 */
export function checkAssignment(
  { image }: ClusterState,
  brokerIds: readonly number[],
  size?: number,
) {
  const wrong = (why: string): never => reject('INVALID_REPLICA_ASSIGNMENT', why)
  const manual = 'The manual partition assignment includes'
  if (brokerIds.length === 0) wrong(`${manual} an empty replica list.`)
  if (new Set(brokerIds).size < brokerIds.length)
    wrong(`${manual} a broker more than once: [${brokerIds}]`)
  for (const id of brokerIds) {
    const broker =
      image.brokers().get(id) ?? wrong(`${manual} broker ${id}, but no such broker is registered.`)
    if (!takesReplicas(broker)) {
      wrong(`${manual} broker ${id}, but all its log directories are cordoned.`)
    }
  }
  if (size !== undefined && brokerIds.length !== size) {
    wrong(
      `${manual} a partition with ${brokerIds.length} replica(s), but other partitions have ${size}.`,
    )
  }
}

function checkHasActiveBroker(
  cluster: ClusterState,
  brokerIds: readonly number[],
  partition: number,
) {
  if (brokerIds.some((id) => mayLead(cluster, id))) return
  reject(
    'INVALID_REPLICA_ASSIGNMENT',
    `All brokers of the manual partition assignment for partition ${partition} are fenced or in controlled shutdown`,
  )
}

function newPartitions(
  cluster: ClusterState,
  { id: topicId, name }: { id: string; name: string },
  firstPartition: number,
  replicaLists: number[][],
): MetadataRecord[] {
  const directoryOf = directoryChooser(cluster, name)
  const isInSync = (id: number) => mayLead(cluster, id)
  const none: number[] = []
  return replicaLists.map((replicas, at) => {
    const partition = firstPartition + at
    const isr = replicas.every(isInSync) ? replicas : replicas.filter(isInSync)
    const leader = isr[0]
    invariant(leader !== undefined, 'P9: a broker that may lead has a replica of a new partition')
    return partitionRecord(topicId, {
      partition,
      replicas,
      directories: replicas.map((id) => directoryOf(id, partition)),
      isr,
      removingReplicas: none,
      addingReplicas: none,
      leader,
      leaderEpoch: 0,
      partitionEpoch: 0,
      leaderRecoveryState: RECOVERED,
      elr: none,
      lastKnownElr: none,
    })
  })
}

/** A topic that the request names by its name or by its id. */
export type TopicToDelete = { name: string | null; topicId: string }

export function deleteTopics(
  { image, chargePartitions }: ClusterState,
  topics: readonly TopicToDelete[],
): Decision<DeletedTopic[]> {
  const records: MetadataRecord[] = []
  const repeated = duplicatesIn(topics.map(({ name, topicId }) => name ?? topicId))
  const rejectedOnce = new Set<string>()
  const named = new Set(topics.flatMap(({ name }) => image.topicByName(name ?? '')?.id ?? []))
  const byId = new Set(topics.flatMap(({ name, topicId }) => (name === null ? topicId : [])))
  const response = topics.flatMap(({ name, topicId }): DeletedTopic[] => {
    const rejected = (error: ErrorName, why: string) => [
      { name, topicId, ...errorFields(error, why) },
    ]
    if (name !== null && topicId !== ZERO_UUID) {
      return rejected('INVALID_REQUEST', 'Topic name and topic ID can not both be specified.')
    }
    if (name === null && topicId === ZERO_UUID) {
      return rejected('INVALID_REQUEST', 'Neither topic name nor id were specified.')
    }
    const key = name ?? topicId
    if (repeated.has(key)) {
      if (rejectedOnce.has(key)) return []
      rejectedOnce.add(key)
      return rejected('INVALID_REQUEST', 'Duplicate topic name or id.')
    }
    const topic = name === null ? image.topicById(topicId) : image.topicByName(name)
    if (topic === undefined) {
      return name === null
        ? rejected(
            'UNKNOWN_TOPIC_ID',
            `This server does not host this topic ID: ${topicId} does not exist.`,
          )
        : rejected('UNKNOWN_TOPIC_OR_PARTITION', noSuchTopic(name))
    }
    if (byId.has(topic.id) && named.has(topic.id)) {
      if (name === null) return []
      const why = 'The topic name maps to an ID that the request names too'
      return [{ name, topicId: topic.id, ...errorFields('INVALID_REQUEST', why) }]
    }
    const outcome = catchKafkaError<ReturnType<typeof errorFields>>(() => {
      chargePartitions?.(topic.partitionCount())
      records.push({ type: 'RemoveTopicRecord', topicId: topic.id })
      return noError
    }, errorFields)
    return [{ name: topic.name, topicId: topic.id, ...outcome }]
  })
  return { records, response }
}

export function createPartitions(
  cluster: ClusterState,
  { topics, validateOnly }: Request<typeof CreatePartitions>,
): Decision<EnlargedTopic[]> {
  const records: MetadataRecord[] = []
  const { distinct, repeated } = byName(topics)
  const response = distinct.map((enlarged): EnlargedTopic => {
    const { name } = enlarged
    return catchKafkaError(
      () => {
        if (repeated.has(name)) {
          reject('INVALID_REQUEST', `Duplicate topic name: ${name}`)
        }
        const topic =
          cluster.image.topicByName(name) ?? reject('UNKNOWN_TOPIC_OR_PARTITION', noSuchTopic(name))
        const added = addedPartitions(cluster, topic, enlarged)
        checkStorable(cluster, added)
        cluster.chargePartitions?.(added.length)
        if (!validateOnly) records.push(...added)
        return { name, ...noError }
      },
      (error, message) => ({ name, ...errorFields(error, message) }),
    )
  })
  return { records, response }
}

/** During a reassignment, replicas that will be removed do not count. */
export const replicationFactorOf = ({ replicas, removingReplicas }: PartitionState): number =>
  replicas.length - removingReplicas.length

function addedPartitions(
  cluster: ClusterState,
  topic: TopicView,
  { count, assignments }: Request<typeof CreatePartitions>['topics'][number],
): MetadataRecord[] {
  const present = topic.partitionCount()
  const added = count - present
  if (added === 0) reject('INVALID_PARTITIONS', `Topic already has ${present} partition(s).`)
  if (added < 0) {
    reject(
      'INVALID_PARTITIONS',
      `The topic ${topic.name} currently has ${present} partition(s); ${count} would not be an increase.`,
    )
  }
  if (added > OPERATION_RECORDS_MAX) {
    reject(
      'INVALID_PARTITIONS',
      `One request can add at most ${OPERATION_RECORDS_MAX} partitions, not ${added}. Ask for ${present + OPERATION_RECORDS_MAX} first.`,
    )
  }
  // A topic that came from ZooKeeper may have gaps.
  const first =
    topic.partition(0) ??
    reject('INVALID_PARTITIONS', `Topic ${topic.name} has no partition 0; create it again.`)
  const replicationFactor = replicationFactorOf(first)
  if (assignments !== null && assignments.length !== added) {
    reject(
      'INVALID_REPLICA_ASSIGNMENT',
      `Attempted to add ${added} additional partition(s), but ${assignments.length} assignment(s) were specified.`,
    )
  }
  const lists =
    assignments?.map(({ brokerIds }, i) => {
      checkAssignment(cluster, brokerIds, replicationFactor)
      checkHasActiveBroker(cluster, brokerIds, present + i)
      return brokerIds
    }) ?? assignReplicas(cluster, topic.name, added, replicationFactor)
  return newPartitions(cluster, topic, present, lists)
}
