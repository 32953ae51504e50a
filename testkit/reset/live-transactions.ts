/**
 * Keeps transactional producers working across a reset, which deletes `__transaction_state`.
 *
 * A producer keeps its id and epoch, and would get INVALID_PRODUCER_ID_MAPPING forever. Its next request
 * therefore restores the old state at its coordinator. Unused ids stay deleted. In a data directory, the
 * coordinator may have the id with the epoch of an earlier start, which the old state then replaces.
 *
 * The producer also keeps its sequences. A new partition expects 0 once it has a marker of that producer, so
 * sequences are renumbered from 0 until the producer has a new epoch.
 */
import { blockLater, type InterceptedRequest } from '../../actors/connection/intercept.ts'
import { noPartitions } from '../../actors/coordinators/transaction/partitions.ts'
import type {
  DescribedTransaction,
  TransactionCoordinator,
} from '../../actors/coordinators/transaction/types.ts'
import type { MetadataImage } from '../../actors/metadata/image.ts'
import { TRANSACTION_TOPIC } from '../../actors/metadata/topic-names.ts'
import { maySee } from '../../actors/security/authorizer/authorization.ts'
import {
  completed,
  isDecided,
  newTransaction,
  type Producer,
  type Transaction,
} from '../../machines/transaction-rules.ts'
import type { Client } from '../../runtime/client/client.ts'
import { checkErrorCode } from '../../runtime/client/failures.ts'
import { sendToCoordinator } from '../../runtime/client/groups.ts'
import { leadersOf } from '../../runtime/client/leaders.ts'
import { fieldsOf, type MessageFields } from '../../runtime/observe/decode/subjects.ts'
import type { Produce } from '../../transport/messages/00-produce.ts'
import type { AddPartitionsToTxn } from '../../transport/messages/24-add-partitions-to-txn.ts'
import { DescribeTransactions } from '../../transport/messages/65-describe-transactions.ts'
import type { Api, Request } from '../../transport/protocol/api.ts'
import {
  baseSequence,
  holdsHeader,
  isLegacy,
  producerEpoch,
  producerId,
  withSequence,
} from '../../transport/records/batch.ts'
import { type Lifetime, poll } from '../controls/timeout.ts'
import { unlessRejected } from '../requests/unless-rejected.ts'

type Ports = {
  coordinators(): TransactionCoordinator[]
  client(): Client
  image(): MetadataImage | undefined
  /** Whether a producer that has written with this transactional id still has its connection. */
  isConnected(id: string): boolean
  lifetime: Lifetime
  now(): number
  warn(text: string): void
}

/** The state of one transactional id since the latest reset. */
type Saved = {
  id: string
  last: DescribedTransaction
  /** The restored state. It is only in memory, so a new coordinator needs it again. */
  adopted?: Transaction
  /** The new `__transaction_state` has the id. */
  isStored?: boolean
  /** The producer's epoch after the reset, and its first sequence in each partition. */
  sequences?: { epoch: number; firsts: Map<string, number> }
  hasWarned?: boolean
}

type Step = 'createTopics' | 'restore' | 'renumber'

/** The steps before a broker gets a request of a saved producer. Other requests pass unchanged. */
const table: Record<string, Record<'deleted' | 'stored', Step[]>> = {
  InitProducerId: { deleted: ['restore'], stored: [] },
  AddPartitionsToTxn: { deleted: ['createTopics', 'restore'], stored: ['createTopics'] },
  Produce: { deleted: ['restore', 'renumber'], stored: ['renumber'] },
  AddOffsetsToTxn: { deleted: ['restore'], stored: [] },
  TxnOffsetCommit: { deleted: ['restore'], stored: [] },
  EndTxn: { deleted: ['restore'], stored: [] },
}

const LOADING_MS = 3_000
const IDS_MAX = 10_000
const PARTITIONS_MAX = 100_000

const isBatch = (bytes?: Buffer | null): bytes is Buffer =>
  Boolean(bytes && holdsHeader(bytes, 0) && !isLegacy(bytes, 0))

function producerIn(fields: MessageFields): Producer {
  const { topicData } = fields as Partial<Request<typeof Produce>>
  const batch = topicData?.[0]?.partitionData[0]?.records
  if (isBatch(batch))
    return { producerId: producerId(batch, 0), producerEpoch: producerEpoch(batch, 0) }
  return {
    producerId: Number(fields['producerId'] ?? fields['v3AndBelowProducerId'] ?? -1),
    producerEpoch: Number(fields['producerEpoch'] ?? fields['v3AndBelowProducerEpoch'] ?? -1),
  }
}

function stateFor(last: DescribedTransaction, producer: Producer, nowMs: number) {
  // A step that the reset could not wait for has raised the epoch. A fenced producer has a lower one.
  if (last.transaction.producerEpoch < producer.producerEpoch) {
    const { timeoutMs } = last.transaction
    const transaction = { ...newTransaction(producer.producerId, nowMs), ...producer, timeoutMs }
    return { ...last, transaction, partitions: noPartitions }
  }
  // The reset has set the date back.
  const startMs = Math.min(last.transaction.startMs, nowMs)
  return { ...last, transaction: { ...last.transaction, startMs, updatedMs: nowMs } }
}

/** The request creates the topic. It is repeated until the coordinator reports an unknown id. */
const awaitCoordinator = (client: Client, id: string) =>
  sendToCoordinator(
    client,
    id,
    DescribeTransactions,
    { transactionalIds: [id] },
    {
      isTransactional: true,
      checked: ({ transactionStates: [first] }) => checkErrorCode(first?.errorCode ?? 0, id),
    },
  )

const coordinatorOf = ({ coordinators }: Ports, id: string) =>
  coordinators().find((each) => unlessRejected(() => [each.describe(id)]))

const isOlder = (one: Producer, other: Producer): boolean =>
  one.producerId === other.producerId && one.producerEpoch < other.producerEpoch

async function restore(ports: Ports, saved: Saved, producer: Producer): Promise<void> {
  const { id, last } = saved
  // If no coordinator appears, the producer gets that error itself.
  if (!coordinatorOf(ports, id)) await awaitCoordinator(ports.client(), id).catch(() => {})
  const coordinator = coordinatorOf(ports, id)
  const found = coordinator?.describe(id)
  if (coordinator === undefined) return
  if (found !== undefined && !isOlder(found.transaction, last.transaction)) {
    saved.isStored = found.transaction !== saved.adopted
    return
  }
  if (found === undefined && producer.producerId !== last.transaction.producerId) return
  const state = stateFor(last, producer, ports.now())
  saved.adopted = state.transaction
  coordinator.adopt(state)
}

/** Notes the first sequence of each partition, and gives `change` the batches whose sequence counts from there. */
function mapSequences(
  request: Request<Api>,
  firsts: Map<string, number>,
  change: (batch: Buffer, sequence: number) => Buffer,
): Request<Api> {
  function counted(partition: string, batch: Buffer | null): Buffer | null {
    if (!isBatch(batch)) return batch
    const sequence = baseSequence(batch, 0)
    if (!firsts.has(partition) && firsts.size < PARTITIONS_MAX) firsts.set(partition, sequence)
    const first = firsts.get(partition) ?? 0
    if (first <= 0 || sequence < first) return batch
    // The broker rejects a damaged batch itself.
    return unlessRejected(() => change(batch, sequence - first)) ?? batch
  }
  const topicData = (request as Request<typeof Produce>).topicData.map((topic) => ({
    ...topic,
    partitionData: topic.partitionData.map((each) => ({
      ...each,
      records: counted(`${topic.name || topic.topicId} ${each.index}`, each.records),
    })),
  }))
  return { ...request, topicData }
}

/**
 * librdkafka retries AddPartitionsToTxn for a deleted topic without the Metadata request that would create
 * it. The kit sends that request, if the producer is authorized.
 */
async function createTopics(ports: Ports, saved: Saved, { caller, request }: InterceptedRequest) {
  for (const { name, partitions } of (request as Request<typeof AddPartitionsToTxn>)
    .v3AndBelowTopics) {
    // Without this permission, the producer gets a fatal error.
    if (!maySee(caller, 'Topic:Write', name)) continue
    const topic = () => ports.image()?.topicByName(name)
    const mayCreate = maySee(caller, 'Cluster:Create') || maySee(caller, 'Topic:Create', name)
    if (!topic() && mayCreate) await leadersOf(ports.client(), name, true).catch(() => {})
    const missing = partitions.find((index) => !topic()?.partition(index))
    if (missing === undefined || saved.hasWarned) continue
    saved.hasWarned = true
    ports.warn(
      `the transactional producer ${saved.id} writes to ${name}-${missing}, which no longer exists, and librdkafka would wait for it for ever; create the topic after each reset(), or list it in the option topics`,
    )
  }
}

function withSteps(
  ports: Ports,
  saved: Saved,
  producer: Producer,
  call: InterceptedRequest,
): InterceptedRequest {
  const steps = table[call.handler.api.name]?.[saved.isStored ? 'stored' : 'deleted'] ?? []
  saved.sequences ??= {
    epoch: Math.max(producer.producerEpoch, saved.last.transaction.producerEpoch),
    firsts: new Map(),
  }
  const { epoch, firsts } = saved.sequences
  const renumbers = steps.includes('renumber') && epoch === producer.producerEpoch
  // A batch that a fault rejects also counts as the first, because it is retried.
  if (renumbers) mapSequences(call.request, firsts, (batch) => batch)
  const handle: InterceptedRequest['handle'] = (request) =>
    call.handle(renumbers ? mapSequences(request, firsts, withSequence) : request)
  if (steps.every((step) => step === 'renumber')) return { ...call, handle }
  return {
    ...call,
    async handle(request) {
      blockLater(call)
      if (steps.includes('createTopics')) await createTopics(ports, saved, call)
      if (steps.includes('restore')) await restore(ports, saved, producer)
      return handle(request)
    },
  }
}

/** A new producer must fence the one from before the reset, so its epoch cannot follow that of an earlier start. */
const asSuccessor = (
  ports: Ports,
  saved: Saved,
  producer: Producer,
  call: InterceptedRequest,
): InterceptedRequest => ({
  ...call,
  async handle(request) {
    if (ports.image()?.topicByName(TRANSACTION_TOPIC)) await restore(ports, saved, producer)
    return call.handle(request)
  },
})

/** The markers of a decided transaction are deleted with its records. */
const withoutMarkers = (last: DescribedTransaction, nowMs: number): DescribedTransaction =>
  isDecided(last.transaction)
    ? { ...last, transaction: completed(last.transaction, nowMs), partitions: noPartitions }
    : last

/** Call it before adding the id. It evicts the least recently added id. */
function evict(ids: Set<string> | Map<string, Saved>, id: string): void {
  ids.delete(id)
  const [oldest = ''] = ids.keys()
  if (ids.size === IDS_MAX) ids.delete(oldest)
}

export type LiveTransactions = ReturnType<typeof liveTransactions>

export function liveTransactions(ports: Ports) {
  /** The ids in the requests since the latest reset. */
  const used = new Set<string>()
  const ids = new Map<string, Saved>()

  /** @returns false if the coordinator is not ready, as after the start of its broker */
  function saveOne(id: string): boolean {
    const coordinator = coordinatorOf(ports, id)
    const last = coordinator?.describe(id)
    if (last === undefined) return coordinator !== undefined
    evict(ids, id)
    ids.set(id, { id, last: withoutMarkers(last, ports.now()) })
    if (last.transaction.state === 'Ongoing' && ports.isConnected(id)) {
      ports.warn(
        `${id} has an open transaction during reset(), which deletes its records so far; let the producer abort it, or end it before the reset`,
      )
    }
    return true
  }

  return {
    following(call: InterceptedRequest): InterceptedRequest {
      const fields = fieldsOf(call.request)
      const id = fields['transactionalId'] ?? fields['v3AndBelowTransactionalId']
      if (typeof id !== 'string') return call
      if (!used.has(id)) evict(used, id)
      used.add(id)
      const [saved, producer] = [ids.get(id), producerIn(fields)]
      if (saved === undefined) return call
      if (call.handler.api.name === 'InitProducerId' && producer.producerId < 0)
        return saved.isStored ? call : asSuccessor(ports, saved, producer, call)
      // A producer that was replaced must not get the id back.
      if (saved.last.transaction.producerId !== producer.producerId) return call
      return withSteps(ports, saved, producer, call)
    },
    /** Call it when clients are paused and their writes are complete, before the topics are deleted. */
    async save(): Promise<void> {
      for (const { id, last } of ids.values()) ids.set(id, { id, last })
      let left = ports.image()?.topicByName(TRANSACTION_TOPIC) ? [...used] : []
      used.clear()
      function look(): boolean {
        left = left.filter((id) => !saveOne(id))
        return left.length === 0
      }
      if (look()) return
      const why = () =>
        `${left[0]} has no transaction coordinator during reset(), so its producer may fail; create a new one`
      await poll({ look, why }, { ...ports.lifetime, timeoutMs: LOADING_MS }).catch(() =>
        ports.warn(why()),
      )
    },
  }
}
