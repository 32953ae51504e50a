/** The figures that the page shows, and how it writes them. */
import { BUSY_PARTITIONS } from '../day/phases.ts'
import type { Contender } from '../schedule.ts'
import {
  FEWER_PARTITIONS,
  PACED_RATE,
  pairsOf,
  type Results,
  type Sizes,
  type Source,
  SYNC_DELAY_MS,
  THIN_MBIT,
} from './results.ts'

export type Row = {
  title: string
  source: Source
  /** The figure is stored in this unit. More is better only for a rate. */
  unit: 'ms' | 's' | 'µs' | 'MB' | 'thousand/s'
  /** The form of Samsa beside the mocks, if it is not the default one. */
  ours?: Contender
  /** Says why a contender has no figure. */
  absent?: Partial<Record<Contender, string>>
  isInReadme?: true
  /** The README shows that figure instead, if the results have it. */
  yieldsTo?: Source
}

const inReadme = { isInReadme: true } as const

export const count = (value: number): string => value.toLocaleString('en')

export const rounded = (value: number, digits: number): string =>
  value.toLocaleString('en', { maximumSignificantDigits: digits })

const row = (title: string, source: Source, unit: Row['unit'], more: Partial<Row> = {}): Row => ({
  title,
  source,
  unit,
  ...more,
})

export function mockRows({ bulkRecords, singleRecords }: Sizes): Row[] {
  const [writes, singles] = [
    `${count(bulkRecords)} writes`,
    `${count(singleRecords)} single records`,
  ]
  const one = { ours: 'oneReplica' } as const
  const noAdmin = { absent: { librdkafka: 'no CreateTopics' } }
  const dropped = { absent: { librdkafka: 'drops the records' } }
  return [
    row('start, until it is ready', ['mock-start', 'start'], 'ms', inReadme),
    row('first KafkaJS test', ['mock-test', 'first'], 'ms', { ...noAdmin, ...inReadme }),
    row('later KafkaJS test', ['mock-test', 'later'], 'ms', noAdmin),
    row('later KafkaJS test, once its topic exists', ['mock-test', 'withTopic'], 'ms'),
    row('memory after the tests', ['mock-test', 'memory'], 'MB'),
    row(`rate of ${writes}`, ['mock-bulk', 'writes'], 'thousand/s'),
    row(`CPU time for ${writes}`, ['mock-bulk', 'writeCpu'], 's'),
    row(`CPU time for ${writes} to one replica`, ['mock-bulk', 'writeCpu'], 's', one),
    row('rate of reads', ['mock-bulk', 'reads'], 'thousand/s', dropped),
    row('peak memory of these writes and reads', ['mock-bulk', 'peak'], 'MB', dropped),
    row(`CPU time for ${singles}`, ['mock-single', 'cpu'], 's', inReadme),
    row(`CPU time for ${singles} to one replica`, ['mock-single', 'cpu'], 's', one),
    row('median latency of a single record', ['mock-single', 'p50'], 'ms'),
  ]
}

export const startRows: Row[] = [
  row('start with the code cache', ['mock-start', 'start'], 'ms'),
  row('first start after an installation', ['mock-start', 'firstStart'], 'ms'),
  row('memory after the start', ['mock-start', 'memory'], 'MB'),
]

const keyedRate = (trial: string, partitions: number, scale: number): Row =>
  row(
    `rate of writes to ${Math.ceil(partitions * scale)} partitions, while 3 groups read`,
    [trial, 'throughput'],
    'thousand/s',
  )

export const fewerPartitionsRows = ({ scale }: Sizes): Row[] =>
  FEWER_PARTITIONS.map((partitions) => keyedRate(`busy-${partitions}`, partitions, scale))

const DELAYED = `with ${SYNC_DELAY_MS} ms more for each sync`

export const syncRows = (sizes: Sizes): Row[] => [
  keyedRate('busy', BUSY_PARTITIONS, sizes.scale),
  ...fewerPartitionsRows(sizes),
  row(`median latency of a single write, ${DELAYED}`, ['slow-syncs', 'single'], 'ms'),
  row(
    `median delay from producer to group at ${count(PACED_RATE)} records a second, ${DELAYED}`,
    ['slow-syncs', 'p50'],
    'ms',
  ),
]

export const kafkaRows = ({ scale, loadSeconds, partitions }: Sizes): Row[] => [
  row('start, until the first write', ['start', 'time'], 's', inReadme),
  row('rate of writes from franz-go', ['writes', 'throughput'], 'thousand/s', {
    ...inReadme,
    yieldsTo: ['busy', 'throughput'],
  }),
  row('CPU time for each of these writes', ['writes', 'cpu'], 'µs'),
  { ...keyedRate('busy', BUSY_PARTITIONS, scale), ...inReadme },
  row('CPU time for each of these records', ['busy', 'cpu'], 'µs'),
  row('their median delay from producer to group', ['busy', 'p50'], 'ms'),
  row('their p99 delay from producer to group', ['busy', 'p99'], 'ms'),
  row('rate of writes from Java’s producer', ['java-writes', 'throughput'], 'thousand/s'),
  row('rate of writes with lz4', ['lz4-writes', 'throughput'], 'thousand/s'),
  row('CPU time for a write with lz4', ['lz4-writes', 'cpu'], 'µs'),
  row('rate of writes over TLS', ['tls-writes', 'throughput'], 'thousand/s'),
  row('CPU time for a write over TLS', ['tls-writes', 'cpu'], 'µs'),
  row('rate of reads', ['reads', 'throughput'], 'thousand/s'),
  row('CPU time for each of these reads', ['reads', 'cpu'], 'µs'),
  row('CPU time for a single record', ['single', 'cpu'], 'µs'),
  row('median latency of a single record', ['single', 'p50'], 'ms'),
  row('CPU time for compacting 250 MB', ['compaction', 'cpuSeconds'], 's'),
  row('pause in writes after a leader is killed', ['failover', 'gap'], 's', inReadme),
  row(`catch-up of a broker at ${THIN_MBIT} Mbit/s`, ['thin-link', 'time'], 's', {
    absent: { samsa: 'has no links' },
  }),
  row(`memory after ${loadSeconds} s with 40 clients`, ['memory', 'memory'], 'MB', inReadme),
  row(`creation of ${count(partitions)} partitions`, ['partitions', 'create'], 's'),
  row(`memory with ${count(partitions)} partitions`, ['partitions', 'memory'], 'MB'),
]

const UNSYNCED_MARK = '†'

const isUnsynced = ({ withoutSyncs = [] }: Results, { source }: Row) =>
  withoutSyncs.includes(source[0])

export const titleOf = (results: Results, row: Row): string =>
  isUnsynced(results, row) ? `${row.title} ${UNSYNCED_MARK}` : row.title

/** The paragraph below a table, if one of its titles has the mark. */
export const footnoteOf = (results: Results, rows: readonly Row[]): string =>
  rows.some((row) => isUnsynced(results, row))
    ? `\n\n${UNSYNCED_MARK} This figure was measured while Samsa did not sync records to disk, as with \`log.flush.before.commit=false\`.`
    : ''

export const LEVEL_PERCENT = 10

/** @returns how many times the other one is better than ours, if it is more than level */
export function leadOf(results: Results, { source, unit }: Row, ours: Contender, other: Contender) {
  const ratio = pairsOf(results, source, ours, other)?.ratio
  if (ratio === undefined) return undefined
  const lead = unit === 'thousand/s' ? 1 / ratio : ratio
  return lead > 1 + LEVEL_PERCENT / 100 ? lead : undefined
}
