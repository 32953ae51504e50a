/**
 * Verifies with the coordinator that a partition is in a transaction, before the first batch is appended (KIP-890).
 * Later batches need no check, because the log then knows that the transaction is open.
 *
 * Each batch first gets a verification guard. With it, the log rejects the batch if a marker has ended the transaction
 * between the check and the append.
 */
import type { Producer } from '../../../machines/transaction-rules.ts'
import { type ErrorName, KafkaError, reject } from '../../../transport/protocol/errors.ts'
import {
  baseSequence,
  isTransactional,
  producerEpoch,
  producerId,
} from '../../../transport/records/batch.ts'
import type { VerificationGuard } from '../../ports/partition-log.ts'
import type { AppendEntry } from '../../replica/leader/append.ts'
import type { ReadonlyReplica } from '../../replica/state/replica.ts'
import { type AddToTxnPorts, addOrVerifyPartitions } from './add-partitions.ts'

const producerOf = (records: Buffer): Producer => ({
  producerId: producerId(records, 0),
  producerEpoch: producerEpoch(records, 0),
})

export type TxnVerification = {
  transactionalId: string
  /** The producer has added the partition to the transaction itself. */
  verifyOnly: boolean
}

/**
 * Verification can be disabled only for producers that add partitions themselves (`verifyOnly`). These use Produce up
 * to v11 and TxnOffsetCommit up to v4.
 */
const isVerified = ({ config }: AddToTxnPorts, { verifyOnly }: TxnVerification): boolean =>
  !verifyOnly || config.bool('transaction.partition.verification.enable')

/**
 * Creates the verification guard even on a follower, which will reject the batch. The guard remembers
 * the batch's sequence number. If this replica becomes leader, it rejects the producer's later batches
 * until this batch is retried.
 */
const guardOf = (
  { log }: ReadonlyReplica,
  { verifyOnly }: TxnVerification,
  producer: Producer,
  baseSequence: number,
) => log?.startVerification({ ...producer, baseSequence, raisesEpoch: !verifyOnly })

const fenced = ({ producerId }: Producer) =>
  new KafkaError('INVALID_PRODUCER_EPOCH', `producer ${producerId} has a later epoch`)

/**
 * The error for a partition that this broker does not lead. Its batch was not verified, so it must be
 * rejected even if this broker becomes leader before the append.
 */
const notLed = ({ role, topic, partition }: ReadonlyReplica): KafkaError =>
  new KafkaError(
    role === 'offline' ? 'KAFKA_STORAGE_ERROR' : 'NOT_LEADER_OR_FOLLOWER',
    `this broker does not lead ${topic}-${partition}`,
  )

/**
 * Older producers give up after these errors. They get NOT_ENOUGH_REPLICAS instead, which makes them
 * retry the batch.
 */
const ofCoordinator: ReadonlySet<ErrorName> = new Set([
  'COORDINATOR_LOAD_IN_PROGRESS',
  'COORDINATOR_NOT_AVAILABLE',
  'NETWORK_EXCEPTION',
  'NOT_COORDINATOR',
])

const toProducer = (rejection: KafkaError): KafkaError =>
  ofCoordinator.has(rejection.code)
    ? new KafkaError('NOT_ENOUGH_REPLICAS', rejection.message)
    : rejection

/** The transactional batches with their index. @throws KafkaError if their producers differ */
function transactionalIn(appending: readonly AppendEntry[]) {
  let producer: Producer | undefined
  const batches: { index: number; batch: AppendEntry; replica: ReadonlyReplica }[] = []
  for (const [index, batch] of appending.entries()) {
    const { replica, records } = batch
    if (replica === undefined || records.length === 0 || !isTransactional(records, 0)) continue
    const own = producerOf(records)
    producer ??= own
    if (own.producerId !== producer.producerId || own.producerEpoch !== producer.producerEpoch) {
      reject('INVALID_PRODUCER_ID_MAPPING', 'a transaction has the batches of one producer')
    }
    batches.push({ index, batch, replica })
  }
  return { producer, batches }
}

/**
 * Gives each transactional batch its guard. Verifies a batch with the coordinator if its transaction is
 * not yet open in that partition.
 *
 * @returns the errors by batch index; undefined if all batches can be appended at once
 * @throws KafkaError if the batches have different producers
 */
export function verifyTransactions(
  host: AddToTxnPorts,
  verification: TxnVerification,
  appending: readonly AppendEntry[],
): Promise<Map<number, KafkaError>> | undefined {
  const { producer, batches } = transactionalIn(appending)
  if (producer === undefined || !isVerified(host, verification)) return undefined
  for (const { batch, replica } of batches) {
    batch.guard = guardOf(replica, verification, producer, baseSequence(batch.records, 0))
  }
  const isLed = ({ replica }: (typeof batches)[number]) => replica.role === 'leader'
  const requested = batches.filter((each) => isLed(each) && each.batch.guard?.mustAsk === true)
  const isFenced = ({ batch }: (typeof batches)[number]) => batch.guard?.isFenced === true
  if (requested.length === 0 && batches.every(isLed) && !batches.some(isFenced)) return undefined
  const rejected = new Map<number, KafkaError>()
  for (const each of batches) {
    if (!isLed(each)) rejected.set(each.index, notLed(each.replica))
    else if (isFenced(each)) rejected.set(each.index, fenced(producer))
  }
  if (requested.length === 0) return Promise.resolve(rejected)
  const replicas = requested.map(({ replica }) => replica)
  return addOrVerifyPartitions(host, { ...verification, producer, partitions: replicas }).then(
    (rejections) => {
      for (const [at, { index }] of requested.entries()) {
        const rejection = rejections[at]
        if (rejection !== undefined) rejected.set(index, toProducer(rejection))
      }
      return rejected
    },
  )
}

/** Verifies a write whose batch the broker builds later, such as TxnOffsetCommit. @throws KafkaError */
export async function verifyTransaction(
  host: AddToTxnPorts,
  verification: TxnVerification,
  { replica: partition, producer }: { replica: ReadonlyReplica; producer: Producer },
): Promise<VerificationGuard | undefined> {
  if (partition.role !== 'leader') throw notLed(partition)
  if (!isVerified(host, verification)) return undefined
  const guard = guardOf(partition, verification, producer, 0)
  if (guard?.isFenced === true) throw fenced(producer)
  if (guard?.mustAsk !== true) return guard
  const [rejection] = await addOrVerifyPartitions(host, {
    ...verification,
    producer,
    partitions: [partition],
  })
  if (rejection !== undefined) throw rejection
  return guard
}

/** Maps a coordinator's error to one that Produce and TxnOffsetCommit can return. */
export function writerError(error: ErrorName, knowsAbortable: boolean): ErrorName {
  if (error === 'PRODUCER_FENCED') return 'INVALID_PRODUCER_EPOCH'
  return error === 'TRANSACTION_ABORTABLE' && !knowsAbortable ? 'INVALID_TXN_STATE' : error
}
