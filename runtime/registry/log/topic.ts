/** Finds the leader of `_schemas`. Creates the topic if it is missing, and refuses one that would lose schemas. */
import type { Logger } from '../../../actors/ports/logger.ts'
import { errorCodes, refuse } from '../../../transport/protocol/errors.ts'
import type { Client } from '../../client/client.ts'
import { describeConfigs } from '../../client/configs.ts'
import { check, noLeader } from '../../client/failures.ts'
import { createTopics } from '../../client/topics.ts'
import { SchemaLogError, STORE_FAILED } from './failure.ts'

export type TopicOptions = {
  client: Client
  log: Logger
  topic: string
  /** The topic is not created while fewer brokers run. @default 1 */
  minReplicas?: number | undefined
}

export type Leader = { topicId: string; node: number; epoch: number }

const REPLICAS = 3
const CONFIG = { 'cleanup.policy': 'compact', 'unclean.leader.election.enable': 'false' }

/**
 * @param known the result of the last call
 * @throws KafkaError; SchemaLogError if the topic is unfit
 */
export async function findLeader(options: TopicOptions, known?: Leader): Promise<Leader> {
  const { client, topic } = options
  const { topics, brokers } = await client.metadata([topic])
  const found = topics[0] ?? refuse('UNKNOWN_SERVER_ERROR', 'an empty answer')
  if (found.errorCode === errorCodes.UNKNOWN_TOPIC_OR_PARTITION) {
    await create(options, brokers.length)
  }
  // The caller asks again for a topic that was just created.
  check(found.errorCode, `topic ${topic}`)
  const { topicId, partitions } = found
  if (partitions.length > 1) {
    throw new SchemaLogError(
      STORE_FAILED,
      `${topic} has ${partitions.length} partitions, but schemas need a single order; delete the topic, or copy its records into a new ${topic} with one partition`,
    )
  }
  const { leaderId: node = -1, leaderEpoch: epoch = -1 } = partitions[0] ?? {}
  if (topicId !== known?.topicId) await checkPolicy(options)
  else if (epoch < known.epoch) refuse('FENCED_LEADER_EPOCH', `the metadata of ${topic} is old`)
  if (node < 0) throw noLeader(topic, 0)
  return { topicId, node, epoch }
}

async function create(options: TopicOptions, brokers: number): Promise<void> {
  const { client, log, topic, minReplicas = 1 } = options
  if (brokers < minReplicas) {
    refuse(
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
    refuse('LEADER_NOT_AVAILABLE', failure.message)
  } else if (failure.code !== 'TOPIC_ALREADY_EXISTS') throw failure
}

async function checkPolicy({ client, topic }: TopicOptions): Promise<void> {
  const configs = await describeConfigs(client, { type: 'topic', name: topic })
  const policy = configs.find(({ name }) => name === 'cleanup.policy')?.value
  if (!policy?.includes('delete')) return
  throw new SchemaLogError(
    STORE_FAILED,
    `${topic} has cleanup.policy=${policy}, so retention would delete schemas; run: samsa configs topic ${topic} cleanup.policy=compact`,
  )
}
