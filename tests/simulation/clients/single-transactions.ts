/** Producers with a transactional id and a group of their own. Each has one transaction, and repeats no request. */
import { errorCodes, errorName, isRetriable } from '../../../transport/protocol/errors.ts'
import { OffsetDelete } from '../../../transport/schemas/47-offset-delete.ts'
import { must } from '../checkers/violation.ts'
import type { SingleTransaction } from '../world/script.ts'
import type { World } from '../world/world.ts'
import { type Client, NoAnswerError } from './client.ts'
import { groupRequests } from './group-requests.ts'
import { findCoordinatorOf } from './locator.ts'
import { type ProducerName, transactionRequests, unnamed } from './transaction-requests.ts'

type Open = {
  id: string
  topic: string
  client: Client
  /** It has begun the transaction, on a connection of its own. */
  writer: Client
  coordinator: string
  producer: ProducerName
}

const timeoutMs = 5_000

/** The fenced producer begins a transaction between the abort and the answer to its successor's InitProducerId. */
async function guessEpoch({ id, client, writer, coordinator, producer }: Open): Promise<void> {
  const guess = { ...producer, producerEpoch: producer.producerEpoch + 1 }
  const [next, error] = await Promise.all([
    transactionRequests(client, id, 'classic').init(coordinator, timeoutMs, unnamed),
    writer
      .sleep(writer.random.between(0, 0.5))
      .then(() => transactionRequests(writer, id, 'classic').addGroup(coordinator, guess, id)),
  ])
  const isRight =
    next.errorCode === errorCodes.NONE
      ? error !== errorCodes.NONE || next.producerEpoch > guess.producerEpoch
      : isRetriable(errorName(next.errorCode))
  must(isRight, 'T4', 'a new producer gets an epoch of its own, or asks again', () => ({
    id,
    next,
  }))
}

async function deleteOpenOffset({ id, topic, client, coordinator, producer }: Open): Promise<void> {
  const ask = transactionRequests(client, id, 'classic')
  const at = (await findCoordinatorOf(client, 'group', id)) ?? client.anyAddress()
  const offsets = { topic, group: id, partitions: [0], offset: 1 }
  if ((await ask.commitOffsets(at, producer, offsets)) !== errorCodes.NONE) return
  const topics = [{ name: topic, partitions: [{ partitionIndex: 0 }] }]
  const deleted = await client.request(at, OffsetDelete, 0, { groupId: id, topics })
  if (deleted.topics[0]?.partitions[0]?.errorCode !== errorCodes.NONE) return
  await ask.end(coordinator, producer, true)
  await client.sleep(200)
  const offset = (await groupRequests(client).offsets(at, id, topic, [0])).offsets.get(0) ?? -1
  must(offset === -1, 'T8', 'a commit does not bring back a deleted offset', () => ({ id, offset }))
}

/** The partition does not know the producer, but with KIP-890 each transaction begins with sequence 0. */
async function skipFirstBatch({ id, topic, client, producer }: Open): Promise<void> {
  const leader = (await client.metadata([topic])).topics[0]?.partitions[0]?.leaderId ?? -1
  if (leader < 0) return
  const batch = { topic, partition: 0, baseSequence: 1, values: ['mistake'] }
  const { produce } = transactionRequests(client, id, 'raising')
  const { error } = await produce(client.addressOf(leader), producer, batch)
  must(error !== errorCodes.NONE, 'T10', 'no batch is stored ahead of the first', () => ({ id }))
}

const stories = { guessEpoch, deleteOpenOffset, skipFirstBatch }

export async function playSingle({ id, story }: SingleTransaction, topic: string, world: World) {
  const [client, writer] = [world.client(id), world.client(`writer of ${id}`)]
  try {
    const coordinator = (await findCoordinatorOf(client, 'transaction', id)) ?? client.anyAddress()
    const given = await transactionRequests(client, id, 'classic').init(
      coordinator,
      timeoutMs,
      unnamed,
    )
    if (given.errorCode !== errorCodes.NONE) return
    const producer = { producerId: given.producerId, producerEpoch: given.producerEpoch }
    const error = await transactionRequests(writer, id, 'classic').addGroup(
      coordinator,
      producer,
      id,
    )
    if (error !== errorCodes.NONE) return
    await stories[story]({ id, topic, client, writer, coordinator, producer })
  } catch (why) {
    if (!(why instanceof NoAnswerError)) throw why
  } finally {
    client.closeIdle()
    writer.closeIdle()
  }
}
