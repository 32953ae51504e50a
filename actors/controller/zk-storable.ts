/**
 * Refuses changes that ZooKeeper cannot store while a migration writes to it. One such record would
 * stop the writes of all later ones.
 */
import { refuse } from '../../transport/protocol/errors.ts'
import type { MetadataRecord, RecordOf } from '../../transport/records/metadata.ts'
import { brokerConfigDefinition } from '../config/definitions.ts'
import { resourceTypes } from '../metadata/apply.ts'
import type { Cluster } from './cluster.ts'

/** ZooKeeper's jute.maxbuffer is 1 MiB. The rest is for the request around the data. */
const ZNODE_BYTES_MAX = 1_000_000
/** DescribeTokens is the last operation that Kafka 3.9 knows. */
const ACL_OPERATION_MAX = 14
/** A slash, and the characters that ZooKeeper allows in no path. */
const NOT_IN_NAMES = /[/\p{Cc}\ud800-\uf8ff\ufff0-\u{10ffff}]/u
/** The name of a SASL mechanism may follow that of the listener. */
const LISTENER_PREFIX = /^listener\.name\.[^.]+\.([^.]+\.(?=sasl\.))?/

const isDots = (name: string | null): boolean => name === '.' || name === '..'

/** @throws KafkaError INVALID_REQUEST */
export function checkStorable(cluster: Cluster, records: readonly MetadataRecord[]): void {
  for (const record of records) {
    const what = unstorable(cluster, record)
    if (what === undefined) continue
    refuse('INVALID_REQUEST', `ZooKeeper cannot store ${what}; finalize the migration first`)
  }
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
    case 'PartitionRecord': {
      // One znode lists the replicas of all partitions of a topic.
      const { partitionId, replicas } = record
      const bytes = (partitionId + 1) * `"${partitionId}":[${replicas}],`.length
      return bytes > ZNODE_BYTES_MAX
        ? `a topic with more than ${partitionId} partitions`
        : undefined
    }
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
