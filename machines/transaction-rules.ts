/**
 * The producer ids and epochs of a transaction. These pure functions classify the sender of a request for
 * the chart (`transaction.ts`), and build the record of the state that the chart chooses. They read no
 * clock and allocate no ids.
 *
 * Source: KIP-98 (transactions), KIP-360 (recovery of producers), KIP-890 (each end raises the epoch).
 *         Kafka's TransactionCoordinator and TransactionMetadata of 4.3.0.
 */
import { invariant } from './invariant.ts'
import { type Sender, type TransactionState, type TxnRejection, verdictOn } from './transaction.ts'

export type { TransactionState, TxnRejection }

/** The state of a transactional id, as plain JSON. A field without a value is -1. */
export type Transaction = {
  state: TransactionState
  producerId: number
  /** The producer id before the last change. */
  previousProducerId: number
  /** Set if the epoch is exhausted. It becomes the producer id when the transaction completes. */
  nextProducerId: number
  producerEpoch: number
  /** The epoch before the last bump, which identifies a retry. It is not stored, so a failover loses it. */
  lastProducerEpoch: number
  timeoutMs: number
  startMs: number
  updatedMs: number
  /** The transaction.version that the client uses. From 2 on, each commit or abort raises the producer epoch. */
  version: number
}

/** The producer id and epoch that a request carries. */
export type Producer = { producerId: number; producerEpoch: number }

export type Outcome = Transaction | TxnRejection

export const NONE = -1
const EPOCH_MAX = 32_767

/** Clients never get the highest epoch, so that the coordinator can always fence them (T9). */
const isExhausted = (epoch: number): boolean => epoch >= EPOCH_MAX - 1

/** Whether the next step may need a new producer id. */
export const needsProducerId = ({ producerEpoch }: Transaction): boolean =>
  isExhausted(producerEpoch)

/** Whether each commit or abort raises the producer epoch at this transaction.version. */
export const raisesEpoch = (version: number): boolean => version >= 2

export const newTransaction = (producerId: number, nowMs: number): Transaction => ({
  state: 'Empty',
  producerId,
  previousProducerId: NONE,
  nextProducerId: NONE,
  producerEpoch: NONE,
  lastProducerEpoch: NONE,
  timeoutMs: 0,
  startMs: NONE,
  updatedMs: nowMs,
  version: 0,
})

/** The outcome is decided, and the partitions get their markers. */
export const isDecided = ({ state }: Transaction): boolean =>
  state === 'PrepareCommit' || state === 'PrepareAbort'

/** The producer id and epoch for the next transaction. The client gets them before the markers are written. */
export const nextProducer = ({
  producerId,
  producerEpoch,
  nextProducerId,
}: Transaction): Producer =>
  nextProducerId === NONE
    ? { producerId, producerEpoch }
    : { producerId: nextProducerId, producerEpoch: 0 }

/**
 * Whether the request belongs to the next transaction. It must then wait for the markers of this one (T12). Kafka's
 * state tables list PRODUCER_FENCED for this case, but Kafka first checks for a pending transition, and so tells the
 * client to retry.
 */
function isEarly(txn: Transaction, { producerId, producerEpoch }: Producer): boolean {
  if (!isDecided(txn)) return false
  const next = nextProducer(txn)
  return next.producerId === producerId && next.producerEpoch === producerEpoch
}

export type Initialisation = {
  /** Set if an existing producer bumps its epoch; undefined for a new producer. */
  producer: Producer | undefined
  timeoutMs: number
  /** Used if the epoch of the current producer id is exhausted. */
  newProducerId: number
  nowMs: number
}

function senderOf(txn: Transaction, { producerId, producerEpoch }: Producer): Sender {
  if (txn.producerId !== producerId) return 'unknown'
  return txn.producerEpoch === producerEpoch ? 'current' : 'stale'
}

/** After a lost response, the producer may still send its previous producer id. */
const isKnown = (txn: Transaction, producer: Producer): boolean =>
  txn.producerEpoch === NONE ||
  producer.producerId === txn.producerId ||
  isEarly(txn, producer) ||
  (producer.producerId === txn.previousProducerId && isExhausted(producer.producerEpoch))

function senderOfInit(txn: Transaction, producer: Producer | undefined): Sender {
  if (producer === undefined) return 'current'
  // The producer could open a transaction only after it had received its InitProducerId response. So this request is
  // not a retry.
  if (txn.state === 'Ongoing') return senderOf(txn, producer)
  if (!isKnown(txn, producer)) return 'unknown'
  if (txn.producerEpoch === NONE || producer.producerEpoch === txn.producerEpoch) return 'current'
  return producer.producerEpoch === txn.lastProducerEpoch ? 'retrying' : 'stale'
}

/** Whether InitProducerId has to abort an open transaction first. */
export const mustFence = (txn: Transaction, producer: Producer | undefined): boolean =>
  verdictOn(txn.state, { type: 'initialised', sender: senderOfInit(txn, producer) }) ===
  'fenceProducer'

/** Handles InitProducerId. If `mustFence` is true, the caller must abort the open transaction first. */
export function initialised(txn: Transaction, request: Initialisation): Outcome {
  const { producer, timeoutMs, newProducerId, nowMs } = request
  const sender = senderOfInit(txn, producer)
  const result = verdictOn(txn.state, { type: 'initialised', sender })
  invariant(
    result !== 'fenceProducer',
    'an open transaction is fenced before its producer begins anew',
  )
  if (typeof result === 'string') return result
  const next = { ...txn, ...result, timeoutMs, startMs: NONE, updatedMs: nowMs }
  // The producer retries after a lost response, maybe several times. Keep its epoch.
  if (sender === 'retrying') return next
  return {
    ...next,
    previousProducerId: txn.producerId,
    producerId: needsProducerId(txn) ? newProducerId : txn.producerId,
    producerEpoch: needsProducerId(txn) ? 0 : txn.producerEpoch + 1,
    lastProducerEpoch: producer === undefined ? NONE : txn.producerEpoch,
  }
}

function decideOnWriter(txn: Transaction, producer: Producer) {
  const sender = isEarly(txn, producer) ? 'early' : senderOf(txn, producer)
  return verdictOn(txn.state, { type: 'extended', sender })
}

/** Adds partitions to the transaction. The first partition begins it. */
export function extended(
  txn: Transaction,
  producer: Producer,
  { version, nowMs }: { version: number; nowMs: number },
): Outcome {
  const result = decideOnWriter(txn, producer)
  if (typeof result === 'string') return result
  const startMs = txn.state === 'Ongoing' ? txn.startMs : nowMs
  return {
    ...txn,
    ...result,
    previousProducerId: txn.producerId,
    startMs,
    updatedMs: nowMs,
    version,
  }
}

/** Whether a leader may append records of this producer, if the partition is in the transaction. */
export function checkWriter(txn: Transaction, producer: Producer): TxnRejection | undefined {
  const result = decideOnWriter(txn, producer)
  return typeof result === 'string' ? result : undefined
}

export type End = {
  isCommit: boolean
  version: number
  newProducerId: number
  nowMs: number
}

function decided(
  txn: Transaction,
  state: TransactionState,
  end: Omit<End, 'isCommit'>,
): Transaction {
  const { version, newProducerId, nowMs } = end
  const raises = raisesEpoch(version)
  return {
    ...txn,
    state,
    previousProducerId: txn.producerId,
    nextProducerId: raises && isExhausted(txn.producerEpoch) ? newProducerId : NONE,
    producerEpoch: raises ? Math.min(txn.producerEpoch + 1, EPOCH_MAX) : txn.producerEpoch,
    lastProducerEpoch: raises ? txn.producerEpoch : txn.lastProducerEpoch,
    startMs: txn.state === 'Ongoing' ? txn.startMs : nowMs,
    updatedMs: nowMs,
    version: raises ? version : 0,
  }
}

/** The client retries its EndTxn after a lost response. Nothing changes. */
export type Repeated = { repeated: true }
const repeated: Repeated = { repeated: true }

/** From version 2 on, the epoch shows whether a request is a retry (T4; KIP-890, KAFKA-17754). */
function senderOfEnd(txn: Transaction, producer: Producer): Sender {
  if (isEarly(txn, producer)) return 'early'
  const { producerId, producerEpoch } = producer
  if (txn.producerId === producerId && txn.producerEpoch === producerEpoch + 1) return 'retrying'
  const hasRotated =
    txn.previousProducerId === producerId &&
    producerEpoch === EPOCH_MAX - 1 &&
    txn.producerEpoch === 0
  if (!hasRotated) return senderOf(txn, producer)
  // The producer id changes only after the markers are written. So if markers are pending now, they belong to a later
  // transaction, and this request is stale.
  return isDecided(txn) ? 'stale' : 'retrying'
}

/** EndTxn of a client. */
export function ended(txn: Transaction, producer: Producer, end: End): Outcome | Repeated {
  const keepsEpoch = !raisesEpoch(end.version)
  const result = verdictOn(txn.state, {
    type: end.isCommit ? 'committing' : 'aborting',
    sender: keepsEpoch ? senderOf(txn, producer) : senderOfEnd(txn, producer),
    keepsEpoch,
    isAtLastEpoch: txn.producerEpoch === EPOCH_MAX,
  })
  if (typeof result === 'string') return result === 'respondAgain' ? repeated : result
  return decided({ ...txn, producerEpoch: producer.producerEpoch }, result.state, end)
}

/** Aborts an open transaction and raises the epoch, which fences the producer. */
export function fenced(txn: Transaction, end: Omit<End, 'isCommit'>): Transaction {
  invariant(txn.state === 'Ongoing', 'only an open transaction is fenced')
  const aborted = decided(txn, 'PrepareAbort', end)
  if (raisesEpoch(end.version)) return aborted
  const producerEpoch = Math.min(txn.producerEpoch + 1, EPOCH_MAX)
  return { ...aborted, producerEpoch, lastProducerEpoch: NONE }
}

/** The transaction after all its partitions have a marker. */
export function completed(txn: Transaction, nowMs: number): Transaction {
  invariant(isDecided(txn), 'T5: only a decided transaction is completed')
  const isRotated = raisesEpoch(txn.version) && txn.nextProducerId !== NONE
  return {
    ...txn,
    state: txn.state === 'PrepareCommit' ? 'CompleteCommit' : 'CompleteAbort',
    previousProducerId: txn.producerId,
    nextProducerId: NONE,
    producerId: isRotated ? txn.nextProducerId : txn.producerId,
    producerEpoch: isRotated ? 0 : txn.producerEpoch,
    updatedMs: nowMs,
  }
}

/** Whether the transaction has been open for longer than its transaction timeout (T7). */
export const isTimedOut = ({ state, startMs, timeoutMs }: Transaction, nowMs: number): boolean =>
  state === 'Ongoing' && startMs + timeoutMs < nowMs

/** Whether nobody has used the id for this time, and no transaction is open. */
export const isExpired = (txn: Transaction, nowMs: number, expirationMs: number): boolean =>
  txn.state !== 'Ongoing' && !isDecided(txn) && txn.updatedMs <= nowMs - expirationMs
