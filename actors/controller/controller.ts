/**
 * The controller of a node (Kafka's QuorumController). A standby replays committed records; the active
 * controller decides. Each decision is a function of the image that includes all earlier decisions. Its
 * records are one atomic batch, and its response is sent when this batch, and all that it depends on, is
 * committed.
 */

import { controller as controllerChart } from '../../machines/controller.ts'
import type { Probes } from '../../transport/links/link.ts'
import { reject } from '../../transport/protocol/errors.ts'
import type { MetadataRecord } from '../../transport/records/metadata.ts'
import { InvariantError, invariant } from '../../util/invariant.ts'
import { warnLimited } from '../../util/warnings.ts'
import type { LayeredConfig } from '../config/config.ts'
import { type HostedActor, hostChart } from '../hosting/host-chart.ts'
import type { QuorumListener } from '../metadata/committed.ts'
import type { MetadataImage } from '../metadata/image.ts'
import { guardedSteps } from '../metadata/replay.ts'
import type { NodePorts } from '../node-ports.ts'
import { NotLeaderError, type Quorum } from '../quorum/types.ts'
import { tokenSecretOf } from '../security/delegation-tokens.ts'
import { activationRecords } from './bootstrap.ts'
import { trackProcesses } from './broker-processes.ts'
import { openElections } from './choose-leader.ts'
import {
  type ClusterState,
  checkBrokerEpoch,
  checkOperationSize,
  type Decision,
  slicePartitions,
} from './cluster.ts'
import { expiredTokenRecords } from './delegation-tokens.ts'
import { electMissingLeaders, electPreferredLeaders } from './elections.ts'
import { type ControllerJob, createJobs } from './jobs.ts'
import { createPeriodicTasks } from './periodic.ts'
import {
  type HeartbeatFields,
  type HeartbeatReply,
  hostRegistrations,
  type Registrations,
} from './registrations.ts'
import { createMetadataWriter, notController } from './writer.ts'
import { type CopyTransaction, hostZkMigration } from './zk-migration.ts'
import { checkStorable } from './zk-storable.ts'

export type ControllerPorts = NodePorts<
  'nodeId' | 'clock' | 'expiryNow' | 'random' | 'log' | 'halt' | 'transitions'
> & {
  quorum: Quorum
  /** The incarnation of this process. Any other one with this node id is dead. */
  incarnationId?: string
  /** Includes dynamic values: `min.insync.replicas` of a topic falls back to the cluster's. */
  config: LayeredConfig
  /** The records that `format` wrote for an empty log, such as feature levels. */
  bootstrapRecords: readonly MetadataRecord[]
  /** Reports at once which brokers have sent a message since a probe found them dead. */
  listenToBrokers?(): void
  /** When the last message of that incarnation arrived, monotonic ms. */
  lastHeard?: Probes['lastHeard'] | undefined
}

export type Controller = QuorumListener & {
  isActive(): boolean
  /** Includes the uncommitted decisions of this controller. */
  image(): MetadataImage
  /**
   * Decides one operation. If `decide` throws, its exception is the response, and nothing is written.
   *
   * @throws KafkaError NOT_CONTROLLER on standby, before the metadata of ZooKeeper is copied, and if
   *   leadership is lost before the commit
   */
  write<T>(decide: (cluster: ClusterState) => Decision<T>): Promise<T>
  /**
   * As `write`, for the registration of a node, which may precede the copy from ZooKeeper.
   *
   * @throws KafkaError REQUEST_TIMED_OUT during the copy; the node retries
   */
  register<T>(decide: (cluster: ClusterState) => Decision<T>): Promise<T>
  /** Opens the metadata transaction into which the metadata of ZooKeeper is copied. */
  beginCopy(): CopyTransaction
  /** As `write`, but in as many batches as needed, all in one turn of the event loop. */
  writeCut<T>(decide: (cluster: ClusterState) => Decision<T>): Promise<T>
  /** As `write`, in slices. Resolves when the first or the last slice is committed. */
  startJob(
    decide: (cluster: ClusterState) => ControllerJob | undefined,
    until: 'first' | 'last',
  ): Promise<void>
  /**
   * Resolves when all resulting changes are committed. The session is renewed when the heartbeat
   * arrives.
   *
   * @throws KafkaError STALE_BROKER_EPOCH, NOT_CONTROLLER
   */
  heartbeat(request: HeartbeatFields): Promise<HeartbeatReply>
  /** A registration was written at this offset. The session starts with the first heartbeat. */
  registered(brokerId: number, registrationOffset: number): void
  replaced: Registrations['replaced']
  unregistered(brokerId: number): void
  /** The broker is unfenced, but has sent no heartbeat since this controller became active. */
  hasNoHeartbeat(brokerId: number): boolean
  hasSession(brokerId: number, brokerEpoch: number): boolean
  /** Nothing shows that the broker's process is alive. A live one fetches metadata all the time. */
  isSilent(brokerId: number): boolean
  /** Ends the session of a dead incarnation. A standby remembers it until it becomes active. */
  brokerGone(brokerId: number, incarnationId: string): void
  /** The incarnation is alive after all. */
  noteBrokerAlive(brokerId: number, incarnationId: string): void
  /** The registered incarnations, which a prober should watch. */
  incarnations(): { nodeId: number; incarnationId: string }[]
  stop(): void
}

type ControllerActor = HostedActor<typeof controllerChart>
type Parts = ReturnType<typeof assemble>

export function hostController(ports: ControllerPorts): Controller {
  const parts = assemble(ports, () => actor.send({ type: 'failed' }))
  const { writer, jobs, cluster, registrations, processes, migration } = parts
  ports.transitions?.census.offer('election', () =>
    writer.epoch() === undefined ? [] : openElections(writer.image()),
  )
  const actor = hostControllerChart(ports, parts)
  actor.start()

  return {
    ...replayCommits(parts, actor, ports.halt),
    isActive: () => writer.epoch() !== undefined,
    image: writer.image,
    write: (decide) => commitDecision(parts, afterCopy(decide)),
    async register(decide) {
      if (writer.epoch() !== undefined && writer.openTransaction()) {
        reject('REQUEST_TIMED_OUT', 'the controller copies the metadata of ZooKeeper; ask again')
      }
      const response = await commitDecision(parts, decide)
      migration.finalizeIfAgreed()
      return response
    },
    beginCopy: migration.beginCopy,
    writeCut: (decide) => commitDecision(parts, afterCopy(decide), writer.appendInBatches),
    async startJob(decide, until) {
      checkActive(parts)
      const epoch = writer.epoch()
      const job = decide(cluster)
      if (job !== undefined) startOrFail(parts, job)
      if (job !== undefined && until === 'last' && jobs.isRunning(job.name)) {
        await jobs.finished(job.name)
        if (writer.epoch() !== epoch) throw notController('leadership was lost; ask again')
      }
      await writer.committed()
    },
    async heartbeat(request) {
      checkActive(parts)
      checkBrokerEpoch(cluster, request.brokerId, request.brokerEpoch)
      const response = appending(parts, () => registrations.heartbeat(request))
      await writer.committed()
      return response
    },
    registered(brokerId, registrationOffset) {
      const mayLackLeaders = registrations.registered(brokerId, registrationOffset)
      if (mayLackLeaders) startOrFail(parts, electMissingLeaders(cluster))
    },
    replaced: registrations.replaced,
    hasNoHeartbeat: registrations.hasNoHeartbeat,
    unregistered: registrations.drop,
    hasSession: registrations.hasSession,
    isSilent: processes.isSilent,
    brokerGone: processes.gone,
    noteBrokerAlive: processes.noteAlive,
    incarnations: () => incarnationsIn(writer.image()),
    stop: () => actor.send({ type: 'stop' }),
  }
}

/** @param resign - makes the chart give up the leadership */
function assemble(ports: ControllerPorts, resign: () => void) {
  const { quorum, clock, random, config, log, halt, transitions } = ports

  /** The quorum reports a lost leadership itself. After any other error, another node should lead. */
  function fail(why: unknown): void {
    if (why instanceof InvariantError) halt(why)
    else if (!(why instanceof NotLeaderError)) {
      log.error({ err: why }, 'the controller could not write its records')
    }
    resign()
  }

  const writer = createMetadataWriter(quorum, clock)
  const slice = slicePartitions(config)
  const jobs = createJobs({ writer, clock, slice, fail })
  const cluster: ClusterState = {
    get image() {
      return writer.image()
    },
    removals: jobs.removals,
    config,
    random,
    transitions,
    now: () => clock.now(),
    nextOffset: () => quorum.endOffset(),
  }
  const writing = { writer, cluster, jobs, fail }
  const registrations = hostRegistrations({ ...ports, ...writing })
  const processes = trackProcesses({ ...ports, image: writer.image, slice, registrations })
  const periodic = createPeriodicTasks(writing)
  const migration = hostZkMigration({ ...ports, ...writing, periodic, resign })
  return { ...writing, slice, registrations, processes, periodic, migration }
}

/** Creates the actor of the chart, which starts and stops the parts. */
function hostControllerChart(ports: ControllerPorts, parts: Parts): ControllerActor {
  const { quorum, nodeId, config, log, bootstrapRecords } = ports
  const { writer, jobs, slice, registrations, processes, periodic, migration } = parts
  const noteOffline = watchOfflinePartitions(ports)
  const charts = hostChart(ports, controllerChart, {
    actions: {
      claimLeadership: (_, { epoch }) => {
        log.info({ epoch, offset: writer.image().offset }, 'controller is active')
        noteOffline(0)
        writer.begin(epoch)
      },
      appendActivationRecords: ({ self }) => {
        periodic.write((of) => activationRecords(of, writer.openTransaction(), bootstrapRecords))
        self.send({ type: 'activated', offset: writer.image().offset })
      },
      trackBrokers: () => {
        registrations.begin()
        // A node that has just voted for this one is alive, whatever a probe found before.
        ports.listenToBrokers?.()
        processes.endSessions()
        // The former controller may have failed between two slices of a job. A job takes up to two
        // steps for each partition, and one for its broker.
        if (2 * writer.image().partitionCount() + 1 >= slice) periodic.elect(electMissingLeaders)
        migration.begin()
      },
      dropBrokers: () => {
        migration.stop()
        jobs.end()
        registrations.end()
      },
      revert: () => {
        log.info({ epoch: writer.epoch() }, 'controller is on standby')
        writer.end()
      },
      resignLeadership: (_, { epoch }) => quorum.resign(epoch),
      appendNoOp: () => periodic.writeNoOp(),
      balanceLeaders: () => periodic.elect(electPreferredLeaders),
      electUncleanly: () => {
        noteOffline(writer.image().census().offline)
        periodic.elect(electMissingLeaders)
      },
      removeExpiredTokens: () => periodic.write((of) => expiredTokenRecords(of, ports.expiryNow())),
      unexpected: ({ event }) => invariant(false, 'X1: a controller knows its events', event),
    },
  })
  const input = { nodeId, ...intervals(config) }
  return charts.create({ id: `controller-${nodeId}`, entity: {}, input })
}

/** Warns only if two periodic checks in a row find partitions without a leader, since one may meet a restart. */
function watchOfflinePartitions(ports: ControllerPorts): (partitions: number) => void {
  const warning =
    'partitions have no leader; samsa topics shows them. Start the brokers of their replicas, or run samsa elect if those are lost'
  let before = 0
  return (partitions) => {
    if (before > 0 && partitions > 0) warnLimited(ports, { partitions }, warning, '')
    before = partitions
  }
}

/** If a record cannot be replayed, halt and stop leading (M3). */
function replayCommits(
  { writer, jobs }: Parts,
  actor: ControllerActor,
  halt: ControllerPorts['halt'],
): QuorumListener {
  let isFaulty = false

  function replaying(replay: () => void): void {
    if (isFaulty) return
    try {
      replay()
    } catch (why) {
      isFaulty = true
      halt(why)
      actor.send({ type: 'stop' })
    }
  }

  return {
    handleCommit: (batch) =>
      replaying(() => {
        writer.handleCommit(batch)
        jobs.committed(batch.lastOffset)
        actor.send({ type: 'committed', offset: batch.lastOffset })
      }),
    handleLoadSnapshot: (snapshot) => guardedSteps(writer.handleLoadSnapshot(snapshot), replaying),
    handleLeaderChange: ({ leaderId, epoch }) =>
      actor.send({ type: 'leaderChanged', leaderId, epoch }),
  }
}

function checkActive({ writer }: Parts): void {
  if (writer.epoch() === undefined) throw notController('another node is the active controller')
}

/** @param append - by default, it writes one atomic batch */
async function commitDecision<T>(
  parts: Parts,
  decide: (cluster: ClusterState) => Decision<T>,
  append = (records: MetadataRecord[]) => appendBatch(parts, records),
): Promise<T> {
  checkActive(parts)
  const { records, response, applied } = decide(parts.cluster)
  if (records.length > 0) appending(parts, () => append(records))
  applied?.()
  // Even a decision without records may depend on others that are not committed yet.
  await parts.writer.committed()
  return response
}

function appendBatch({ cluster, writer }: Parts, records: MetadataRecord[]): void {
  checkOperationSize(records)
  checkStorable(cluster, records)
  writer.append(records)
}

function appending<T>({ fail }: Parts, append: () => T): T {
  try {
    return append()
  } catch (why) {
    if (!(why instanceof NotLeaderError)) throw why
    fail(why)
    throw notController('leadership was lost; ask again')
  }
}

/** A job that has lost a slice cannot go on, so another node should lead. */
function startOrFail({ jobs, fail }: Parts, job: ControllerJob): void {
  try {
    jobs.start(job)
  } catch (why) {
    fail(why)
    throw notController('the records could not be written; ask again')
  }
}

/** Until its metadata is copied, the cluster belongs to the controller in ZooKeeper mode. */
const afterCopy =
  <T>(decide: (cluster: ClusterState) => Decision<T>) =>
  (cluster: ClusterState): Decision<T> => {
    if (cluster.image.zkMigrationState() !== 'preMigration') return decide(cluster)
    throw notController('The controller is in pre-migration mode.')
  }

/** How often the active controller does its periodic work; 0: never. */
const intervals = (config: LayeredConfig) => ({
  idleIntervalMs: config.int('metadata.max.idle.interval.ms'),
  balanceIntervalMs: config.bool('auto.leader.rebalance.enable')
    ? config.int('leader.imbalance.check.interval.seconds') * 1_000
    : 0,
  tokenIntervalMs: tokenSecretOf(config)
    ? config.int('delegation.token.expiry.check.interval.ms')
    : 0,
  uncleanIntervalMs: config.int('unclean.leader.election.interval.ms'),
})

/** Brokers in ZooKeeper mode do not respond to probes. */
const incarnationsIn = (image: MetadataImage) =>
  [...image.brokers().values()]
    .filter(({ isMigratingZkBroker }) => !isMigratingZkBroker)
    .map(({ id, incarnationId }) => ({ nodeId: id, incarnationId }))
