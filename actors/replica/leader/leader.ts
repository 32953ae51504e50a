/**
 * The leader of a partition. It records the progress of followers, which advances the high
 * watermark, and proposes to expand or shrink the ISR.
 *
 * Source: Kafka's Partition; KIP-497, 903, 966.
 */

import type { ErrorName } from '../../../transport/protocol/errors.ts'
import { sampledErrors } from '../../../util/error-sampling.ts'
import { invariant } from '../../../util/invariant.ts'
import { unloadsReplicas } from '../../metadata/features.ts'
import type { MetadataImage } from '../../metadata/image.ts'
import { updatePace } from '../../overload/fast-followers.ts'
import type { Log } from '../../ports/partition-log.ts'
import {
  type Follower,
  hasOnlineLogDir,
  type IsrView,
  isrCandidates,
  newFollower,
  outOfSyncReplicas,
  staysOutOfIsr,
  updateBeforeAppend,
  updateFetchState,
} from '../state/isr.ts'
import type { ReplicaPorts } from '../state/ports.ts'
import {
  type FetchEntry,
  hasMinIsr,
  leaderLog,
  type Replica,
  takeWaiters,
} from '../state/replica.ts'
import { wakeAllFetches } from '../state/wake-fetches.ts'
import { createHighWatermarkAdvancer, lagMsMax } from './advance-high-watermark.ts'
import { effectiveMinIsr } from './compute-high-watermark.ts'
import { createLeaderSyncs, type LeaderSyncs } from './leader-syncs.ts'
import { type FetchStarts, isFetchedBy } from './start-fetching.ts'

type Ports = ReplicaPorts & { fetchStarts: FetchStarts }

type Step = (replica: Replica) => void

export const LOG_IS_AHEAD =
  'the log has a higher leader epoch than its partition, so it can only be read: its files were copied, or the metadata log is an old one. Restore matching files, or copy its records to a new topic'

export type PartitionLeader = ReturnType<typeof createPartitionLeader>

export function createPartitionLeader(ports: Ports) {
  const syncs = createLeaderSyncs(ports, (replica): void => advance(replica))
  const advance = createHighWatermarkAdvancer(ports, syncs)
  const isr = isrProposals(ports, advance)
  const progress = followersProgress(ports, advance, isr.maybeExpandIsr, syncs)
  return { advance, stop: syncs.stop, ...leadership(ports, advance), ...progress, ...isr }
}

/** The steps to become leader (Kafka's makeLeader), to resign, and to apply new replicas or a new ISR. */
function leadership({ nodeId, clock, log, fetchStarts }: Ports, advance: Step) {
  const logError = sampledErrors(log)

  return {
    becomeLeader(replica: Replica): void {
      const { log: own, context, replicas } = replica
      if (own === undefined) return
      const end = own.endOffset()
      invariant(context.leader === nodeId, 'P12: only the elected replica becomes leader')
      invariant(replica.highWatermark <= end, 'P15: the high watermark is within the log')
      const [logEpoch, { leaderEpoch }] = [own.latestEpoch() ?? -1, context]
      if (logEpoch < leaderEpoch) own.assignEpoch(leaderEpoch, end)
      replica.isLogAhead = logEpoch > leaderEpoch
      if (replica.isLogAhead) {
        const fields = { topic: own.topic, partition: own.partition, logEpoch, leaderEpoch }
        logError(fields, LOG_IS_AHEAD)
      }
      const now = clock.monotonic()
      replica.epochStart = end
      replica.joining = []
      replica.followers = replicas
        .filter((id) => id !== nodeId)
        .map((id) => newFollower(id, context.isr.includes(id), now))
      advance(replica)
      wakeAllFetches(replica)
    },

    resign(replica: Replica): void {
      replica.followers = []
      replica.isReadAtFollowers = false
      replica.joining = []
      for (const waiter of takeWaiters(replica)) if (!waiter.gone) waiter.done(false)
      for (const look of replica.startWaiters) look()
      wakeAllFetches(replica)
    },

    /**
     * Call this when the controller has changed the replicas of a partition that this broker still
     * leads.
     */
    reassigned(replica: Replica): void {
      const now = clock.monotonic()
      const known = new Map(replica.followers.map((follower) => [follower.id, follower]))
      replica.followers = replica.replicas
        .filter((id) => id !== nodeId)
        .map((id) => known.get(id) ?? newFollower(id, replica.context.isr.includes(id), now))
    },

    isrCommitted(replica: Replica): void {
      const { topic, partition: index, context } = replica
      log.info(
        { topic, partition: index, isr: context.isr, partitionEpoch: context.partitionEpoch },
        'ISR committed',
      )
      replica.joining = []
      advance(replica)
      fetchStarts.review(replica)
    },

    setMinIsr(replica: Replica, minInSyncReplicas: number): void {
      const before = replica.minIsr
      replica.minIsr = effectiveMinIsr(minInSyncReplicas, Math.max(1, replica.replicas.length))
      if (replica.minIsr < before) advance(replica)
    },
  }
}

/** Records the progress of each follower. */
function followersProgress(ports: Ports, advance: Step, maybeExpandIsr: Step, syncs: LeaderSyncs) {
  const { clock, image, progress, fetchStarts } = ports

  /**
   * The high watermark waits for this lagging follower until `fastUntilMs`. The follower may stop fetching, so set
   * a timer that advances the high watermark at that time.
   */
  function advanceOnceSlow(replica: Replica, { fastUntilMs, lastFetchMs }: Follower) {
    const ms = fastUntilMs - lastFetchMs
    // A real timer may fire a millisecond early.
    if (ms > 0) clock.setTimeout(() => advance(replica), ms + 2)
  }

  return {
    /**
     * Call this before an append. It records that each follower at the log end `end` was caught up
     * until now.
     */
    beforeAppend(replica: Replica, end: number): void {
      for (const follower of replica.followers) updateBeforeAppend(follower, end)
    },

    /**
     * Call this after the partition's first append. ISR members need not fetch an empty partition, so their lag
     * time starts now.
     */
    afterFirstAppend(replica: Replica): void {
      const now = clock.monotonic()
      for (const follower of replica.followers) {
        const { id } = follower
        const wasUnloaded = mayStayUnloaded(image(), id) && !isFetchedBy(replica, id, now)
        if (wasUnloaded && replica.maximalIsr.includes(id)) follower.lastCaughtUpMs = now
      }
      fetchStarts.now(replica)
    },

    /** Handles a follower's fetch whose fetch offset is valid in this log. */
    updateFollowerFetchState(replica: Replica, entry: FetchEntry): ErrorName {
      const { log: own } = replica
      if (own === undefined) return 'KAFKA_STORAGE_ERROR'
      const { replicaId, replicaEpoch } = entry.session
      invariant(replica.role === 'leader', 'only a leader records the progress of followers')
      invariant(replicaId >= 0, "P8: a consumer's fetch is no progress of a follower")
      invariant(entry.fetchOffset <= own.endOffset(), 'P15: a fetch that counts is within the log')
      const follower = replica.followers.find(({ id }) => id === replicaId)
      if (follower === undefined) {
        // The leader's metadata does not list the fetching broker as a replica. As Kafka does,
        // assume that the metadata is stale if the fetch has a leader epoch.
        return entry.currentLeaderEpoch >= 0 ? 'UNKNOWN_LEADER_EPOCH' : 'NOT_LEADER_OR_FOLLOWER'
      }
      const registered = image().brokers().get(replicaId)?.epoch ?? -1
      const isStale =
        replicaEpoch >= 0 && (replicaEpoch < registered || replicaEpoch < follower.brokerEpoch)
      if (isStale) return 'NOT_LEADER_OR_FOLLOWER'
      const { logEndOffset: before, syncedOffset: syncedBefore, lastFetchMs: previousMs } = follower
      const { fetchOffset: offset, syncedOffset, logStartOffset } = entry
      updateFetchState(
        follower,
        { offset, syncedOffset, logStartOffset, brokerEpoch: replicaEpoch },
        own.endOffset(),
        clock.monotonic(),
      )
      const copiedBytes = offset > before ? (entry.sentBytes ?? 0) : 0
      updatePace(follower, { sessionBytes: entry.session.sentBytes, copiedBytes, previousMs })
      if (copiedBytes > 0 && offset < replica.highWatermark) advanceOnceSlow(replica, follower)
      follower.session = entry.session
      syncs.followerReports(replica, follower, entry.isSyncSlow)
      if (progress.hasListeners)
        progress.report({ step: 'confirmed', replica, from: before, to: offset, replicaId })
      for (const look of replica.startWaiters) look()
      maybeExpandIsr(replica)
      if (before !== offset || syncedBefore !== follower.syncedOffset || entry.isSyncSlow)
        advance(replica)
      return 'NONE'
    },
  }
}

/** Decides when to expand ISRs and when to shrink ISRs. The chart then sends the proposal. */
function isrProposals({ clock, config, image, send }: Ports, advance: Step) {
  /** The follower is active: it has fetched recently, or has a session with this partition. */
  function isFetching(replica: Replica, { lastFetchMs, session }: Follower): boolean {
    const since = clock.monotonic() - lagMsMax(config)
    if (lastFetchMs >= since) return true
    if (session === undefined || session.lastFetchMs < since) return false
    for (const entry of replica.replicaFetches) if (entry.session === session) return true
    return false
  }

  /** Proposes to expand the ISR with the followers that have caught up, unless a proposal is open. */
  function maybeExpandIsr(replica: Replica): void {
    const own = leaderLog(replica)
    if (own === undefined || replica.context.isr.length > replica.followers.length) return
    if (replica.context.proposedIsr !== replica.context.isr) return
    invariant(replica.epochStart <= own.endOffset(), 'P10: a leader epoch starts within the log')
    const ready = isrCandidates(isrView(replica, own), image().brokers()).filter(
      (follower) =>
        !(hasMinIsr(replica) && staysOutOfIsr(follower, clock.monotonic())) &&
        hasOnlineLogDir(image(), replica, follower) &&
        isFetching(replica, follower),
    )
    if (ready.length === 0) return
    replica.joining = ready.map(({ id, brokerEpoch }) => ({ id, brokerEpoch }))
    send(replica, { type: 'caughtUp', replicas: ready.map(({ id }) => id) })
  }

  /**
   * Runs periodically, and proposes to shrink the ISR if members lag. It also checks whether the ISR can
   * expand and the high watermark can advance, because both depend on the time.
   */
  function maybeShrinkIsr(replica: Replica): void {
    const own = leaderLog(replica)
    if (own === undefined || replica.followers.length === 0) return
    const { context } = replica
    if (context.proposedIsr === context.isr) {
      const late = outOfSyncReplicas(
        isrView(replica, own),
        clock.monotonic(),
        lagMsMax(config),
      ).filter((id) => own.endOffset() > 0 || !mayStayUnloaded(image(), id))
      if (late.length > 0) send(replica, { type: 'fellBehind', replicas: late })
    }
    maybeExpandIsr(replica)
    advance(replica)
  }

  return { maybeExpandIsr, maybeShrinkIsr }
}

/**
 * Whether the follower's broker can leave unused replicas unloaded. Such a follower does not fetch a partition
 * without records, so it must not count as lagging there.
 */
const mayStayUnloaded = (image: MetadataImage, id: number) =>
  unloadsReplicas(image.brokers().get(id))

const isrView = (replica: Replica, own: Log): IsrView => ({
  followers: replica.followers,
  isr: replica.context.isr,
  leaderEnd: own.endOffset(),
  epochStart: replica.epochStart,
  highWatermark: replica.highWatermark,
})
