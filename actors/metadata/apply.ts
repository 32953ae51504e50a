/**
 * Applies one metadata record to the image (M1; KIP-500). The table lists all record types of Kafka, with a
 * reason for those that change nothing. An unknown type, or a reference to something that does not
 * exist, is a fault (M3, M8; KIP-631).
 *
 * The image does not know metadata transactions: `replay.ts` applies their records to a copy.
 */

import type { MetadataRecord, RecordOf } from '../../transport/records/metadata.ts'
import { type ConfigResource, configResourceCodes } from '../config/types.ts'
import { scramKey, withOwnBytes } from './credentials.ts'
import type { DeltaBuilder } from './delta.ts'
import { directoryOn, MIGRATING_DIRECTORY } from './directory-ids.ts'
import { featureRange } from './features.ts'
import type { BrokerState, PartitionState } from './image.ts'
import {
  addAcl,
  addPartition,
  addTopic,
  applyQuota,
  configKey,
  type ImageState,
  removeAcl,
  removeTopic,
  setEntry,
  setField,
  type TopicImage,
  writePartition,
} from './state.ts'
import { ZK_MIGRATION_STATES } from './zk-migration.ts'

/** The record cannot be applied: this node's image does not match the log. */
export class ApplyError extends Error {
  readonly record: MetadataRecord
  constructor(why: string, record: MetadataRecord) {
    super(`${record.type} cannot be applied: ${why}`)
    this.name = 'ApplyError'
    this.record = record
  }
}

/** @throws ApplyError; the image may then be half changed, and must not be used any more */
export function applyRecord(
  state: ImageState,
  record: MetadataRecord,
  changes?: DeltaBuilder,
): void {
  const known = appliers[record.type] as Applier<MetadataRecord> | undefined
  if (known === undefined) throw new ApplyError('the type is unknown', record)
  known(state, record, changes)
}

type Applier<R> = (state: ImageState, record: R, changes: DeltaBuilder | undefined) => void

const nothing = () => {}

const appliers: { [T in MetadataRecord['type']]: Applier<RecordOf<T>> } = {
  FeatureLevelRecord(state, { name, featureLevel }, changes) {
    setEntry(state, state.features, name, featureLevel === 0 ? undefined : featureLevel)
    changes?.features()
  },
  RegisterBrokerRecord(state, record, changes) {
    const { brokerId: id, brokerEpoch: epoch } = record
    const former = state.brokers.get(id)
    if (former?.incarnationId !== record.incarnationId) {
      setEntry(state, state.formerEpochs, id, former?.epoch)
    }
    setEntry(state, state.brokers, id, {
      id,
      epoch,
      incarnationId: record.incarnationId,
      endpoints: record.endPoints.map((endpoint) => ({ ...endpoint })),
      features: record.features.map(featureRange),
      rack: record.rack,
      fenced: record.fenced,
      inControlledShutdown: record.inControlledShutdown,
      logDirs: [...record.logDirs],
      isMigratingZkBroker: record.isMigratingZkBroker,
      cordonedLogDirs: record.cordonedLogDirs ?? [],
    })
    changes?.broker(id)
  },
  UnregisterBrokerRecord(state, record, changes) {
    const { id } = brokerOf(state, record, record.brokerId, record.brokerEpoch)
    setEntry(state, state.brokers, id, undefined)
    changes?.broker(id)
  },
  BrokerRegistrationChangeRecord(state, record, changes) {
    const broker = brokerOf(state, record, record.brokerId, record.brokerEpoch)
    changeBroker(state, changes, broker, {
      fenced: record.fenced === 0 ? broker.fenced : record.fenced > 0,
      inControlledShutdown: broker.inControlledShutdown || record.inControlledShutdown > 0,
      logDirs: record.logDirs.length > 0 ? [...record.logDirs] : broker.logDirs,
      cordonedLogDirs: record.cordonedLogDirs ?? broker.cordonedLogDirs ?? [],
    })
  },
  FenceBrokerRecord(state, record, changes) {
    const broker = brokerOf(state, record, record.id, record.epoch)
    changeBroker(state, changes, broker, { fenced: true })
  },
  UnfenceBrokerRecord(state, record, changes) {
    const broker = brokerOf(state, record, record.id, record.epoch)
    changeBroker(state, changes, broker, { fenced: false })
  },
  RegisterControllerRecord(state, record) {
    setEntry(state, state.controllers, record.controllerId, {
      id: record.controllerId,
      incarnationId: record.incarnationId,
      endpoints: record.endPoints.map((endpoint) => ({ ...endpoint })),
      features: record.features.map(featureRange),
      zkMigrationReady: record.zkMigrationReady,
    })
  },
  UnregisterControllerRecord(state, record) {
    if (!state.controllers.has(record.controllerId)) {
      throw new ApplyError('the controller is not registered', record)
    }
    setEntry(state, state.controllers, record.controllerId, undefined)
  },
  TopicRecord(state, record) {
    checkIsNew(state, record)
    addTopic(state, record.name, record.topicId)
  },
  RemoveTopicRecord(state, record, changes) {
    const topic = topicOf(state, record, record.topicId)
    changes?.topicDeleted(topic.id, topic.name, topic.partitionCount())
    removeTopic(state, topic)
    const settings: ConfigResource = { type: 'topic', name: topic.name }
    if (state.configs.has(configKey(settings))) {
      setEntry(state, state.configs, configKey(settings), undefined)
      changes?.config(settings)
    }
  },
  PartitionRecord(state, record, changes) {
    const topic = topicOf(state, record, record.topicId)
    const index = record.partitionId
    if (topic.partition(index) !== undefined)
      throw new ApplyError('the partition exists already', record)
    const { replicas, isr, removingReplicas, addingReplicas, leader } = record
    const { leaderEpoch, partitionEpoch, leaderRecoveryState } = record
    const next: PartitionState = {
      partition: index,
      replicas,
      directories: directoriesOf(record.directories, replicas.length, record),
      isr,
      removingReplicas,
      addingReplicas,
      leader,
      leaderEpoch,
      partitionEpoch,
      leaderRecoveryState,
      elr: record.eligibleLeaderReplicas ?? [],
      lastKnownElr: record.lastKnownElr ?? [],
    }
    addPartition(state, topic, next, () => check(next, record, state.zkMigrationState !== 'none'))
    changes?.partition(topic.id, index)
  },
  PartitionChangeRecord(state, record, changes) {
    const topic = topicOf(state, record, record.topicId)
    const before = topic.partition(record.partitionId)
    if (before === undefined) throw new ApplyError('there is no such partition', record)
    const next = changedPartition(before, record)
    writePartition(state, topic, before, next, () => check(next, record, !isConsistent(before)))
    changes?.partition(topic.id, next.partition)
    if (record.leader < 0 || before.isr.includes(record.leader)) return
    if (before.elr.includes(record.leader)) changes?.elected('fromElr')
    else if (next.leaderRecoveryState !== 0) changes?.elected('unclean')
  },
  ClearElrRecord(state, record, changes) {
    for (const topic of topicsNamed(state, record)) {
      if (state.partitions.count('withElr') === 0) return
      for (let index = 0; index < topic.partitionCount(); index++) {
        const before = topic.partition(index)
        if (before === undefined || before.elr.length + before.lastKnownElr.length === 0) continue
        const cleared = { elr: [], lastKnownElr: [], partitionEpoch: before.partitionEpoch + 1 }
        writePartition(state, topic, before, { ...before, ...cleared })
        changes?.partition(topic.id, index)
      }
    }
  },
  ConfigRecord(state, record, changes) {
    const type = resourceTypes.get(record.resourceType)
    if (type === undefined) throw new ApplyError('the resource type is unknown', record)
    const of: ConfigResource = { type, name: record.resourceName }
    const next = new Map(state.configs.get(configKey(of)))
    if (record.value === null) next.delete(record.name)
    else next.set(record.name, record.value)
    setEntry(state, state.configs, configKey(of), next.size === 0 ? undefined : next)
    changes?.config(of)
  },
  ProducerIdsRecord: (state, { nextProducerId }) =>
    setField(state, 'nextProducerId', nextProducerId),
  ClientQuotaRecord: applyQuota,
  AccessControlEntryRecord(state, record) {
    if (state.acls.byId(record.id) !== undefined) throw new ApplyError('its id is taken', record)
    addAcl(state, record)
  },
  RemoveAccessControlEntryRecord(state, record) {
    const acl = state.acls.byId(record.id)
    if (acl === undefined) throw new ApplyError('there is nothing to remove', record)
    removeAcl(state, acl)
  },
  UserScramCredentialRecord(state, record) {
    setEntry(state, state.credentials.scram, scramKey(record), withOwnBytes(record))
  },
  RemoveUserScramCredentialRecord(state, record) {
    const { scram } = state.credentials
    if (!scram.has(scramKey(record))) throw new ApplyError('there is nothing to remove', record)
    setEntry(state, scram, scramKey(record), undefined)
  },
  DelegationTokenRecord(state, record) {
    setEntry(state, state.credentials.tokens, record.tokenId, record)
  },
  /** Kafka's controller may remove a token twice, because it looks only at committed records. */
  RemoveDelegationTokenRecord(state, { tokenId }) {
    setEntry(state, state.credentials.tokens, tokenId, undefined)
  },
  ZkMigrationStateRecord(state, record) {
    const next = ZK_MIGRATION_STATES[record.zkMigrationState]
    if (next === undefined) throw new ApplyError('the state is unknown', record)
    setField(state, 'zkMigrationState', next)
  },
  /** It only advances the offset. */
  NoOpRecord: nothing,
  BeginTransactionRecord: marker,
  EndTransactionRecord: marker,
  AbortTransactionRecord: marker,
}

/** Checks that neither the id nor the name of a new topic is in use (M9). */
function checkIsNew(state: ImageState, record: RecordOf<'TopicRecord'>): void {
  if (state.topicsById.has(record.topicId)) throw new ApplyError('its id is taken', record)
  if (state.topicsByName.has(record.name)) throw new ApplyError('its name is taken', record)
}

function marker(_: ImageState, record: MetadataRecord): void {
  throw new ApplyError('a transaction marker does not belong in the image', record)
}

/** Kafka's codes for the types of resources whose configurations the metadata log holds. */
export const resourceTypes: ReadonlyMap<number, ConfigResource['type']> = new Map(
  (['topic', 'broker', 'client-metrics', 'group'] as const).map((type) => [
    configResourceCodes[type],
    type,
  ]),
)

function brokerOf(state: ImageState, record: MetadataRecord, id: number, epoch: number) {
  const broker = state.brokers.get(id)
  if (broker === undefined) throw new ApplyError(`broker ${id} is not registered`, record)
  if (broker.epoch !== epoch) {
    throw new ApplyError(`broker ${id} has epoch ${broker.epoch}, not ${epoch}`, record)
  }
  return broker
}

function changeBroker(
  state: ImageState,
  changes: DeltaBuilder | undefined,
  broker: BrokerState,
  change: Partial<BrokerState>,
): void {
  setEntry(state, state.brokers, broker.id, { ...broker, ...change })
  changes?.broker(broker.id)
}

function topicOf(state: ImageState, record: MetadataRecord, id: string): TopicImage {
  const topic = state.topicsById.get(id)
  if (topic === undefined) throw new ApplyError(`there is no topic ${id}`, record)
  return topic
}

/** An empty name stands for all topics. */
function topicsNamed(state: ImageState, record: RecordOf<'ClearElrRecord'>): Iterable<TopicImage> {
  if (record.topicName === '') return state.topicsById.values()
  const topic = state.topicsByName.get(record.topicName)
  if (topic === undefined) throw new ApplyError('there is no such topic', record)
  return [topic]
}

function directoriesOf(named: string[], replicas: number, record: MetadataRecord): string[] {
  if (named.length === 0) return Array.from({ length: replicas }, () => MIGRATING_DIRECTORY)
  if (named.length !== replicas) throw new ApplyError('each replica has one directory', record)
  return named
}

/** Before metadata.version 17, records change the replicas without naming directories. */
const keptDirectories = (before: PartitionState, replicas: readonly number[] | null): string[] =>
  replicas?.map((id) => directoryOn(before, id) ?? MIGRATING_DIRECTORY) ?? before.directories

export const NO_LEADER_CHANGE = -2

/** The partition after this record. Fields that the record lacks stay as they were. */
export function changedPartition(
  before: PartitionState,
  record: RecordOf<'PartitionChangeRecord'>,
): PartitionState {
  const replicas = record.replicas ?? before.replicas
  const directories =
    record.directories === null
      ? keptDirectories(before, record.replicas)
      : directoriesOf(record.directories, replicas.length, record)
  const sameLeader = record.leader === NO_LEADER_CHANGE
  return {
    partition: before.partition,
    replicas,
    directories,
    isr: record.isr ?? before.isr,
    removingReplicas: record.removingReplicas ?? before.removingReplicas,
    addingReplicas: record.addingReplicas ?? before.addingReplicas,
    leader: sameLeader ? before.leader : record.leader,
    leaderEpoch: sameLeader ? before.leaderEpoch : before.leaderEpoch + 1, // P12; KIP-101
    partitionEpoch: before.partitionEpoch + 1,
    leaderRecoveryState:
      record.leaderRecoveryState < 0 ? before.leaderRecoveryState : record.leaderRecoveryState,
    elr: record.eligibleLeaderReplicas ?? before.elr,
    lastKnownElr: record.lastKnownElr ?? before.lastKnownElr,
  }
}

const isConsistent = ({ replicas, isr, leader }: PartitionState): boolean =>
  isr.every((id) => replicas.includes(id)) && (leader === -1 || isr.includes(leader))

/**
 * Checks P9 and M8, as far as one record shows them. The epochs play no part in it.
 *
 * @param isFromZooKeeper - ZooKeeper keeps replicas and ISR in two znodes, which may disagree
 */
function check(next: PartitionState, record: MetadataRecord, isFromZooKeeper: boolean): void {
  const { replicas, directories, isr, leader } = next
  const wrong = (claim: string): never => {
    throw new ApplyError(`${claim}: ${JSON.stringify(next)}`, record)
  }
  if (replicas.length === 0) wrong('a partition has replicas')
  if (directories.length !== replicas.length) wrong('each replica has one directory')
  if (isFromZooKeeper) return
  if (!isr.every((id) => replicas.includes(id))) wrong('the ISR lies within the replicas')
  if (leader !== -1 && !isr.includes(leader)) wrong('the leader is in the ISR')
  if (next.elr.some((id) => isr.includes(id))) wrong('ISR and ELR are disjoint')
}
