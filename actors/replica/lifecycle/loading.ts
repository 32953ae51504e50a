/** Decides which replicas are in memory, and loads and removes them. */
import type { DirPlacement } from '../directories/placement.ts'
import type { UnusedIsrs } from '../leader/unused-isrs.ts'
import type { LocalLogs } from '../recovery/local-logs.ts'
import { type AssignedReplica, assignedTo, orOffline } from '../state/assignments.ts'
import type { TopicIdPartition } from '../state/partition-map.ts'
import type { ReplicaPorts } from '../state/ports.ts'
import { newReplica, type Replica } from '../state/replica.ts'
import { wakeAllFetches } from '../state/wake-fetches.ts'
import { type RolePorts, resumeRole, updateRole } from './roles.ts'
import { createUnloading } from './unloading.ts'
import { blocksElection, findUnused } from './unused.ts'

export type LoadingPorts = ReplicaPorts &
  RolePorts & { logs: LocalLogs; placement: DirPlacement; unusedIsrs: UnusedIsrs }

type NamedReplica = TopicIdPartition & { topic: string }

export type ReplicaLoader = ReturnType<typeof createReplicaLoader>

export function createReplicaLoader(ports: LoadingPorts) {
  const { nodeId, image, table, logDirs, placement, unusedIsrs } = ports
  const loaded = createLoaded(ports)
  let started = 0

  return {
    remove: loaded.remove,
    stop: loaded.unloading.stop,

    /** Whether each metadata change must check the unloaded replicas of this topic. */
    watches(topicId: string): boolean {
      const name = image().topicById(topicId)?.name ?? ''
      if (loaded.unloading.wants(name, nodeId)) return true
      return unusedIsrs.hasProposals(topicId) || placement.preferredDirs.hasTopic(name)
    },

    /**
     * Loads a replica whose log was found at startup. The first `replica.unused.loaded.max` replicas get
     * their roles through a chart transition. The others get their roles directly, because a transition
     * takes twenty times as long and writes a log line.
     */
    start(of: NamedReplica): void {
      // A request may have loaded this replica already. If its log directory has just failed, the
      // replica has no log, so it looks like an unused replica, which any request can load.
      if (table.find(of) !== undefined) return
      const assigned = assignedTo(nodeId, image(), of)
      if (assigned === undefined) return void loaded.remove(of)
      const replica = loaded.create(assigned)
      // A log that has no leader epochs must be truncated first, and only the chart's transition
      // does that.
      const mayResume = replica.log?.latestEpoch() !== undefined
      if (mayResume && ++started > loaded.unloading.loadedMax) resumeRole(ports, replica, assigned)
      else updateRole(ports, replica, assigned)
      clearSuspect(nodeId, replica, assigned)
    },

    /**
     * Updates a replica from the current image.
     *
     * @returns true if the update involved a loaded replica, which takes a hundred times as long
     */
    apply(of: TopicIdPartition): boolean {
      const assigned = assignedTo(nodeId, image(), of)
      const known = table.find(of)
      if (assigned === undefined) {
        logDirs.assignments.forget(of)
        unusedIsrs.changed(of, undefined)
        if (known !== undefined) loaded.remove(known)
        return known !== undefined
      }
      if (
        known !== undefined ||
        loaded.unloading.wants(assigned.topic, assigned.state.leader) ||
        blocksElection(ports, assigned)
      ) {
        applyToLoaded(ports, loaded, known, assigned)
        return true
      }
      // The replica stays unloaded. It still needs a log directory that is online, and its leader
      // must add missing followers to the ISR.
      logDirs.placeUnused(assigned)
      unusedIsrs.changed(assigned, assigned.state)
      return false
    },

    /** Loads an unused replica. @returns undefined if this broker has no such replica */
    load(of: TopicIdPartition): Replica | undefined {
      const assigned = findUnused(ports, of)
      if (assigned === undefined) return undefined
      const replica = loaded.create(assigned)
      if (replica.log === undefined) updateRole(ports, replica, assigned)
      else resumeRole(ports, replica, assigned)
      takeOverProposal(ports, replica)
      return replica
    },
  }
}

type Loaded = ReturnType<typeof createLoaded>

/** Creates and removes replicas, and updates all parts that keep state for them. */
function createLoaded(ports: LoadingPorts) {
  const { nodeId, image, store, table, charts, logs, logDirs, placement } = ports
  const unloading = createUnloading(ports, (replica) => {
    end(replica, charts.stop)
    store.remove(replica)
    ports.unusedIsrs.changed(replica, assignedTo(nodeId, image(), replica)?.state)
  })

  function create(assigned: AssignedReplica): Replica {
    const { topic, topicId, partition } = assigned
    const of = { topic, partition }
    const opened = orOffline(() => logs.open(assigned))
    placement.preferredDirs.forget(of)
    const replica = newReplica(of, topicId, opened?.log, store.checkpointedHighWatermark(of))
    replica.isHighWatermarkInDoubt = !assigned.state.isr.includes(nodeId)
    table.add(replica)
    unloading.loaded(replica)
    logDirs.moves.resume(replica)
    if (replica.log === undefined) charts.send(replica, { type: 'goOffline' })
    logDirs.report(assigned, opened?.report ?? placement.directoryOf(assigned))
    return replica
  }

  /** Removes the replica from memory, but keeps its log. */
  function end(replica: Replica, endChart: (replica: Replica) => void) {
    logDirs.moves.removed(replica)
    ports.fetchers.stop(replica)
    ports.charts.resign(replica)
    endChart(replica)
    table.delete(replica)
    unloading.forget(replica)
    wakeAllFetches(replica)
    replica.log = undefined
  }

  function remove(of: NamedReplica) {
    const replica = table.find(of)
    if (replica !== undefined) end(replica, charts.remove)
    logs.remove(of)
    // There can be a log without a replica: during its recovery, or if the topic was deleted before
    // the replica was created.
    if (store.get(of)?.topicId === of.topicId) orOffline(() => store.remove(of))
  }

  return { create, end, remove, unloading }
}

function applyToLoaded(
  ports: LoadingPorts,
  loaded: Loaded,
  known: Replica | undefined,
  now: AssignedReplica,
) {
  const { nodeId, charts, logs, logDirs } = ports
  if (known === undefined || (known.log === undefined && logs.review(now))) {
    if (known !== undefined) loaded.end(known, charts.remove)
    logDirs.assignments.forget(now)
    const replica = loaded.create(now)
    updateRole(ports, replica, now)
    clearSuspect(nodeId, replica, now)
    return takeOverProposal(ports, replica)
  }
  clearSuspect(nodeId, known, now)
  updateRole(ports, known, now)
}

function takeOverProposal({ unusedIsrs, send }: LoadingPorts, replica: Replica) {
  const joining = unusedIsrs.handOver(replica, replica.context.partitionEpoch)
  if (joining.length === 0 || replica.role !== 'leader') return
  replica.joining = joining
  send(replica, { type: 'caughtUp', replicas: joining.map(({ id }) => id) })
}

/**
 * Clears the suspect flag of a log if the partition has a leader, from which the replica copies its lost records, or
 * if the replica is in the ISR. A replica in the ELR stays suspect.
 */
function clearSuspect(nodeId: number, { log: own }: Replica, { state }: AssignedReplica) {
  if (!own?.isSuspect() || state.elr.includes(nodeId)) return
  if (state.leader >= 0 || state.isr.includes(nodeId)) orOffline(() => own.trust())
}
