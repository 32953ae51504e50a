/** Shows transactions and producers, finds hanging transactions, and ends them (KIP-664). */

import { TRANSACTION_TOPIC } from '../../actors/metadata/topic-names.ts'
import { InitProducerId } from '../../transport/messages/22-init-producer-id.ts'
import { WriteTxnMarkers } from '../../transport/messages/27-write-txn-markers.ts'
import { DescribeProducers } from '../../transport/messages/61-describe-producers.ts'
import { DescribeTransactions } from '../../transport/messages/65-describe-transactions.ts'
import { ListTransactions } from '../../transport/messages/66-list-transactions.ts'
import { errorCodes, reject } from '../../transport/protocol/errors.ts'
import { chunksOf } from '../../util/lists.ts'
import type { Client } from './client.ts'
import { checkErrorCode, noLeaderError, unlessCode } from './failures.ts'
import { sendToCoordinator } from './groups.ts'
import { leadersOf } from './leaders.ts'

export type TransactionListing = {
  transactionalId: string
  /** One of Kafka's, such as Ongoing or CompleteCommit. */
  state: string
  producerId: number
  coordinator: number
}

export type TransactionDescription = TransactionListing & {
  producerEpoch: number
  timeoutMs: number
  startTime: number | null
  /** The partitions that still need a marker. */
  topics: { topic: string; partitions: number[] }[]
}

type Partition = { topic: string; partition: number }

export type ProducerDescription = Partition & {
  producerId: number
  producerEpoch: number
  coordinatorEpoch: number
  lastSequence: number
  lastTimestamp: number
  /** The first offset of its open transaction. */
  startOffset: number | null
}

/** Partitions in one request, so that it does not hold a broker up. */
const PORTION = 2_000
/** Version 6 is not stable. */
const INIT_UP_TO = 5

/** @param producerIds - absent: those of all producers */
export async function listTransactions(
  client: Client,
  producerIds: number[] = [],
): Promise<TransactionListing[]> {
  async function at(node: number): Promise<TransactionListing[]> {
    const body = { producerIdFilters: producerIds }
    const { errorCode, transactionStates } = await client.request(ListTransactions, body, { node })
    checkErrorCode(errorCode, `transactions of broker ${node}`)
    return transactionStates.map(({ transactionalId, transactionState: state, producerId }) => ({
      transactionalId,
      state,
      producerId,
      coordinator: node,
    }))
  }
  const lists = await client.retrying(async () => {
    const { brokers } = await client.metadata([])
    return Promise.all(brokers.map(({ nodeId }) => at(nodeId)))
  })
  return lists.flat().sort((a, b) => (a.transactionalId < b.transactionalId ? -1 : 1))
}

/** Ids that have expired since they were listed are left out. */
export async function describeTransactions(
  client: Client,
  listings: readonly TransactionListing[],
): Promise<TransactionDescription[]> {
  const expired = errorCodes.TRANSACTIONAL_ID_NOT_FOUND
  const all: TransactionDescription[] = []
  for (const listing of listings) {
    const id = listing.transactionalId
    const body = { transactionalIds: [id] }
    const { transactionStates } = await sendToCoordinator(client, id, DescribeTransactions, body, {
      isTransactional: true,
      checked({ transactionStates: [first] }) {
        if (first?.errorCode !== expired)
          checkErrorCode(first?.errorCode ?? 0, `transactional id ${id}`)
      },
    })
    const [found] = transactionStates
    if (found === undefined || found.errorCode === expired) continue
    all.push({
      ...listing,
      state: found.transactionState,
      producerId: found.producerId,
      producerEpoch: found.producerEpoch,
      timeoutMs: found.transactionTimeoutMs,
      startTime: found.transactionStartTimeMs < 0 ? null : found.transactionStartTimeMs,
      topics: found.topics,
    })
  }
  return all
}

async function producersAt(
  client: Client,
  node: number,
  of: Partition[],
): Promise<ProducerDescription[]> {
  const topics = [...Map.groupBy(of, ({ topic }) => topic)].map(([name, parts]) => ({
    name,
    partitionIndexes: parts.map(({ partition }) => partition),
  }))
  const response = await client.request(DescribeProducers, { topics }, { node })
  return response.topics.flatMap(({ name: topic, partitions }) =>
    partitions.flatMap(
      ({ partitionIndex: partition, errorCode, errorMessage, activeProducers }) => {
        checkErrorCode(errorCode, `partition ${topic}-${partition}`, errorMessage)
        return activeProducers.map(({ currentTxnStartOffset: start, ...producer }) => ({
          topic,
          partition,
          ...producer,
          startOffset: start < 0 ? null : start,
        }))
      },
    ),
  )
}

/** @param topics - absent: all topics @param only - absent: all partitions */
export const describeProducers = (
  client: Client,
  topics?: readonly string[],
  only?: readonly number[],
): Promise<ProducerDescription[]> =>
  client.retrying(async () => {
    const led = (await client.metadata(topics)).topics.flatMap(
      ({ name, errorCode, partitions }) => {
        const topic = name ?? ''
        checkErrorCode(errorCode, `topic ${topic}`)
        return partitions
          .filter(({ partitionIndex }) => only?.includes(partitionIndex) ?? true)
          .map(({ partitionIndex: partition, leaderId }) => {
            if (leaderId < 0) throw noLeaderError(topic, partition)
            return { topic, partition, leaderId }
          })
      },
    )
    const portions: ProducerDescription[][] = []
    for (const [node, all] of Map.groupBy(led, ({ leaderId }) => leaderId)) {
      for (const portion of chunksOf(all, PORTION)) {
        portions.push(await producersAt(client, node, portion))
      }
    }
    return portions
      .flat()
      .sort(
        (a, b) =>
          a.topic.localeCompare(b.topic) ||
          a.partition - b.partition ||
          a.producerId - b.producerId,
      )
  })

/**
 * ListTransactions silently leaves out the ids that the user may not describe. So this describes a random id,
 * which only a user with Describe on all ids may do.
 */
async function checkSeesAll(client: Client): Promise<void> {
  const unused = {
    transactionalId: client.random.uuid(),
    state: '',
    producerId: -1,
    coordinator: -1,
  }
  const code = 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED'
  if (await describeTransactions(client, [unused]).catch(unlessCode(code))) return
  reject(
    code,
    'a transaction that you may not see would seem to hang; you need Describe on all transactional ids',
  )
}

/**
 * @returns a function that finds the transaction whose coordinator will still write a marker for
 *   one of these producers
 */
export async function coordinatedAmong(client: Client, producers: readonly ProducerDescription[]) {
  const { topics } = await client.metadata([TRANSACTION_TOPIC])
  if (topics[0]?.partitions.some(({ leaderId }) => leaderId < 0)) {
    reject(
      'COORDINATOR_NOT_AVAILABLE',
      'a transaction coordinator is down, so its transactions would seem to hang; start its broker first',
    )
  }
  const listings = await listTransactions(client, [...new Set(producers.map((p) => p.producerId))])
  const byId = new Map((await describeTransactions(client, listings)).map((t) => [t.producerId, t]))
  const hasCoordinators = topics[0]?.errorCode !== errorCodes.UNKNOWN_TOPIC_OR_PARTITION
  if (hasCoordinators && producers.some(({ producerId }) => !byId.has(producerId)))
    await checkSeesAll(client)
  return ({
    producerId,
    topic,
    partition,
  }: ProducerDescription): TransactionDescription | undefined => {
    const found = byId.get(producerId)
    const has = found?.topics.some((of) => of.topic === topic && of.partitions.includes(partition))
    return has ? found : undefined
  }
}

/** The open transactions that no coordinator will end. @param topics - absent: all topics */
export async function findHanging(
  client: Client,
  topics?: readonly string[],
): Promise<ProducerDescription[]> {
  const open = (await describeProducers(client, topics)).filter((p) => p.startOffset !== null)
  if (open.length === 0) return []
  const transactionOf = await coordinatedAmong(client, open)
  const suspects = open.filter((producer) => transactionOf(producer) === undefined)
  if (suspects.length === 0) return []
  // A transaction that has ended meanwhile is unknown to its coordinator, too.
  const keyOf = (p: ProducerDescription) =>
    `${p.topic} ${p.partition} ${p.producerId} ${p.startOffset}`
  const keys = new Set(suspects.map(keyOf))
  const again = await describeProducers(client, [...new Set(suspects.map(({ topic }) => topic))])
  return again.filter((producer) => keys.has(keyOf(producer)))
}

/** Writes an abort marker into one partition, without the coordinator. */
export async function abortTransaction(
  client: Client,
  producer: ProducerDescription,
): Promise<void> {
  const { topic, partition, producerId, producerEpoch } = producer
  const marker = {
    producerId,
    producerEpoch,
    transactionResult: false,
    topics: [{ name: topic, partitionIndexes: [partition] }],
    // It is -1 before the producer's first marker.
    coordinatorEpoch: Math.max(0, producer.coordinatorEpoch),
  }
  await client.retrying(async () => {
    const node = (await leadersOf(client, topic)).get(partition) ?? -1
    if (node < 0) throw noLeaderError(topic, partition)
    const { markers } = await client.request(WriteTxnMarkers, { markers: [marker] }, { node })
    const results = markers.flatMap(({ topics }) => topics).flatMap(({ partitions }) => partitions)
    for (const { errorCode } of results)
      checkErrorCode(errorCode, `partition ${topic}-${partition}`)
  })
}

/** Takes over the id as a new producer does. The coordinator then aborts an ongoing transaction. */
export async function takeOverTransactionalId(
  client: Client,
  transaction: TransactionDescription,
): Promise<void> {
  const { transactionalId, timeoutMs: transactionTimeoutMs } = transaction
  const body = { transactionalId, transactionTimeoutMs }
  await sendToCoordinator(client, transactionalId, InitProducerId, body, {
    isTransactional: true,
    upTo: INIT_UP_TO,
    checked: ({ errorCode }) => checkErrorCode(errorCode, `transactional id ${transactionalId}`),
  })
}
