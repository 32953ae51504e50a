/**
 * Brings transactional producers through a reset, which deletes `__transaction_state`.
 *
 * A producer keeps its id and epoch, and would get INVALID_PRODUCER_ID_MAPPING for ever. So its coordinator
 * gets the old state back when the producer sends its next request. Ids that nobody uses again stay deleted.
 */
import { blockLater, type Intercepted } from '../../actors/connection/intercept.ts'
import {
  each as eachOf,
  noPartitions,
  partitionsOf,
} from '../../actors/coordinators/transaction/partitions.ts'
import type {
  DescribedTransaction,
  TransactionCoordinator,
} from '../../actors/coordinators/transaction/types.ts'
import { OFFSETS_TOPIC } from '../../actors/metadata/topic-names.ts'
import {
  completed,
  isDecided,
  newTransaction,
  type Producer,
  raisesEpoch,
  type Transaction,
} from '../../machines/transaction-rules.ts'
import type { Client } from '../../runtime/client/client.ts'
import { check } from '../../runtime/client/failures.ts'
import { askCoordinator } from '../../runtime/client/groups.ts'
import { type Fields, fieldsOf } from '../../runtime/observe/common/subjects.ts'
import type { Request } from '../../transport/protocol/api.ts'
import { holdsHeader, isLegacy, producerEpoch, producerId } from '../../transport/records/batch.ts'
import type { Produce } from '../../transport/schemas/00-produce.ts'
import { DescribeTransactions } from '../../transport/schemas/65-describe-transactions.ts'
import { unlessRefused } from '../common/refused.ts'

type Ports = {
  /** Those of the brokers that run. */
  coordinators(): TransactionCoordinator[]
  client(): Client
  now(): number
  warn(text: string): void
}

type Known = {
  timeoutMs: number
  isConnected: boolean
  /** A reset has deleted its state, and no step has been stored since. */
  isDeleted?: boolean
  /** The state before that reset, unless its coordinator was still loading. */
  last?: DescribedTransaction
  restored?: Transaction
  /** Its transaction has been open since before the reset. */
  isOpen?: boolean
}

const IDS_MAX = 10_000

function producerIn(fields: Fields): Producer {
  const { topicData } = fields as Partial<Request<typeof Produce>>
  const batch = topicData?.[0]?.partitionData[0]?.records
  if (batch && holdsHeader(batch, 0) && !isLegacy(batch, 0))
    return { producerId: producerId(batch, 0), producerEpoch: producerEpoch(batch, 0) }
  return {
    producerId: Number(fields['producerId'] ?? fields['v3AndBelowProducerId'] ?? -1),
    producerEpoch: Number(fields['producerEpoch'] ?? fields['v3AndBelowProducerEpoch'] ?? -1),
  }
}

function stateFor({ last, timeoutMs }: Known, producer: Producer, nowMs: number) {
  // A request that was under way at the reset may have raised the epoch. A fenced producer has a lower one.
  if (
    last?.transaction.producerId !== producer.producerId ||
    last.transaction.producerEpoch < producer.producerEpoch
  ) {
    const transaction = { ...newTransaction(producer.producerId, nowMs), ...producer, timeoutMs }
    return { transaction, partitions: noPartitions }
  }
  if (isDecided(last.transaction))
    return { transaction: completed(last.transaction, nowMs), partitions: noPartitions }
  // The reset has set the date back.
  const startMs = Math.min(last.transaction.startMs, nowMs)
  // A marker in a partition without its batches would make the leader expect sequence 0 from it.
  const partitions = partitionsOf(
    [...eachOf(last.partitions)].filter(({ topic }) => topic === OFFSETS_TOPIC),
  )
  return { partitions, transaction: { ...last.transaction, startMs, updatedMs: nowMs } }
}

/** The question creates the topic, and is repeated until the coordinator says that the id is unknown. */
const awaitCoordinator = (client: Client, id: string) =>
  askCoordinator(
    client,
    id,
    DescribeTransactions,
    { transactionalIds: [id] },
    {
      isTransactional: true,
      checked: ({ transactionStates: [first] }) => check(first?.errorCode ?? 0, id),
    },
  )

/** Up to Produce v11, a producer adds each partition only once to its transaction. */
async function addAgain(
  coordinator: TransactionCoordinator | undefined,
  transactionalId: string,
  fields: Fields,
) {
  const { topicData = [] } = fields as Partial<Request<typeof Produce>>
  const { version = 0, state } = coordinator?.describe(transactionalId)?.transaction ?? {}
  if (topicData.length === 0 || state !== 'Ongoing' || raisesEpoch(version)) return
  const partitions = topicData.flatMap(({ name: topic, partitionData }) =>
    partitionData.map(({ index: partition }) => ({ topic, partition })),
  )
  // If this is refused, so is the write.
  await coordinator
    ?.addPartitions({ transactionalId, producer: producerIn(fields), partitions }, version)
    .catch(() => {})
}

export type LiveTransactions = ReturnType<typeof liveTransactions>

export function liveTransactions({ coordinators, client, now, warn }: Ports) {
  const ids = new Map<string, Known>()

  const coordinatorOf = (id: string) =>
    coordinators().find((each) => unlessRefused(() => [each.describe(id)]))

  function noteNewProducer(id: string, { caller, request }: Intercepted): void {
    const known = {
      timeoutMs: Number(fieldsOf(request)['transactionTimeoutMs']),
      isConnected: true,
    }
    ids.delete(id)
    const [oldest = ''] = ids.keys()
    if (ids.size === IDS_MAX) ids.delete(oldest)
    ids.set(id, known)
    caller.departure?.whenOver(() => {
      known.isConnected = false
    })
  }

  async function restore(transactionalId: string, known: Known, producer: Producer): Promise<void> {
    // If no coordinator comes, the producer learns that itself.
    if (coordinatorOf(transactionalId) === undefined)
      await awaitCoordinator(client(), transactionalId).catch(() => {})
    const coordinator = coordinatorOf(transactionalId)
    const found = coordinator?.describe(transactionalId)
    // The restored state is only in memory, so another coordinator would need it again.
    if (found !== undefined) known.isDeleted = found.transaction === known.restored
    if (found !== undefined || coordinator === undefined) return
    const state = stateFor(known, producer, now())
    known.restored = state.transaction
    coordinator.adopt({ ...state, transactionalId })
  }

  return {
    following(asked: Intercepted): Intercepted {
      const fields = fieldsOf(asked.request)
      const id = fields['transactionalId'] ?? fields['v3AndBelowTransactionalId']
      if (typeof id !== 'string') return asked
      const producer = producerIn(fields)
      if (asked.handler.api.name === 'InitProducerId' && producer.producerId < 0)
        noteNewProducer(id, asked)
      const known = ids.get(id)
      if (known && asked.handler.api.name === 'EndTxn') known.isOpen = false
      if (!(known?.isDeleted || known?.isOpen) || producer.producerId < 0) return asked
      return {
        ...asked,
        async handle(request) {
          blockLater(asked)
          if (known.isDeleted) await restore(id, known, producer)
          if (known.isOpen) await addAgain(coordinatorOf(id), id, fields)
          return asked.handle(request)
        },
      }
    },
    /** Call it while clients are paused, before the topics are deleted. */
    beginReset(): void {
      for (const known of ids.values()) known.isDeleted = true
      if (ids.size === 0) return
      for (const last of coordinators().flatMap((each) => unlessRefused(each.list) ?? [])) {
        const known = ids.get(last.transactionalId)
        if (known === undefined) continue
        known.last = last
        known.isOpen = last.transaction.state === 'Ongoing'
        if (!known.isConnected || !known.isOpen) continue
        warn(
          `${last.transactionalId} has an open transaction during reset(), which deletes its records so far; let the producer abort it, or end it before the reset`,
        )
      }
    },
  }
}
