/** Runs `samsa copy` between test clusters, and reads what has arrived. */
import * as assert from 'uvu/assert'
import type { Cluster } from '../../../../packages/npm/index.ts'
import { committedOffsets } from '../../../../runtime/client/committed.ts'
import { headersOf } from '../../../../runtime/client/content.ts'
import { openClient } from '../../../support/patient/client.ts'
import { Kafka } from '../../../support/patient/kafkajs.ts'
import { inProcess } from './in-process.ts'

type Words = string | string[]
type Addressed = Pick<Cluster, 'bootstrapServers'>

export const attempt = (cluster: Addressed, words: Words) =>
  inProcess(words, { KAFKA_BOOTSTRAP_SERVERS: cluster.bootstrapServers })

/** @returns the lines of its output */
export async function samsa(cluster: Addressed, words: Words): Promise<string[]> {
  const { code, lines, errors } = await attempt(cluster, words)
  assert.is(code, 0, errors.join('\n'))
  return lines
}

export async function failureOf(cluster: Addressed, words: Words): Promise<string> {
  const { code, errors } = await attempt(cluster, words)
  assert.is(code, 1, `${words} fails`)
  return errors.join('\n')
}

export const from = (source: Cluster): string => `--source ${source.bootstrapServers}`

export const textsIn = async (cluster: Cluster, topic: string) =>
  (await cluster.records(topic)).map((record) => record.text())

const hex = (bytes: Buffer | null) => bytes?.toString('hex') ?? null

/** All that a copy keeps of the committed records. */
export const contentOf = async (cluster: Cluster, topic: string) =>
  (await cluster.records(topic, { isolation: 'read_committed' })).map((record) =>
    JSON.stringify([
      record.partition,
      record.timestamp,
      hex(record.key),
      record.decoded?.value?.json ?? hex(record.value),
      headersOf(record).map(({ key, value }) => [key, hex(value)]),
    ]),
  )

export async function committed(cluster: Cluster, group: string, topic: string) {
  const client = openClient({ bootstrapServers: cluster.bootstrapServers })
  const offsets = await committedOffsets(client, group).finally(client.close)
  return Object.fromEntries(offsets.get(topic) ?? [])
}

export async function transactionalProducer({ brokers }: Pick<Cluster, 'brokers'>) {
  const options = { transactionalId: 'shop', idempotent: true, maxInFlightRequests: 1 }
  const producer = new Kafka({ brokers, logLevel: 0 }).producer(options)
  await producer.connect()
  return Object.assign(producer, { [Symbol.asyncDispose]: producer.disconnect })
}
