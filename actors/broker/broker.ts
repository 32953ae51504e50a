/**
 * One broker (Kafka's BrokerServer): its lifecycle, replicas and coordinators, connected to the node's
 * link, log store and metadata image.
 *
 * Sockets listen before `start`, so that the metadata never names a broker that does not listen yet.
 * (Kafka opens them after the broker is unfenced.)
 */

import type { Link } from '../../transport/links/link.ts'
import { WriteTxnMarkers } from '../../transport/messages/27-write-txn-markers.ts'
import { createTap, type Tap } from '../../util/tap.ts'
import { featuresToAdvertise } from '../apis/18-api-versions.ts'
import type { BrokerHost } from '../apis/hosts/broker.ts'
import { createCutOff } from '../apis/hosts/cut-off.ts'
import { createEncodedTopics } from '../apis/hosts/encoded-topics.ts'
import { betweenBrokers, type ServedToBroker, serveBrokers } from '../apis/tables/broker.ts'
import type { LayeredConfig } from '../config/config.ts'
import type { ConfigResource } from '../config/types.ts'
import { createShareStateTopic } from '../coordinators/base/create-topic.ts'
import type { GroupCoordinator } from '../coordinators/group/types.ts'
import { createShareCoordinator } from '../coordinators/share-state/coordinator.ts'
import type { Persister } from '../coordinators/share-state/types.ts'
import { createTransactionCoordinator } from '../coordinators/transaction/coordinator.ts'
import { isLateCopyHarmless } from '../coordinators/transaction/markers.ts'
import { createProducerIds } from '../coordinators/transaction/producer-ids.ts'
import { UNUSED_REPLICAS } from '../metadata/features.ts'
import type { BrokerEndpoint, MetadataImage, MetadataListener } from '../metadata/image.ts'
import { STORES_DIRECTORIES } from '../metadata/metadata-version.ts'
import type { NodePorts } from '../node-ports.ts'
import type { FetchOrder } from '../overload/service-order.ts'
import type { BatchValidator } from '../ports/batch-validator.ts'
import type { Clock } from '../ports/clock.ts'
import type { LogDirectory, LogManager } from '../ports/log-store.ts'
import type { Logger, LogLevels } from '../ports/logger.ts'
import { allDirectoriesFailed, type StorageError } from '../ports/partition-log.ts'
import { createReplicaManager } from '../replica/replica-manager.ts'
import type { ReplicaManager } from '../replica/state/types.ts'
import { writeDeadLetters } from '../share-partition/dead-letters.ts'
import { createSharePartitionManager } from '../share-partition/manager.ts'
import { createTelemetry } from '../telemetry/telemetry.ts'
import type { AskListener } from './ask-brokers.ts'
import { type ControllerLeader, createControllerChannel } from './controller-channel.ts'
import { createSendToBroker } from './inter-broker.ts'
import { hostBrokerLifecycle } from './lifecycle.ts'
import { createNewLeaderWait } from './wait-for-new-leader.ts'
import { createReplayWait } from './wait-for-replay.ts'

export type BrokerPorts = NodePorts<
  'nodeId' | 'clusterId' | 'clock' | 'expiryNow' | 'random' | 'log' | 'giveUp' | 'transitions'
> & {
  /** The clock for retention, compaction and the other scheduled tasks. If absent: `clock`. */
  dataClock?: Clock
  config: LayeredConfig
  /** If absent, the replicas use `log`. */
  replicaLog?: Logger
  /** If absent, the node has no loggers whose levels can change. */
  logLevels?: LogLevels
  /** Not connected yet. `self.incarnationId` is the broker's incarnation. */
  link: Link
  askListener: AskListener
  store: LogManager
  /** All nodes of the cluster run in this process. */
  isEmbedded?: boolean
  order?: FetchOrder
  validator?: BatchValidator | undefined
  leader: ControllerLeader
  /** The node's newest published image. */
  image(): MetadataImage
  /** The addresses that clients use, once the sockets listen. */
  endpoints(): BrokerEndpoint[]
  /** The features that this broker supports, for its registration and for ApiVersions. */
  features: readonly { name: string; min: number; max: number }[]
  /** The feature level of the quorum itself, for which there is no metadata record. */
  kraftVersion(): number
  groups(replicas: ReplicaManager, persister: Persister): GroupCoordinator
  /** Halts the node after a broken invariant, or when no log directory is left. */
  halt(why: unknown): void
}

export type Broker = {
  /** The argument of the handlers in the broker's table. */
  readonly host: BrokerHost
  /** The requests of other brokers, with their responses. */
  readonly served: Tap<ServedToBroker>
  /** Handles each published image. The first with this incarnation's registration creates the replicas. */
  readonly onMetadata: MetadataListener
  /**
   * Registers the broker, and resolves when the controller has unfenced it. The sockets must listen
   * by then.
   */
  start(): Promise<void>
  /** Kafka's BrokerState. */
  state(): string
  /** False once the session may have expired, so that the controller may have fenced this broker. */
  hasSession(): boolean
  /**
   * Performs a controlled shutdown, then closes the logs cleanly, at the deadline at the latest.
   *
   * @param drainClients - called after the leaderships have moved, so that clients can refresh their metadata
   */
  shutdown(deadlineMs: number, drainClients?: () => Promise<void>): Promise<void>
  /** Stops as after kill -9: nothing is sent or flushed. */
  abandon(): void
}

type Lifecycle = ReturnType<typeof hostBrokerLifecycle>

type Status = {
  /** The image contains this incarnation's registration, so the replicas exist. */
  isCaughtUp: boolean
  hasEnded: boolean
}

type Parts = ReturnType<typeof assemble>

export function hostBroker(ports: BrokerPorts): Broker {
  const { config, link, store } = ports
  const status: Status = { isCaughtUp: false, hasEnded: false }
  const parts = assemble(ports, status)
  const { host, lifecycle, replicas, groups, transactions, shareState, shares } = parts
  const served = createTap<ServedToBroker>(ports.log)
  serveBrokers(link, host, ports.halt, served)

  const hasSuccessors = () => otherUnfenced(ports).some((other) => !other.inControlledShutdown)

  return {
    host,
    served,
    onMetadata: publishTo(parts, ports, status),
    start() {
      replicas.start()
      lifecycle.start()
      return lifecycle.unfenced
    },
    state: lifecycle.state,
    hasSession: lifecycle.hasSession,
    async shutdown(deadlineMs, drainClients) {
      const handsOver = deadlineMs > 0 && config.bool('controlled.shutdown.enable')
      if (handsOver) await lifecycle.shutdown(deadlineMs)
      else lifecycle.abandon()
      if (handsOver && !status.hasEnded && hasSuccessors()) await drainClients?.()
      if (status.hasEnded) return
      status.hasEnded = true
      for (const part of [shares, groups, transactions, shareState, parts.replay]) part.stop()
      const highWatermarks = [...replicas.highWatermarks()]
      replicas.stop()
      // Without an epoch, the next start continues as after a crash.
      const brokerEpoch = replicas.mayLackRecords() ? -1 : lifecycle.brokerEpoch()
      await store.closeCleanly(brokerEpoch, highWatermarks)
    },
    abandon() {
      status.hasEnded = true
      lifecycle.abandon()
      shares.stop()
      parts.replay.stop()
      for (const part of [replicas, groups, transactions, shareState, store]) part.abandon()
    },
  }
}

function assemble(ports: BrokerPorts, status: Status) {
  const { clock, dataClock = clock, config, link, store, image } = ports
  const socketTimeoutMs = config.int('controller.socket.timeout.ms')
  const replay = createReplayWait(ports)
  const controller = createControllerChannel({ ...ports, socketTimeoutMs, replay })
  const cutOff = createCutOff(ports, () => rejectsWhenCutOff(ports))
  const lifecycle = hostBrokerLifecycle({
    ...ports,
    controller,
    onLostBrokers: cutOff.setLostBrokers,
    askListener: async (...asked) =>
      rejectsWhenCutOff(ports) ? ports.askListener(...asked) : undefined,
    incarnationId: link.self.incarnationId,
    features: link.bus ? [...ports.features, UNUSED_REPLICAS] : ports.features,
    directories: () => store.directories(),
    previousBrokerEpoch: () => store.previousBrokerEpoch(),
  })
  const shared = { ...ports, dataClock, controller, brokerEpoch: lifecycle.brokerEpoch }
  const replicas = createReplicaManager({
    ...shared,
    log: ports.replicaLog ?? ports.log,
    directoryFailed: (directory, why) => loseDirectory(ports, status, lifecycle, directory, why),
  })
  const shareState = createShareCoordinator({
    ...shared,
    replicas,
    sendWithin: (timeoutMs) => brokers.sendWithin(timeoutMs),
    createTopic: () => createShareStateTopic(host),
  })
  const groups = ports.groups(replicas, shareState.persister)
  const producerIds = createProducerIds(shared)
  const brokers = createSendToBroker({
    link,
    handlers: betweenBrokers,
    host: () => host,
    timeoutMs: () => config.int('request.timeout.ms'),
  })
  const transactions = createTransactionCoordinator({
    ...shared,
    replicas,
    producerIds,
    clock: dataClock,
    writeMarkers: (leader, request, ms) => {
      const mayRepeatSoon = link.bus !== undefined || isLateCopyHarmless(request)
      return brokers.send(leader, WriteTxnMarkers, request, mayRepeatSoon ? ms : undefined)
    },
  })
  const shares = createSharePartitionManager({
    ...shared,
    replicas,
    persister: shareState.persister,
    writeDeadLetters: (share, spans) => writeDeadLetters(host, share, spans),
  })
  const services = { replicas, groups, transactions, shareState, shares }
  const host: BrokerHost = {
    ...shared,
    ...services,
    producerIds,
    encodedTopics: createEncodedTopics(image),
    telemetry: createTelemetry(ports),
    sendToBroker: brokers.send,
    cutOff,
    hasSession: lifecycle.hasSession,
    activeControllerId: () => ports.leader.current().leaderId,
    succession: link.bus ? createNewLeaderWait({ link: link.bus, clock, image }) : () => undefined,
    ...featuresToAdvertise(ports.features, image, ports.kraftVersion),
  }
  return { ...services, host, lifecycle, brokers, replay }
}

/** Publishes each image to the parts of a broker, beginning with the image that contains its registration. */
function publishTo(parts: Parts, ports: BrokerPorts, status: Status): MetadataListener {
  const { host, lifecycle, replicas, groups, transactions, shareState, shares, brokers } = parts
  const { nodeId, link } = ports
  const isOwn = ({ type, name }: ConfigResource) => type === 'broker' && name === `${nodeId}`

  return (image, delta) => {
    host.encodedTopics.onMetadata(delta)
    parts.replay.onMetadata(image)
    if (status.hasEnded) return
    const isFirst = !status.isCaughtUp
    if (isFirst) {
      // While the log is replayed from its beginning, an image shows a past state without the later
      // topics. An image with this incarnation's registration contains all earlier changes.
      const self = image.brokers().get(nodeId)
      if (self?.incarnationId !== link.self.incarnationId || haltsWithoutDirectory(ports)) return
    }
    const published = isFirst ? { ...delta, fromSnapshot: true } : delta
    status.isCaughtUp = true
    host.telemetry.onMetadata(image, published)
    lifecycle.onMetadata()
    // A controlled shutdown waits until all other brokers have reported that they replayed the new leaders.
    const isAnotherStopping = otherUnfenced(ports).some((other) => other.inControlledShutdown)
    // A change of this broker's configuration may cordon or uncordon its log directories.
    if (isAnotherStopping || delta.changedConfigs.some(isOwn)) lifecycle.heartbeatNow()
    replicas.onMetadata(image, published, () => {
      for (const part of [groups, transactions, shareState, shares])
        part.onMetadata(image, published)
      brokers.onMetadata(image)
      // Report failed directories before the broker can be elected for partitions that were there.
      if (isFirst) replicas.whenDirectoriesReported(() => lifecycle.readyToUnfence())
    })
  }
}

/** Only a test or a lesson cuts an embedded broker off, and by default it expects a zombie leader as in Kafka. */
function rejectsWhenCutOff({ config, isEmbedded }: BrokerPorts): boolean {
  const key = 'cut.off.broker.rejects.clients'
  return config.bool(key) && !(isEmbedded && config.raw(key).source === 'default')
}

const otherUnfenced = ({ image, nodeId }: BrokerPorts) =>
  [...image().brokers().values()].filter(({ id, fenced }) => id !== nodeId && !fenced)

/** Reports a failed log directory to the controller, or halts a broker that cannot continue without it. */
function loseDirectory(
  ports: BrokerPorts,
  { isCaughtUp }: Status,
  lifecycle: Lifecycle,
  directory: LogDirectory,
  why: StorageError,
): void {
  ports.log.error({ directory: directory.path, why: why.message }, 'log directory is offline')
  const all = ports.store.directories()
  const paths = all.map(({ path }) => path)
  if (!all.some(({ online }) => online)) ports.halt(allDirectoriesFailed(paths, why))
  else if (!(isCaughtUp && haltsWithoutDirectory(ports))) lifecycle.directoryFailed(directory)
}

/**
 * A broker that registered before metadata.version 17 cannot report a failed directory to the
 * controller. It halts, so that its partitions get other leaders.
 */
function haltsWithoutDirectory({ image, nodeId, store, giveUp }: BrokerPorts): boolean {
  const hasRegisteredNone = image().brokers().get(nodeId)?.logDirs.length === 0
  if (!hasRegisteredNone || !store.hasOfflineDirectory()) return false
  giveUp(
    `a log directory is offline; repair it. A broker goes on without one only if it started at metadata.version ${STORES_DIRECTORIES} or later`,
  )
  return true
}
