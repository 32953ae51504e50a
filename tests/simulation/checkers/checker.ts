/**
 * Checks the invariants of one simulated cluster. It keeps its own record of the bytes on the
 * disks, of what clients sent, read and got as answers, and of what was committed.
 */
import type { NodeParts } from '../../../runtime/observe/sources/node-parts.ts'
import { CLEAN_MARKER } from '../../../runtime/storage/files/clean-shutdown-file.ts'
import type { SimCluster, SimNode } from '../world/cluster.ts'
import { checkApplied } from './apply.ts'
import type { Cleanup } from './cleanup.ts'
import { checkDeletions, type DeletionChecker } from './deletion.ts'
import { checkExpiry } from './expiry.ts'
import { checkHandOvers } from './handover.ts'
import { checkIdle } from './idle.ts'
import type { Entry } from './log-entries.ts'
import { checkLogMoves } from './log-moves.ts'
import { createLogs, type Logs, type LogView, type PartitionOf, topicOf } from './logs.ts'
import { checkMessages } from './message.ts'
import { checkMetadata, type MetadataChecker } from './metadata.ts'
import { checkOffsets, type OffsetsChecker } from './offsets.ts'
import { checkPartitions, type PartitionChecker } from './partition.ts'
import { checkPositions } from './position.ts'
import { checkProducers, type ProducerChecker } from './producer.ts'
import { checkQuorum, METADATA, type QuorumChecker } from './quorum.ts'
import { checkReassignments } from './reassignment.ts'
import { checkReplicas, type ReplicaChecker } from './replica.ts'
import { checkSessions } from './session.ts'
import { checkSize } from './size.ts'
import { checkSnapshots } from './snapshot.ts'
import { checkStored } from './stored-files.ts'
import { checkThrottles } from './throttle.ts'
import { checkTransactions, type TransactionChecker } from './transaction.ts'
import { checkTransactionLogs, type TransactionLogChecker } from './transaction-log.ts'
import { checkUnused, type UnusedChecker } from './unused.ts'
import { must, Violation } from './violation.ts'

export type Checker = {
  readonly logs: Logs
  readonly quorum: QuorumChecker
  readonly partitions: PartitionChecker
  readonly deletions: DeletionChecker
  readonly producers: ProducerChecker
  readonly offsets: OffsetsChecker
  readonly transactions: TransactionChecker
  readonly transactionLogs: TransactionLogChecker
  readonly unused: UnusedChecker
  /** A node is assembled and starts now. */
  starting(node: SimNode, parts: NodeParts): void
  /** The node lost its power: forget what was known about its disk, and read it again. */
  lost(nodeId: number): void
  /** The disk of the node was set back to an earlier content. */
  restored(node: SimNode): void
  /** The highest high watermark that a leader ever had. */
  committedEnd(partition: PartitionOf): number
  /** An operator asks for one unclean election. */
  allowUncleanElection(partition: PartitionOf): void
  /** After each step; throws a Violation. */
  step(): void
  sometimes(): void
  /** The replicas that hold uncommitted records, or do not know yet that theirs are committed. */
  restless: ReplicaChecker['restless']
  /** All nodes have stopped cleanly. */
  stopped(): void
}

export type CheckerOptions = {
  minIsrOf(topic: string): number
  /** The maximum size of a batch that a client sends to this log. */
  bytesMaxOf(log: string): number
  lagMsMax: number
  /** index.interval.bytes */
  intervalBytes: number
  nowMs(): number
  cleanupOf(topic: string): Cleanup
  comparesClocks?: boolean
}

/** A batch as it was in the first log that had it. */
type Written = { crc: number; before: string | undefined; node: number; logStart: number }

const isTouched = ({ machine }: SimNode): boolean => machine.isTouched()

export function createChecker(cluster: SimCluster, options: CheckerOptions): Checker {
  const { minIsrOf, bytesMaxOf, lagMsMax, nowMs, cleanupOf } = options
  const isCompacted = ({ name }: LogView) => cleanupOf(topicOf(name)) === 'compacts'
  /**
   * A violation that was found inside a call from the production code. If it were thrown there,
   * that code would handle it as an error of its own.
   */
  let found: unknown
  function guarded(check: () => void): void {
    try {
      check()
    } catch (why) {
      found ??= why
    }
  }
  /**
   * Each batch and the one before it, by `log|base@epoch`. They are the same in every copy (R5,
   * P4).
   */
  const written = new Map<string, Written>()

  /** @returns the batch as the first log had it, if this is a copy */
  function appended(view: LogView, entry: Entry, before: Entry | undefined): Written | undefined {
    const key = `${view.key}|${entry.base}@${entry.epoch}`
    const beforeKey = before === undefined ? undefined : `${before.base}@${before.epoch}`
    const rule = view.name === METADATA ? 'R5' : 'P4'
    const mayHaveGaps = isCompacted(view)
    const isDense =
      before === undefined ||
      (mayHaveGaps ? entry.base > before.last : entry.base === before.last + 1)
    must(
      isDense && (before === undefined || entry.epoch >= before.epoch),
      'P15',
      'offsets in a log have no gaps, and epochs never fall',
      () => ({ node: view.nodeId, log: view.name, before, entry }),
    )
    if (mayHaveGaps) return undefined
    const known = written.get(key)
    if (known === undefined) {
      const { nodeId: node, entries } = view
      written.set(key, { crc: entry.crc, before: beforeKey, node, logStart: entries[0]!.base })
      return undefined
    }
    const isSame =
      known.crc === entry.crc &&
      (known.before === beforeKey || known.before === undefined || beforeKey === undefined)
    must(isSame, rule, 'logs that share an entry are identical up to it', () => ({
      nodes: [known.node, view.nodeId],
      log: view.name,
      known,
      entry,
      before,
    }))
    return known
  }

  /**
   * The copy in the directory that the controller knows; otherwise the copy with the highest end
   * offset.
   */
  function choose(all: readonly LogView[]): LogView | undefined {
    const [one] = all
    if (one?.topicId === undefined) return one
    const { nodeId, topicId, name } = one
    const partition = Number(name.slice(name.lastIndexOf('-') + 1))
    const state = cluster.newestImage()?.topicById(topicId)?.partition(partition)
    const directoryId = state?.directories[state.replicas.indexOf(nodeId)]
    const { directories, offline } = cluster.node(nodeId)
    const isOnline = ({ folder }: LogView) => !offline.has(folder.slice(0, folder.lastIndexOf('/')))
    // A failed directory is no longer used, although the controller may not know of the failure
    // yet.
    const copies = all.some(isOnline) ? all.filter(isOnline) : all
    const place = directories.find(({ id }) => id === directoryId)
    const placed = place && copies.find(({ folder }) => folder === `${place.path}/${name}`)
    if (placed !== undefined) return placed
    return [...copies].sort((a, b) => b.end - a.end)[0]
  }

  const logs = createLogs(
    {
      appended(view, entry, before, isMoved) {
        const original = appended(view, entry, before)
        checkSize(view, entry, bytesMaxOf)
        producers.appended(view, entry, original?.logStart)
        if (!isMoved) replicas.appended(view, entry)
        offsets.appended(view, entry)
        transactionLogs.appended(view, entry)
      },
      truncated(view, gone) {
        if (view.name === METADATA) quorum.truncated(view, gone)
        else {
          producers.truncated(view, gone)
          replicas.truncated(view)
          partitions.truncated(view, gone)
        }
      },
      swapped: (old, now): void => logMoves.swapped(old, now),
      restarted: (view) => producers.restarted(view),
      found: (view) => producers.found(view),
      dropped(view, gone) {
        if (view.name === METADATA) return
        replicas.dropped(view, gone)
        if (isCompacted(view)) producers.cleaned(view)
        else partitions.dropped(view, gone)
      },
      damaged(view, file, position) {
        throw new Violation('S1', 'a written batch is intact', {
          node: view.nodeId,
          file,
          position,
        })
      },
    },
    choose,
    isCompacted,
  )
  for (const { id, disk } of cluster.nodes) logs.watch(id, disk)
  const messages = checkMessages(
    cluster,
    () => metadata,
    (node, replica) => replicas.leaderEpoch(node, replica),
    guarded,
    nowMs,
  )
  const quorum = checkQuorum(cluster, logs, (node, state) =>
    guarded(() => messages.stored(node, state)),
  )
  const partitions = checkPartitions(cluster, logs, cleanupOf)
  const logMoves = checkLogMoves(cluster, logs)
  const deletions = checkDeletions(cluster, nowMs)
  const expiry = options.comparesClocks ? checkExpiry(cluster, logs, partitions) : undefined
  const producers = checkProducers(cluster, logs, isCompacted)
  const transactions = checkTransactions(cluster, logs)
  const transactionLogs = checkTransactionLogs(cluster, logs)
  const offsets = checkOffsets(cluster, logs, () => metadata)
  const replicas = checkReplicas({
    cluster,
    logs,
    metadata: () => metadata,
    minIsrOf,
    isCompacted,
    lagMsMax,
    acksOf: producers.acksOf,
  })
  const applied = checkApplied(cluster, nowMs)
  const reassignments = checkReassignments(minIsrOf)
  const handOvers = checkHandOvers(cluster)
  const positions = checkPositions(cluster, logs, isCompacted)
  const snapshots = checkSnapshots(cluster, quorum.committedEnd)
  const sessions = checkSessions(cluster, nowMs)
  const idle = checkIdle(cluster)
  const throttles = checkThrottles(cluster)
  const unused = checkUnused(cluster, logs)
  const metadata: MetadataChecker = checkMetadata(
    cluster,
    {
      changed(now, before) {
        replicas.changed(now, before)
        unused.changed(now, before)
      },
      committed(batch) {
        quorum.committed(batch)
        snapshots.committed(batch)
        reassignments.committed(batch)
      },
      fenced: sessions.fenced,
    },
    guarded,
  )
  cluster.network.onDelivery = (from, to, api) => {
    messages.delivered(from, to, api)
    sessions.delivered(from, to, api)
    guarded(() => unused.delivered(from, api))
  }
  cluster.network.onAnswer = (asked, caller, api, request, response) => {
    messages.answered(asked, caller, api, request, response)
    guarded(() => {
      positions.answered(asked, api, request, response)
      handOvers.answered(asked.nodeId, api, request, response)
      throttles.answered(asked, caller, api, request, response)
    })
  }

  function checkCleanMarker({ id, parts, disk, directories, offline }: SimNode): void {
    if (parts?.broker?.state() !== 'running') return
    for (const { path } of directories) {
      if (offline.has(path)) continue
      const content = disk.file(`${path}/${CLEAN_MARKER}`)?.durable
      must(content === undefined, 'S3', 'a running node has no marker of a clean stop', () => ({
        node: id,
        path,
      }))
    }
  }

  return {
    logs,
    quorum,
    partitions,
    deletions,
    producers,
    offsets,
    transactions,
    transactionLogs,
    unused,
    starting(node, parts) {
      metadata.starting(node, parts)
      applied.starting(parts)
      handOvers.starting(node, parts)
      sessions.starting(node, parts)
      expiry?.starting(node)
    },
    restored(node) {
      quorum.restored(node)
      logs.forget(node.id)
      partitions.lost()
    },
    lost(nodeId) {
      quorum.lost(nodeId)
      logs.forget(nodeId)
      partitions.lost()
    },
    committedEnd: replicas.committedEnd,
    allowUncleanElection: metadata.allowUncleanElection,
    step() {
      logs.refresh()
      if (found !== undefined) throw found
      const touched = cluster.nodes.filter(isTouched)
      quorum.step(touched)
      partitions.step()
      replicas.step()
      logMoves.step(touched)
      expiry?.step(touched)
      producers.step()
      transactionLogs.step(touched)
      messages.step(nowMs())
    },
    sometimes() {
      for (const node of cluster.nodes) checkCleanMarker(node)
      quorum.sometimes()
      snapshots.sometimes()
      applied.sometimes()
      partitions.sometimes()
      deletions.sometimes()
      replicas.sometimes()
      producers.sometimes()
      transactionLogs.sometimes()
      sessions.sometimes()
      idle.sometimes()
    },
    restless: () => replicas.restless(),
    stopped: () =>
      checkStored({ cluster, logs, intervalBytes: options.intervalBytes, isCompacted }),
  }
}
