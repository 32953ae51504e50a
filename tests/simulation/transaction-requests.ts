/**
 * Single requests of a transactional producer, in the versions of both protocols. With `classic` (KIP-98), the
 * producer adds partitions and groups to its transaction itself. With `raising` (KIP-890), brokers add them, and
 * each end raises the epoch.
 */
import { encodeBatch } from '../../transport/records/records.ts'
import { Produce } from '../../transport/schemas/00-produce.ts'
import { InitProducerId } from '../../transport/schemas/22-init-producer-id.ts'
import { AddPartitionsToTxn } from '../../transport/schemas/24-add-partitions-to-txn.ts'
import { AddOffsetsToTxn } from '../../transport/schemas/25-add-offsets-to-txn.ts'
import { EndTxn } from '../../transport/schemas/26-end-txn.ts'
import { TxnOffsetCommit } from '../../transport/schemas/28-txn-offset-commit.ts'
import { type Client, NO_TOPIC_ID } from './client.ts'

export type TransactionProtocol = 'classic' | 'raising'

/** A producer as it names itself in its requests. */
export type ProducerName = { producerId: number; producerEpoch: number }

export const unnamed: ProducerName = { producerId: -1, producerEpoch: -1 }

export type TransactionalBatch = {
  topic: string
  partition: number
  baseSequence: number
  values: readonly string[]
}

export type GroupOffset = { group: string; topic: string; partition: number; offset: number }

const timeoutMs = 3_000

export type TransactionRequests = ReturnType<typeof transactionRequests>

export function transactionRequests(
  client: Client,
  transactionalId: string,
  protocol: TransactionProtocol,
  keyOf?: (value: string) => string,
) {
  const isClassic = protocol === 'classic'
  return {
    init: (at: string, transactionTimeoutMs: number, producer: ProducerName) =>
      client.request(at, InitProducerId, 4, {
        transactionalId,
        transactionTimeoutMs,
        ...producer,
        enable2Pc: false,
        keepPreparedTxn: false,
      }),
    async addPartition(at: string, producer: ProducerName, topic: string, partition: number) {
      const { resultsByTopicV3AndBelow } = await client.request(at, AddPartitionsToTxn, 3, {
        transactions: [],
        v3AndBelowTransactionalId: transactionalId,
        v3AndBelowProducerId: producer.producerId,
        v3AndBelowProducerEpoch: producer.producerEpoch,
        v3AndBelowTopics: [{ name: topic, partitions: [partition] }],
      })
      return resultsByTopicV3AndBelow[0]!.resultsByPartition[0]!.partitionErrorCode
    },
    async addGroup(at: string, producer: ProducerName, groupId: string) {
      const message = { transactionalId, ...producer, groupId }
      return (await client.request(at, AddOffsetsToTxn, 3, message)).errorCode
    },
    /** @returns the error, and the offset of the first record */
    async produce(at: string, producer: ProducerName, batch: TransactionalBatch) {
      const { topic, partition: index, baseSequence, values } = batch
      const timestamp = client.machine.now()
      const records = encodeBatch({
        baseOffset: 0,
        leaderEpoch: -1,
        ...producer,
        baseSequence,
        isTransactional: true,
        records: values.map((value) => ({
          key: keyOf ? Buffer.from(keyOf(value)) : null,
          value: Buffer.from(value),
          timestamp,
        })),
      })
      const topicData = [{ name: topic, topicId: NO_TOPIC_ID, partitionData: [{ index, records }] }]
      const message = { transactionalId, acks: -1, timeoutMs, topicData }
      const version = isClassic ? 11 : 12
      const { responses } = await client.request(at, Produce, version, message, timeoutMs + 2_000)
      const { errorCode, baseOffset } = responses[0]!.partitionResponses[0]!
      return { error: errorCode, baseOffset }
    },
    async commitOffset(at: string, producer: ProducerName, of: GroupOffset): Promise<number> {
      const { group: groupId, topic: name, partition: partitionIndex, offset } = of
      const { topics } = await client.request(at, TxnOffsetCommit, isClassic ? 4 : 5, {
        transactionalId,
        groupId,
        ...producer,
        generationIdOrMemberEpoch: -1,
        memberId: '',
        groupInstanceId: null,
        topics: [
          {
            name,
            topicId: NO_TOPIC_ID,
            partitions: [
              {
                partitionIndex,
                committedOffset: offset,
                committedLeaderEpoch: -1,
                committedMetadata: null,
              },
            ],
          },
        ],
      })
      return topics[0]!.partitions[0]!.errorCode
    },
    /** @returns the error, and the producer as it begins its next transaction */
    async end(at: string, producer: ProducerName, committed: boolean) {
      const message = { transactionalId, ...producer, committed }
      const answer = await client.request(at, EndTxn, isClassic ? 3 : 5, message)
      const { errorCode: error, producerId, producerEpoch } = answer
      return { error, producer: isClassic ? producer : { producerId, producerEpoch } }
    },
  }
}
