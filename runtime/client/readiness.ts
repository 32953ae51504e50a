/** Finds out whether clients can use a cluster, without reading all its topics. */

import { Metadata } from '../../transport/messages/03-metadata.ts'
import { errorCodes, errorName, KafkaError } from '../../transport/protocol/errors.ts'
import { UserError } from '../../util/user-error.ts'
import type { Client } from './client.ts'
import { type ConfigTarget, describeConfigs } from './configs.ts'
import { ignoreKafkaError, unlessCode } from './failures.ts'
import { registeredBrokers } from './nodes.ts'
import { describeQuorum } from './quorum.ts'
import { type Capacity, lateTopicNames, shortagesOf } from './shortages.ts'

type Expected = { brokers?: number; topic?: string[] }

/** Brokers keep responding when the controllers are down, so check the quorum, too. */
async function whyNoLeader(client: Client): Promise<string | undefined> {
  try {
    await describeQuorum(client)
    return undefined
  } catch (why) {
    if (!(why instanceof KafkaError)) throw why
    if (why.code === 'CLUSTER_AUTHORIZATION_FAILED') return undefined
    return `the leader of the metadata quorum does not respond (${why.code})`
  }
}

/** A health check needs no ACLs, so settings that it may not read count as healthy. */
async function settingsOf(client: Client, resource: ConfigTarget) {
  // Only the broker itself knows its settings, and its advertised address may be out of reach from here.
  const ignore =
    resource.type === 'broker'
      ? ignoreKafkaError
      : unlessCode('TOPIC_AUTHORIZATION_FAILED', 'UNKNOWN_TOPIC_OR_PARTITION')
  const entries = await describeConfigs(client, resource).catch(ignore)
  return new Map(entries?.map(({ name, value }) => [name, value]))
}

async function capacityOf(client: Client, named: readonly string[]): Promise<Capacity> {
  const { brokers, topics } = await client.metadata([...new Set([...lateTopicNames, ...named])])
  const registered = await registeredBrokers(client).catch(ignoreKafkaError)
  const settings = await settingsOf(client, { type: 'broker', name: String(brokers[0]?.nodeId) })
  const found = new Map<string | null, ReturnType<Capacity['topic']>>()
  for (const { name, errorCode, partitions: told } of topics) {
    if (errorCode === errorCodes.UNKNOWN_TOPIC_OR_PARTITION) found.set(name, 'missing')
    if (errorCode !== 0 || name === null) continue
    const partitions = told.map((each) => ({
      leader: each.leaderId,
      isr: each.isrNodes,
      replicas: each.replicaNodes,
    }))
    const isShort = partitions.some(({ isr, replicas }) => isr.length < replicas.length)
    const own = isShort ? await settingsOf(client, { type: 'topic', name }) : undefined
    found.set(name, { partitions, minIsr: Number(own?.get('min.insync.replicas') ?? 1) })
  }
  return {
    brokers: (registered ?? brokers).length,
    setting: (name) => settings.get(name),
    topic: (name) => found.get(name),
  }
}

/** @returns undefined if the cluster is ready. `warn` gets lesser problems. */
export async function whyUnready(
  client: Client,
  expected: Expected,
  warn: (text: string) => void = () => {},
): Promise<string | undefined> {
  try {
    const { brokers, topics } = await client.metadata(expected.topic ?? [])
    const needed = expected.brokers ?? 1
    if (brokers.length < needed) return `${brokers.length} of ${needed} brokers run`
    for (const { name, errorCode, partitions } of topics) {
      if (errorCode === errorCodes.UNKNOWN_TOPIC_OR_PARTITION) return `topic ${name} does not exist`
      if (errorCode !== 0) return `topic ${name}: ${errorName(errorCode)}`
      const leaderless = partitions.find(({ leaderId }) => leaderId < 0)
      if (leaderless)
        return `partition ${leaderless.partitionIndex} of ${name} has no leader; samsa elect shows its replicas`
    }
    const responses = brokers.map(({ nodeId, host, port }) =>
      client.request(Metadata, { topics: [] }, { node: nodeId }).then(
        () => undefined,
        () =>
          `broker ${nodeId} does not respond at ${host}:${port}, the address that it advertises`,
      ),
    )
    const reason = (await Promise.all(responses)).find(Boolean) ?? (await whyNoLeader(client))
    if (reason !== undefined) return reason
    const shortages = shortagesOf(await capacityOf(client, expected.topic ?? []), expected.topic)
    // The missing brokers may start only when this one is ready.
    for (const { text } of shortages) warn(text)
    return undefined
  } catch (why) {
    if (why instanceof KafkaError || why instanceof UserError) return why.message
    throw why
  }
}
