/** Scenarios in which other threads validate the compressed batches of the topic `bulk`. */

import { Produce } from '../../../transport/messages/00-produce.ts'
import { errorName } from '../../../transport/protocol/errors.ts'
import type { Compression } from '../../../transport/records/compression.ts'
import { producedBatch } from '../../support/bytes.ts'
import type { Client } from '../clients/client.ts'
import { replicaScript } from './harness.ts'

export const JOB_MS = 2_000
export const INLINE_BYTES = 1_000

export function threadsScript(seed: number, { count = 1, deathRate = 0 } = {}) {
  const script = replicaScript(seed, [1, 2, 3])
  script.shape.threads = { count, inlineBytesMax: INLINE_BYTES, jobMs: [JOB_MS, JOB_MS], deathRate }
  return script
}

type Write = { topic?: string; compression?: Compression; acks?: number }

/** A request with one record without a key for partition 0. */
export function produceRequest(client: Client, value: Buffer, write: Write) {
  const { topic = 'bulk', compression = 'lz4', acks = -1 } = write
  const record = { key: null, value, timestamp: client.machine.now() }
  const records = producedBatch({ compression, records: [record] })
  const topicData = [{ name: topic, partitionData: [{ index: 0, records }] }]
  return { transactionalId: null, acks, timeoutMs: 30_000, topicData }
}

/** Sends such a request to broker 1. */
export async function writeValue(client: Client, value: Buffer, write: Write = {}) {
  const request = produceRequest(client, value, write)
  const { responses } = await client.request(client.addressOf(1), Produce, 11, request, 40_000)
  const { errorCode, baseOffset } = responses[0]!.partitionResponses[0]!
  return errorCode === 0 ? baseOffset : errorName(errorCode)
}
