/** The state of one transactional id (Kafka's TransactionMetadata), and its waiting requests. */

import type { TagsFrom } from 'xstate'
import type { transaction as chart } from '../../../machines/transaction.ts'
import type { Transaction } from '../../../machines/transaction-rules.ts'
import type { ErrorName } from '../../../transport/protocol/errors.ts'
import type { HostedActor } from '../../hosting/host-chart.ts'
import type { Clock } from '../../ports/clock.ts'
import type { CoordinatorShard } from '../base/shard.ts'
import type { PartitionSet } from './partitions.ts'

export type TxnMetadata = {
  readonly transactionalId: string
  /**
   * The last appended state, whose record may not be replicated yet. The object is replaced, never
   * changed.
   */
  transaction: Transaction
  partitions: PartitionSet
  /** When this broker appended that state, by the monotonic clock. */
  appendedAt: number
  /** Exists while a record waits to be replicated, and while a transaction is open or ending. */
  actor: HostedActor<typeof chart> | undefined
  /**
   * Responds to the request whose record waits to be replicated. There is at most one such request.
   */
  respond: ((error: ErrorName) => void) | undefined
  /** Requests that wait while the id is busy (`isBusy`). */
  waiting: Set<() => void> | undefined
}

export type TxnShard = CoordinatorShard & { readonly entries: Map<string, TxnMetadata> }

export type TxnScope = { shard: TxnShard; txn: TxnMetadata }

export const newTxnMetadata = (
  transactionalId: string,
  { transaction, partitions }: Pick<TxnMetadata, 'transaction' | 'partitions'>,
): TxnMetadata => ({
  transactionalId,
  transaction,
  partitions,
  appendedAt: Number.NEGATIVE_INFINITY,
  actor: undefined,
  respond: undefined,
  waiting: undefined,
})

const hasTag = ({ actor }: TxnMetadata, tag: TagsFrom<typeof chart>): boolean =>
  actor?.getSnapshot().hasTag(tag) === true

/** Whether the last record is appended but not replicated yet. */
export const isStoring = (txn: TxnMetadata): boolean => hasTag(txn, 'storing')

/** Whether a record is not replicated yet, or markers are still being written. */
export const isBusy = (txn: TxnMetadata): boolean =>
  isStoring(txn) || hasTag(txn, 'PrepareCommit') || hasTag(txn, 'PrepareAbort')

/**
 * Drops the actor of an idle transactional id to save memory. An id stays for days after its last
 * transaction.
 */
export function dropIdleActor(txn: TxnMetadata): void {
  const { actor } = txn
  if (actor === undefined || isBusy(txn) || hasTag(txn, 'Ongoing')) return
  actor.sleep()
  txn.actor = undefined
}

/** Resolves when the id is no longer busy, or after the timeout. */
export function waitWhileBusy(txn: TxnMetadata, clock: Clock, timeoutMs: number): Promise<void> {
  if (!isBusy(txn)) return Promise.resolve()
  return new Promise((resolve) => {
    const proceed = () => {
      clock.clearTimeout(timer)
      resolve()
    }
    const timer = clock.setTimeout(() => {
      txn.waiting?.delete(proceed)
      resolve()
    }, timeoutMs)
    txn.waiting ??= new Set()
    txn.waiting.add(proceed)
  })
}

export function wakeWaiters(txn: TxnMetadata): void {
  const { waiting } = txn
  txn.waiting = undefined
  for (const proceed of waiting ?? []) proceed()
}
