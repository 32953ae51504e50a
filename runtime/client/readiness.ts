/** Finds out whether clients can use a cluster, without reading all its topics. */
import { errorCodes, errorName, KafkaError } from '../../transport/protocol/errors.ts'
import { Metadata } from '../../transport/schemas/03-metadata.ts'
import { UserError } from '../system/user-error.ts'
import type { Client } from './client.ts'
import { describeQuorum } from './quorum.ts'

type Expected = { brokers?: number; topic?: string[] }

/** A broker goes on answering when the controllers are lost, so ask those, too. */
async function whyNoLeader(client: Client): Promise<string | undefined> {
  try {
    await describeQuorum(client)
    return undefined
  } catch (why) {
    if (!(why instanceof KafkaError)) throw why
    if (why.code === 'CLUSTER_AUTHORIZATION_FAILED') return undefined
    return `the leader of the metadata quorum does not answer (${why.code})`
  }
}

/** @returns undefined if the cluster is ready */
export async function whyUnready(client: Client, expected: Expected): Promise<string | undefined> {
  try {
    const { brokers, topics } = await client.metadata(expected.topic ?? [])
    const needed = expected.brokers ?? 1
    if (brokers.length < needed) return `${brokers.length} of ${needed} brokers run`
    for (const { name, errorCode, partitions } of topics) {
      if (errorCode === errorCodes.UNKNOWN_TOPIC_OR_PARTITION) return `topic ${name} does not exist`
      if (errorCode !== 0) return `topic ${name}: ${errorName(errorCode)}`
      const leaderless = partitions.find(({ leaderId }) => leaderId < 0)
      if (leaderless) return `partition ${leaderless.partitionIndex} of ${name} has no leader`
    }
    const answers = brokers.map(({ nodeId, host, port }) =>
      client.request(Metadata, { topics: [] }, { node: nodeId }).then(
        () => undefined,
        () => `broker ${nodeId} does not answer at ${host}:${port}, the address that it advertises`,
      ),
    )
    return (await Promise.all(answers)).find(Boolean) ?? (await whyNoLeader(client))
  } catch (why) {
    if (why instanceof KafkaError || why instanceof UserError) return why.message
    throw why
  }
}
