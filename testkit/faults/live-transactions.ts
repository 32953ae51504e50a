/**
 * Brings transactional producers through a reset, which deletes `__transaction_state`.
 *
 * A producer keeps its id and epoch, and would get INVALID_PRODUCER_ID_MAPPING for ever. So its coordinator
 * gets the old state back when the producer sends its next request. Ids that nobody uses again stay deleted.
 *
 * The producer also keeps its sequences. A new partition expects 0 once it has a marker of that producer,
 * so they are counted from 0 again, until the producer has a new epoch.
 */
import { blockLater, type Intercepted } from '../../actors/connection/intercept.ts'
import { noPartitions } from '../../actors/coordinators/transaction/partitions.ts'
import type {
  DescribedTransaction,
  TransactionCoordinator,
} from '../../actors/coordinators/transaction/types.ts'
import type { Departure } from '../../actors/requests/departure.ts'
import {
  completed,
  isDecided,
  newTransaction,
  type Producer,
  type Transaction,
} from '../../machines/transaction-rules.ts'
import type { Client } from '../../runtime/client/client.ts'
import { check } from '../../runtime/client/failures.ts'
import { askCoordinator } from '../../runtime/client/groups.ts'
import { leadersOf } from '../../runtime/client/leaders.ts'
import { type Fields, fieldsOf } from '../../runtime/observe/common/subjects.ts'
import type { Api, Request } from '../../transport/protocol/api.ts'
import {
  baseSequence,
  holdsHeader,
  isLegacy,
  producerEpoch,
  producerId,
  withSequence,
} from '../../transport/records/batch.ts'
import type { Produce } from '../../transport/schemas/00-produce.ts'
import type { AddPartitionsToTxn } from '../../transport/schemas/24-add-partitions-to-txn.ts'
import { DescribeTransactions } from '../../transport/schemas/65-describe-transactions.ts'
import { unlessRefused } from '../common/refused.ts'

type Ports = {
  /** Those of the brokers that run. */
  coordinators(): TransactionCoordinator[]
  client(): Client
  hasTopic(name: string): boolean
  whenResumed(): Promise<void>
  now(): number
  warn(text: string): void
}

type Known = {
  producerId: number
  timeoutMs: number
  connection: { isOpen: boolean }
  /** A reset has deleted its state, and no step has been stored since. */
  isDeleted?: boolean
  /** The state before that reset, unless its coordinator was still loading. */
  last?: DescribedTransaction
  restored?: Transaction
  /** Since the latest reset: the producer's epoch then, and its first sequence in each partition. */
  sequences?: { epoch: number; firsts: Map<string, number> } | undefined
}

const IDS_MAX = 10_000
const PARTITIONS_MAX = 100_000

const isBatch = (bytes?: Buffer | null): bytes is Buffer =>
  Boolean(bytes && holdsHeader(bytes, 0) && !isLegacy(bytes, 0))

function producerIn(fields: Fields): Producer {
  const { topicData } = fields as Partial<Request<typeof Produce>>
  const batch = topicData?.[0]?.partitionData[0]?.records
  if (isBatch(batch))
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
  return { ...last, transaction: { ...last.transaction, startMs, updatedMs: nowMs } }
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

/** Notes the first sequences that are not known yet, and subtracts them. */
function countedFromZero(request: Request<Api>, known: Known, producer: Producer): Request<Api> {
  const { topicData } = request as Partial<Request<typeof Produce>>
  if (known.isDeleted) {
    const epoch = Math.max(producer.producerEpoch, known.last?.transaction.producerEpoch ?? 0)
    known.sequences ??= { epoch, firsts: new Map() }
  }
  if (topicData === undefined || known.sequences?.epoch !== producer.producerEpoch) return request
  const { firsts } = known.sequences
  function counted(partition: string, batch: Buffer | null): Buffer | null {
    if (!isBatch(batch)) return batch
    const sequence = baseSequence(batch, 0)
    if (!firsts.has(partition) && firsts.size < PARTITIONS_MAX) firsts.set(partition, sequence)
    const first = firsts.get(partition) ?? 0
    return first > 0 && sequence >= first ? withSequence(batch, sequence - first) : batch
  }
  const changed = topicData.map((topic) => ({
    ...topic,
    partitionData: topic.partitionData.map((each) => ({
      ...each,
      records: counted(`${topic.name || topic.topicId} ${each.index}`, each.records),
    })),
  }))
  return { ...request, topicData: changed }
}

/**
 * librdkafka repeats AddPartitionsToTxn for a deleted topic, and never asks for its metadata, which would
 * create it. So the kit asks, unless ACLs might forbid that to the producer.
 */
async function createMissingTopics({ caller, request }: Intercepted, { client, hasTopic }: Ports) {
  const { v3AndBelowTopics = [] } = request as Partial<Request<typeof AddPartitionsToTxn>>
  if (caller.authorizer !== undefined) return
  const missing = v3AndBelowTopics.map(({ name }) => name).filter((name) => !hasTopic(name))
  // If the cluster creates no topics, the producer gets Kafka's error.
  await Promise.allSettled(missing.map((name) => leadersOf(client(), name, true)))
}

const connections = new WeakMap<Departure, Known['connection']>()

/** All ids of a connection share one listener, which must not keep their requests in memory. */
function connectionOf(departure: Departure | undefined): Known['connection'] {
  const connection = (departure && connections.get(departure)) ?? { isOpen: true }
  if (departure === undefined || connections.has(departure)) return connection
  connections.set(departure, connection)
  departure.whenOver(() => {
    connection.isOpen = false
  })
  return connection
}

/** Notes the producer that an id has got. A request that is refused replaces none. */
const notingProducer = (asked: Intercepted, id: string, ids: Map<string, Known>): Intercepted => ({
  ...asked,
  async handle(request) {
    const answer = await asked.handle(request)
    const { errorCode, producerId } = (answer ?? {}) as Fields
    if (errorCode !== 0) return answer
    const timeoutMs = Number(fieldsOf(request)['transactionTimeoutMs'])
    const known = {
      producerId: Number(producerId),
      timeoutMs,
      connection: connectionOf(asked.caller.departure),
    }
    ids.delete(id)
    const [oldest = ''] = ids.keys()
    if (ids.size === IDS_MAX) ids.delete(oldest)
    ids.set(id, known)
    return answer
  },
})

export type LiveTransactions = ReturnType<typeof liveTransactions>

export function liveTransactions(ports: Ports) {
  const { coordinators, client, whenResumed, now, warn } = ports
  const ids = new Map<string, Known>()

  const coordinatorOf = (id: string) =>
    coordinators().find((each) => unlessRefused(() => [each.describe(id)]))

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
      if (producer.producerId < 0)
        return asked.handler.api.name === 'InitProducerId' ? notingProducer(asked, id, ids) : asked
      const known = ids.get(id)
      // A producer that another one has replaced must not get the id back.
      if (known?.producerId !== producer.producerId) return asked
      // A batch that a fault refuses is the first, too, because it comes again.
      countedFromZero(asked.request, known, producer)
      return {
        ...asked,
        // A fault may delay the request into a reset.
        handle(request) {
          const handle = () => asked.handle(countedFromZero(request, known, producer))
          const mayLackTopic = known.sequences && asked.handler.api.name === 'AddPartitionsToTxn'
          if (!known.isDeleted && !mayLackTopic) return handle()
          blockLater(asked)
          return whenResumed()
            .then(() => createMissingTopics(asked, ports))
            .then(() => (known.isDeleted ? restore(id, known, producer) : undefined))
            .then(handle)
        },
      }
    },
    /** Call it while clients are paused, before the topics are deleted. */
    beginReset(): void {
      for (const known of ids.values())
        Object.assign(known, { isDeleted: true, sequences: undefined })
      if (ids.size === 0) return
      for (const last of coordinators().flatMap((each) => unlessRefused(each.list) ?? [])) {
        const known = ids.get(last.transactionalId)
        if (known === undefined) continue
        known.last = last
        known.producerId = last.transaction.producerId
        if (!known.connection.isOpen || last.transaction.state !== 'Ongoing') continue
        warn(
          `${last.transactionalId} has an open transaction during reset(), which deletes its records so far; let the producer abort it, or end it before the reset`,
        )
      }
    },
  }
}
