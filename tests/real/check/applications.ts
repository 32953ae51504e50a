/**
 * Billing applications for `samsa check`: each faulty one with its corrected twin.
 *
 * All give the right output without faults. A twin also does under faults, if it is started again
 * after it exits with an error.
 */
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { jvmArgs } from '../../support/jvm.ts'
import { clientFolder, type Peer, QUICK_JVM } from '../../support/peers.ts'

export type Commands = {
  faulty?: string[]
  twin: string[]
  env?: Record<string, string>
  /** A shell line that empties the database. */
  before?: string
  /** A shell line that prints the database. */
  result?: string
}

export type Application = {
  name: string
  client:
    | 'KafkaJS'
    | 'confluent-kafka'
    | 'franz-go'
    | 'Java'
    | 'Kafka Streams'
    | 'aiokafka'
    | 'Sarama'
  /** The test needs these clients installed. It passes them to `skipOneUnless`. */
  peers: Peer[]
  /** The finding that the faulty application must get. */
  kind?: 'lost' | 'duplicated' | 'reordered'
  expect: 'at-least-once' | 'exactly-once'
  setup: string
  /** @param dir a temporary directory for a database or state */
  prepare(dir: string): Promise<Commands>
}

type Program = Pick<Application, 'client' | 'peers' | 'setup' | 'prepare'>

const here = (name: string) => fileURLToPath(new URL(name, import.meta.url))
const setup = here('orders.yaml')
const shellLine = (...words: string[]) =>
  words.map((word) => `'${word.replaceAll("'", `'\\''`)}'`).join(' ')

/** The two commands differ in their last argument, which names the variant. */
const pairsOf =
  (client: Application['client'], peers: Peer[], command: () => string[]) =>
  (faulty: string, twin: string): Program => ({
    client,
    peers,
    setup,
    prepare: async () => ({ faulty: [...command(), faulty], twin: [...command(), twin] }),
  })

const javaPeers: Peer[] = ['javac', 'java-clients']
const jvm = () => ['java', '-Xmx256m', ...jvmArgs(clientFolder('java_4'), here('Billing.java'))]

const kafkajs = pairsOf('KafkaJS', [], () => [process.execPath, here('billing.mjs')])
const go = pairsOf('franz-go', ['go-billing'], () => [join(clientFolder('billing_go'), 'billing')])
const java = pairsOf('Java', javaPeers, jvm)

const nestjs = pairsOf('KafkaJS', ['nestjs'], () => [
  process.execPath,
  join(clientFolder('nestjs'), 'billing.mjs'),
])
const spring = pairsOf('Java', ['java', 'spring'], () => [
  'java',
  '-Xmx256m',
  ...QUICK_JVM,
  '-jar',
  join(clientFolder('spring'), 'target/billing.jar'),
])
const faststream = pairsOf('aiokafka', ['faststream'], () => [
  'python3',
  join(clientFolder('faststream'), 'packages/billing.py'),
])
const watermill = pairsOf('Sarama', ['watermill'], () => [
  join(clientFolder('watermill'), 'billing'),
])

const python = (service: string, faulty: string, twin: string): Program => ({
  client: 'confluent-kafka',
  peers: ['python-clients'],
  setup,
  async prepare(dir) {
    const env = { PYTHONPATH: join(clientFolder('python'), 'packages') }
    const command = ['python3', here('billing.py'), service]
    if (service !== 'database') {
      return { faulty: [...command, faulty], twin: [...command, twin], env }
    }
    const file = join(dir, 'billing.db')
    return {
      faulty: [...command, faulty, file],
      twin: [...command, twin, file],
      env,
      before: shellLine('python3', here('database.py'), 'reset', file),
      result: shellLine('python3', here('database.py'), 'print', file),
    }
  },
})

const loses = { kind: 'lost', expect: 'at-least-once' } as const
const reorders = { kind: 'reordered', expect: 'at-least-once' } as const
const duplicates = { kind: 'duplicated', expect: 'exactly-once' } as const

/** Their sources are in `frameworks/`. Only Spring keeps its default of `latest`, because it commits that offset at once. */
export const onFrameworks: Application[] = [
  { name: 'NestJS with an emit that is not awaited', ...nestjs('no-await', 'await') },
  { name: 'Spring Boot with a send that is not joined', ...spring('no-join', 'join') },
  { name: 'FastStream with its default ack policy', ...faststream('default-ack', 'nack-on-error') },
  { name: 'Watermill with its default acks', ...watermill('default-acks', 'acks-all') },
].map((pair) => ({ ...pair, ...loses, setup }))

export const applications: Application[] = [
  {
    name: 'a commit before the work',
    ...loses,
    ...kafkajs('commit-then-send', 'send-then-commit'),
  },
  { name: 'a send that is not awaited', ...loses, ...kafkajs('no-await', 'await') },
  { name: 'a swallowed error of a send', ...loses, ...kafkajs('log-error', 'rethrow-error') },
  {
    name: 'auto-commit with a queue of workers',
    ...loses,
    ...python('workers', 'store-when-polled', 'store-when-done'),
  },
  { name: 'no flush on SIGTERM', ...loses, ...python('batches', 'stop-at-once', 'flush') },
  {
    name: 'a database without deduplication',
    ...duplicates,
    ...python('database', 'insert-always', 'insert-once'),
  },
  {
    name: 'a commit before a database write',
    ...loses,
    ...python('database', 'commit-then-insert', 'insert-once'),
  },
  { name: 'no flush at the end of a job', ...loses, ...go('job-sleeps', 'job-flushes') },
  { name: 'acks=1', ...loses, ...go('acks-1', 'acks-all') },
  { name: 'no transaction', ...duplicates, ...go('acks-all', 'transactions') },
  { name: 'retries that reorder', ...reorders, ...java('pipelined', 'in-order') },
  { name: 'retries that duplicate', ...duplicates, ...java('skip-billed', 'offsets-inside') },
  {
    name: 'offsets outside the transaction',
    ...duplicates,
    ...java('offsets-outside', 'offsets-inside'),
  },
  {
    name: 'Kafka Streams with exactly_once_v2',
    client: 'Kafka Streams',
    peers: javaPeers,
    expect: 'exactly-once',
    setup,
    prepare: async (dir) => ({ twin: [...jvm(), 'streams', dir] }),
  },
  ...onFrameworks,
]
