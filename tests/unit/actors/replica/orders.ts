/** Common steps of replication tests with one topic, `orders`. */

import { handleFetch } from '../../../../actors/apis/01-fetch.ts'
import { handleDeleteRecords } from '../../../../actors/apis/21-delete-records.ts'
import type { Replica } from '../../../../actors/replica/state/replica.ts'
import { Fetch } from '../../../../transport/messages/01-fetch.ts'
import { DeleteRecords } from '../../../../transport/messages/21-delete-records.ts'
import { errorName } from '../../../../transport/protocol/errors.ts'
import { ZERO_UUID } from '../../../../transport/protocol/schema.ts'
import { produceTo } from './clients.ts'
import { batchOf, type Rig } from './rig.ts'

export const directoriesOf = (replicas: number[]) => replicas.map(() => ZERO_UUID)

export const of = { topic: 'orders', partition: 0 }
export const logAt = (rig: Rig, id: number) => rig.node(id).store.get(of)!
export const replicaAt = (rig: Rig, id: number): Replica =>
  rig.node(id).broker.host.replicas.findByName(of)!
export const endsAt = (rig: Rig, ids: number[]) => ids.map((id) => logAt(rig, id).endOffset())
export const bytesAt = (rig: Rig, id: number, from = 0) => {
  const log = logAt(rig, id)
  return log.read(Math.max(from, log.startOffset()), 1_000_000, log.endOffset(), true)
}

/** Produces with acks=all, and expects the response within `ms`. */
export async function produced(rig: Rig, leader: number, records: Buffer, ms = 100) {
  const producing = produceTo(rig, leader, 'orders', records)
  await rig.clock.advance(ms)
  const { errorCode, baseOffset } = (await producing)!.responses[0]!.partitionResponses[0]!
  return { error: errorName(errorCode), baseOffset }
}

export async function soFar<T>(promise: Promise<T>): Promise<T | undefined> {
  return Promise.race([promise, new Promise<undefined>((done) => setImmediate(done, undefined))])
}

export const idempotent = (sequence: number, producerEpoch = 0) =>
  batchOf([`m${sequence}`], { producerId: 4000, producerEpoch, baseSequence: sequence })

/** Fetches as replica `from` with its broker epoch. */
export const fetchAs = (
  rig: Rig,
  leader: number,
  from: number,
  brokerEpoch: number,
  fetchOffset: number,
) =>
  rig.ask(leader, handleFetch, Fetch, 17, {
    replicaState: { replicaId: from, replicaEpoch: brokerEpoch },
    maxWaitMs: 0,
    minBytes: 1,
    maxBytes: 1_000_000,
    sessionEpoch: 0,
    topics: [
      {
        topicId: rig.node(leader).image().topicByName('orders')!.id,
        partitions: [
          {
            partition: 0,
            currentLeaderEpoch: replicaAt(rig, leader).context.leaderEpoch,
            fetchOffset,
            lastFetchedEpoch: fetchOffset > 0 ? 0 : -1,
            logStartOffset: 0,
            partitionMaxBytes: 1_000_000,
          },
        ],
      },
    ],
  })

export async function deleteBefore(
  rig: Rig,
  leader: number,
  offset: number,
  name = 'orders',
  timeoutMs = 5_000,
) {
  const response = await rig.ask(leader, handleDeleteRecords, DeleteRecords, 2, {
    topics: [{ name, partitions: [{ partitionIndex: 0, offset }] }],
    timeoutMs,
  })
  const { errorCode, lowWatermark } = response!.topics[0]!.partitions[0]!
  return { error: errorName(errorCode), lowWatermark }
}
