/** Finds the leader of `_schemas`. Creates the topic if it is missing, and rejects one that would lose schemas. */
import type { Logger } from '../../actors/ports/logger.ts'
import type { Client, ClusterMetadata } from '../../runtime/client/client.ts'
import { describeConfigs } from '../../runtime/client/configs.ts'
import { checkErrorCode } from '../../runtime/client/failures.ts'
import { createTopics } from '../../runtime/client/topics.ts'
import { Metadata } from '../../transport/messages/03-metadata.ts'
import { errorCodes, reject } from '../../transport/protocol/errors.ts'
import { SchemaLogError, STORE_FAILED } from './failure.ts'

export type SchemasTopicOptions = {
  client: Client
  log: Logger
  topic: string
  /** The topic is not created while fewer brokers run. @default 1 */
  minReplicas?: number | undefined
}

/** `node` is -1 while the partition has no leader. */
export type Leader = { topicId: string; node: number; epoch: number; replicas: number[] }

const REPLICAS = 3
/** Reads go on without a replica that is silent for so long. */
const SILENCE_MS = 500
/** A lost record would free its id for another schema, so even a single broker must keep it through a power cut. */
const CONFIG = {
  'cleanup.policy': 'compact',
  'flush.messages': '1',
  'unclean.leader.election.enable': 'false',
}

/**
 * @param known - the result of the last call
 * @throws KafkaError; SchemaLogError if the topic is unfit
 */
export async function findLeader(options: SchemasTopicOptions, known?: Leader): Promise<Leader> {
  const { client, topic } = options
  const { topics, brokers } = await client.metadata([topic])
  const found = topics[0] ?? reject('UNKNOWN_SERVER_ERROR', 'an empty response')
  if (found.errorCode === errorCodes.UNKNOWN_TOPIC_OR_PARTITION) {
    await create(options, brokers.length)
  }
  // The caller retries for a topic that was just created.
  checkErrorCode(found.errorCode, `topic ${topic}`)
  const { topicId, partitions } = found
  if (partitions.length > 1) {
    throw new SchemaLogError(
      STORE_FAILED,
      `${topic} has ${partitions.length} partitions, but schemas need a single order; delete the topic, or copy its records into a new ${topic} with one partition`,
    )
  }
  const told = leaderIn(found)
  if (topicId === known?.topicId) {
    const newer = newerOf(known, told)
    return newestAt(options, newer, newer.replicas)
  }
  await checkPolicy(options)
  return told
}

/** A deposed leader may still serve stale reads. Only the other replicas can reveal that (E3). */
export async function isDeposed(options: SchemasTopicOptions, leader: Leader): Promise<boolean> {
  const others = leader.replicas.filter((node) => node !== leader.node)
  return (await newestAt(options, leader, others)).epoch > leader.epoch
}

async function newestAt(
  options: SchemasTopicOptions,
  known: Leader,
  nodes: number[],
): Promise<Leader> {
  const { client, topic } = options
  const body = { topics: [{ name: topic }], allowAutoTopicCreation: false }
  let newest = known
  const asking = nodes.map(async (node) => {
    const [found] = (await client.request(Metadata, body, { node })).topics
    if (found?.topicId === known.topicId) newest = newerOf(newest, leaderIn(found))
  })
  await new Promise<void>((resolve) => {
    const timer = client.clock.setTimeout(resolve, SILENCE_MS)
    void Promise.allSettled(asking).then(() => resolve(client.clock.clearTimeout(timer)))
  })
  return newest
}

function leaderIn({ topicId, partitions }: ClusterMetadata['topics'][number]): Leader {
  const { leaderId = -1, leaderEpoch = -1, replicaNodes = [] } = partitions[0] ?? {}
  return { topicId, node: leaderId, epoch: leaderEpoch, replicas: replicaNodes }
}

/** A broker also reports no leader if it lacks the leader's address, so prefer the response that names one. */
const newerOf = (a: Leader, b: Leader): Leader =>
  b.epoch > a.epoch || (b.epoch === a.epoch && b.node >= 0) ? b : a

async function create(options: SchemasTopicOptions, brokers: number): Promise<void> {
  const { client, log, topic, minReplicas = 1 } = options
  if (brokers < minReplicas) {
    reject(
      'LEADER_NOT_AVAILABLE',
      `${topic} needs ${minReplicas} brokers (offsets.topic.replication.factor), and ${brokers} are running`,
    )
  }
  const replicationFactor = Math.max(minReplicas, Math.min(REPLICAS, brokers))
  const wanted = { topic, partitions: 1, replicationFactor, config: CONFIG }
  const [{ failure } = {}] = await createTopics(client, [wanted])
  if (failure === undefined) log.info({ topic, replicationFactor }, 'created the topic of schemas')
  // A broker may have stopped since it was counted.
  else if (failure.code === 'INVALID_REPLICATION_FACTOR') {
    reject('LEADER_NOT_AVAILABLE', failure.message)
  } else if (failure.code !== 'TOPIC_ALREADY_EXISTS') throw failure
}

async function checkPolicy({ client, topic }: SchemasTopicOptions): Promise<void> {
  const configs = await describeConfigs(client, { type: 'topic', name: topic })
  const policy = configs.find(({ name }) => name === 'cleanup.policy')?.value
  if (!policy?.includes('delete')) return
  throw new SchemaLogError(
    STORE_FAILED,
    `${topic} has cleanup.policy=${policy}, so retention would delete schemas; start the cluster, if necessary without the registry, and run: samsa configs topic ${topic} cleanup.policy=compact`,
  )
}
