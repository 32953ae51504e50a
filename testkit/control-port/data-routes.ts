/** The routes that take or return records and other long lists. */
import * as v from 'valibot'
import { recordsBody } from '../../http/budget.ts'
import { produceFields, recordsFields } from '../../runtime/client/input/record-options.ts'
import { whole } from '../../util/shape.ts'
import { UserError } from '../../util/user-error.ts'
import { kitOfCluster } from '../cluster/running.ts'
import { about, aboutAll } from '../controls/control.ts'
import { timeoutText } from '../controls/timeout.ts'
import { filterFields } from '../requests/requests.ts'
import { topicFields } from '../topics/topics.ts'
import { untilRecordsFields } from '../until/until.ts'
import { clientMatcher } from './client-pattern.ts'
import { limits } from './limits.ts'
import { type Listing, piecesOf } from './listing.ts'
import { filterOf, filterQuery } from './record-filter.ts'
import {
  fromField,
  fromJsonRecords,
  jsonRecords,
  jsonRecordsOf,
  positionFrom,
  REQUEST_LESS,
  recordsAsJson,
} from './records.ts'
import { atMost, clientIdField, defineRoute, type Route } from './route.ts'

// These fields have another form in JSON.
const { records: _records, replicas, config, ...ofTopic } = topicFields()
const { from: _from, ...ofReading } = recordsFields()
const { from: _untilFrom, count: _count, ...ofRecords } = untilRecordsFields()

const encodingTexts = {
  subject: 'Encodes the values by this subject of the Schema Registry',
  schemaVersion: 'The version of that subject; "latest" if absent',
  message: 'The name of a Protobuf message; the first one if absent',
  keySubject: 'Encodes the keys by this subject',
  keySchemaVersion: 'The version of that subject; "latest" if absent',
  keyMessage: 'The name of a Protobuf message; the first one if absent',
}

export const dataRoutes: Route[] = [
  defineRoute({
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
        groups: ['The committed offsets of groups, by partition', { billing: { 0: 12 } }],
        ...encodingTexts,
      },
    ),
    run: async ({ cluster }, { topic, records = [], ...options }) =>
      cluster.createTopic(topic, { ...options, records: await fromJsonRecords(records, options) }),
  }),
  defineRoute({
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
        ...encodingTexts,
      }),
    },
    returns: { stored: [{ partition: 0, offset: 0, timestamp: 1_790_000_000_000 }] },
    async run({ cluster }, { topic, records, ...options }): Promise<Listing> {
      const stored = await cluster.produce(topic, await fromJsonRecords(records, options), options)
      return { field: 'stored', pieces: piecesOf(stored), advice: 'send fewer records' }
    },
  }),
  defineRoute({
    method: 'GET',
    path: '/topics/{topic}/records',
    summary:
      'All records of a topic. Bytes that are not text are in `keyBase64`, `valueBase64` and `headersBase64`, and decoded content is in `keyJson` and `valueJson`',
    query: {
      ...aboutAll(ofReading, {
        partition: 'Only this partition; it may be given several times',
        isolation: [
          'read_committed hides records of transactions that are open or aborted',
          'read_committed',
        ],
      }),
      from: fromField,
      limit: about(v.optional(whole(1)), 'At most so many records'),
    },
    returns: { records: [{ partition: 0, offset: 0, key: 'a', value: '1', headers: {} }] },
    run({ cluster }, { topic, from, ...options }): Listing {
      const pieces = jsonRecordsOf(kitOfCluster(cluster), topic, {
        ...options,
        from: positionFrom(from),
      })
      return { field: 'records', pieces, advice: REQUEST_LESS }
    },
  }),
  defineRoute({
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
      pieces: piecesOf(cluster.requests({ ...filter, clientId: clientMatcher(filter.clientId) })),
      advice: 'ask for those of one api, topic, group or client',
    }),
  }),
  defineRoute({
    method: 'GET',
    path: '/until/topics/{topic}/records/{records}',
    summary:
      'Responds with the committed records of a topic that fit the query, when there are at least this many',
    query: {
      ...filterQuery,
      ...aboutAll(ofRecords, {
        partition: 'Only this partition; it may be given several times',
        isolation: 'read_committed if absent',
        ...timeoutText,
      }),
      from: fromField,
    },
    returns: { records: [{ partition: 0, offset: 0, key: 'a', value: '1', headers: {} }] },
    async run({ cluster }, input): Promise<Listing> {
      const { topic, records: count, key, contains, header, field, from, ...rest } = input
      if (count === 0) throw new UserError('records: wait for 1 at least')
      const test = filterOf({ key, contains, header, field })
      const options = { ...rest, from: positionFrom(from), count: test && count }
      const found = await cluster.until.records(topic, test ?? count, options)
      async function* pieces() {
        for await (const slice of piecesOf(found)) yield slice.map(recordsAsJson)
      }
      return {
        field: 'records',
        pieces: pieces(),
        advice: 'ask for a part, with partition and from',
      }
    },
  }),
]
