/**
 * Assembles one node's replica of the metadata quorum (Kafka's KafkaRaftClient): log, chart, elections,
 * fetches, and the listeners for commits and leader changes.
 *
 * Source: KIP-595, 630, 853, 996. An error in the chart, the disk or a listener halts the node.
 */

import type { QuorumContext, QuorumInput, QuorumTiming } from '../../machines/quorum/types.ts'
import { includes } from '../../machines/quorum/votes.ts'
import type { Link } from '../../transport/links/link.ts'
import { invariant } from '../../util/invariant.ts'
import { createTap, type Tap } from '../../util/tap.ts'
import type { Transitions } from '../hosting/transitions.ts'
import type { Clock } from '../ports/clock.ts'
import type { Logger } from '../ports/logger.ts'
import type { Log } from '../ports/partition-log.ts'
import type { QuorumStore } from '../ports/quorum-store.ts'
import type { Random } from '../ports/random.ts'
import type { Prober } from '../probe/probe.ts'
import { createChart, type QuorumChart } from './chart.ts'
import { createCommitListeners } from './commit-listeners.ts'
import { createElections } from './elections.ts'
import { createRaftFetcher } from './fetcher.ts'
import { createLeaderRole } from './leader-role.ts'
import { watchLeader } from './leader-watch.ts'
import { createMetadataLog, type MetadataLog } from './metadata-log.ts'
import { restrictNewVoter } from './new-voter.ts'
import { createPersistedState, type PersistedState } from './persisted-state.ts'
import { createReadAhead } from './read-ahead.ts'
import {
  advertisedLeader,
  type ChangedVoters,
  currentVoters,
  type QuorumConfig,
  type QuorumRole,
  type RaftReplica,
  voterKeys,
} from './replica.ts'
import { refuseSecondQuorum } from './rivals.ts'
import type { QuorumRpc } from './rpc.ts'
import { hasForeignLeader } from './same-log.ts'
import { createStandIn } from './stand-in.ts'
import type { Quorum, QuorumEndpoint, ReplicaKey } from './types.ts'
import { createVoterSets, type StaticVoter } from './voter-sets.ts'
import { createSnapshotter } from './write-snapshot.ts'

export type QuorumOptions = {
  clusterId: string
  self: ReplicaKey
  /** The addresses of this node's controller listeners, for the voter set and DescribeQuorum. */
  endpoints: QuorumEndpoint[]
  /** `controller.quorum.voters` (kraft.version 0), used if log and snapshots have no voters. */
  staticVoters?: StaticVoter[]
  changedVoters?: ChangedVoters | undefined
  /** Ids of nodes to query for the leader, if the voters are unknown or do not respond. */
  bootstrapIds?: () => readonly number[]
  store: QuorumStore
  /** The log of `__cluster_metadata-0`. */
  log: Log
  link: Link
  clock: Clock
  /** If absent: the wall clock. */
  expiryNow?: () => number
  random: Random
  logger: Logger
  /** Called once, when this replica cannot go on. It must report the cause, which the replica does not log. */
  halt: (why: unknown) => void
  config: QuorumConfig
  /** Detects a dead leader process before the fetch timeout does. */
  prober?: Prober | undefined
  transitions?: Transitions | undefined
}

/** The log end or the high watermark has risen. Both offsets are exclusive. */
export type LogStep = { what: 'appended' | 'fetched' | 'committed'; from: number; to: number }

export type HostedQuorum = Quorum & {
  readonly steps: Tap<LogStep>
  readonly rpc: QuorumRpc
  hasStarted(): boolean
  /** Call this only after `start`. */
  role(): { state: QuorumRole; context: QuorumContext }
  /** Stops everything and sends nothing, like `kill -9`. */
  abandon(): void
}

const RESIGN_TIMEOUT_MS = 1000
const PRE_VOTE_RETRY_MS = 10

const DAMAGED_LOG =
  'the metadata log lost records that were synced: this node does not vote until it has fetched ' +
  'them from a leader (only if no other controller has them, accept their loss: stop the node and ' +
  'remove recovery-point-offset-checkpoint from __cluster_metadata-0)'

const timingOf = (config: QuorumConfig): QuorumTiming => {
  const { electionTimeoutMs, fetchTimeoutMs, electionBackoffMaxMs } = config
  return {
    electionTimeoutMs,
    fetchTimeoutMs,
    electionBackoffMaxMs,
    preVoteRetryMs: Math.min(PRE_VOTE_RETRY_MS, electionTimeoutMs),
  }
}

/**
 * The first election timeout after a start. It can be short, because a pre-vote does not disturb a
 * healthy leader. Voters with lower ids campaign first.
 */
function firstTimeoutMs(self: ReplicaKey, voters: ReplicaKey[], random: Random): number {
  const rank = voters.filter(({ id }) => id < self.id).length
  return rank === 0 ? 0 : rank * 100 + random.below(50)
}

/** Restores the state of the last run, and makes it durable before the chart acts on it. */
function restoredInput(
  replica: RaftReplica,
  persisted: PersistedState,
  random: Random,
): QuorumInput {
  const { self, log, logger } = replica
  const seed = random.below(0x7fff_ffff)
  const isSuspect = log.isSuspect()
  if (isSuspect) logger.error({ ...self }, DAMAGED_LOG)
  const known = persisted.restore(log.lastEpoch())
  persisted.persist(known, 'now')
  const keys = voterKeys(replica)
  const isVoter = includes(keys, self)
  logger.info({ ...self, epoch: known.epoch, isVoter }, 'metadata quorum replica starts')
  return {
    ...known,
    self,
    voters: keys,
    timing: timingOf(replica.config),
    isSuspect,
    isLeaving: isLeaving(replica),
    seed,
    firstTimeoutMs: firstTimeoutMs(self, keys, random),
  }
}

const isLeaving = ({ voterSets, self, highWatermark }: RaftReplica): boolean =>
  voterSets.isLeaving(self, highWatermark())

/** The mutable state that the replica and its host share. */
type Status = { phase: 'new' | 'running' | 'stopped'; highWatermark: number }

/** Callbacks from a replica into its parts. The parts are created after the replica. */
type Parts = Pick<RaftReplica, 'role' | 'send' | 'storing'> & {
  committed(highWatermark: number): void
  abandon(): void
}

/** Keeps the log, the voter sets and the high watermark in step with each other. */
function createReplica(options: QuorumOptions, status: Status, steps: Tap<LogStep>, parts: Parts) {
  const { clusterId, self, endpoints, store, link, clock, logger, config, transitions } = options
  const running = () => status.phase === 'running'
  const sleep = (ms: number) => new Promise<void>((done) => void clock.setTimeout(done, ms))
  const votersChanged = () =>
    parts.send({ type: 'votersChanged', voters: voterKeys(replica), isLeaving: isLeaving(replica) })
  const voterSets = createVoterSets(options.staticVoters ?? [])
  const log: MetadataLog = createMetadataLog({
    log: options.log,
    store,
    voterSets,
    votersChanged,
    turn: () => sleep(0),
    grown: (what, from) => steps.report({ what, from, to: log.endOffset() }),
  })
  const replica: RaftReplica = {
    clusterId,
    self,
    endpoints,
    link,
    clock,
    expiryNow: options.expiryNow ?? clock.now,
    config,
    logger,
    log,
    snapshots: store,
    voterSets,
    transitions,
    changedVoters: options.changedVoters,
    bootstrapIds: options.bootstrapIds ?? (() => []),
    role: parts.role,
    send: parts.send,
    storing: parts.storing,
    highWatermark: () => status.highWatermark,
    raiseHighWatermark(to) {
      if (to <= status.highWatermark || !running()) return
      invariant(to <= log.endOffset(), 'R8: what is committed is in the log', { to })
      steps.report({ what: 'committed', from: status.highWatermark, to })
      const wasLeaving = isLeaving(replica)
      status.highWatermark = to
      if (wasLeaving && !isLeaving(replica)) votersChanged()
      parts.committed(to)
    },
    running,
    spawn(work) {
      work().catch((why: unknown) => {
        if (running()) replica.halt(why)
      })
    },
    sleep,
    halt(why) {
      if (status.phase === 'stopped') return
      parts.abandon()
      options.halt(why)
    },
  }
  return replica
}

/** Creates a replica and its parts, and connects them to its chart. */
function assemble(options: QuorumOptions, status: Status, steps: Tap<LogStep>) {
  const { clock, store, prober } = options
  const replica = createReplica(options, status, steps, {
    role: () => chart.role(),
    send: (event) => chart.send(event),
    storing: () => persisted.storing(),
    committed(highWatermark) {
      delivery.deliver()
      leader.highWatermarkRaised(highWatermark)
    },
    abandon,
  })
  const delivery = createCommitListeners({
    log: replica.log,
    running: replica.running,
    highWatermark: replica.highWatermark,
    leader: () => {
      const { leaderId, epoch } = advertisedLeader(replica)
      return { leaderId, epoch, startOffset: leader.current()?.epochStartOffset }
    },
    later: (next) => void clock.setTimeout(next, 0),
    monotonic: () => clock.monotonic(),
    halt: replica.halt,
  })
  const leader = createLeaderRole(replica)
  const persisted: PersistedState = createPersistedState(store, replica)
  const elections = createElections(replica)
  const readAhead = createReadAhead(replica, delivery)
  const fetcher = createRaftFetcher(replica, readAhead, ({ nodeId, incarnationId }, epoch) =>
    watch?.setLeader(nodeId, epoch, incarnationId),
  )
  const chart: QuorumChart = createChart({
    replica,
    persisted,
    elections,
    fetcher,
    leader,
    roleChanged,
  })
  const watch = prober && watchLeader(replica, prober)

  function roleChanged(): void {
    if (leader.current() !== undefined) readAhead.stop()
    delivery.deliver()
    void persisted.storing()?.then((isDurable) => {
      if (!isDurable && advertisedLeader(replica).leaderId < 0) readAhead.start()
    })
  }

  function abandon(): void {
    if (status.phase === 'stopped') return
    status.phase = 'stopped'
    watch?.stop()
    fetcher.stop()
    delivery.stop()
    leader.end('this replica of the metadata quorum has stopped')
    chart.stop()
  }

  return { replica, delivery, leader, persisted, elections, chart, watch, readAhead, abandon }
}

/** The replica handles requests once it is given to `serveQuorum` (`actors/apis/tables/quorum.ts`). */
export function hostQuorum(options: QuorumOptions): HostedQuorum {
  const status: Status = { phase: 'new', highWatermark: -1 }
  const steps = createTap<LogStep>(options.logger)
  const parts = assemble(options, status, steps)
  const { replica, delivery, leader, chart, watch, abandon } = parts
  const { clusterId, self, log } = replica
  replica.link.setStandIn?.(createStandIn(replica, options.store, chart.hasStarted))

  function leaderAndEpoch() {
    const own = chart.hasStarted() ? advertisedLeader(replica) : { leaderId: -1, epoch: 0 }
    // If the chart knows no leader, use the leader that was found by reading ahead. The broker needs
    // it for its heartbeats, even while this node's disk hangs (L9).
    return own.leaderId < 0 ? (parts.readAhead.leader() ?? own) : own
  }

  return {
    clusterId,
    self,
    rpc: {
      replica,
      leadership: leader.current,
      vote: chart.vote,
      noteLeader: (leaderId, epoch, incarnationId) =>
        watch?.setLeader(leaderId, epoch, incarnationId),
    },
    hasStarted: chart.hasStarted,
    steps,
    role: chart.role,
    async start() {
      invariant(status.phase === 'new', 'a quorum replica starts once')
      refuseSecondQuorum(replica)
      await log.open()
      const { changedVoters } = replica
      if (changedVoters && (await hasForeignLeader(replica))) throw changedVoters.rejection
      if (status.phase !== 'new') return
      const snapshot = log.latestSnapshot()
      if (snapshot !== undefined && snapshot.offset > 0) status.highWatermark = snapshot.offset
      replica.newVoter = restrictNewVoter(replica, options.store)
      const input = restoredInput(replica, parts.persisted, options.random)
      status.phase = 'running'
      chart.start(input)
      watch?.start()
      delivery.deliver()
    },
    async stop() {
      const leadership = leader.current()
      if (replica.running() && leadership !== undefined) {
        chart.send({ type: 'resign', epoch: leadership.epoch })
        await Promise.race([parts.elections.epochEnded(), replica.sleep(RESIGN_TIMEOUT_MS)])
      }
      abandon()
    },
    abandon,
    listen: delivery.listen,
    leaderAndEpoch,
    highWatermark: replica.highWatermark,
    endOffset: log.endOffset,
    voters: () => currentVoters(replica),
    append: leader.append,
    committed: leader.committed,
    resign: (epoch) => chart.send({ type: 'resign', epoch }),
    ...createSnapshotter(replica),
  }
}
