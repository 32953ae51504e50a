/**
 * Turns the image into the records of a snapshot (KIP-630). Their order is fixed, so that an image
 * that was loaded from a snapshot yields the same bytes again (M2, A4; KIP-801).
 *
 * A snapshot is written in slices while the image goes on changing. The snapshot must show the
 * state at its beginning, so a topic that is not written yet is copied before its first change.
 */

import type { MetadataRecord, RecordOf } from '../../transport/records/metadata.ts'
import { invariant } from '../../util/invariant.ts'
import { digestOf } from '../../util/platform/hashes.ts'
import { configResourceCodes } from '../config/types.ts'
import type { MutableImage } from './create-image.ts'
import { credentialRecords } from './credentials.ts'
import { supportedRange } from './features.ts'
import type { BrokerState, ControllerState, PartitionState } from './image.ts'
import { quotaRecords } from './quotas.ts'
import { copyPartitions, type ImageState, resourceOfKey, type TopicImage } from './state.ts'
import { zkMigrationRecord } from './zk-migration.ts'

const RECORDS_PER_SLICE = 1_000

/**
 * Yields the records of the current image in slices. Only one snapshot is written at a time: a
 * second call ends the first one. A caller that stops early must call the iterator's `return()`.
 */
export function imageRecords(image: MutableImage): IterableIterator<MetadataRecord[]> {
  const { state } = image
  const before = [...featureRecords(state), ...brokerRecords(state), ...controllerRecords(state)]
  const configs = configRecords(state)
  const after = [
    ...quotaRecords(state.quotas),
    ...otherRecords(state),
    ...credentialRecords(state.credentials),
  ]
  const topics = copyOnWriteTopics(state)
  function* all(): Generator<MetadataRecord> {
    yield* before
    for (let slot = 0; slot < topics.slots; slot++) yield* topics.take(slot)
    yield* configs
    yield* after
  }
  return slices(all(), topics.end)
}

// Written by hand, because a generator that was never started does not run its `finally`.
function slices(
  records: Generator<MetadataRecord>,
  end: () => void,
): IterableIterator<MetadataRecord[]> {
  return {
    next() {
      const slice: MetadataRecord[] = []
      while (slice.length < RECORDS_PER_SLICE) {
        const { value, done } = records.next()
        if (done) {
          end()
          break
        }
        slice.push(value)
      }
      return slice.length === 0 ? { done: true, value: undefined } : { done: false, value: slice }
    },
    return() {
      end()
      return { done: true, value: undefined }
    },
    [Symbol.iterator]() {
      return this
    },
  }
}

/** A view of the topics as they are now, by copy-on-write. Read its slots in rising order. */
function copyOnWriteTopics(state: ImageState) {
  const slots = state.slots.length
  const kept = new Map<number, Iterable<MetadataRecord>>()
  let taken = 0
  const recordsIn = (slot: number): Iterable<MetadataRecord> => {
    const topic = state.slots[slot]
    return topic === undefined ? [] : topicRecords(topic, copyPartitions(state, topic))
  }
  const keep = (slot: number): void => {
    if (slot >= taken && slot < slots && !kept.has(slot)) kept.set(slot, recordsIn(slot))
  }
  state.beforeChange = keep
  return {
    slots,
    take(slot: number): Iterable<MetadataRecord> {
      invariant(state.beforeChange === keep, 'one snapshot is written at a time')
      const records = kept.get(slot) ?? recordsIn(slot)
      kept.delete(slot)
      taken = slot + 1
      return records
    },
    end(): void {
      if (state.beforeChange === keep) state.beforeChange = undefined
    },
  }
}

/** The records of the image, for a reader that takes all of them before it changes. */
export function* allRecords(state: ImageState): Generator<MetadataRecord> {
  yield* featureRecords(state)
  yield* brokerRecords(state)
  yield* controllerRecords(state)
  for (const topic of state.topicsById.values()) {
    yield* topicRecords(topic, copyPartitions(state, topic))
  }
  yield* configRecords(state)
  yield* quotaRecords(state.quotas)
  yield* otherRecords(state)
  yield* credentialRecords(state.credentials)
}

/** A hash that is equal on all nodes that applied the same records (M1), in any order of topics. */
export const imageHash = (image: MutableImage): string =>
  digestOf('sha256', recordsAsJson(image)).toString('base64url')

function* recordsAsJson(image: MutableImage): Generator<string> {
  for (const record of inFixedOrder(image)) yield JSON.stringify(record)
}

function* inFixedOrder({ state }: MutableImage): Generator<MetadataRecord> {
  yield* featureRecords(state)
  yield* brokerRecords(state)
  yield* controllerRecords(state)
  const topics = [...state.topicsById.values()].sort((a, b) => (a.id < b.id ? -1 : 1))
  for (const topic of topics) yield* topicRecords(topic, copyPartitions(state, topic))
  yield* sorted(configRecords(state))
  yield* sorted(credentialRecords(state.credentials))
  yield* sorted(quotaRecords(state.quotas))
  yield* sorted(otherRecords(state))
}

const sorted = (records: Iterable<MetadataRecord>): MetadataRecord[] =>
  [...records].sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1))

/** metadata.version comes first, because it tells how to read the other records. */
function featureRecords({ features, zkMigrationState }: ImageState): MetadataRecord[] {
  const rank = (name: string) => (name === 'metadata.version' ? '' : name)
  const levels = [...features]
    .sort(([a], [b]) => (rank(a) < rank(b) ? -1 : 1))
    .map(([name, featureLevel]) => ({ type: 'FeatureLevelRecord' as const, name, featureLevel }))
  return zkMigrationState === 'none' ? levels : [...levels, zkMigrationRecord(zkMigrationState)]
}

const byId = (a: { id: number }, b: { id: number }) => a.id - b.id

const brokerRecords = ({ brokers }: ImageState): RecordOf<'RegisterBrokerRecord'>[] =>
  [...brokers.values()].sort(byId).map((broker) => brokerRecord(broker))

export const brokerRecord = (broker: BrokerState): RecordOf<'RegisterBrokerRecord'> => ({
  type: 'RegisterBrokerRecord',
  brokerId: broker.id,
  isMigratingZkBroker: broker.isMigratingZkBroker,
  incarnationId: broker.incarnationId,
  brokerEpoch: broker.epoch,
  endPoints: broker.endpoints,
  features: broker.features.map(supportedRange),
  rack: broker.rack,
  fenced: broker.fenced,
  inControlledShutdown: broker.inControlledShutdown,
  logDirs: broker.logDirs,
  cordonedLogDirs: broker.cordonedLogDirs?.length ? broker.cordonedLogDirs : null,
})

const controllerRecords = ({ controllers }: ImageState): RecordOf<'RegisterControllerRecord'>[] =>
  [...controllers.values()].sort(byId).map((controller) => controllerRecord(controller))

export const controllerRecord = (
  controller: ControllerState,
): RecordOf<'RegisterControllerRecord'> => ({
  type: 'RegisterControllerRecord',
  controllerId: controller.id,
  incarnationId: controller.incarnationId,
  zkMigrationReady: controller.zkMigrationReady,
  endPoints: controller.endpoints,
  features: controller.features.map(supportedRange),
})

function* topicRecords(
  { name, id }: TopicImage,
  partitions: Iterable<PartitionState>,
): Generator<MetadataRecord> {
  yield { type: 'TopicRecord', name, topicId: id }
  for (const partition of partitions) yield partitionRecord(id, partition)
}

export const partitionRecord = (
  topicId: string,
  partition: PartitionState,
): RecordOf<'PartitionRecord'> => ({
  type: 'PartitionRecord',
  partitionId: partition.partition,
  topicId,
  replicas: partition.replicas,
  isr: partition.isr,
  removingReplicas: partition.removingReplicas,
  addingReplicas: partition.addingReplicas,
  leader: partition.leader,
  leaderRecoveryState: partition.leaderRecoveryState,
  leaderEpoch: partition.leaderEpoch,
  partitionEpoch: partition.partitionEpoch,
  directories: partition.directories,
  eligibleLeaderReplicas: partition.elr.length > 0 ? partition.elr : null,
  lastKnownElr: partition.lastKnownElr.length > 0 ? partition.lastKnownElr : null,
})

/** The records of the configurations as they are now. They are made on demand. */
const configRecords = ({ configs }: ImageState): Iterable<MetadataRecord> =>
  configRecordsOf([...configs.keys()], [...configs.values()])

function* configRecordsOf(
  keys: readonly string[],
  values: readonly ReadonlyMap<string, string>[],
): Generator<MetadataRecord> {
  for (const [index, key] of keys.entries()) {
    const { type, name: resourceName } = resourceOfKey(key)
    const resourceType = configResourceCodes[type]
    for (const [name, value] of values[index] ?? []) {
      yield { type: 'ConfigRecord', resourceType, resourceName, name, value }
    }
  }
}

function* otherRecords({ nextProducerId, acls }: ImageState): Generator<MetadataRecord> {
  if (nextProducerId > 0) {
    // The image does not contain the broker that got the last block.
    yield { type: 'ProducerIdsRecord', brokerId: -1, brokerEpoch: -1, nextProducerId }
  }
  yield* acls.all()
}
