/** Writes the README's section "Speed". A sentence whose figures are missing is left out. */
import { GENERATED } from './page.ts'
import { type Contender, MOCKS, medianOf, pairsOf, type Results, type Source } from './results.ts'
import { count, leadOf, mockRows, rounded } from './rows.ts'

/** A ratio of one reads as "1.0 times". */
const TWO_DIGITS = { minimumSignificantDigits: 2, maximumSignificantDigits: 2 }

const sentence = (parts: TemplateStringsArray, ...figures: (string | undefined)[]): string =>
  figures.includes(undefined) ? '' : String.raw(parts, ...figures)

const bullet = (...sentences: string[]): string[] => {
  const text = sentences.filter((each) => each !== '').join('\n  ')
  return text === '' ? [] : [`- ${text}`]
}

function amount(value: number, unit: 's' | 'ms' | 'MB'): string {
  if (unit === 'MB' && value >= 1_000) return `${rounded(value / 1_024, 2)} GB`
  return `${rounded(value, 2)} ${unit}`
}

const wordsOf = (results: Results) => ({
  of: (source: Source, unit: Parameters<typeof amount>[1]) => (contender: Contender) => {
    const value = medianOf(results, source, contender)
    return value === undefined ? undefined : amount(value, unit)
  },
  times: (source: Source, theirs: Contender) => (ours: Contender) => {
    const pairs = pairsOf(results, source, ours, theirs)
    return pairs?.ratio.toLocaleString('en', TWO_DIGITS)
  },
})

function besideKafka(results: Results): string[] {
  const { of, times } = wordsOf(results)
  const { loadSeconds, partitions, mostPartitions } = results.sizes
  const start = of(['start', 'time'], 's')
  const memory = of(['memory', 'memory'], 'MB')
  const pause = of(['failover', 'gap'], 's')
  const writes = times(['writes', 'throughput'], 'kafka')
  const java = times(['java-writes', 'throughput'], 'kafka')
  const reads = times(['reads', 'throughput'], 'kafka')
  const single = times(['single', 'cpu'], 'kafka')
  const cost = (trial: Source[0], contender: Contender) =>
    sentence`${of([trial, 'memory'], 'MB')(contender)} and ${of([trial, 'create'], 's')(contender)}` ||
    undefined
  return [
    bullet(
      sentence`Samsa accepts its first write after ${start('samsa')}, and Kafka after ${start('kafka')}.`,
      sentence`After ${count(loadSeconds)} s under the load of 40 clients, Samsa uses ${memory('samsa')} of memory, and Kafka ${memory('kafka')} with its default heaps.`,
    ),
    bullet(
      sentence`Samsa writes at ${writes('samsa')} times the rate of a warm Kafka from franz-go, and at ${java('samsa')} times from Java's producer.`,
      sentence`With a process for each node, the factors are ${writes('nats')} and ${java('nats')}.`,
    ),
    bullet(
      sentence`Samsa reads at ${reads('samsa')} times Kafka's rate.`,
      sentence`Single records cost ${single('samsa')} times Kafka's CPU time, and ${single('nats')} times with a process for each node.`,
    ),
    bullet(
      sentence`After a leader is killed, writes pause for ${pause('samsa')}. On Kafka, they pause for ${pause('kafka')}.`,
      sentence`If each node of Samsa has a process, and that is killed, they pause for ${pause('nats')}.`,
    ),
    bullet(
      sentence`Creating ${count(partitions)} partitions, of which 1 % hold records, takes ${cost('partitions', 'samsa')}. Kafka needs ${cost('partitions', 'kafka')}.`,
      sentence`For ${count(mostPartitions)} partitions, of which 1 % hold records, Samsa needs ${cost('most-partitions', 'samsa')}.`,
    ),
  ].flat()
}

function besideMocks(results: Results): string[] {
  const { of, times } = wordsOf(results)
  const start = of(['mock-start', 'start'], 'ms')
  const first = of(['mock-test', 'first'], 'ms')
  const later = of(['mock-test', 'later'], 'ms')
  const ofKfake = (...source: Source) => times(source, 'kfake')('samsa')
  const isBehind = mockRows(results.sizes).some((row) =>
    MOCKS.some((mock) => leadOf(results, row, row.ours ?? 'samsa', mock)),
  )
  return [
    bullet(
      sentence`Samsa is ready after ${start('samsa')}, kfake after ${start('kfake')}, and librdkafka's mock after ${start('librdkafka')}.`,
    ),
    bullet(
      sentence`The first KafkaJS test takes ${first('samsa')}, and a later one ${later('samsa')}. On kfake, they take ${first('kfake')} and ${later('kfake')}.`,
    ),
    bullet(
      sentence`Samsa writes at ${ofKfake('mock-bulk', 'writes')} times kfake's rate with ${ofKfake('mock-bulk', 'writeCpu')} times its CPU time, and reads at ${ofKfake('mock-bulk', 'reads')} times its rate.`,
      sentence`Single records cost ${ofKfake('mock-single', 'cpu')} times kfake's CPU time.`,
    ),
    bullet(
      isBehind
        ? 'The benchmark lists [where a mock is ahead](docs/benchmark/README.md#where-a-mock-is-ahead). For that price, Samsa has three real replicas and elections, while a mock keeps one copy.'
        : '',
    ),
  ].flat()
}

const speedOf = (results: Results): string => `## Speed

${GENERATED}

These figures are for \`samsa start\`, with three nodes in one process. They come from one run of the [benchmark](docs/benchmark/README.md) (${results.machine}, Node ${results.versions['Node']}).
Beside Apache Kafka ${results.versions['Apache Kafka']}:

${besideKafka(results).join('\n')}

Beside the mocks of franz-go (kfake) and librdkafka, with \`--ephemeral\` and without a warm-up:

${besideMocks(results).join('\n')}

`

const SECTION = /^## Speed\n[\s\S]*?(?=^## )/m

export function withSpeed(readme: string, results: Results): string {
  if (!SECTION.test(readme)) throw new Error('the README has no section "Speed"')
  return readme.replace(SECTION, () => speedOf(results))
}
