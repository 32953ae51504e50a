/** Lists the nodes of a cluster: brokers, and the voters of the metadata quorum. */
import { KafkaError } from '../../transport/protocol/errors.ts'
import { DescribeQuorum } from '../../transport/schemas/55-describe-quorum.ts'
import type { Client } from './client.ts'
import { check } from './failures.ts'

export type NodeDescription = {
  node: number
  /** `host:port` of a broker that runs; null for dedicated controllers, and for brokers that are down. */
  address: string | null
  rack: string | null
  isBroker: boolean
  /** Its part in the metadata quorum; null in clusters with ZooKeeper. */
  quorum: 'leader' | 'voter' | 'observer' | null
  /** How many records of the metadata log it still has to read. */
  metadataLag: number | null
  /** How many partitions it leads, and of how many it has a replica. */
  leads: number
  replicas: number
}

export type ClusterDescription = { clusterId: string | null; nodes: NodeDescription[] }

type Quorum = Map<number, { part: 'leader' | 'voter' | 'observer'; lag: number }>

const METADATA_TOPIC = '__cluster_metadata'

/** @returns an empty map for clusters with ZooKeeper, and for other servers */
async function quorumOf(client: Client): Promise<Quorum> {
  const topics = [{ topicName: METADATA_TOPIC, partitions: [{ partitionIndex: 0 }] }]
  try {
    return await client.retrying(async () => {
      const answer = await client.request(DescribeQuorum, { topics })
      check(answer.errorCode, 'metadata quorum', answer.errorMessage)
      const log = answer.topics[0]?.partitions[0]
      if (log === undefined) return new Map()
      check(log.errorCode, 'metadata quorum', log.errorMessage)
      const end = Math.max(log.highWatermark, ...log.currentVoters.map((one) => one.logEndOffset))
      const entry =
        (part: 'voter' | 'observer') =>
        ({ replicaId, logEndOffset }: { replicaId: number; logEndOffset: number }) =>
          [
            replicaId,
            {
              part: replicaId === log.leaderId ? ('leader' as const) : part,
              lag: Math.max(0, end - logEndOffset),
            },
          ] as const
      const observers = log.observers.filter(({ replicaId }) => replicaId >= 0)
      // A controller with a new disk observes, while its lost directory is still listed as a voter.
      const voters = log.currentVoters.filter(
        (voter) =>
          !observers.some(
            ({ replicaId, lastFetchTimestamp }) =>
              replicaId === voter.replicaId && lastFetchTimestamp > voter.lastFetchTimestamp,
          ),
      )
      return new Map([...observers.map(entry('observer')), ...voters.map(entry('voter'))])
    })
  } catch (why) {
    const isMissing =
      why instanceof KafkaError &&
      (why.code === 'UNSUPPORTED_VERSION' || why.code === 'UNKNOWN_TOPIC_OR_PARTITION')
    if (isMissing) return new Map()
    throw why
  }
}

export async function describeCluster(client: Client): Promise<ClusterDescription> {
  const [metadata, quorum] = await Promise.all([client.metadata(), quorumOf(client)])
  const brokers = new Map(metadata.brokers.map((broker) => [broker.nodeId, broker]))
  const [leads, replicas] = [new Map<number, number>(), new Map<number, number>()]
  for (const { partitions } of metadata.topics) {
    for (const { leaderId, replicaNodes } of partitions) {
      leads.set(leaderId, (leads.get(leaderId) ?? 0) + 1)
      for (const node of replicaNodes) replicas.set(node, (replicas.get(node) ?? 0) + 1)
    }
  }
  const ids = [...new Set([...brokers.keys(), ...quorum.keys(), ...replicas.keys()])]
  const nodes = ids
    .sort((a, b) => a - b)
    .map((node) => {
      const broker = brokers.get(node)
      const own = quorum.get(node)
      return {
        node,
        address: broker === undefined ? null : `${broker.host}:${broker.port}`,
        rack: broker?.rack ?? null,
        isBroker: broker !== undefined || replicas.has(node),
        quorum: own?.part ?? null,
        metadataLag: own?.lag ?? null,
        leads: leads.get(node) ?? 0,
        replicas: replicas.get(node) ?? 0,
      }
    })
  return { clusterId: metadata.clusterId, nodes }
}
