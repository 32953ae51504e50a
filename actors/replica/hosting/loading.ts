/** Decides which replicas have a row, and creates and ends their rows. */
import type { Placement } from '../directories/placement.ts'
import type { UnusedIsrs } from '../leader/unused-isrs.ts'
import type { LocalLogs } from '../recovery/local-logs.ts'
import { type Assigned, assignedTo, orOffline } from '../state/assignments.ts'
import { newPartition, type Partition } from '../state/partition.ts'
import type { TopicIdPartition } from '../state/partition-map.ts'
import type { ReplicaPorts } from '../state/ports.ts'
import { wakeAllFetches } from '../state/wake-fetches.ts'
import { type RolePorts, resumeRole, updateRole } from './roles.ts'
import { createUnloading } from './unloading.ts'
import { findUnused } from './unused.ts'

export type LoadingPorts = ReplicaPorts &
  RolePorts & { logs: LocalLogs; placement: Placement; unusedIsrs: UnusedIsrs }

type NamedReplica = TopicIdPartition & { topic: string }

export type Loading = ReturnType<typeof createLoading>

export function createLoading(ports: LoadingPorts) {
  const { nodeId, image, table, logDirs, placement, unusedIsrs } = ports
  const rows = createRows(ports)
  let started = 0

  return {
    remove: rows.remove,
    stop: rows.unloading.stop,

    /** Whether replicas of this topic need a look even if they are at rest. */
    watches(topicId: string): boolean {
      const name = image().topicById(topicId)?.name ?? ''
      if (rows.unloading.wants(name, nodeId)) return true
      return unusedIsrs.hasProposals(topicId) || placement.preferredDirs.hasTopic(name)
    },

    /**
     * Creates the row of a log that the broker has found at its start. Only the first ones take their
     * roles by transitions, which cost twenty times as much and write a line to the log each.
     */
    start(of: NamedReplica): void {
      // If its directory has failed meanwhile, a request may have loaded the replica.
      if (table.find(of) !== undefined) return
      const assigned = assignedTo(nodeId, image(), of)
      if (assigned === undefined) return void rows.remove(of)
      const row = rows.create(assigned)
      // The chart would truncate a log without leader epochs first.
      const mayResume = row.log?.latestEpoch() !== undefined
      if (mayResume && ++started > rows.unloading.loadedMax) resumeRole(ports, row, assigned)
      else updateRole(ports, row, assigned)
      endSuspicion(nodeId, row, assigned)
    },

    /**
     * Brings a replica into line with the current image.
     *
     * @returns whether it has or had a row, which takes a hundred times as long
     */
    apply(of: TopicIdPartition): boolean {
      const assigned = assignedTo(nodeId, image(), of)
      const known = table.find(of)
      if (assigned === undefined) {
        logDirs.assignments.forget(of)
        unusedIsrs.changed(of, undefined)
        if (known !== undefined) rows.remove(known)
        return known !== undefined
      }
      if (known !== undefined || rows.unloading.wants(assigned.topic, assigned.state.leader)) {
        applyToRow(ports, rows, known, assigned)
        return true
      }
      // A replica without a row needs only a working directory and a whole ISR.
      logDirs.placeUnused(assigned)
      unusedIsrs.changed(assigned, assigned.state)
      return false
    },

    /** Loads an unused replica. @returns undefined if this broker has no such replica */
    load(of: TopicIdPartition): Partition | undefined {
      const assigned = findUnused(ports, of)
      if (assigned === undefined) return undefined
      const row = rows.create(assigned)
      if (row.log === undefined) updateRole(ports, row, assigned)
      else resumeRole(ports, row, assigned)
      takeOverProposal(ports, row)
      return row
    },
  }
}

type Rows = ReturnType<typeof createRows>

/** Creates and ends rows, and tells all parts that keep something for a row. */
function createRows(ports: LoadingPorts) {
  const { nodeId, image, store, table, charts, logs, logDirs, placement } = ports
  const unloading = createUnloading(ports, (row) => {
    end(row, charts.stop)
    store.remove(row)
    ports.unusedIsrs.changed(row, assignedTo(nodeId, image(), row)?.state)
  })

  function create(assigned: Assigned): Partition {
    const { topic, topicId, partition } = assigned
    const of = { topic, partition }
    const opened = orOffline(() => logs.open(assigned))
    placement.preferredDirs.forget(of)
    const row = newPartition(of, topicId, opened?.log, store.checkpointedHighWatermark(of))
    row.isHighWatermarkInDoubt = !assigned.state.isr.includes(nodeId)
    table.add(row)
    unloading.loaded(row)
    logDirs.moves.resume(row)
    if (row.log === undefined) charts.send(row, { type: 'goOffline' })
    logDirs.report(assigned, opened?.report ?? placement.directoryOf(assigned))
    return row
  }

  /** Ends the row, but keeps its log. */
  function end(row: Partition, endChart: (row: Partition) => void) {
    logDirs.moves.removed(row)
    ports.following.stop(row)
    ports.leading.endLeading(row)
    endChart(row)
    table.delete(row)
    unloading.forget(row)
    wakeAllFetches(row)
    row.log = undefined
  }

  function remove(of: NamedReplica) {
    const row = table.find(of)
    if (row !== undefined) end(row, charts.remove)
    logs.remove(of)
    // There can be a log without a replica: during its recovery, or if the topic was deleted before
    // the replica was created.
    if (store.get(of)?.topicId === of.topicId) orOffline(() => store.remove(of))
  }

  return { create, end, remove, unloading }
}

function applyToRow(ports: LoadingPorts, rows: Rows, known: Partition | undefined, now: Assigned) {
  const { nodeId, charts, logs, logDirs } = ports
  if (known === undefined || (known.log === undefined && logs.review(now))) {
    if (known !== undefined) rows.end(known, charts.remove)
    logDirs.assignments.forget(now)
    const row = rows.create(now)
    updateRole(ports, row, now)
    endSuspicion(nodeId, row, now)
    return takeOverProposal(ports, row)
  }
  endSuspicion(nodeId, known, now)
  updateRole(ports, known, now)
}

function takeOverProposal({ unusedIsrs, send }: LoadingPorts, row: Partition) {
  const joining = unusedIsrs.handOver(row, row.context.partitionEpoch)
  if (joining.length === 0 || row.role !== 'leader') return
  row.joining = joining
  send(row, { type: 'caughtUp', replicas: joining.map(({ id }) => id) })
}

/**
 * A follower outside the ISR and the ELR has to catch up in any case. Its lost records may never have
 * been committed, so it would stay suspect if it rejoined the ISR and crashed before it heard of that.
 */
function endSuspicion(nodeId: number, { log: own }: Partition, { state }: Assigned) {
  if (!own?.isSuspect() || state.elr.includes(nodeId)) return
  if (state.leader >= 0 || state.isr.includes(nodeId)) orOffline(() => own.trust())
}
