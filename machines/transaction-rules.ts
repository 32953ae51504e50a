/**
 * The effect of a request on the transaction of a transactional id: the error that refuses it, or the
 * transaction as it is afterwards. These pure functions read no clock and allocate no ids.
 *
 * Source: KIP-98 (transactions), KIP-360 (recovery of producers), KIP-890 (each end raises the epoch).
 *         Kafka's TransactionCoordinator and TransactionMetadata of 4.3.0.
 */
import { invariant } from './invariant.ts'

export type TransactionState =
  | 'Empty'
  | 'Ongoing'
  | 'PrepareCommit'
  | 'PrepareAbort'
  | 'CompleteCommit'
  | 'CompleteAbort'

/** Plain JSON, as the log stores it. -1 means that there is none. */
export type Transaction = {
  state: TransactionState
  producerId: number
  /** The producer id before the last change. */
  previousProducerId: number
  /** Given to the client when the transaction is over, because the epochs of its id are used up. */
  nextProducerId: number
  producerEpoch: number
  /** The epoch of the client's last request. It is not stored, so a new coordinator does not know it. */
  lastProducerEpoch: number
  timeoutMs: number
  startMs: number
  updatedMs: number
  /** The transaction.version that the client uses: from 2 on, each end raises the epoch. */
  version: number
}

/** The producer id and epoch that a request carries. */
export type Producer = { producerId: number; producerEpoch: number }

export type Refusal =
  | 'CONCURRENT_TRANSACTIONS'
  | 'INVALID_PRODUCER_ID_MAPPING'
  | 'INVALID_TXN_STATE'
  | 'PRODUCER_FENCED'

export type Outcome = Transaction | Refusal

export const NONE = -1
const EPOCH_MAX = 32_767

/** Clients never see the last epoch, so that a producer can always be fenced. */
const isExhausted = (epoch: number): boolean => epoch >= EPOCH_MAX - 1

/** Whether the next step may need a new producer id. */
export const needsProducerId = ({ producerEpoch }: Transaction): boolean =>
  isExhausted(producerEpoch)

/** From this transaction.version on, each end raises the epoch. */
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

/** The client may go on before the markers are written, as the producer that it is afterwards. */
export const nextProducer = ({
  producerId,
  producerEpoch,
  nextProducerId,
}: Transaction): Producer =>
  nextProducerId === NONE
    ? { producerId, producerEpoch }
    : { producerId: nextProducerId, producerEpoch: 0 }

/**
 * The request belongs to the next transaction, so it must wait for the markers of this one (T12).
 * Kafka's tables say PRODUCER_FENCED here, but its check for a pending transition comes first.
 */
function isEarly(of: Transaction, { producerId, producerEpoch }: Producer): boolean {
  if (!isDecided(of)) return false
  const next = nextProducer(of)
  return next.producerId === producerId && next.producerEpoch === producerEpoch
}

export type Initialisation = {
  /** The producer that wants its next epoch; undefined for a new producer. */
  producer: Producer | undefined
  timeoutMs: number
  /** Used if the epochs of the present id are used up. */
  newProducerId: number
  nowMs: number
}

/** The producer's last request may have succeeded without an answer, so it names its former id. */
const isKnown = (of: Transaction, { producerId, producerEpoch }: Producer): boolean =>
  of.producerEpoch === NONE ||
  producerId === of.producerId ||
  isEarly(of, { producerId, producerEpoch }) ||
  (producerId === of.previousProducerId && isExhausted(producerEpoch))

/** InitProducerId while no transaction is open. An open one must be fenced first. */
export function initialised(of: Transaction, request: Initialisation): Outcome {
  const { producer, timeoutMs, newProducerId, nowMs } = request
  if (producer !== undefined && !isKnown(of, producer)) return 'PRODUCER_FENCED'
  if (isDecided(of)) return 'CONCURRENT_TRANSACTIONS'
  invariant(of.state !== 'Ongoing', 'an open transaction is fenced before its producer begins anew')
  const next: Transaction = {
    ...of,
    state: 'Empty',
    previousProducerId: of.producerId,
    timeoutMs,
    startMs: NONE,
    updatedMs: nowMs,
  }
  const asked = producer?.producerEpoch
  if (isExhausted(of.producerEpoch) && (asked === undefined || asked === of.producerEpoch)) {
    const lastProducerEpoch = asked === undefined ? NONE : of.producerEpoch
    return { ...next, producerId: newProducerId, producerEpoch: 0, lastProducerEpoch }
  }
  const producerEpoch = of.producerEpoch + 1
  if (asked === undefined) return { ...next, producerEpoch, lastProducerEpoch: NONE }
  if (of.producerEpoch === NONE || asked === of.producerEpoch) {
    return { ...next, producerEpoch, lastProducerEpoch: of.producerEpoch }
  }
  if (asked !== of.lastProducerEpoch) return 'PRODUCER_FENCED'
  // The producer asks again, because it got no answer. It may have to do so several times.
  return { ...next, previousProducerId: of.previousProducerId }
}

function checkProducer(of: Transaction, producer: Producer): Refusal | undefined {
  if (isEarly(of, producer)) return 'CONCURRENT_TRANSACTIONS'
  if (of.producerId !== producer.producerId) return 'INVALID_PRODUCER_ID_MAPPING'
  if (of.producerEpoch !== producer.producerEpoch) return 'PRODUCER_FENCED'
  return isDecided(of) ? 'CONCURRENT_TRANSACTIONS' : undefined
}

/** Partitions join the transaction, which begins with the first of them. */
export function extended(
  of: Transaction,
  producer: Producer,
  { version, nowMs }: { version: number; nowMs: number },
): Outcome {
  const refusal = checkProducer(of, producer)
  if (refusal !== undefined) return refusal
  const startMs = of.state === 'Ongoing' ? of.startMs : nowMs
  const { producerId: previousProducerId } = of
  return { ...of, state: 'Ongoing', previousProducerId, startMs, updatedMs: nowMs, version }
}

/** Whether a leader may append records of this producer, if the partition is in the transaction. */
export const checkWriter = checkProducer

export type End = {
  isCommit: boolean
  version: number
  newProducerId: number
  nowMs: number
}

function decided(of: Transaction, end: End): Transaction {
  const { isCommit, version, newProducerId, nowMs } = end
  const raises = raisesEpoch(version)
  return {
    ...of,
    state: isCommit ? 'PrepareCommit' : 'PrepareAbort',
    previousProducerId: of.producerId,
    nextProducerId: raises && isExhausted(of.producerEpoch) ? newProducerId : NONE,
    producerEpoch: raises ? Math.min(of.producerEpoch + 1, EPOCH_MAX) : of.producerEpoch,
    lastProducerEpoch: raises ? of.producerEpoch : of.lastProducerEpoch,
    startMs: of.state === 'Ongoing' ? of.startMs : nowMs,
    updatedMs: nowMs,
    version: raises ? version : 0,
  }
}

/** The client asks for the same end again, because it got no answer. Nothing changes. */
export type Repeated = { repeated: true }
const repeated: Repeated = { repeated: true }

/** EndTxn of a client. */
export const ended = (of: Transaction, producer: Producer, end: End): Outcome | Repeated =>
  raisesEpoch(end.version)
    ? endedWithEpochBump(of, producer, end)
    : endedWithoutEpochBump(of, producer, end)

/** Up to version 1, the epoch stays, so a repeated request looks like the first one. */
function endedWithoutEpochBump(of: Transaction, producer: Producer, end: End): Outcome | Repeated {
  if (of.producerId !== producer.producerId) return 'INVALID_PRODUCER_ID_MAPPING'
  if (of.producerEpoch !== producer.producerEpoch) return 'PRODUCER_FENCED'
  const wanted = end.isCommit ? 'Commit' : 'Abort'
  if (of.state === 'Ongoing') return decided(of, end)
  if (of.state === `Prepare${wanted}`) return 'CONCURRENT_TRANSACTIONS'
  return of.state === `Complete${wanted}` ? repeated : 'INVALID_TXN_STATE'
}

/** From version 2 on, the epoch tells whether a request is the first one or a repetition (KIP-890). */
function endedWithEpochBump(of: Transaction, producer: Producer, end: End): Outcome | Repeated {
  if (isEarly(of, producer)) return 'CONCURRENT_TRANSACTIONS'
  const { producerId, producerEpoch } = producer
  const isAfterRotation =
    of.previousProducerId === producerId &&
    producerEpoch === EPOCH_MAX - 1 &&
    of.producerEpoch === 0
  const isRepeated = of.producerEpoch === producerEpoch + 1 || isAfterRotation
  const isCurrent = of.producerEpoch === producerEpoch
  if (of.producerId !== producerId && !isAfterRotation) return 'INVALID_PRODUCER_ID_MAPPING'
  const wanted = end.isCommit ? 'Commit' : 'Abort'
  switch (of.state) {
    case 'Ongoing':
      return isCurrent ? decided(of, end) : 'PRODUCER_FENCED'
    case 'Empty':
      if (!isCurrent) return 'PRODUCER_FENCED'
      return end.isCommit ? 'INVALID_TXN_STATE' : decided(of, end)
    case 'PrepareCommit':
    case 'PrepareAbort':
      if (of.producerEpoch !== producerEpoch + 1) return 'PRODUCER_FENCED'
      return of.state === `Prepare${wanted}` ? 'CONCURRENT_TRANSACTIONS' : 'INVALID_TXN_STATE'
    default:
      if (!isRepeated && !isCurrent) return 'PRODUCER_FENCED'
      // Below version 2, fencing takes no new id. Kafka then gives the client the last epoch (T9).
      if (of.producerEpoch === EPOCH_MAX && of.state === 'CompleteAbort' && !end.isCommit)
        return decided({ ...of, producerEpoch }, end)
      if (isRepeated) return of.state === `Complete${wanted}` ? repeated : 'INVALID_TXN_STATE'
      // A client that does not know whether it has begun a transaction aborts it in any case.
      return end.isCommit ? 'INVALID_TXN_STATE' : decided(of, end)
  }
}

/** Aborts an open transaction without its producer, whose epoch is then out of date. */
export function fenced(of: Transaction, end: Omit<End, 'isCommit'>): Transaction {
  invariant(of.state === 'Ongoing', 'only an open transaction is fenced')
  const aborted = decided(of, { ...end, isCommit: false })
  if (raisesEpoch(end.version)) return aborted
  const producerEpoch = Math.min(of.producerEpoch + 1, EPOCH_MAX)
  return { ...aborted, producerEpoch, lastProducerEpoch: NONE }
}

/** The transaction after all its partitions have a marker. */
export function completed(of: Transaction, nowMs: number): Transaction {
  invariant(isDecided(of), 'T5: only a decided transaction is completed')
  const isRotated = raisesEpoch(of.version) && of.nextProducerId !== NONE
  return {
    ...of,
    state: of.state === 'PrepareCommit' ? 'CompleteCommit' : 'CompleteAbort',
    previousProducerId: of.producerId,
    nextProducerId: NONE,
    producerId: isRotated ? of.nextProducerId : of.producerId,
    producerEpoch: isRotated ? 0 : of.producerEpoch,
    updatedMs: nowMs,
  }
}

/** Whether the transaction has been open for longer than its producer allowed. */
export const isTimedOut = ({ state, startMs, timeoutMs }: Transaction, nowMs: number): boolean =>
  state === 'Ongoing' && startMs + timeoutMs < nowMs

/** Whether nobody has used the id for this time, and no transaction is open. */
export const isExpired = (of: Transaction, nowMs: number, expirationMs: number): boolean =>
  of.state !== 'Ongoing' && !isDecided(of) && of.updatedMs <= nowMs - expirationMs
