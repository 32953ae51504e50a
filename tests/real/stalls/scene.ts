/** One cluster, and one process for each client, on which all situations play at the same time. */
import { join } from 'node:path'
import { logLevel, Partitioners } from 'kafkajs'
import { type Cluster, startCluster } from '../../../packages/npm/index.ts'
import { commitOffsets } from '../../../runtime/client/committed.ts'
import { groupLag } from '../../../runtime/client/lag.ts'
import { produce } from '../../../runtime/client/produce.ts'
import { createTopic } from '../../../runtime/client/topics.ts'
import { examining } from '../../../runtime/diagnosis/ask.ts'
import type { Cause, DiagnosisVerdict, Level } from '../../../runtime/observe/model/diagnosis.ts'
import { temporaryFolder } from '../../support/folders.ts'
import { eventually, HOUR_MS, NEVER_MS, sleep } from '../../support/hang.ts'
import { jvmArgs } from '../../support/jvm.ts'
import { openClient } from '../../support/patient/client.ts'
import { Kafka } from '../../support/patient/kafkajs.ts'
import { clientFolder, peersFolder } from '../../support/peers.ts'
import { last, type Program, root, start } from '../../support/processes.ts'

export type ClientKind = 'kafkajs' | 'confluent' | 'platformatic' | 'java' | 'share' | 'streams'

/** All else has the client's defaults, except that idle fetches wait longer. A handler throws on the value `poison`, and Java cannot read `garbled`. */
export type Consumer = {
  /** Absent: the situation's name, as for the client id and the topic. */
  group?: string
  clientId?: string
  topics?: string[]
  /** Not for KafkaJS, which would fail on the topic without a leader. */
  pattern?: string
  /** With the client's own names. */
  config?: Record<string, string | number>
  /** How long each record takes. Below 0, the handler also copes with `poison`. */
  handlerMs?: number
  /** It keeps the client's default, and starts at the end. */
  isLatest?: boolean
  commits?: boolean
  /** This partition is paused. */
  paused?: number
  /** These two are for Java. */
  commitsEachBatch?: boolean
  assignsItself?: boolean
}

export type Stage = ReturnType<Awaited<ReturnType<typeof openScene>>['stageOf']>

type Situation = {
  /** Also the name of its group, its client and its topic. */
  name: string
  about: string
  play(stage: Stage): Promise<unknown>
}

export type Stall = Situation & {
  cause: Cause
  level: Level
  says: RegExp
  advises: RegExp
  /** The cause comes in rounds, and the diagnosis is followed until it says this. */
  later?: RegExp
  /** The group has read all that it can, so `until.lag` does not fail. */
  hasNoLag?: true
  /** The cause that Kafka's protocol alone shows. */
  byProtocol?: Cause
  /** Follows the advice. */
  mend?(stage: Stage): Promise<unknown>
}

/** `shows` is a verdict that must occur, which proves that the consumer has run. */
export type Healthy = Situation & { shows: DiagnosisVerdict }

/** A topic that gets a record every 2 s. */
export const FLOW = 'flow'
/** Its only replica is on a broker that is stopped. */
export const OFFLINE = 'offline-partition'
/** Clients may describe it, but not read it. */
export const FORBIDDEN = 'missing-acl'

const here = (file: string) => join(root, 'tests/real/stalls', file)

function startPrograms(bootstrap: string, dir: string): Record<ClientKind, Program> {
  const inNode = (node: string, client: string, packages = root) =>
    start(node, [here('consumers.mjs'), bootstrap, client], {
      // Each consumer of librdkafka needs a thread while it connects.
      env: { NODE_PATH: join(packages, 'node_modules'), UV_THREADPOOL_SIZE: '16' },
    })
  const jvm = ['-Xmx384m', ...jvmArgs(clientFolder('java_4'), here('Consumers.java'))]
  // Java's newer consumers spin while they wait for a response, and would starve the brokers that owe it.
  const java = start('nice', ['-n', '3', 'java', ...jvm, bootstrap, dir])
  return {
    kafkajs: inNode(process.execPath, 'kafkajs'),
    confluent: inNode(process.execPath, 'confluent', clientFolder('confluent_node')),
    platformatic: inNode(process.execPath, 'platformatic', peersFolder),
    java,
    share: java,
    streams: java,
  }
}

async function startBrokers(): Promise<Cluster> {
  const ofInternal = ['offsets.topic', 'transaction.state.log', 'share.coordinator.state.topic']
  const cluster = await startCluster({
    brokers: 3,
    controllers: 1,
    console: true,
    acls: [{ user: 'ANONYMOUS', allow: ['Describe', 'Write', 'Create'], topic: FORBIDDEN }],
    config: {
      ...Object.fromEntries(ofInternal.map((topic) => [`${topic}.replication.factor`, 2])),
      ...Object.fromEntries(ofInternal.map((topic) => [`${topic}.num.partitions`, 2])),
      // Kafka's default. The kit's heartbeats are ten times as frequent.
      ...Object.fromEntries(
        ['consumer', 'share', 'streams'].map((kind) => [
          `group.${kind}.heartbeat.interval.ms`,
          5_000,
        ]),
      ),
      'default.replication.factor': 1,
      'min.insync.replicas': 1,
      'allow.everyone.if.no.acl.found': true,
      'transaction.max.timeout.ms': NEVER_MS,
      'group.share.max.record.lock.duration.ms': HOUR_MS,
    },
  })
  const client = openClient({ bootstrapServers: cluster.brokers })
  const { brokers } = await client.metadata([]).finally(client.close)
  const doomed = Math.max(...brokers.map(({ nodeId }) => nodeId))
  await cluster.createTopic(OFFLINE, { replicas: [[doomed]] })
  await cluster.produce(OFFLINE, [{ value: 'a' }])
  await cluster.node(doomed).stop()
  await cluster.createTopic(FLOW, { partitions: 2 })
  return cluster
}

export async function openScene() {
  const dir = temporaryFolder()
  const cluster = await startBrokers()
  const admin = openClient({ bootstrapServers: cluster.brokers })
  const bootstrap = (await admin.metadata([])).brokers.map((it) => `${it.host}:${it.port}`).join()
  await commitOffsets(admin, { group: 'first' }, new Map([[FLOW, new Map([[0, 0]])]]))
  const programs = startPrograms(bootstrap, dir)
  await Promise.all(Object.values(programs).map((program) => last(program).line(/^ready$/)))
  const kafka = new Kafka({ brokers: bootstrap.split(','), logLevel: logLevel.NOTHING })
  const ends: (() => Promise<unknown>)[] = []
  let [consumers, isOpen] = [0, true]

  /** Repeats a step in the background, until the scene closes. */
  function repeat(pauseMs: number, step: () => Promise<unknown>): void {
    async function run() {
      for (; isOpen; await sleep(pauseMs)) await step()
    }
    const running = run().catch((why) => isOpen && console.error(why))
    ends.push(() => Promise.race([running, sleep(pauseMs)]))
  }

  async function tell(client: ClientKind, command: object, response: string): Promise<void> {
    programs[client].child.stdin!.write(`${JSON.stringify(command)}\n`)
    await programs[client].line(new RegExp(`^${response}$`))
  }

  function stageOf(name: string) {
    const stops: (() => Promise<void>)[] = []
    const client = admin.fork()
    ends.push(async () => client.close())
    const diagnosis = examining(client, name)
    return {
      name,
      cluster,
      admin,
      repeat,
      /** The cluster's own methods give a request 10 s, which a very busy machine may exceed. */
      produce: produce.bind(null, admin),
      diagnosis,
      /**
       * A share group has offsets once it has fetched.
       *
       * @param offsets one for each partition; if absent, any commit is enough
       */
      untilCommitted: (offsets?: number[]) =>
        eventually(
          `offsets of ${name}`,
          () => sleep(500).then(() => groupLag(client, name)),
          ({ partitions }) =>
            partitions.some(({ committed }) => committed !== null) &&
            partitions.every((one) => !offsets || one.committed === offsets[one.partition]),
        ),
      untilVerdict: (verdict: DiagnosisVerdict) =>
        eventually(
          verdict,
          () => sleep(500).then(diagnosis),
          (found) => found.verdict === verdict,
        ),
      /** Creates the topic. @param values those of each partition, or their number */
      async fill(values: number | string[], partitions = 1, topic = name) {
        await createTopic(admin, { topic, partitions })
        const texts = Array.isArray(values) ? values : Array.from({ length: values }, () => 'a')
        const records = texts.map((value) => ({ key: 'k', value }))
        for (let partition = 0; partition < partitions && records.length > 0; partition++)
          await produce(admin, topic, records, { partition })
      },
      /** @returns a function that stops a consumer of Node */
      async consume(client: ClientKind, consumer: Consumer = {}) {
        const id = `${name}-${++consumers}`
        const usual = { group: name, clientId: name, topics: [name], config: {}, handlerMs: 0 }
        await tell(client, { id, client, ...usual, commits: true, ...consumer }, `started ${id}`)
        const stop = () => tell(client, { id, stop: true }, `stopped ${id}`)
        stops.push(stop)
        return stop
      },
      stopAll: () => Promise.all(stops.splice(0).map((stop) => stop())),
      commit: (offset: number) =>
        commitOffsets(admin, { group: name }, new Map([[name, new Map([[0, offset]])]])),
      /** Writes one record in a transaction. @param end absent: it stays open */
      async transact(end?: 'commit' | 'abort') {
        const producer = kafka.producer({
          transactionalId: name,
          transactionTimeout: NEVER_MS,
          createPartitioner: Partitioners.DefaultPartitioner,
        })
        await producer.connect()
        // Otherwise KafkaJS asks for all topics, and fails on the one without a leader.
        await producer.send({ topic: name, messages: [] })
        const transaction = await producer.transaction()
        await transaction.send({ topic: name, messages: [{ value: 'a' }] })
        if (end !== undefined) await transaction[end]()
        await producer.disconnect()
      },
    }
  }

  let flown = 0
  repeat(2_000, () => produce(admin, FLOW, [{ key: 'k', value: 'a' }], { partition: flown++ % 2 }))
  return {
    cluster,
    admin,
    bootstrap,
    stageOf,
    /** The errors of the clients, for a test that fails. */
    errorsOf: (name: string) =>
      [...new Set(Object.values(programs))].flatMap(({ errors }) =>
        errors.filter((it) => it.includes(name)),
      ),
    async close() {
      isOpen = false
      for (const { child } of Object.values(programs)) child.kill('SIGKILL')
      await Promise.all([
        ...ends.map((end) => end()),
        ...Object.values(programs).map((it) => it.exited),
      ])
      admin.close()
      await cluster.close()
    },
  }
}
