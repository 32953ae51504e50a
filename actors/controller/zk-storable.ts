/**
 * Refuses changes that ZooKeeper cannot store while a migration writes to it. One such record would
 * stop the writes of all later ones.
 */
import { refuse } from '../../transport/protocol/errors.ts'
import type { MetadataRecord, RecordOf } from '../../transport/records/metadata.ts'
import { brokerConfigDefinition } from '../config/definitions.ts'
import type { Acl } from '../metadata/acls.ts'
import { changedPartition, resourceTypes } from '../metadata/apply.ts'
import type { MetadataImage, PartitionState } from '../metadata/image.ts'
import type { Cluster } from './cluster.ts'

/** ZooKeeper's jute.maxbuffer is 1 MiB. The rest is for the request around the data. */
const ZNODE_BYTES_MAX = 1_000_000
/** The JSON of an ACL with the longest operation, without its principal and host. */
const ACL_BYTES = 75
/** DescribeTokens is the last operation that Kafka 3.9 knows. */
const ACL_OPERATION_MAX = 14
/** A slash, and the characters that ZooKeeper allows in no path. */
const NOT_IN_NAMES = /[/\p{Cc}\ud800-\uf8ff\ufff0-\u{10ffff}]/u
/** The name of a SASL mechanism may follow that of the listener. */
const LISTENER_PREFIX = /^listener\.name\.[^.]+\.([^.]+\.(?=sasl\.))?/

const isDots = (name: string | null): boolean => name === '.' || name === '..'

/**
 * The controller checks each batch. A request that can only validate also checks each of its entries.
 *
 * @throws KafkaError INVALID_REQUEST
 */
export function checkStorable(cluster: Cluster, records: readonly MetadataRecord[]): void {
  const { image } = cluster
  if (image.zkMigrationState() !== 'migration') return
  const what =
    records.map((record) => unstorable(cluster, record)).find((what) => what !== undefined) ??
    oversizedTopic(image, records) ??
    oversizedAcls(image, records)
  if (what === undefined) return
  refuse('INVALID_REQUEST', `ZooKeeper cannot store ${what}; finalize the migration first`)
}

function unstorable(cluster: Cluster, record: MetadataRecord): string | undefined {
  switch (record.type) {
    case 'ConfigRecord':
      return record.value === null ? undefined : unstorableConfig(cluster, record)
    case 'AccessControlEntryRecord': {
      const { operation, resourceName: name } = record
      if (operation > ACL_OPERATION_MAX) return 'ACLs with this operation'
      const isValid = !isDots(name) && !NOT_IN_NAMES.test(name)
      return isValid ? undefined : `ACLs for the name ${JSON.stringify(name)}`
    }
    case 'ClientQuotaRecord': {
      const hasDots = record.entity.some(({ entityName }) => isDots(entityName))
      return hasDots && !record.remove ? 'quotas for the names "." and ".."' : undefined
    }
    case 'UserScramCredentialRecord':
      return isDots(record.name) ? 'the users "." and ".."' : undefined
    default:
      return undefined
  }
}

function unstorableConfig({ config }: Cluster, { resourceType, name }: RecordOf<'ConfigRecord'>) {
  const type = resourceTypes.get(resourceType)
  if (type === 'topic') return undefined
  if (type !== 'broker') return `${type} configurations`
  const lacksSecret =
    brokerConfigDefinition(name.replace(LISTENER_PREFIX, ''))?.type === 'password' &&
    !config.layers('password.encoder.secret')[0]?.value
  return lacksSecret ? `${name} unless the controllers have password.encoder.secret` : undefined
}

type Lists = Pick<PartitionState, 'replicas' | 'addingReplicas' | 'removingReplicas'>

const listBytes = (partition: number, { replicas, addingReplicas, removingReplicas }: Lists) =>
  [replicas, addingReplicas, removingReplicas]
    .filter((ids) => ids.length > 0)
    .reduce((sum, ids) => sum + `"${partition}":[${ids}],`.length, 0)

/** One znode lists the replicas and reassignments of all partitions of a topic. It may always shrink. */
function oversizedTopic(image: MetadataImage, records: readonly MetadataRecord[]) {
  const growth = new Map<string, number>()
  for (const record of records) {
    if (record.type !== 'PartitionRecord' && record.type !== 'PartitionChangeRecord') continue
    if (record.replicas === null && !record.removingReplicas?.length) continue
    const { topicId, partitionId } = record
    const before = image.topicById(topicId)?.partition(partitionId)
    const after =
      record.type === 'PartitionRecord' ? record : before && changedPartition(before, record)
    const [from = 0, to = 0] = [before, after].map((of) => of && listBytes(partitionId, of))
    growth.set(topicId, (growth.get(topicId) ?? 0) + to - from)
  }
  for (const [topicId, added] of growth) {
    if (added <= 0) continue
    const topic = image.topicById(topicId)
    let bytes = added
    for (let index = 0; index < (topic?.partitionCount() ?? 0); index++) {
      const partition = topic?.partition(index)
      if (partition !== undefined) bytes += listBytes(index, partition)
    }
    if (bytes > ZNODE_BYTES_MAX) return 'so many partitions and reassignments of one topic'
  }
  return undefined
}

const patternOf = (acl: Acl): string => `${acl.resourceType} ${acl.patternType} ${acl.resourceName}`

/** One znode lists all ACLs of a resource pattern. */
function oversizedAcls(image: MetadataImage, records: readonly MetadataRecord[]) {
  const added = records.filter((record) => record.type === 'AccessControlEntryRecord')
  if (added.length === 0) return undefined
  const sizes = new Map(added.map((acl) => [patternOf(acl), 0]))
  for (const acl of [...image.acls().all(), ...added]) {
    const before = sizes.get(patternOf(acl))
    if (before === undefined) continue
    const bytes = before + ACL_BYTES + Buffer.byteLength(JSON.stringify([acl.principal, acl.host]))
    if (bytes > ZNODE_BYTES_MAX) return `so many ACLs for ${JSON.stringify(acl.resourceName)}`
    sizes.set(patternOf(acl), bytes)
  }
  return undefined
}
