/**
 * The rules for min.insync.replicas with eligible leader replicas (KIP-966). An ELR is right only
 * if the controller and the leader use the same value. So the cluster has one default, brokers have
 * none of their own, and a change of the value clears the ELRs.
 */
import { reject } from '../../transport/protocol/errors.ts'
import type { MetadataRecord, RecordOf } from '../../transport/records/metadata.ts'
import type { LayeredConfig } from '../config/config.ts'
import { type ConfigResource, configResourceCodes } from '../config/types.ts'
import { clusterMinIsr, isElrEnabled, MIN_ISR } from '../metadata/elr-version.ts'
import type { MetadataImage } from '../metadata/image.ts'
import { NO_LEADER } from './choose-leader.ts'
import { type ClusterState, OPERATION_RECORDS_MAX } from './cluster.ts'
import { unchangedPartition } from './partition-change.ts'

const brokerMinIsr = (resourceName: string, value: string | null): RecordOf<'ConfigRecord'> => ({
  type: 'ConfigRecord',
  resourceType: configResourceCodes.broker,
  resourceName,
  name: MIN_ISR,
  value,
})

/** The value in the node's properties, or the default. */
export const staticMinIsr = (config: LayeredConfig): string =>
  config
    .layers(MIN_ISR)
    .find(({ source }) => source === 'static' || source === 'default')
    ?.value.trim() ?? '1'

/** Makes the static value of this controller the cluster's default. */
export const defaultMinIsrRecord = (config: LayeredConfig): MetadataRecord =>
  brokerMinIsr('', staticMinIsr(config))

/** The records that precede the one that enables ELR. */
export function enablingRecords({ image, config }: ClusterState): MetadataRecord[] {
  const ofBrokers = [...image.configResources()]
    .filter((of) => of.type === 'broker' && of.name !== '' && image.configs(of).has(MIN_ISR))
    .map(({ name }) => brokerMinIsr(name, null))
  return clusterMinIsr(image) === undefined
    ? [defaultMinIsrRecord(config), ...ofBrokers]
    : ofBrokers
}

/**
 * @param value - undefined if the request deletes it
 * @throws KafkaError INVALID_CONFIG
 */
export function checkMinIsrChange(
  image: MetadataImage,
  of: ConfigResource,
  value: string | undefined,
): void {
  if (of.type !== 'broker' || !isElrEnabled(image)) return
  if (of.name !== '') {
    reject('INVALID_CONFIG', `Broker-level ${MIN_ISR} cannot be altered while ELR is enabled.`)
  }
  if (value === undefined) {
    reject('INVALID_CONFIG', `Cluster-level ${MIN_ISR} cannot be removed while ELR is enabled.`)
  }
}

/**
 * The records that clear the ELRs, if these changes affect min.insync.replicas.
 *
 * @throws KafkaError POLICY_VIOLATION
 */
export function clearingRecords(
  image: MetadataImage,
  changes: readonly MetadataRecord[],
): MetadataRecord[] {
  if (!isElrEnabled(image)) return []
  const topicNames = changes.flatMap((record) => {
    if (record.type !== 'ConfigRecord' || record.name !== MIN_ISR) return []
    return record.resourceType === configResourceCodes.topic ? record.resourceName : ''
  })
  if (topicNames.length === 0) return []
  return [
    ...topicNames.map((topicName) => ({ type: 'ClearElrRecord' as const, topicName })),
    ...keptCandidates(image, new Set(topicNames)),
  ]
}

/**
 * In Kafka, a partition with an empty ISR needs an unclean election once its ELR is cleared. But
 * nothing is committed without a leader, so one eligible replica can stay, which is safe for any
 * min.insync.replicas.
 */
function keptCandidates(image: MetadataImage, cleared: ReadonlySet<string>): MetadataRecord[] {
  const records: MetadataRecord[] = []
  for (const of of image.walkPartitions({ by: 'leader', brokerId: NO_LEADER })) {
    const { partition, isr, elr, lastKnownElr } = of.partition
    const isCleared = cleared.has('') || cleared.has(of.topicName)
    if (!isCleared || isr.length > 0 || elr.length + lastKnownElr.length === 0) continue
    if (records.length === OPERATION_RECORDS_MAX / 2) {
      reject(
        'POLICY_VIOLATION',
        `more than ${records.length} partitions have no leader; start their brokers before you change ${MIN_ISR}`,
      )
    }
    const wasLeader = lastKnownElr.some((id) => elr.includes(id))
    records.push({
      ...unchangedPartition(of.topicId, partition),
      eligibleLeaderReplicas: (wasLeader ? lastKnownElr : elr).slice(0, 1),
      lastKnownElr,
    })
  }
  return records
}
