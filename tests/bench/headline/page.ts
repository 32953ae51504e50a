/** Writes the benchmark's page. Every figure and every verdict in it follows from the results. */
import { BUSY_PARTITIONS } from '../day/phases.ts'
import { isLevel, RISE_PERCENT, STEPS, WARM_STEP_SECONDS } from '../day/warm-up.ts'
import { CONTENDERS, type Contender } from '../schedule.ts'
import { BACKLOG_SECONDS, ROUND_TRIP_MS } from '../thin-link/catch-up.ts'
import { MOCKS, medianOf, pairsOf, type Results } from './results.ts'
import {
  count,
  fewerPartitionsRows,
  footnoteOf,
  kafkaRows,
  LEVEL_PERCENT,
  leadOf,
  mockRows,
  type Row,
  rounded,
  startRows,
  syncRows,
  titleOf,
} from './rows.ts'

export const GENERATED =
  '<!-- `npm run bench -- --pages` writes this from results.json. Edit tests/bench/headline/. -->'

export const table = (head: readonly string[], lines: readonly (readonly string[])[]): string =>
  [head, head.map(() => '---'), ...lines].map((cells) => `| ${cells.join(' | ')} |`).join('\n')

export function figure(
  results: Results,
  { source, unit, absent }: Row,
  contender: Contender,
): string {
  const value = medianOf(results, source, contender)
  if (value !== undefined) return `${rounded(value, 3)} ${unit}`
  const runs = results.runs[source[0]]?.[contender]
  return absent?.[contender] ?? (runs?.every((run) => run === null) ? 'failed' : '–')
}

function ratio(results: Results, { source }: Row, ours: Contender, theirs: Contender): string {
  const pairs = pairsOf(results, source, ours, theirs)
  if (pairs === undefined) return '–'
  const [middle, min, max] = [pairs.ratio, pairs.min, pairs.max].map((value) => rounded(value, 2))
  return pairs.count === 1
    ? `${middle} (1 pair)`
    : `${middle} (${min}–${max}, ${pairs.count} pairs)`
}

const mockTable = (results: Results): string =>
  table(
    ['', 'Samsa', 'kfake', 'librdkafka’s mock', 'Samsa ÷ kfake', 'Samsa ÷ librdkafka'],
    mockRows(results.sizes).map((row) => {
      const { title, ours = 'samsa' } = row
      const figures = [ours, ...MOCKS].map((contender) => figure(results, row, contender))
      return [title, ...figures, ...MOCKS.map((mock) => ratio(results, row, ours, mock))]
    }),
  )

const startTable = (results: Results): string =>
  table(
    ['', '`samsa start`', '`startCluster()`', 'Node alone', 'command ÷ library'],
    startRows.map((row) => [
      row.title,
      ...(['samsa', 'library', 'node'] as const).map((each) => figure(results, row, each)),
      ratio(results, row, 'samsa', 'library'),
    ]),
  )

const kafkaTable = (results: Results): string =>
  table(
    ['', 'Kafka', 'Samsa', 'Samsa over NATS', 'Samsa ÷ Kafka', 'over NATS ÷ Kafka'],
    kafkaRows(results.sizes)
      .filter(({ source }) => source[0] in results.runs)
      .map((row) => [
        titleOf(results, row),
        ...(['kafka', 'samsa', 'nats'] as const).map((each) => figure(results, row, each)),
        ...(['samsa', 'nats'] as const).map((form) => ratio(results, row, form, 'kafka')),
      ]),
  )

function costOfSyncs(results: Results): string {
  const rows = syncRows(results.sizes).filter(({ source }) => results.runs[source[0]]?.unsynced)
  if (rows.length === 0) return ''
  const others = ['kafka', 'syncingKafka', 'unsynced'] as const
  const names = ['Kafka', CONTENDERS.syncingKafka, 'Samsa without syncs']
  const lines = rows.map((row) => [
    row.title,
    ...(['nats', ...others] as const).map((each) => figure(results, row, each)),
    ...others.map((other) => ratio(results, row, 'nats', other)),
  ])
  return `

### The cost of syncs

Samsa runs over NATS here. *Samsa without syncs* has \`log.flush.before.commit=false\`. *Kafka that syncs* is the same warm cluster as *Kafka*, with \`flush.messages=1\` on the topic.

${table(['', 'Samsa', ...names, ...names.map((name) => `÷ ${name}`)], lines)}

Except for the single write, all rows use the producers and groups of the trial \`busy\`. In the rows with slower syncs, a preloaded library delays each sync, and the producers write to ${BUSY_PARTITIONS} partitions.`
}

/** Counts the figures in which the other one is ahead of a form of Samsa. Names them, or the rest if that is shorter. */
function leads(results: Results, rows: readonly Row[], form: Contender, other: Contender): string {
  const [ours, theirs] = [CONTENDERS[form], CONTENDERS[other]]
  const compared = rows.filter(({ source, ours = form }) => pairsOf(results, source, ours, other))
  if (compared.length === 0) return `- ${theirs} and ${ours} were not compared.`
  const ahead = compared.filter((row) => leadOf(results, row, row.ours ?? form, other))
  const rest = compared.filter((row) => !ahead.includes(row))
  const share = `- ${theirs} is ahead of ${ours} in ${ahead.length || 'none'} of ${compared.length} figures`
  if (ahead.length === 0 || rest.length === 0) return `${share}.`
  const titles = (some: Row[]) => some.map(({ title }) => `*${title}*`).join(', ')
  return ahead.length > rest.length
    ? `${share}. The exceptions are: ${titles(rest)}.`
    : `${share}: ${titles(ahead)}.`
}

function mostPartitions(results: Results): string {
  const rows: Row[] = [
    { title: 'creation', source: ['most-partitions', 'create'], unit: 's' },
    { title: 'memory', source: ['most-partitions', 'memory'], unit: 'MB' },
    {
      title: 'start after `kill -9`, until the first write',
      source: ['most-partitions', 'recovery'],
      unit: 's',
    },
  ]
  const figures = table(
    [`Samsa with ${count(results.sizes.mostPartitions)} partitions, of which 1 % hold records`, ''],
    rows.map((row) => [titleOf(results, row), figure(results, row, 'samsa')]),
  )
  return figures + footnoteOf(results, rows)
}

function setUp({ commit, day, minutes, machine, versions, sizes, added = {} }: Results): string {
  const listed = (all: Results['versions']) => Object.entries(all).map((pair) => pair.join(' '))
  const software = listed(versions)
  const later = Object.entries(added).map(([name, own]) => {
    const differences = [own.machine, ...listed(own.versions)].filter(
      (each) => each !== machine && !software.includes(each),
    )
    return [
      `separate run of \`${name}\``,
      [`commit ${own.commit}`, own.day, ...differences].join(', '),
    ]
  })
  const trial = sizes.scale === 1 ? [] : [['size', 'a trial with tiny loads and no warm-up']]
  return table(
    ['set-up', ''],
    [
      ['Samsa', `commit ${commit}`],
      ['run', `${day}, ${Math.round(minutes)} min`],
      ['machine', machine],
      ['software', software.join(', ')],
      ...trial,
      ...later,
    ],
  )
}

function failuresOf({ failures }: Results): string {
  if (failures.length === 0) return ''
  const lines = failures.map(
    ({ trial, contender, why }) =>
      `- ${CONTENDERS[contender]} in \`${trial}\`: \`${why.replaceAll('`', "'")}\``,
  )
  return `\n## Runs that failed\n\nThe figures above leave these runs out.\n\n${lines.join('\n')}\n`
}

const besideMocks = (results: Results): string => `## Beside the mocks

Samsa runs as \`samsa start --ephemeral\`, with its console. [kfake](https://pkg.go.dev/github.com/twmb/franz-go/pkg/kfake) and librdkafka's mock cluster
run as programs of their own. All have three brokers. Each run gets a new process without a warm-up, as a test does.

${mockTable(results)}

- The start time is measured from launching the process until it prints its addresses.
- A KafkaJS test creates a topic, writes ten records, and reads them in a new group. It runs six times on one cluster, and the first run is shown apart from the other five.
  KafkaJS is warmed up beforehand. It sleeps for 100 ms whenever it has created a topic.
- franz-go writes records of 100 B to six partitions, in batches of 64 KiB and with \`acks=all\`, and then reads them. It sends single records at 2,000 a second, without linger.
- Samsa's topics have three replicas, unless a row says one.
- Samsa writes its logs to temporary files, whose page cache does not count as its memory. kfake keeps all records in its process, so they count as its memory.

librdkafka's mock has no CreateTopics, so it starts with the topics already created. It keeps only the last 5 MB of each partition. The benchmark turns off this mock's delay before a group's first rebalance.

### Where a mock is ahead

${MOCKS.map((mock) => leads(results, mockRows(results.sizes), 'samsa', mock)).join('\n')}

Both mocks are compiled programs whose brokers share one copy of each record in memory. Samsa has to start Node.js, elect leaders, and replicate records, metadata and the state of groups.
In return, a [fault](../guide/faults.md) in Samsa causes the elections, shrinking ISRs and truncations that Kafka would show. If your tests need none of that, use a mock.

### The command and the library

${startTable(results)}

Only the first start after an installation runs without the [code cache](../reference/start-time.md#the-code-cache). The other start times use the cache that this first start wrote. For the remaining comparisons with the mocks, the KafkaJS tests fill the cache, so it also has the code that handles requests.
The time of \`startCluster()\` includes starting Node.js and importing Samsa. This cluster has no console.`

/** The methods of the trials that older results lack. */
const NOTES = {
  busy: `In the trial \`busy\`, ten producers write keyed records of 300 B at full speed, so their batches are tiny, and three groups read them.
  The delay is measured from the call that sends the record. It includes time in the producer's queue, which holds 2,000 unacknowledged records.`,
  'lz4-writes': `With lz4, franz-go writes 250,000 varied JSON records of 1 KiB to the warm clusters.`,
  'tls-writes': `Over TLS, franz-go writes 250,000 such records uncompressed, after a warm-up with the same load. All systems use AES-128-GCM, and encrypt only the connections of clients.`,
  compaction: `The compacted partition has one replica, segments of 20 MB, and nine records for each of 100,000 keys. Only the CPU time of that replica's broker counts, and each cluster has compacted twice before.`,
  'thin-link': `For the catch-up, proxies limit the bandwidth into each node, and add a round trip of ${ROUND_TRIP_MS} ms. Over NATS, each node has its own NATS server.
  In a new cluster, a stopped broker starts again. It has 600 idle partitions, and a backlog whose transfer takes ${BACKLOG_SECONDS} s. The measurement begins when 1 % of the backlog has crossed the link.
  Meanwhile, a producer writes ten times a second to the other brokers, and these writes must succeed.`,
}

const notesOf = ({ runs }: Results): string =>
  Object.entries(NOTES)
    .map(([trial, note]) => (trial in runs ? `\n- ${note}` : ''))
    .join('')

function warmUpOf({ warmUps = {} }: Results): string {
  if (warmUps.kafka === undefined) return ''
  const rates = warmUps.kafka.map((rate) => rounded(rate, 3)).join(', ')
  return `

### The warm-up for busy partitions

To warm up, Kafka runs the trial \`busy\` in up to ${STEPS.max} steps of ${WARM_STEP_SECONDS} s until its rate is *level*: the median of the last ${STEPS.compared} steps is at most ${RISE_PERCENT} % above that of the ${STEPS.compared} before them.
Its steps reached ${rates} thousand records a second, which is ${isLevel(warmUps.kafka) ? 'level' : '**not level**, so it may get faster'}.`
}

const besideKafka = (results: Results): string => `## Beside Apache Kafka

Samsa runs as \`samsa start\`, with its console and a data directory. Its three nodes share one process, so they replicate without sockets.
*Samsa over NATS* has [one process for each node](../operate/setup.md#links-between-nodes), as Kafka has.
Kafka runs as three JVMs with the options of its start script (a fixed heap of 1 GB each, G1), and logs only errors.
All three systems use three replicas, \`min.insync.replicas=2\` and \`acks=all\`. By default, Samsa [syncs a record](../operate/guarantees.md#power-cuts) before it acknowledges it, and Kafka does not.

${kafkaTable(results)}${footnoteOf(results, kafkaRows(results.sizes))}

- The start time includes formatting the directories.
- Writes, reads and single records are measured on warm clusters. To warm a cluster, franz-go repeats its writes until the rate stops rising, at most 24 times. Each of the other loads also runs before it is measured.
  The clusters that are not measured stay idle meanwhile.
- franz-go runs the same loads as against the mocks, and its reads come from the page cache. Java's producer is Kafka's \`ProducerPerformance\` with records of 1 KiB, in a new JVM for each run.
- Both systems detect a killed leader with their defaults. Kafka waits for a timeout, while Samsa notices that the node's process has ended. If a machine goes silent, Samsa waits for the same timeout.
  When Samsa's nodes share a process, the benchmark kills the leader through the [control port](../reference/control-api.md).
- The 40 clients are 20 producers with 4,000 records a second together, and 20 consumers in four groups. Each run has a new cluster, and the figure is the mean of the last third of the load.
- Partitions are created on a new cluster, 1,000 in each topic, and 1 % of them get a record. The creation time ends when the nodes' CPU use falls below half a core.${notesOf(results)}${warmUpOf(results)}${costOfSyncs(results)}

### Where Kafka is ahead

${(['samsa', 'nats'] as const).map((form) => leads(results, [...kafkaRows(results.sizes), ...fewerPartitionsRows(results.sizes)], form, 'kafka')).join('\n')}

### Many partitions

${mostPartitions(results)}

A partition [needs little memory until it gets records](../operate/many-partitions.md). Kafka was not measured at this size.`

export const pageOf = (results: Results): string => `# Benchmark

${GENERATED}

All figures come from one run of \`npm run bench -- --headline\`, which takes 45 to 100 minutes, depending on the machine.${results.added ? ' The table below lists the trials that ran separately.' : ''}
The benchmark needs Linux, Java 25, Maven, Go, a C compiler and librdkafka, which \`tests/support/peers/install.sh\` installs. [results.json](results.json) has every single measurement.

${setUp(results)}

Each system runs once in each round, and a figure is the median of its runs. The runs of two systems in the same round form a *pair*, which gives one ratio.
The tables show the median of these ratios, with the lowest and the highest in parentheses. This median can differ from the ratio of the two figures.
A system is *ahead* if it is better by more than ${LEVEL_PERCENT} %. CPU time and resident memory include all processes of the servers, but not the clients or the page cache.
No console page is open, because an open page slows Samsa down.

Servers and clients share the machine's cores, so the client is often the bottleneck. The figures apply to a laptop or a CI runner.
They say nothing about large servers, where Kafka uses many cores and a Samsa node still has one thread.

${besideMocks(results)}

${besideKafka(results)}
${failuresOf(results)}`
