/**
 * Turns the znodes of topics into records: each topic, its configurations, then its partitions.
 *
 * Source: Kafka's ZkTopicMigrationClient. Kafka copies partitions that contradict themselves. The
 *         image rejects those, so here they cause a MigrationError.
 */

import { STRING_BYTES_MAX } from '../../../transport/protocol/reader.ts'
import type { MetadataRecord, RecordOf } from '../../../transport/records/metadata.ts'
import type { Znode } from '../../../transport/zookeeper/zookeeper.ts'
import { configResourceCodes } from '../../config/types.ts'
import { isReservedDirectory } from '../../metadata/directory-ids.ts'
import { topicNameFault } from '../../metadata/topic-names.ts'
import { MigrationError, type PassProgress } from '../model/types.ts'
import { decodeConfigs, topicConfigPath } from '../znodes/configs.ts'
import { unreadableZnode } from '../znodes/json.ts'
import {
  DELETIONS_PATH,
  decodeState,
  decodeTopic,
  statePath,
  TOPICS_PATH,
  topicPath,
  type ZkAssignment,
} from '../znodes/topics.ts'
import { inGroups, type RecordSlices, type ZnodeSource } from './source.ts'

type Topic = { name: string; id: string; partitions: ZkAssignment[] }
/** Without an assignment, it stands for the topic itself and its configurations. */
type Part = { topic: Topic; assignment?: ZkAssignment }

export async function* readTopicZnodes(
  source: ZnodeSource,
  onProgress?: (progress: PassProgress) => void,
): RecordSlices {
  // A deletion removes the topic first and its marker znode last, so this order misses none.
  const listed = await source.children(TOPICS_PATH)
  const deleted = new Set(await source.children(DELETIONS_PATH))
  const names = listed.filter((name) => !deleted.has(name))
  const progress = { topics: 0, topicsTotal: names.length, partitions: 0 }
  onProgress?.({ ...progress })
  const namesById = new Map<string, string>()
  const readPart = ({ topic, assignment }: Part): Promise<MetadataRecord[]> =>
    assignment ? readPartition(source, topic, assignment) : readHead(source, topic)
  for await (const topics of inGroups(source, names, (name) =>
    readTopic(source, name, namesById),
  )) {
    for await (const records of inGroups(source, partsOf(topics), readPart)) {
      for (const { type } of records) {
        if (type === 'TopicRecord') progress.topics++
        if (type === 'PartitionRecord') progress.partitions++
      }
      onProgress?.({ ...progress })
      yield records
    }
  }
}

function* partsOf(topics: Topic[]): Generator<Part> {
  for (const topic of topics) {
    yield { topic }
    for (const assignment of topic.partitions) yield { topic, assignment }
  }
}

async function readTopic(source: ZnodeSource, name: string, namesById: Map<string, string>) {
  const path = topicPath(name)
  const znode = await source.get(path)
  if (znode === undefined) return []
  if (topicNameFault(name) !== undefined)
    throw unreadableZnode(path, 'a topic cannot have this name')
  const { id, partitions } = decodeTopic(name, znode.data)
  if (id === undefined) {
    throw new MigrationError(
      `The topic ${name} has no id in ${path}. Restart the brokers with inter.broker.protocol.version=3.9; their controller then gives each topic an id.`,
    )
  }
  // Kafka reserves the same ids for topics as for directories.
  if (isReservedDirectory(id)) throw unreadableZnode(path, `the topic id ${id} is reserved`)
  const twin = namesById.get(id)
  if (twin !== undefined) throw unreadableZnode(path, `the topic ${twin} has the same id`)
  namesById.set(id, name)
  if (partitions.at(-1)?.partition !== partitions.length - 1) {
    throw unreadableZnode(path, 'its partitions are not numbered from 0 without gaps')
  }
  return [{ name, id, partitions }]
}

async function readHead(source: ZnodeSource, { name, id }: Topic): Promise<MetadataRecord[]> {
  const path = topicConfigPath(name)
  const configs = await source.attempt(async () => {
    const znode = await source.get(path)
    if (znode === undefined) return []
    return configRecords(path, configResourceCodes.topic, name, [
      ...decodeConfigs(path, znode.data),
    ])
  })
  return [{ type: 'TopicRecord', name, topicId: id }, ...configs]
}

/** @throws MigrationError for a value that no record can hold, such as a long list of throttled replicas */
export const configRecords = (
  path: string,
  resourceType: number,
  resourceName: string,
  configs: (readonly [string, string])[],
): MetadataRecord[] =>
  configs.map(([name, value]) => {
    const bytes = Buffer.byteLength(value)
    if (bytes <= STRING_BYTES_MAX)
      return { type: 'ConfigRecord', resourceType, resourceName, name, value }
    throw new MigrationError(
      `The configuration ${JSON.stringify(name)} in ${JSON.stringify(path)} has ${bytes} bytes, but KRaft stores at most ${STRING_BYTES_MAX}. Shorten or delete it with kafka-configs.sh.`,
    )
  })

async function readPartition(source: ZnodeSource, topic: Topic, assignment: ZkAssignment) {
  const path = statePath(topic.name, assignment.partition)
  return [partitionRecord(topic, assignment, path, await source.get(path))]
}

/** @param state - undefined if no controller has started the partition yet */
function partitionRecord(
  { name, id }: Topic,
  { partition, replicas, addingReplicas, removingReplicas }: ZkAssignment,
  path: string,
  state: Znode | undefined,
): RecordOf<'PartitionRecord'> {
  const [first] = replicas
  if (first === undefined || replicas.some((id, at) => id < 0 || replicas.indexOf(id) < at)) {
    throw unreadableZnode(topicPath(name), `partition ${partition} has the replicas [${replicas}]`)
  }
  const { leader, leaderEpoch, isr, leaderRecoveryState } = state
    ? decodeState(path, state.data)
    : { leader: first, leaderEpoch: 0, isr: replicas, leaderRecoveryState: 0 }
  if (leader !== -1 && !isr.includes(leader)) {
    throw unreadableZnode(path, `the leader ${leader} is not in the ISR [${isr}]`)
  }
  if (!isr.every((member) => replicas.includes(member))) {
    throw new MigrationError(
      `The ISR [${isr}] in ${path} is not among the replicas [${replicas}]. This passes if a reassignment is under way. Otherwise reassign the partition so that it includes its ISR.`,
    )
  }
  return {
    type: 'PartitionRecord',
    partitionId: partition,
    topicId: id,
    replicas,
    isr,
    removingReplicas,
    addingReplicas,
    leader,
    leaderRecoveryState,
    leaderEpoch,
    partitionEpoch: state?.version ?? 0,
    // ZooKeeper has no directory ids. The image treats an empty list as "migrating".
    directories: [],
    eligibleLeaderReplicas: null,
    lastKnownElr: null,
  }
}
