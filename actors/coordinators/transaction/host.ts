/**
 * Hosts the charts of transactions. The record of each state is replicated before a response or a
 * marker is sent.
 */

import {
  transaction as chart,
  storedStates,
  type TransactionEvent,
} from '../../../machines/transaction.ts'
import { completed, type Transaction } from '../../../machines/transaction-rules.ts'
import { type ErrorName, KafkaError } from '../../../transport/protocol/errors.ts'
import { invariant } from '../../../util/invariant.ts'
import type { EntityState } from '../../hosting/census.ts'
import { type HostedActor, hostChart } from '../../hosting/host-chart.ts'
import type { NodePorts } from '../../node-ports.ts'
import type { CoordinatorWrite } from '../base/log.ts'
import { isUnloaded, leaderEpochOf } from '../base/shard.ts'
import type { createMarkers } from './markers.ts'
import { noPartitions, type PartitionSet } from './partitions.ts'
import { transactionRecord, transactionTombstone } from './records.ts'
import {
  dropIdleActor,
  isBusy,
  type TxnMetadata,
  type TxnScope,
  type TxnShard,
  wakeWaiters,
} from './transaction-metadata.ts'

export type TxnHostPorts = NodePorts<'clock' | 'log' | 'halt' | 'transitions'> & {
  markers: ReturnType<typeof createMarkers>
  /** The finalized transaction.version. */
  transactionVersion(): number
  /** undefined if this broker no longer coordinates the id. */
  locate(transactionalId: string): TxnScope | undefined
}

type Step = Exclude<TransactionEvent['type'], 'stored' | 'marked' | 'expired' | 'unloaded'>

type Actor = HostedActor<typeof chart>

const RETRY_MS = 100

export type TxnHost = ReturnType<typeof hostTransactions>

export function hostTransactions(ports: TxnHostPorts) {
  const { clock, log, halt } = ports
  const charts = hostChart(ports, chart, {
    actions: {
      respond: ({ context }) => respond(scopeOf(ports, context).txn, 'NONE'),
      sendMarkers: ({ context }, { isCommit }) =>
        sendMarkers(ports, scopeOf(ports, context), isCommit),
      storeCompletion: ({ context }) => storeCompletion(scopeOf(ports, context)),
      rejectAll: ({ context }) => respond(scopeOf(ports, context).txn, 'NOT_COORDINATOR'),
    },
  })

  function actorOf(txn: TxnMetadata, create = charts.wake): Actor {
    if (txn.actor !== undefined) return txn.actor
    const { transactionalId, transaction } = txn
    const input = { transactionalId, state: transaction.state }
    const id = `transaction ${transactionalId}`
    txn.actor = create({ id, entity: { transactionalId }, input })
    return txn.actor.start()
  }

  /** Appends the next state and applies it at once. Resolves to the client's error code. */
  function store(scope: TxnScope, step: Step, next: Transaction, partitions: PartitionSet) {
    const { txn } = scope
    const { transactionalId } = txn
    const actor = actorOf(txn)
    return new Promise<ErrorName>((resolve) => {
      write(scope, {
        records: [transactionRecord(transactionalId, next, partitions, ports.transactionVersion())],
        apply() {
          invariant(txn.respond === undefined, 'an id stores one request at a time')
          txn.transaction = next
          txn.partitions = partitions
          txn.appendedAt = clock.monotonic()
          txn.respond = resolve
          actor.send({ type: step })
        },
        committed: () => sendEvent(scope, 'stored'),
        done(error) {
          if (error !== 'NONE') respond(txn, error)
        },
      })
    })
  }

  /**
   * Stores CompleteCommit or CompleteAbort. The markers are written already, so a failed write is
   * retried for as long as this broker is the coordinator.
   */
  function storeCompletion(scope: TxnScope): void {
    const { transaction, transactionalId } = scope.txn
    log.debug({ transactionalId, state: transaction.state }, 'all partitions have the marker')
    store(scope, 'completed', completed(transaction, clock.now()), noPartitions).catch((error) => {
      if (error instanceof KafkaError) clock.setTimeout(() => sendEvent(scope, 'marked'), RETRY_MS)
      else halt(error)
    })
  }

  return {
    store,
    /** Continues a transaction that was loaded in the state PrepareCommit or PrepareAbort. */
    resume(txn: TxnMetadata): void {
      actorOf(txn, charts.create)
      dropIdleActor(txn)
    },
    forget: (scopes: readonly TxnScope[]) => forget(scopes, actorOf),
  }
}

const isHere = ({ shard, txn }: TxnScope): boolean =>
  !isUnloaded(shard) && shard.entries.get(txn.transactionalId) === txn

function sendEvent(scope: TxnScope, type: TransactionEvent['type']): void {
  if (!isHere(scope)) return
  const { txn } = scope
  txn.actor?.send({ type })
  dropIdleActor(txn)
  if (!isBusy(txn)) wakeWaiters(txn)
}

function write({ shard, txn }: TxnScope, step: CoordinatorWrite): void {
  try {
    shard.log.write({ ...step, owner: { transactionalId: txn.transactionalId } })
  } catch (rejection) {
    dropIdleActor(txn)
    throw rejection
  }
}

function respond(txn: TxnMetadata, error: ErrorName): void {
  const { respond: waiting } = txn
  txn.respond = undefined
  waiting?.(error)
}

function sendMarkers({ markers }: TxnHostPorts, scope: TxnScope, isCommit: boolean): void {
  const { shard, txn } = scope
  const { transactionalId, transaction, partitions } = txn
  const isAsStored = transaction.state === (isCommit ? 'PrepareCommit' : 'PrepareAbort')
  invariant(isAsStored, 'T5: markers carry the outcome that is stored', { transactionalId })
  markers.send({
    outcome: {
      transactionalId,
      producerId: transaction.producerId,
      producerEpoch: transaction.producerEpoch,
      isCommit,
      coordinatorEpoch: leaderEpochOf(shard),
      transactionVersion: transaction.version,
    },
    partitions,
    isCurrent: () => isHere(scope) && txn.transaction === transaction,
    done: () => sendEvent(scope, 'marked'),
  })
}

const scopeOf = (
  { locate }: TxnHostPorts,
  { transactionalId }: { transactionalId: string },
): TxnScope => {
  const scope = locate(transactionalId)
  invariant(scope !== undefined, 'a chart has its transaction', { transactionalId })
  return scope
}

/** Writes tombstones for expired transactional ids, and removes them. */
function forget(scopes: readonly TxnScope[], actorOf: (txn: TxnMetadata) => Actor): void {
  scopes[0]?.shard.log.write({
    records: scopes.map(({ txn }) => transactionTombstone(txn.transactionalId)),
    apply() {
      for (const { shard, txn } of scopes) {
        invariant(!isBusy(txn), 'only an idle transactional id expires')
        actorOf(txn).send({ type: 'expired' })
        shard.entries.delete(txn.transactionalId)
      }
    },
  })
}

export function unloadTxnShard(shard: TxnShard): void {
  for (const txn of shard.entries.values()) {
    wakeWaiters(txn)
    if (txn.actor === undefined) continue
    txn.actor.send({ type: 'unloaded' })
    txn.actor.stop()
  }
}

/**
 * The chart state of each transactional id. An id without an actor has no write in flight, so its
 * state follows from its last record.
 */
export function* txnStatesIn(shards: TxnShard[]): Iterable<EntityState> {
  for (const { entries } of shards) {
    for (const { transactionalId, transaction, actor } of entries.values()) {
      const state = actor?.getSnapshot().value ?? storedStates[transaction.state]
      yield { entity: { transactionalId }, state }
    }
  }
}
