/**
 * Reads `__transaction_state` and the markers from the disks: T3, T5. The coordinator decides once, and no partition
 * learns of the decision before it is durable.
 */

import {
  readTransactionRecord,
  type StoredTxn,
} from '../../../actors/coordinators/transaction/records.ts'
import { TRANSACTION_TOPIC } from '../../../actors/metadata/topic-names.ts'
import type { Log } from '../../../actors/ports/partition-log.ts'
import { replicaLastStableOffset } from '../../../actors/replica/state/readable.ts'
import type { TransactionState } from '../../../machines/transaction-rules.ts'
import { batchRecords } from '../../../transport/records/records.ts'
import type { SimCluster, SimNode } from '../world/cluster.ts'
import { bytesOf, type Entry } from './log-entries.ts'
import { type Logs, type LogView, type PartitionOf, viewUsed } from './logs.ts'
import { stableEnd, trackBegins } from './stable-end.ts'
import { must } from './violation.ts'

export type TransactionLogChecker = {
  appended(view: LogView, entry: Entry): void
  /** After each step. */
  step(touched: readonly SimNode[]): void
  sometimes(): void
  /** All transactions are over. */
  end(): void
}

/** From which states a transaction may get into each state, as Kafka. */
const before: Record<TransactionState, readonly TransactionState[]> = {
  Empty: ['Empty', 'CompleteCommit', 'CompleteAbort'],
  Ongoing: ['Ongoing', 'Empty', 'CompleteCommit', 'CompleteAbort'],
  PrepareCommit: ['Ongoing'],
  PrepareAbort: ['Ongoing', 'Empty', 'CompleteCommit', 'CompleteAbort'],
  CompleteCommit: ['PrepareCommit'],
  CompleteAbort: ['PrepareAbort'],
}

const isState = (view: LogView) => view.name.startsWith(`${TRANSACTION_TOPIC}-`)

export function checkTransactionLogs(cluster: SimCluster, logs: Logs): TransactionLogChecker {
  /** By producer, epoch and outcome: each record of the decision, with the nodes that ever had it. */
  const decisions = new Map<string, Map<string, Set<number>>>()
  /** The partitions with transactions, and the highest high watermark that each ever had. */
  const transactional = new Map<string, PartitionOf & { committedEnd: number }>()
  const begins = trackBegins()
  /** For each open log, the end of the part that it has had since it was opened. */
  const openedEnds = new WeakMap<Log, number>()
  /** The `transaction.state.log.min.isr` of simulated clusters. */
  const copiesMin = cluster.nodes.filter(({ isBroker }) => isBroker).length > 2 ? 2 : 1
  let turn = 0
  let hasNewPartition = false

  function* statesIn({ nodeId }: LogView, entry: Entry): Generator<[string, StoredTxn | null]> {
    const bytes = bytesOf(cluster.node(nodeId).disk, entry)
    for (const { key, value } of batchRecords(bytes, 0)) {
      const read = key === null ? undefined : readTransactionRecord(key, value)
      if (read !== undefined) yield [read.transactionalId, read.stored]
    }
  }

  const decisionKey = (producerId: number, epoch: number, type: string) =>
    `${producerId}@${epoch} ${type}`

  function noteDecisions(view: LogView, entry: Entry): void {
    for (const [, stored] of statesIn(view, entry)) {
      if (stored === null || !stored.transaction.state.startsWith('Prepare')) continue
      const { producerId, producerEpoch, state } = stored.transaction
      const name = decisionKey(
        producerId,
        producerEpoch,
        state === 'PrepareCommit' ? 'commit' : 'abort',
      )
      const found = decisions.get(name) ?? new Map<string, Set<number>>()
      decisions.set(name, found)
      const record = `${view.name} ${entry.base}@${entry.epoch}`
      found.set(record, (found.get(record) ?? new Set()).add(view.nodeId))
    }
  }

  /** T3, for the replicas of one node. */
  function checkStable(node: SimNode): void {
    for (const replica of node.parts?.broker?.host.replicas.loaded() ?? []) {
      const view = viewUsed(logs, node, replica)
      const committedEnd = view && transactional.get(view.key)?.committedEnd
      if (view === undefined || committedEnd === undefined) continue
      const { highWatermark, role, log } = replica
      // A stopping broker serves nothing, and its closed logs count markers as after a restart.
      if (role === 'assigned') continue
      const least = begins.leastStable(view, highWatermark)
      // A high watermark may fall after a restart. A marker that was committed stays committed.
      // As in Kafka, a producer snapshot knows only open transactions, so the markers before it count.
      const countedEnd = Math.max(highWatermark, committedEnd, (log && openedEnds.get(log)) ?? 0)
      const most = Math.min(highWatermark, stableEnd(view, countedEnd))
      const found = replicaLastStableOffset(replica)
      must(
        least <= found && found <= most,
        'T3',
        'the last stable offset waits for the oldest open transaction',
        () => ({ node: node.id, log: view.name, role, found, least, most, highWatermark }),
      )
    }
  }

  function watch({ key, name, topicId = '' }: LogView): void {
    const cut = name.lastIndexOf('-')
    const [topic, partition] = [name.slice(0, cut), Number(name.slice(cut + 1))]
    transactional.set(key, { topicId, topic, partition, committedEnd: 0 })
    hasNewPartition = true
  }

  /** The states of one partition of the log, in order. */
  function replay(view: LogView): Map<string, StoredTxn> {
    const states = new Map<string, StoredTxn>()
    for (const entry of view.entries) {
      for (const [id, stored] of statesIn(view, entry)) {
        const known = states.get(id)?.transaction
        if (stored === null) {
          states.delete(id)
          continue
        }
        const { state } = stored.transaction
        const isLegal =
          known === undefined ? state === 'Empty' : before[state].includes(known.state)
        const details = () => ({ id, known, next: stored.transaction })
        must(isLegal, 'T5', 'a transaction moves only along the edges of its chart', details)
        states.set(id, stored)
      }
    }
    return states
  }

  return {
    appended(view, entry) {
      if (isState(view)) noteDecisions(view, entry)
      if (entry.isTransactional && !transactional.has(view.key)) watch(view)
      const { marker, producerId, producerEpoch } = entry
      if (marker === undefined) return
      begins.markerAppended(view, entry)
      const decided = decisions.get(decisionKey(producerId, producerEpoch, marker.type))
      const copies = Math.max(0, ...Array.from(decided?.values() ?? [], ({ size }) => size))
      must(
        copies >= copiesMin,
        'T5',
        'a decision is durable before a partition learns of it',
        () => ({
          node: view.nodeId,
          log: view.name,
          entry,
          copies,
        }),
      )
    },
    step(touched) {
      if (transactional.size === 0) return
      const nodes = hasNewPartition ? cluster.nodes : touched
      hasNewPartition = false
      for (const known of transactional.values()) {
        for (const { parts } of nodes) {
          const { highWatermark = 0, log } = parts?.broker?.host.replicas.find(known) ?? {}
          known.committedEnd = Math.max(known.committedEnd, highWatermark)
          if (log) openedEnds.set(log, Math.min(log.endOffset(), openedEnds.get(log) ?? Infinity))
        }
      }
    },
    sometimes() {
      if (transactional.size === 0) return
      const { nodes } = cluster
      checkStable(nodes[turn++ % nodes.length]!)
    },
    end() {
      for (const { id, parts } of cluster.nodes) {
        const coordinated = parts?.broker?.host.transactions.list() ?? []
        const states = new Map<string, StoredTxn>()
        for (const view of logs.views()) {
          if (view.nodeId !== id || !isState(view)) continue
          for (const [name, stored] of replay(view)) states.set(name, stored)
        }
        for (const { transactionalId, transaction } of coordinated) {
          // Nothing was stored for this id, because its only request was rejected.
          if (transaction.producerEpoch < 0) continue
          const stored = states.get(transactionalId)?.transaction
          const isSame =
            stored?.state === transaction.state &&
            stored.producerEpoch === transaction.producerEpoch
          must(isSame, 'T5', 'the state of a coordinator equals a replay of its log', () => ({
            node: id,
            transactionalId,
            transaction,
            stored,
          }))
        }
      }
    },
  }
}
