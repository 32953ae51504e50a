/**
 * Metadata v0-13: brokers and topics, from this broker's metadata image (topics by id from v12).
 *
 * - The response lists the unfenced brokers that have an endpoint on the client's listener.
 * - The controller id names one of these brokers, since clients cannot reach controllers (KIP-590). This
 *   broker names itself if it can. The node of the active controller is the last choice, so that clients do
 *   not lose both in one failure.
 * - If the process of a leader has just exited, the response waits for the new leader.
 * - A missing topic is created if the request and `auto.create.topics.enable` allow it. This broker forwards
 *   a CreateTopics request for the client, and does not wait for the outcome. It sends a number of
 *   partitions and a replication factor only if they are set in its own configuration.
 * - A topic that the client may not describe is left out of the list of all topics. If it is requested by
 *   name, it is rejected whether it exists or not.
 * - A long response is built in slices, and reuses the encoded topics that have not changed. It lists the
 *   brokers as they were before the first slice.
 * - The top-level error of v13 (REBOOTSTRAP_REQUIRED, KIP-1102) is never sent.
 */

import { Metadata, metadataPartition, metadataTopic } from '../../transport/messages/03-metadata.ts'
import { CreateTopics } from '../../transport/messages/19-create-topics.ts'
import type { Request, Response } from '../../transport/protocol/api.ts'
import { type ErrorName, errorCodes, errorName, reject } from '../../transport/protocol/errors.ts'
import { longList } from '../../transport/protocol/long-list.ts'
import { ZERO_UUID } from '../../transport/protocol/schema.ts'
import { invariant, rethrowIfBroken } from '../../util/invariant.ts'
import { warnLimited } from '../../util/warnings.ts'
import type { LayeredConfig } from '../config/config.ts'
import type { NodeConfigName } from '../config/names.ts'
import { createOffsetsTopic } from '../coordinators/base/create-topic.ts'
import type { BrokerState, MetadataImage, PartitionState, TopicView } from '../metadata/image.ts'
import { isInternalTopic, isValidTopicName, OFFSETS_TOPIC } from '../metadata/topic-names.ts'
import type { Budget, MaybePromise } from '../requests/budget.ts'
import { type Caller, handler } from '../requests/handler.ts'
import {
  authorizedOperations,
  isAuthorized,
  mayCreateTopic,
  maySee,
} from '../security/authorizer/authorization.ts'
import { clusterOperations, OPERATIONS_OMITTED } from './authorization/authorized-operations.ts'
import type { BrokerHost } from './hosts/broker.ts'
import type { TopicsOfListener } from './hosts/encoded-topics.ts'
import { indexes, largeResponse, PLAIN_ENTRIES_MAX } from './partitions/large-response.ts'
import { brokerEndpoint } from './partitions/locate-partition.ts'
import { isReachable, offlineReplicas, usableLeader } from './partitions/topic-metadata.ts'

type MetadataRequest = Request<typeof Metadata>
type MetadataResponse = Response<typeof Metadata>
type RequestedTopics = NonNullable<MetadataRequest['topics']>
type TopicResponse = MetadataResponse['topics'][number]
type PartitionResponse = TopicResponse['partitions'][number]
type Brokers = ReadonlyMap<number, BrokerState>
/** A topic to describe, or the error for a name or id. */
type Found = TopicView | TopicResponse

const TOPIC_IDS_SINCE = 12
const LISTENER_ERRORS_SINCE = 6
/**
 * A successor rejects a consumer that has only the leader epoch of a cut-off broker. This client then waits 5 s before
 * it asks a random broker, and may come back here. After a retriable error it asks at once. Other clients must not
 * get that error: @platformatic/kafka asks the same broker again, until it gives up.
 */
const FRANZ_GO = 'kgo'
/**
 * Its producer needs no epoch, and asks only every 5 s, also after that error. It may have the client id of a consumer,
 * so the error is given only for this long after a rejected Fetch.
 */
const DOUBT_MS = 4_000

const topicList = longList(Metadata.response, 'topics', metadataTopic)
const partitionList = longList(Metadata.response, 'topics.partitions', metadataPartition)

export const handleMetadata = handler<typeof Metadata, BrokerHost>(
  Metadata,
  {
    versions: [0, 13],
    needs: {
      'Topic:Describe': 'inHandler',
      'Topic:Create': 'inHandler',
      'Cluster:Create': 'inHandler',
    },
  },
  (request, caller, host) => {
    const settled = host.succession(leadersOf(request, host.image()))
    return settled === undefined
      ? respond(request, caller, host)
      : settled.then(() => respond(request, caller, host))
  },
  ({ topics }, error) => ({
    throttleTimeMs: 0,
    brokers: [],
    clusterId: null,
    controllerId: -1,
    topics: (topics ?? []).map(({ name, topicId }) =>
      noTopic(name ?? '', topicId, error, OPERATIONS_OMITTED),
    ),
    clusterAuthorizedOperations: OPERATIONS_OMITTED,
    errorCode: errorCodes[error],
  }),
)

const isTopic = (found: Found): found is TopicView => 'id' in found

const isForAllTopics = ({ topics }: MetadataRequest, { apiVersion }: Caller): boolean =>
  topics === null || (apiVersion === 0 && topics.length === 0)

const operationsOn = (name: string, request: MetadataRequest, caller: Caller): number =>
  request.includeTopicAuthorizedOperations
    ? authorizedOperations(caller, 'Topic', name)
    : OPERATIONS_OMITTED

function respond(
  request: MetadataRequest,
  caller: Caller,
  host: BrokerHost,
): MaybePromise<MetadataResponse> {
  const image = host.image()
  const isAll = isForAllTopics(request, caller)
  const found = isAll ? [...image.topics()] : named(request, caller, host)
  const entries = isAll
    ? image.partitionCount()
    : found.reduce((sum, one) => sum + (isTopic(one) ? one.partitionCount() : 0), 0)
  const leaving = host.cutOff.redirects(caller) ? viewForLeaving(caller, host) : undefined
  if (entries > PLAIN_ENTRIES_MAX && caller.budget !== undefined) {
    const cached = leaving ?? host.encodedTopics.of(caller.listenerName, caller.apiVersion)
    return longTopics(found, { request, caller, host, known: cached }, caller.budget).then(
      (topics) => withBrokers(topics, cached, request, caller, host),
    )
  }
  const view = leaving ?? { brokers: image.brokers() }
  const topics = found.flatMap((one) => {
    if (!isTopic(one)) return one
    if (isAll && !maySee(caller, 'Topic:Describe', one.name)) return []
    return topicResponse(one, caller, view, operationsOn(one.name, request, caller))
  })
  return withBrokers(topics, view, request, caller, host)
}

type ClusterView = {
  brokers: Brokers
  throttleTimeMs?: number
  likelyLeader?(state: PartitionState): number
  /** A partition whose leader is a guess has a retriable error. */
  showsDoubt?: boolean
}

/**
 * For a client that this broker has rejected because it is cut off (L10). It names the brokers that have probably taken
 * over. If a partition had no leader, KafkaJS would drop the whole response, and ask here again.
 *
 * This broker stays in the list. Otherwise clients would close their connections, and could never come back.
 */
const viewForLeaving = (caller: Caller, host: BrokerHost): ClusterView & TopicsOfListener => ({
  brokers: new Map(host.image().brokers()),
  throttleTimeMs: host.cutOff.throttleMs(caller),
  likelyLeader: host.cutOff.likelyLeader,
  showsDoubt:
    caller.clientSoftwareName === FRANZ_GO && host.cutOff.sinceRejectedFetchMs(caller) < DOUBT_MS,
  get: () => undefined,
  begin: () => () => {},
})

type DescribeContext = {
  request: MetadataRequest
  caller: Caller
  host: BrokerHost
  known: TopicsOfListener & ClusterView
}

function longTopics(
  found: Found[],
  context: DescribeContext,
  budget: Budget,
): Promise<TopicResponse[]> {
  const { request, caller, host, known } = context
  const isAll = isForAllTopics(request, caller)
  const listEach = largeResponse(budget)
  const encodeTopics = topicList(caller.apiVersion)
  const encodePartitions = partitionList(caller.apiVersion)

  /** A topic may be deleted between two slices. */
  const gone = ({ name, id }: TopicView) =>
    isAll ? undefined : noTopic(name, id, 'UNKNOWN_TOPIC_OR_PARTITION', OPERATIONS_OMITTED)

  async function encode(topic: TopicView, operations: number) {
    const current = () => host.image().topicById(topic.id)
    const count = current()?.partitionCount()
    if (count === undefined) return gone(topic)
    const keep = known.begin(topic.id, operations)
    const partitions = await listEach(encodePartitions, indexes(count), (index) => {
      const now = current()
      return now && partitionResponse(now, index, caller, known)
    })
    if (current() === undefined) return gone(topic)
    const encoded = encodeTopics([withPartitions(topic, partitions, operations)])
    keep(encoded)
    return encoded
  }

  return listEach(encodeTopics, found, (one) => {
    if (!isTopic(one)) return one
    if (isAll && !maySee(caller, 'Topic:Describe', one.name)) return undefined
    const operations = operationsOn(one.name, request, caller)
    return known.get(one.id, operations) ?? encode(one, operations)
  })
}

function withBrokers(
  topics: TopicResponse[],
  { brokers: registered, throttleTimeMs = 0 }: ClusterView,
  request: MetadataRequest,
  caller: Caller,
  host: BrokerHost,
): MetadataResponse {
  const { listenerName, apiVersion } = caller
  const brokers = [...registered.values()]
    .filter((broker) => isReachable(broker, listenerName))
    .sort((a, b) => a.id - b.id)
  return {
    throttleTimeMs,
    brokers: brokers.flatMap((broker) => {
      const endpoint = brokerEndpoint(broker, listenerName)
      if (endpoint === undefined) return []
      return [{ nodeId: broker.id, host: endpoint.host, port: endpoint.port, rack: broker.rack }]
    }),
    clusterId: host.clusterId,
    controllerId: controllerFor(brokers, host),
    topics,
    clusterAuthorizedOperations:
      apiVersion >= 8 && request.includeClusterAuthorizedOperations
        ? clusterOperations(caller)
        : OPERATIONS_OMITTED,
    errorCode: errorCodes.NONE,
  }
}

function controllerFor(brokers: BrokerState[], { nodeId, activeControllerId }: BrokerHost): number {
  const ids = brokers.map(({ id }) => id)
  const others = ids.filter((id) => id !== activeControllerId())
  return others.includes(nodeId) ? nodeId : (others[0] ?? ids[0] ?? -1)
}

/** The leaders of the requested partitions. If there are many partitions, it returns all brokers. */
function leadersOf({ topics }: MetadataRequest, image: MetadataImage): Iterable<number> {
  if (topics === null || topics.length === 0) return image.brokers().keys()
  const leaders: number[] = []
  for (const { name, topicId } of requested(topics)) {
    const topic = topicId === ZERO_UUID ? image.topicByName(name ?? '') : image.topicById(topicId)
    const count = topic?.partitionCount() ?? 0
    if (leaders.length + count > PLAIN_ENTRIES_MAX) return image.brokers().keys()
    for (let index = 0; index < count; index++) leaders.push(topic?.partition(index)?.leader ?? -1)
  }
  return leaders
}

/** Looks up the topics that the request names, and begins to create the missing ones. */
function named(request: MetadataRequest, caller: Caller, host: BrokerHost): Found[] {
  const { topics, allowAutoTopicCreation } = request
  const image = host.image()
  const { apiVersion } = caller
  const createsMissing = allowAutoTopicCreation && host.config.bool('auto.create.topics.enable')
  const missing: string[] = []
  const responses = requested(topics ?? []).map(({ name, topicId }): Found => {
    if (apiVersion < TOPIC_IDS_SINCE && (name === null || topicId !== ZERO_UUID)) {
      return reject(
        'INVALID_REQUEST',
        `Metadata v${apiVersion} needs names of topics; ids need v${TOPIC_IDS_SINCE}`,
      )
    }
    if (topicId !== ZERO_UUID) {
      const topic = image.topicById(topicId)
      if (topic === undefined) return noTopic(null, topicId, 'UNKNOWN_TOPIC_ID', OPERATIONS_OMITTED)
      return isAuthorized(caller, 'Topic:Describe', topic.name) ? topic : forbidden(null, topicId)
    }
    const topicName = name ?? ''
    if (!isAuthorized(caller, 'Topic:Describe', topicName)) return forbidden(topicName, ZERO_UUID)
    const topic = image.topicByName(topicName)
    if (topic !== undefined) return topic
    if (createsMissing && !mayCreateTopic(caller, topicName)) return forbidden(topicName, ZERO_UUID)
    const operations = operationsOn(topicName, request, caller)
    if (!isValidTopicName(topicName)) {
      return noTopic(topicName, ZERO_UUID, 'INVALID_TOPIC_EXCEPTION', operations)
    }
    missing.push(topicName)
    return noTopic(topicName, ZERO_UUID, 'UNKNOWN_TOPIC_OR_PARTITION', operations)
  })
  if (createsMissing && missing.length > 0) createAll(missing, caller, host)
  return responses
}

/** If any topic is requested by id, those requested by name are ignored. A repeated topic is listed once. */
function requested(topics: RequestedTopics): RequestedTopics {
  const seen = new Set<string>()
  const byId = topics.filter(({ topicId }) => topicId !== ZERO_UUID)
  return (byId.length > 0 ? byId : topics).filter(({ name, topicId }) => {
    const key = topicId === ZERO_UUID ? `${name}` : topicId
    return !seen.has(key) && seen.add(key)
  })
}

function topicResponse(
  topic: TopicView,
  caller: Caller,
  view: ClusterView,
  operations: number,
): TopicResponse {
  const partitions = Array.from({ length: topic.partitionCount() }, (_, index) =>
    partitionResponse(topic, index, caller, view),
  )
  return withPartitions(topic, partitions, operations)
}

const withPartitions = (
  { name, id }: TopicView,
  partitions: PartitionResponse[],
  topicAuthorizedOperations: number,
): TopicResponse => ({
  errorCode: errorCodes.NONE,
  name,
  topicId: id,
  isInternal: isInternalTopic(name),
  partitions,
  topicAuthorizedOperations,
})

function partitionResponse(
  topic: TopicView,
  partitionIndex: number,
  { listenerName, apiVersion }: Caller,
  { brokers, likelyLeader, showsDoubt }: ClusterView,
): PartitionResponse {
  const state = topic.partition(partitionIndex)
  invariant(state !== undefined, 'M8: partitions of a topic are dense', { partitionIndex })
  const leader = usableLeader(
    likelyLeader ? { leader: likelyLeader(state) } : state,
    brokers,
    listenerName,
  )
  let { error } = leader
  if (error === 'LISTENER_NOT_FOUND' && apiVersion < LISTENER_ERRORS_SINCE) {
    error = 'LEADER_NOT_AVAILABLE'
  }
  // Clients of v0 see live replicas only, and an error if some are missing.
  const live = (ids: number[]) =>
    apiVersion === 0 ? ids.filter((id) => isReachable(brokers.get(id), listenerName)) : ids
  const replicaNodes = live(state.replicas)
  const isrNodes = live(state.isr)
  const hides = replicaNodes.length < state.replicas.length || isrNodes.length < state.isr.length
  const isDoubted = showsDoubt && leader.leaderId !== state.leader
  if (error === 'NONE' && (hides || isDoubted)) error = 'REPLICA_NOT_AVAILABLE'
  return {
    errorCode: errorCodes[error],
    partitionIndex,
    leaderId: leader.leaderId,
    leaderEpoch: state.leaderEpoch,
    replicaNodes,
    isrNodes,
    offlineReplicas: offlineReplicas(state, brokers, listenerName),
  }
}

const noTopic = (
  name: string | null,
  topicId: string,
  error: ErrorName,
  topicAuthorizedOperations: number,
): TopicResponse => ({
  errorCode: errorCodes[error],
  name,
  topicId,
  isInternal: name !== null && isInternalTopic(name),
  partitions: [],
  topicAuthorizedOperations,
})

const forbidden = (name: string | null, topicId: string): TopicResponse => ({
  ...noTopic(name, topicId, 'TOPIC_AUTHORIZATION_FAILED', OPERATIONS_OMITTED),
  isInternal: false,
})

/** Returns -1 if the property is not set, so that the controller's default applies. */
const configured = (config: LayeredConfig, name: NodeConfigName<'int'>): number =>
  config.raw(name).source === 'default' ? -1 : config.int(name)

/** Further topics are created when the client retries, which it does for each missing topic. */
const CREATIONS_MAX = 1_000

/** Topics whose creation is under way, by broker. They need no second request. */
const beingCreated = new WeakMap<BrokerHost['controller'], Set<string>>()

export const isBeingCreated = ({ controller }: BrokerHost, topic: string): boolean =>
  beingCreated.get(controller)?.has(topic) ?? false

function createAll(names: string[], caller: Caller, host: BrokerHost): void {
  const { config, controller, log } = host
  if (names.includes(OFFSETS_TOPIC)) createOffsetsTopic(host)
  const underway = beingCreated.get(controller) ?? new Set()
  beingCreated.set(controller, underway)
  const fresh = names
    .filter((name) => !underway.has(name) && !isInternalTopic(name))
    .slice(0, CREATIONS_MAX - underway.size)
  if (fresh.length === 0) return
  for (const name of fresh) underway.add(name)
  const timeoutMs = config.int('request.timeout.ms')
  const request: Request<typeof CreateTopics> = {
    topics: fresh.map((name) => ({
      name,
      numPartitions: configured(config, 'num.partitions'),
      replicationFactor: configured(config, 'default.replication.factor'),
      assignments: [],
      configs: [],
    })),
    timeoutMs,
    validateOnly: false,
  }
  controller
    .forward(CreateTopics, request, { ...caller, apiVersion: CreateTopics.versions[1] }, timeoutMs)
    .then(({ topics }) => {
      // Log the reason, because the response to the client only says that the topic does not exist.
      for (const { name: topic, errorCode, errorMessage: why } of topics) {
        const error = errorName(errorCode)
        if (error === 'NONE' || error === 'TOPIC_ALREADY_EXISTS') continue
        warnLimited(host, { topic, error, why }, 'topic could not be created automatically', topic)
      }
    })
    .catch((error: unknown) => {
      rethrowIfBroken(error)
      log.info({ topics: fresh, err: error }, 'topics could not be created automatically')
    })
    .finally(() => {
      for (const name of fresh) underway.delete(name)
    })
    .catch(host.halt)
}
