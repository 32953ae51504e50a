/** Creates metadata records for scenarios. */
import type { MetadataImage } from '../../../../actors/metadata/image.ts'
import type { MetadataRecord } from '../../../../transport/records/metadata.ts'

/** The id of a directory, made from its name. */
export const directoryOf = (name: string) => Buffer.from(name.padEnd(16)).toString('base64url')

/** A change of a partition. Naming a leader, even the same one, raises the leader epoch. */
export const change = (
  topicId: string,
  partitionId: number,
  what: { isr?: number[]; leader?: number; replicas?: number[]; directories?: string[] },
): MetadataRecord => ({
  type: 'PartitionChangeRecord',
  partitionId,
  topicId,
  isr: what.isr ?? null,
  leader: what.leader ?? -2,
  replicas: what.replicas ?? null,
  removingReplicas: null,
  addingReplicas: null,
  leaderRecoveryState: -1,
  directories: what.directories ?? null,
  eligibleLeaderReplicas: null,
  lastKnownElr: null,
})

/** -1 means unfenced. */
export const fencing = (
  truth: MetadataImage,
  brokerId: number,
  fenced: 1 | -1,
): MetadataRecord => ({
  type: 'BrokerRegistrationChangeRecord',
  brokerId,
  brokerEpoch: truth.brokers().get(brokerId)!.epoch,
  fenced,
  inControlledShutdown: 0,
  logDirs: [],
  cordonedLogDirs: null,
})
