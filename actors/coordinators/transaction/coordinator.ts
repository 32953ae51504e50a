/** Kafka's TransactionCoordinator and TransactionStateManager (KIP-98, 360, 447, 890). */

import { isDecided } from '../../../machines/transaction-rules.ts'
import { TRANSACTION_TOPIC } from '../../metadata/topic-names.ts'
import { transactionVersion } from '../../metadata/transaction-version.ts'
import type { NodePorts } from '../../node-ports.ts'
import type { ReplicaManager } from '../../replica/state/types.ts'
import type { CoordinatorKind } from '../base/shard.ts'
import { warnOfUnknownRecord } from '../base/shard.ts'
import { coordinatedTopic } from '../base/topic.ts'
import { type TxnEnv, txnShardOf } from './environment.ts'
import { createExpiration } from './expiration.ts'
import { hostTransactions, type TxnHost, txnStatesIn, unloadTxnShard } from './host.ts'
import { createMarkers, type MarkerPorts } from './markers.ts'
import type { ProducerIds } from './producer-ids.ts'
import { readTransactionRecord } from './records.ts'
import { addPartitions, endTransaction, initProducer, verifyPartitions } from './requests.ts'
import { newTxnMetadata, type TxnMetadata, type TxnShard } from './transaction-metadata.ts'
import type { TransactionCoordinator } from './types.ts'

export type TransactionPorts = NodePorts<
  'nodeId' | 'config' | 'clock' | 'expiryNow' | 'log' | 'image' | 'halt' | 'transitions'
> & { replicas: ReplicaManager; producerIds: ProducerIds; writeMarkers: MarkerPorts['write'] }

/** @param host - returns the host. It is a function because the host does not exist yet when this is called. */
const transactionKind = (
  ports: TransactionPorts,
  host: () => TxnHost,
): CoordinatorKind<TxnShard> => ({
  topic: TRANSACTION_TOPIC,
  open: (shard) => Object.assign(shard, { entries: new Map<string, TxnMetadata>() }),
  replay({ entries, partition }, key, value) {
    const read = readTransactionRecord(key, value)
    if (read === undefined)
      return warnOfUnknownRecord(ports, { topic: TRANSACTION_TOPIC, partition }, key)
    const { transactionalId, stored } = read
    if (stored === null) entries.delete(transactionalId)
    else entries.set(transactionalId, newTxnMetadata(transactionalId, stored))
  },
  /** A new coordinator sends the markers again, since some partitions may lack them. */
  *resume(shard) {
    for (const txn of shard.entries.values()) {
      if (!isDecided(txn.transaction)) continue
      host().resume(txn)
      yield
    }
  },
  unload: unloadTxnShard,
})

function described({ transactionalId, transaction, partitions }: TxnMetadata) {
  return { transactionalId, transaction, partitions }
}

export function createTransactionCoordinator(ports: TransactionPorts): TransactionCoordinator {
  const { config, clock, log, image, producerIds, halt } = ports
  const topic = coordinatedTopic<TxnShard>(
    transactionKind(ports, () => host),
    {
      partitions: config.int('transaction.state.log.num.partitions'),
      compression: 'none',
      writeTimeoutMs: () => config.int('request.timeout.ms'),
    },
    ports,
  )
  const host = hostTransactions({
    ...ports,
    transactionVersion: () => transactionVersion(image()),
    markers: createMarkers({ clock, log, image, halt, write: ports.writeMarkers }),
    locate(transactionalId) {
      const shard = topic.find(transactionalId)
      const txn = shard?.entries.get(transactionalId)
      return shard === undefined || txn === undefined ? undefined : { shard, txn }
    },
  })
  const env: TxnEnv = {
    config,
    clock,
    expiryNow: ports.expiryNow,
    log,
    producerIds,
    topic,
    host,
    transactionVersion: () => transactionVersion(image()),
  }
  const scheduled = createExpiration(env, halt)
  ports.transitions?.census.offer('transaction', () => txnStatesIn(topic.serving()))

  return {
    onMetadata: topic.onMetadata,
    partitionFor: topic.partitionFor,
    initProducer: (request) => initProducer(env, request),
    addPartitions: (request, version) => addPartitions(env, request, version),
    verifyPartitions: (request) => verifyPartitions(env, request),
    endTransaction: async (request, version) => endTransaction(env, request, version),
    describe(transactionalId) {
      const txn = txnShardOf(env, transactionalId).entries.get(transactionalId)
      return txn && described(txn)
    },
    adopt({ transactionalId, ...state }) {
      const { entries } = txnShardOf(env, transactionalId)
      entries.set(transactionalId, newTxnMetadata(transactionalId, state))
    },
    list: () => topic.loaded().flatMap(({ entries }) => Array.from(entries.values(), described)),
    stop() {
      scheduled.stop()
      topic.stop()
    },
    abandon() {
      scheduled.stop()
      topic.abandon()
    },
  }
}
