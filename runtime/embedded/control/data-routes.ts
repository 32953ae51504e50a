/** Topics, records and groups over HTTP. */
import * as v from 'valibot'
import { firstOffset, produceFields, recordsFields } from '../../client/input/record-options.ts'
import { check, tolerating, whole } from '../../config/shape.ts'
import { limits, recordsBody } from '../../http/budget.ts'
import { clientOfCluster } from '../cluster/controls.ts'
import { filterFields } from '../kit/requests/requests.ts'
import { topicFields } from '../kit/topics.ts'
import { clientOf } from './client-pattern.ts'
import { type Listing, slicesOf } from './listing.ts'
import { ASK_FOR_LESS, fromJsonRecords, jsonRecords, jsonRecordsOf } from './records.ts'
import { about, aboutAll, atMost, clientIdField, type Route, route } from './route.ts'

const node = about(whole(), 'The id of the node', 2)

const { records: _, replicas, config, ...ofTopic } = topicFields()
const { from, ...ofReading } = recordsFields()

/** In a URL, the `+` of a zone arrives as a blank. */
const ISO_TIME = /^\d{4}-\d\d-\d\d([T ]\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[ +-]\d\d:?\d\d))?$/
const NO_PLACE =
  'write earliest, latest, an offset, or a time with its zone, such as 2026-12-31T12:00:00Z'

export const dataRoutes: Route[] = [
  route({
    method: 'POST',
    path: '/topics/{topic}',
    summary: 'Creates a topic, with the records that it begins with',
    budget: recordsBody,
    body: aboutAll(
      {
        ...ofTopic,
        partitions: v.optional(whole(-1, limits.partitions)),
        replicas: v.optional(atMost(limits.partitions, 'partitions', replicas.wrapped)),
        config: v.optional(atMost(limits.configurations, 'configurations', config.wrapped)),
        records: v.optional(jsonRecords),
      },
      {
        partitions: ['num.partitions if absent', 6],
        replicationFactor: 'default.replication.factor if absent',
        replicas: [
          'In place of the two numbers: the brokers of each partition, its leader first',
          [[1, 2]],
        ],
        config: ["Kafka's configurations of topics", { 'retention.ms': 3_600_000 }],
        records: 'The records that it begins with',
      },
    ),
    run: async ({ cluster }, { topic, records = [], ...options }) =>
      cluster.createTopic(topic, { ...options, records: await fromJsonRecords(records) }),
  }),
  route({
    method: 'DELETE',
    path: '/topics/{topic}',
    summary: 'Deletes a topic',
    run: ({ cluster }, { topic }) => cluster.deleteTopic(topic),
  }),
  route({
    method: 'POST',
    path: '/topics/{topic}/records',
    summary: 'Writes records, and tells where each of them is stored',
    budget: recordsBody,
    body: {
      records: jsonRecords,
      ...aboutAll(produceFields(), {
        partition: 'For all records that name no partition themselves',
        acks: 'How many replicas must have the records; "all" if absent',
        compression: ['"none" if absent', 'zstd'],
      }),
    },
    returns: { stored: [{ partition: 0, offset: 0, timestamp: 1_790_000_000_000 }] },
    async run({ cluster }, { topic, records, ...options }): Promise<Listing> {
      const stored = await cluster.produce(topic, await fromJsonRecords(records), options)
      return { field: 'stored', pieces: slicesOf(stored), advice: 'send fewer records' }
    },
  }),
  route({
    method: 'GET',
    path: '/topics/{topic}/records',
    summary:
      'All records of a topic. Bytes that are not text are in `keyBase64`, `valueBase64` and `headersBase64`',
    query: {
      ...aboutAll(ofReading, {
        partition: 'Only this partition; it may be given several times',
        isolation: [
          'read_committed hides records of transactions that are open or aborted',
          'read_committed',
        ],
      }),
      from: about(
        v.optional(
          tolerating<string | number | Date>(
            from.wrapped,
            v.pipe(v.string(), v.regex(ISO_TIME, NO_PLACE)),
          ),
        ),
        'Where to begin in each partition: earliest, latest, an offset, so many records before the end (negative), or a time such as 2026-12-31T12:00:00Z',
      ),
      limit: about(v.optional(whole(1)), 'At most so many records'),
    },
    returns: { records: [{ partition: 0, offset: 0, key: 'a', value: '1', headers: {} }] },
    run({ cluster }, { topic, from: given, ...options }): Listing {
      const isTime = typeof given === 'string' && ISO_TIME.test(given)
      const place = isTime ? new Date(given.replace(/ (?=[\d:]+$)/, '+')) : given
      check(from, place, 'from')
      const pieces = jsonRecordsOf(clientOfCluster(cluster), topic, { ...options, from: place })
      return { field: 'records', pieces, advice: ASK_FOR_LESS }
    },
  }),
  route({
    method: 'DELETE',
    path: '/topics/{topic}/partitions/{partition}/records',
    summary: 'Deletes the records of a partition before an offset',
    query: { before: about(firstOffset(), 'The first offset that stays') },
    run: ({ cluster }, { topic, partition, before }) =>
      cluster.deleteRecords(topic, partition, before),
  }),
  route({
    method: 'POST',
    path: '/topics/{topic}/partitions/{partition}/leader',
    summary: 'Makes a node the leader of a partition',
    body: { node },
    run: ({ cluster }, { topic, partition, node: id }) => cluster.moveLeader(topic, partition, id),
  }),
  route({
    method: 'POST',
    path: '/groups/{group}/coordinator',
    summary: 'Makes a node the coordinator of a group',
    body: { node },
    run: ({ cluster }, { group, node: id }) => cluster.moveCoordinator(group, id),
  }),
  route({
    method: 'GET',
    path: '/requests',
    summary: 'What clients have asked lately',
    query: aboutAll(
      { ...filterFields(), clientId: clientIdField },
      {
        api: ['Only this api; it may be given several times', 'Fetch'],
        topic: 'Only requests that name this topic',
        group: 'Only requests about this group',
        clientId: 'Only requests of this client; a pattern between slashes fits several',
        node: 'Only requests to this broker',
      },
    ),
    returns: { requests: [{ api: 'Fetch', clientId: 'billing', node: 1, topics: ['orders'] }] },
    run: ({ cluster }, filter): Listing => ({
      field: 'requests',
      pieces: slicesOf(cluster.requests({ ...filter, clientId: clientOf(filter.clientId) })),
      advice: 'ask for those of one api, topic, group or client',
    }),
  }),
  route({
    method: 'DELETE',
    path: '/requests',
    summary: 'Forgets the recorded requests',
    run: ({ cluster }) => cluster.requests.clear(),
  }),
]
