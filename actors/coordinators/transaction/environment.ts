/** The ports, partitions and charts that all files of the transaction coordinator use. */
import { NONE, needsProducerId } from '../../../machines/transaction-rules.ts'
import { reject } from '../../../transport/protocol/errors.ts'
import type { NodePorts } from '../../node-ports.ts'
import type { CoordinatedTopic } from '../base/topic.ts'
import type { TxnHost } from './host.ts'
import type { ProducerIds } from './producer-ids.ts'
import { isStoring, type TxnScope, type TxnShard, waitWhileBusy } from './transaction-metadata.ts'

export type TxnEnv = NodePorts<'config' | 'clock' | 'expiryNow' | 'log'> & {
  producerIds: ProducerIds
  topic: CoordinatedTopic<TxnShard>
  host: TxnHost
  /** The finalized transaction.version. */
  transactionVersion(): number
}

/** @throws KafkaError if this broker does not coordinate the id */
export function txnShardOf({ topic }: TxnEnv, transactionalId: string): TxnShard {
  if (transactionalId === '') reject('INVALID_REQUEST', 'a transactional id has a name')
  return topic.shardFor(transactionalId)
}

/**
 * How long a request waits for the previous transaction to complete, which usually takes a few ms. Waiting is faster
 * than returning CONCURRENT_TRANSACTIONS, because a client retries only after 20 ms or more.
 */
const END_WAIT_MS = 100
/**
 * The syncs of a busy disk can take longer, and franz-go repeats a rejected write only after 5 s. So requests also wait
 * until the last record is this old. After that, a partition is probably offline, and they would only hold connections.
 */
const SLOW_END_MS = 1_000
/** Other requests may keep appending records. A broker waits 4 s for its request to the coordinator. */
const WAIT_MS_MAX = 3_000

function find(env: TxnEnv, transactionalId: string): TxnScope {
  const shard = txnShardOf(env, transactionalId)
  const txn = shard.entries.get(transactionalId)
  if (txn === undefined) {
    reject('INVALID_PRODUCER_ID_MAPPING', `transactional id ${transactionalId} is not known`)
  }
  return { shard, txn }
}

/**
 * Waits until all records of this id are replicated, and then calls `act`. `act` must append its
 * record before its first await, or another waiting request could run first.
 *
 * @throws KafkaError INVALID_PRODUCER_ID_MAPPING, CONCURRENT_TRANSACTIONS
 */
export async function whenFree<T>(
  env: TxnEnv,
  transactionalId: string,
  act: (scope: TxnScope) => Promise<T>,
): Promise<T> {
  const { clock } = env
  const beganAt = clock.monotonic()
  function leftMs({ appendedAt }: TxnScope['txn']): number {
    const deadline = Math.max(beganAt + END_WAIT_MS, appendedAt + SLOW_END_MS)
    return Math.min(deadline, beganAt + WAIT_MS_MAX) - clock.monotonic()
  }
  for (;;) {
    const { txn } = find(env, transactionalId)
    await waitWhileBusy(txn, clock, leftMs(txn))
    const scope = find(env, transactionalId)
    if (!isStoring(scope.txn)) return act(scope)
    if (leftMs(scope.txn) > 0) continue
    reject('CONCURRENT_TRANSACTIONS', `${transactionalId}: the last request is being stored`)
  }
}

/**
 * Writes the next state of a transaction, and resolves when its record is replicated.
 *
 * @throws KafkaError
 */
export async function whenStored(
  { host }: TxnEnv,
  ...step: Parameters<TxnHost['store']>
): Promise<void> {
  const error = await host.store(...step)
  if (error !== 'NONE') reject(error, `${step[0].txn.transactionalId} could not be stored`)
}

/**
 * Like `whenFree`, but first allocates a new producer id if the producer epoch has reached its
 * maximum.
 */
export const withProducerId = <T>(
  env: TxnEnv,
  transactionalId: string,
  act: (scope: TxnScope, newProducerId: number) => Promise<T>,
): Promise<T> =>
  whenFree(env, transactionalId, async (scope) => {
    if (!needsProducerId(scope.txn.transaction)) return act(scope, NONE)
    const newProducerId = await env.producerIds.next()
    return whenFree(env, transactionalId, (again) => act(again, newProducerId))
  })
