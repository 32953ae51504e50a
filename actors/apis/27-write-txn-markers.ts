/**
 * WriteTxnMarkers v1-2: the transaction coordinator sends the outcome of transactions to the leaders of
 * their partitions (KIP-98). A leader appends a marker to each partition, and responds when the markers are
 * committed. Administrators use the same request to abort hanging transactions (KIP-664).
 *
 * - A marker in `__consumer_offsets` also commits or aborts the offsets of the transaction.
 */

import { WriteTxnMarkers } from '../../transport/messages/27-write-txn-markers.ts'
import type { Request, Response } from '../../transport/protocol/api.ts'
import { type ErrorName, errorCodes } from '../../transport/protocol/errors.ts'
import { endMarker } from '../coordinators/transaction/end-marker.ts'
import { OFFSETS_TOPIC } from '../metadata/topic-names.ts'
import { checkEntriesOf, handler } from '../requests/handler.ts'
import { authorize, maySee } from '../security/authorizer/authorization.ts'
import type { BrokerHost } from './hosts/broker.ts'

type Marker = Request<typeof WriteTxnMarkers>['markers'][number]
type Result = Response<typeof WriteTxnMarkers>['markers'][number]

const resultOf = (
  { producerId, topics }: Marker,
  errorOf: (topic: string, partition: number) => ErrorName,
): Result => ({
  producerId,
  topics: topics.map(({ name, partitionIndexes }) => ({
    name,
    partitions: partitionIndexes.map((partitionIndex) => ({
      partitionIndex,
      errorCode: errorCodes[errorOf(name, partitionIndex)],
    })),
  })),
})

async function write(
  { config, clock, replicas, groups }: BrokerHost,
  marker: Marker,
  of: { topic: string; partition: number },
): Promise<ErrorName> {
  const { producerId, transactionResult: isCommit, transactionVersion } = marker
  const { error, baseOffset: markerOffset } = await replicas.append(
    of,
    endMarker(marker, clock.now()),
    {
      requiredAcks: -1,
      timeoutMs: config.int('request.timeout.ms'),
      origin: 'coordinator',
      transactionVersion,
    },
  )
  if (error === 'NONE' && of.topic === OFFSETS_TOPIC) {
    await groups.endTransaction(of.partition, { producerId, isCommit, markerOffset })
  }
  return error
}

async function writeAll(host: BrokerHost, marker: Marker): Promise<Result> {
  const errors = new Map<string, ErrorName>()
  await Promise.all(
    marker.topics.flatMap(({ name: topic, partitionIndexes }) =>
      partitionIndexes.map(async (partition) => {
        errors.set(`${topic}-${partition}`, await write(host, marker, { topic, partition }))
      }),
    ),
  )
  return resultOf(
    marker,
    (topic, partition) => errors.get(`${topic}-${partition}`) ?? 'UNKNOWN_SERVER_ERROR',
  )
}

/**
 * A request may have several markers of one producer. Kafka's coordinator reads only the last result of
 * each producer, so that result lists all topics.
 */
function lastWithAll(results: Result[]): Result[] {
  const lasts = new Map(results.map((result) => [result.producerId, result]))
  for (const result of results) {
    const last = lasts.get(result.producerId)
    if (last !== result) for (const topic of result.topics) last?.topics.push(topic)
  }
  return results
}

export const handleWriteTxnMarkers = handler<typeof WriteTxnMarkers, BrokerHost>(
  WriteTxnMarkers,
  {
    versions: [1, 2],
    needs: { 'Cluster:Alter': 'inHandler', 'Cluster:ClusterAction': 'inHandler' },
  },
  async ({ markers }, caller, host) => {
    if (!maySee(caller, 'Cluster:Alter')) authorize(caller, 'Cluster:ClusterAction')
    checkEntriesOf(caller, true)
    const results = await Promise.all(markers.map((marker) => writeAll(host, marker)))
    return { markers: lastWithAll(results) }
  },
  ({ markers }, error) => ({ markers: markers.map((marker) => resultOf(marker, () => error)) }),
)
