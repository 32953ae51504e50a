/**
 * Registration of brokers and controllers, and their removal (KIP-631, 858, 919, 1001).
 *
 * The epoch of a broker is the offset of its registration record (M5). An id has one incarnation at a
 * time: a new one is rejected while the session of the old one lasts. The exception is a new incarnation
 * with the same log directories as a silent old one. A process locks its log directories, so the old one
 * must be dead.
 *
 * A new incarnation leaves its ISRs, unless it resumes after a clean shutdown (`resumes`). After an
 * unclean shutdown it may have lost records, so it also leaves its ELRs (KIP-966).
 */

import type { BrokerRegistration } from '../../transport/messages/62-broker-registration.ts'
import type { BrokerHeartbeat } from '../../transport/messages/63-broker-heartbeat.ts'
import type { ControllerRegistration } from '../../transport/messages/70-controller-registration.ts'
import type { Request } from '../../transport/protocol/api.ts'
import { reject } from '../../transport/protocol/errors.ts'
import { interBrokerListenerOf } from '../config/config.ts'
import { areSameDirectories, isReservedDirectory } from '../metadata/directory-ids.ts'
import { isElrEnabled } from '../metadata/elr-version.ts'
import { featureRange, unloadsReplicas } from '../metadata/features.ts'
import type { BrokerState } from '../metadata/image.ts'
import {
  metadataVersion,
  metadataVersionNames,
  REGISTERS_CONTROLLERS,
  tracksDirectories,
  UNREGISTERS_CONTROLLERS,
} from '../metadata/metadata-version.ts'
import { brokerRecord, controllerRecord } from '../metadata/snapshot.ts'
import { isMigrating, isMigrationEnabled, MIGRATION_ENABLE } from '../metadata/zk-migration.ts'
import {
  type ClusterState,
  checkBrokerEpoch,
  type Decision,
  isActiveBroker,
  needsSlices,
  slicePartitions,
} from './cluster.ts'
import type { Controller } from './controller.ts'
import { failedDirectorySteps, removeAfterUncleanStop, removeFromIsrs } from './elections.ts'
import type { ControllerJob, JobSteps } from './jobs.ts'
import { directoryJobName } from './registrations.ts'

type RegistrationRequest = Request<typeof BrokerRegistration>
type Ports = Pick<
  Controller,
  'hasSession' | 'hasNoHeartbeat' | 'isSilent' | 'registered' | 'replaced' | 'unregistered'
>

/**
 * @returns the broker epoch; undefined while the former incarnation is being fenced
 * @throws KafkaError INCONSISTENT_CLUSTER_ID, DUPLICATE_BROKER_REGISTRATION, INVALID_REGISTRATION,
 * UNSUPPORTED_VERSION
 */
export function registerBroker(
  cluster: ClusterState,
  clusterId: string,
  request: RegistrationRequest,
  ports: Ports,
): Decision<number | undefined> {
  const { brokerId, incarnationId } = request
  if (request.clusterId !== clusterId) {
    reject('INCONSISTENT_CLUSTER_ID', `this is cluster ${clusterId}, not ${request.clusterId}`)
  }
  const known = cluster.image.brokers().get(brokerId)
  const sameIncarnation = known?.incarnationId === incarnationId
  if (known !== undefined && isTaken(known, request, ports)) {
    reject(
      'DUPLICATE_BROKER_REGISTRATION',
      `another incarnation of broker ${brokerId} is alive; try again when its session has ended`,
    )
  }
  checkMode(cluster, request)
  const storesDirectories = tracksDirectories(cluster.image, brokerId)
  if (storesDirectories) checkDirectories(cluster, request)
  checkFeatures(cluster, request)
  const continues =
    known !== undefined && (sameIncarnation || resumes(cluster, known, request, ports))
  const isUnclean = !sameIncarnation && isUncleanShutdown(known, request)
  const cleanup = continues ? [] : isrRemovalRecords(cluster, brokerId, isUnclean)
  if (cleanup === undefined) {
    const lacksDirectory = known === undefined || !holdsDirectoriesOf(request, known)
    const applied = () => ports.replaced(brokerId, { isUnclean, lacksDirectory })
    return { records: [], response: undefined, applied }
  }
  const offset = cluster.nextOffset() + cleanup.length
  const broker: BrokerState = {
    id: brokerId,
    epoch: epochOf(known, incarnationId, offset),
    incarnationId,
    endpoints: request.listeners,
    features: request.features.map(featureRange),
    rack: request.rack,
    fenced: continues ? known.fenced : true,
    inControlledShutdown: sameIncarnation && known.inControlledShutdown,
    logDirs: storesDirectories ? [...request.logDirs].sort() : [],
    isMigratingZkBroker: request.isMigratingZkBroker,
    // Kafka forgets the cordoned directories until the broker's next heartbeats, and may place
    // replicas there meanwhile.
    cordonedLogDirs: known?.cordonedLogDirs?.filter((id) => request.logDirs.includes(id)) ?? [],
  }
  return {
    records: [...cleanup, brokerRecord(broker)],
    response: broker.epoch,
    applied: () => ports.registered(brokerId, offset),
  }
}

/** ZooKeeper brokers register only during a migration, and KRaft brokers only after its copy. */
function checkMode({ image, config }: ClusterState, request: RegistrationRequest): void {
  const state = image.zkMigrationState()
  const rejected = (why: string): never => reject('BROKER_ID_NOT_REGISTERED', why)
  if (!request.isMigratingZkBroker) {
    if (state !== 'preMigration') return
    rejected('brokers in KRaft mode can register only after the metadata of ZooKeeper is copied')
  }
  if (!isMigrating(state)) rejected('this cluster does not migrate from ZooKeeper, or not any more')
  if (!isMigrationEnabled(config)) rejected(`the active controller lacks ${MIGRATION_ENABLE}`)
  const name = interBrokerListenerOf(config)
  if (!request.listeners.some((listener) => listener.name.toUpperCase() === name)) {
    reject(
      'INVALID_REGISTRATION',
      `the broker has no listener ${name}; set inter.broker.listener.name on the controllers as on the brokers`,
    )
  }
  const level = metadataVersion(image)
  const own = request.features.find((feature) => feature.name === 'metadata.version')
  if (own !== undefined && own.maxSupportedVersion !== level) {
    reject(
      'UNSUPPORTED_VERSION',
      `the broker's inter.broker.protocol.version is ${releaseOf(own.maxSupportedVersion)}, but the controllers were formatted for ${releaseOf(level)}; set inter.broker.protocol.version=${releaseOf(level)}, after an upgrade of all brokers that are older than that`,
    )
  }
}

/** The last name of a level is the shortest. */
const releaseOf = (level: number): string =>
  [...metadataVersionNames].findLast(([, known]) => known === level)?.[0] ?? `level ${level}`

/** The clean shutdown marker has the broker epoch in which it was written (P26; KIP-966). */
const isUncleanShutdown = (known: BrokerState | undefined, request: RegistrationRequest): boolean =>
  request.previousBrokerEpoch !== known?.epoch

/**
 * The records that take the former incarnation out of its ISRs, and after an unclean shutdown out
 * of its ELRs.
 *
 * @returns undefined if that needs a job
 */
function isrRemovalRecords(cluster: ClusterState, brokerId: number, isUnclean: boolean) {
  const { image } = cluster
  const slice = slicePartitions(cluster.config)
  if (image.brokers().get(brokerId)?.fenced === false) {
    if (needsSlices(image, slice)) return undefined
  } else {
    const inIsrs = isElrEnabled(image) ? image.countPartitions({ by: 'isr', brokerId }) : 0
    const memberships = inIsrs + image.countPartitions({ by: 'elr', brokerId })
    if (!isUnclean || memberships === 0) return []
    if (memberships > slice) return undefined
  }
  return [...removeFromIsrs(cluster, brokerId, isUnclean)].flatMap((step) => step ?? [])
}

/**
 * Whether a new incarnation keeps the leaderships and ISRs of the last one, after a clean shutdown of
 * the whole cluster. All its records and high watermarks are on its disks, so to the others it has only
 * paused. It stays unfenced, and no partition changes. It serves no request before it has replayed this
 * registration.
 *
 * A broker reports its previous epoch only if it found the clean shutdown marker and unchanged logs, so
 * never after a crash or from an old backup. In a small cluster the leaderships move instead, as in
 * Kafka.
 */
function resumes(
  cluster: ClusterState,
  known: BrokerState,
  request: RegistrationRequest,
  ports: Ports,
): boolean {
  return (
    needsSlices(cluster.image, slicePartitions(cluster.config)) &&
    isActiveBroker(known) &&
    ports.hasNoHeartbeat(known.id) &&
    !cluster.removals.brokers.has(known.id) &&
    hasStoppedCleanly(known, request) &&
    // A broker without this feature reports its previous epoch even if logs are missing.
    unloadsReplicas(known) &&
    hasSameFeatures(known, request)
  )
}

const hasStoppedCleanly = (known: BrokerState, request: RegistrationRequest): boolean =>
  !isUncleanShutdown(known, request) && areSameDirectories(request.logDirs, known.logDirs)

/** Other brokers read the features of a leader only when its leader epoch begins. */
const hasSameFeatures = ({ features }: BrokerState, request: RegistrationRequest): boolean =>
  features.length === request.features.length &&
  request.features
    .map(featureRange)
    .every(({ name, min, max }) =>
      features.some((had) => had.name === name && had.min === min && had.max === max),
    )

/** Whether another incarnation holds this broker id, and is alive (N6). */
function isTaken(known: BrokerState, request: RegistrationRequest, ports: Ports): boolean {
  if (known.incarnationId === request.incarnationId) return false
  if (!ports.hasSession(known.id, known.epoch)) return false
  return !(ports.isSilent(known.id) && holdsDirectoriesOf(request, known))
}

const holdsDirectoriesOf = ({ logDirs }: RegistrationRequest, known: BrokerState): boolean =>
  known.logDirs.length > 0 && known.logDirs.every((directory) => logDirs.includes(directory))

/** The offset of the registration record (M5). An incarnation that registers again keeps it. */
const epochOf = (known: BrokerState | undefined, incarnationId: string, offset: number): number =>
  known?.incarnationId === incarnationId ? known.epoch : offset

function checkDirectories(
  { image }: ClusterState,
  { brokerId, logDirs }: RegistrationRequest,
): void {
  const invalid = (why: string): never => reject('INVALID_REGISTRATION', why)
  if (logDirs.length === 0)
    invalid('the registration must contain the log directories of the broker')
  if (new Set(logDirs).size < logDirs.length) invalid('a log directory is named twice')
  for (const directory of logDirs) {
    if (isReservedDirectory(directory)) invalid(`directory id ${directory} is reserved`)
    for (const other of image.brokers().values()) {
      if (other.id !== brokerId && other.logDirs.includes(directory)) {
        invalid(`broker ${other.id} has registered directory ${directory}`)
      }
    }
  }
}

/** The broker must support every finalized feature at its level. */
function checkFeatures({ image }: ClusterState, { brokerId, features }: RegistrationRequest): void {
  for (const [name, level] of image.features()) {
    const range = features.find((feature) => feature.name === name)
    if (range === undefined && name === 'metadata.version') {
      reject(
        'INVALID_REGISTRATION',
        'the registration must contain the versions of metadata.version that the broker supports',
      )
    }
    const { minSupportedVersion: min, maxSupportedVersion: max } = range ?? {
      minSupportedVersion: 0,
      maxSupportedVersion: 0,
    }
    if (level < min || level > max) {
      reject(
        'UNSUPPORTED_VERSION',
        `broker ${brokerId} supports ${name} ${min} to ${max}; the cluster is at ${level}`,
      )
    }
  }
}

/** Handles the failed directories in a heartbeat. The session is handled separately. */
export function reportOfflineDirectories(
  cluster: ClusterState,
  { brokerId, brokerEpoch, offlineLogDirs }: Request<typeof BrokerHeartbeat>,
): ControllerJob | undefined {
  const broker = checkBrokerEpoch(cluster, brokerId, brokerEpoch)
  const failed = broker.logDirs.filter((id) => offlineLogDirs.includes(id))
  const isKnown = failed.every((id) => cluster.removals.directories.has(id))
  if (isKnown || failed.length === broker.logDirs.length) return undefined
  return {
    name: directoryJobName(brokerId),
    failedDirectories: failed,
    steps: failedDirectorySteps(cluster, broker, failed),
  }
}

/** @throws KafkaError BROKER_ID_NOT_REGISTERED */
export function unregisterBroker(
  cluster: ClusterState,
  brokerId: number,
  ports: Ports,
): ControllerJob {
  if (!cluster.image.brokers().has(brokerId)) {
    reject('BROKER_ID_NOT_REGISTERED', `Broker ID ${brokerId} is not currently registered`)
  }
  const { leaving, steps } = removeAfterUncleanStop(cluster, brokerId)
  return {
    name: `removal of ${brokerId}`,
    leaving,
    steps: unregisterSteps(cluster, brokerId, steps),
    applied: () => ports.unregistered(brokerId),
  }
}

function* unregisterSteps(cluster: ClusterState, brokerId: number, leaves: JobSteps): JobSteps {
  yield* leaves
  // It may have registered again between two slices.
  const broker = cluster.image.brokers().get(brokerId)
  // The job ends with this record, so that no session outlives its registration (M6).
  return broker && { type: 'UnregisterBrokerRecord', brokerId, brokerEpoch: broker.epoch }
}

/** @throws KafkaError UNSUPPORTED_VERSION */
export function registerController(
  { image }: ClusterState,
  request: Request<typeof ControllerRegistration>,
): Decision<undefined> {
  const { controllerId: id, incarnationId, listeners: endpoints, zkMigrationReady } = request
  const level = metadataVersion(image)
  if (level < REGISTERS_CONTROLLERS) {
    reject(
      'UNSUPPORTED_VERSION',
      `metadata.version ${level} cannot register controllers; upgrade it to ${REGISTERS_CONTROLLERS}`,
    )
  }
  const range = request.features.find(({ name }) => name === 'metadata.version')
  if (range !== undefined && level > range.maxSupportedVersion) {
    reject(
      'UNSUPPORTED_VERSION',
      `controller ${id} supports metadata.version up to ${range.maxSupportedVersion}, not ${level}`,
    )
  }
  const features = request.features.map(featureRange)
  return {
    records: [controllerRecord({ id, incarnationId, endpoints, features, zkMigrationReady })],
    response: undefined,
  }
}

/**
 * If the controller still runs, it registers again.
 *
 * @throws KafkaError INVALID_REQUEST for the active controller, UNSUPPORTED_VERSION,
 * CONTROLLER_ID_NOT_REGISTERED
 */
export function unregisterController(
  { image }: ClusterState,
  controllerId: number,
  activeId: number,
): Decision<undefined> {
  if (controllerId === activeId) {
    reject(
      'INVALID_REQUEST',
      `controller ${controllerId} cannot unregister itself while it is active`,
    )
  }
  const level = metadataVersion(image)
  if (level < UNREGISTERS_CONTROLLERS) {
    reject(
      'UNSUPPORTED_VERSION',
      `metadata.version ${level} cannot unregister controllers; upgrade it to ${UNREGISTERS_CONTROLLERS}`,
    )
  }
  if (!image.controllers().has(controllerId)) {
    reject('CONTROLLER_ID_NOT_REGISTERED', `controller ${controllerId} is not registered`)
  }
  return { records: [{ type: 'UnregisterControllerRecord', controllerId }], response: undefined }
}

const PRODUCER_IDS_PER_BLOCK = 1_000

/**
 * Gives the broker a new block of producer ids. No id is in two blocks (I5; KIP-730).
 *
 * @throws KafkaError STALE_BROKER_EPOCH
 */
export function allocateProducerIds(
  cluster: ClusterState,
  brokerId: number,
  brokerEpoch: number,
): Decision<{ producerIdStart: number; producerIdLen: number }> {
  checkBrokerEpoch(cluster, brokerId, brokerEpoch)
  const producerIdStart = cluster.image.nextProducerId()
  const nextProducerId = producerIdStart + PRODUCER_IDS_PER_BLOCK
  if (!Number.isSafeInteger(nextProducerId)) {
    reject('UNKNOWN_SERVER_ERROR', 'all producer ids have been handed out')
  }
  return {
    records: [{ type: 'ProducerIdsRecord', brokerId, brokerEpoch, nextProducerId }],
    response: { producerIdStart, producerIdLen: PRODUCER_IDS_PER_BLOCK },
  }
}
