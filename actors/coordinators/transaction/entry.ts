/** One transactional id, and the partition of `__transaction_state` that it is stored in. */

import type { transaction as chart } from '../../../machines/transaction.ts'
import type { Transaction } from '../../../machines/transaction-rules.ts'
import type { ErrorName } from '../../../transport/protocol/errors.ts'
import type { HostedActor } from '../../hosting/host-chart.ts'
import type { Shard as CoordinatedPartition } from '../base/shard.ts'
import type { Partitions } from './partitions.ts'

export type Entry = {
  readonly transactionalId: string
  transaction: Transaction
  partitions: Partitions
  /** Exists only from a request until its step is durable, or until its transaction is over. */
  actor: HostedActor<typeof chart> | undefined
  /** Answers the request whose record is being stored. */
  answer: ((error: ErrorName) => void) | undefined
  /** Requests that wait until the last step is durable and the last transaction is over. */
  waiting: Set<() => void> | undefined
}

export type Shard = CoordinatedPartition & { readonly entries: Map<string, Entry> }

export type EntryScope = { shard: Shard; entry: Entry }

export const newEntry = (
  transactionalId: string,
  { transaction, partitions }: Pick<Entry, 'transaction' | 'partitions'>,
): Entry => ({
  transactionalId,
  transaction,
  partitions,
  actor: undefined,
  answer: undefined,
  waiting: undefined,
})
