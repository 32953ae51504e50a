/**
 * Four real clients of the Schema Registry, and `cluster.produce`, write one order in each format.
 * Each of them reads all of these records. `clients/schemas/job.ts` describes the programs' work.
 */
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { type Cluster, startCluster } from '../../packages/npm/index.ts'
import { schemaTypes } from '../../runtime/schema-formats/model/schema.ts'
import { samsa } from '../cluster/cli/support/copies.ts'
import { temporaryFolder } from '../support/folders.ts'
import { writeProperties } from '../support/launch/nodes.ts'
import { clientFolder, skipUnless } from '../support/peers.ts'
import { root, run } from '../support/processes.ts'
import { realSuite } from '../support/real-suite.ts'
import { type Job, type Report, versionsFor, WORK } from './clients/schemas/job.ts'

const program = (name: string) => join(root, 'tests/real/clients/schemas', name)
const PROGRAMS = {
  kafkajs: [process.execPath, program('kafkajs.mjs')],
  confluent: [process.execPath, program('confluent.mjs')],
  python: ['python3', program('confluent.py')],
  go: [join(clientFolder('schemas_go'), 'schemas')],
}
const ENV = {
  PEER_FOLDER: clientFolder('schemas_node'),
  PYTHONPATH: join(clientFolder('schemas_python'), 'packages'),
}

const topicsOf = (...writers: string[]) =>
  writers.flatMap((writer) => schemaTypes.map((format) => `${writer}-${format}`))
const TOPICS = topicsOf(...Object.keys(PROGRAMS), 'samsa')
const WITH_GUID = topicsOf('confluent', 'python').map((topic) => `${topic} guid`)
const RECORDS = [...TOPICS.map((topic) => `${topic} id`), ...WITH_GUID]

/** The kafkajs client knows no GUIDs, and writes Protobuf without the indexes of the message. */
const unreadableFor = (client: string) =>
  client === 'kafkajs' ? WITH_GUID : ['kafkajs-PROTOBUF id']

/** A client reports those for which it has a call. */
const ADMIN: Record<string, unknown> = {
  incompatible: 409,
  isCompatible: false,
  namesField: true,
  isFound: true,
  isLatest: true,
  isListed: true,
  isReferenced: true,
  types: ['AVRO', 'JSON', 'PROTOBUF'],
  contexts: ['.'],
  versions: [1, 2],
  level: 'FULL',
  defaultLevel: 'BACKWARD',
  mode: 'READONLY',
  defaultMode: 'READWRITE',
  deletedVersion: 2,
  deletedSoftly: [1],
  deletedForGood: [1, 2],
  unknown: 404,
  wrongPassword: 401,
}

const test = realSuite('clients of the Schema Registry')

if (skipUnless('schema-clients')) {
  let cluster: Cluster
  let job: Job
  const reports = new Map<string, Report>()

  async function ask(path: string, body?: object) {
    const authorization = `Basic ${btoa(`${job.username}:${job.password}`)}`
    const headers = { authorization, 'content-type': 'application/json' }
    const request = body ? { method: 'POST', body: JSON.stringify(body) } : {}
    const response = await fetch(`${job.url}${path}`, { ...request, headers })
    assert.is(response.status, 200)
    return Object(await response.json())
  }

  async function writeAsSamsa() {
    for (const [schemaType, { name, address, order }] of Object.entries(WORK.formats)) {
      const subject = `samsa-${schemaType}-value`
      const references = [{ name, subject: name, version: 1 }]
      await ask(`/subjects/${encodeURIComponent(name)}/versions`, { schemaType, schema: address })
      await ask(`/subjects/${subject}/versions`, { schemaType, schema: order, references })
      await cluster.produce(`samsa-${schemaType}`, [{ key: 'id', value: WORK.order }], { subject })
    }
  }

  async function runClient([client, [command = '', ...args]]: [string, string[]]) {
    const output = await run(
      command,
      [...args, JSON.stringify({ ...job, ...versionsFor(client) })],
      {
        env: ENV,
      },
    )
    reports.set(client, JSON.parse(output.join('')))
  }

  test.before(async () => {
    cluster = await startCluster({
      brokers: 1,
      security: 'SASL_PLAINTEXT',
      schemaRegistry: true,
      topics: Object.fromEntries(TOPICS.map((topic) => [topic, { partitions: 1 }])),
    })
    const { librdkafka } = cluster.access()
    job = {
      ...WORK,
      bootstrap: String(librdkafka['bootstrap.servers']),
      url: String(cluster.schemaRegistryUrl),
      username: String(librdkafka['sasl.username']),
      password: String(librdkafka['sasl.password']),
      topics: TOPICS,
      count: RECORDS.length,
    }
  })
  test.after(() => cluster.close())

  test('all clients log in, register their schemas and write at the same time', async () => {
    await Promise.all([writeAsSamsa(), ...Object.entries(PROGRAMS).map(runClient)])
  })

  for (const client of Object.keys(PROGRAMS)) {
    test(`${client} reads the records of all writers`, () => {
      const { read } = reports.get(client)!
      for (const record of RECORDS) {
        if (unreadableFor(client).includes(record)) assert.type(read[record], 'string', record)
        else assert.equal({ [record]: read[record] }, { [record]: WORK.order })
      }
    })

    test(`${client} manages a subject, and is refused an incompatible schema and a wrong password`, () => {
      const { admin } = reports.get(client)!
      const calls = ['incompatible', 'wrongPassword', ...Object.keys(admin)]
      assert.equal(admin, Object.fromEntries(calls.map((call) => [call, ADMIN[call]])))
    })
  }

  test('cluster.records reads the records of all writers', async () => {
    const records = (await Promise.all(TOPICS.map((topic) => cluster.records(topic)))).flat()
    assert.equal(
      records.map((record) => record.json()),
      RECORDS.map(() => WORK.order),
    )
  })

  test('samsa copy brings the records of all writers to another registry, also by a directory', async () => {
    const file = join(temporaryFolder(), 'source.properties')
    writeProperties(file, {
      ...cluster.access().librdkafka,
      'schema.registry.url': job.url,
      'basic.auth.user.info': `${job.username}:${job.password}`,
    })
    const [copy, directory] = [['copy', ...TOPICS, '--source-config', file], temporaryFolder()]
    for (const commands of [
      [copy],
      [
        [...copy, '--into', directory],
        ['copy', directory],
      ],
    ]) {
      await using target = await startCluster({ brokers: 1, schemas: { a: 'string', b: 'int' } })
      for (const command of commands) await samsa(target, command)
      const records = (await Promise.all(TOPICS.map((topic) => target.records(topic)))).flat()
      assert.equal(
        records.map((record) => record.json()),
        RECORDS.map(() => WORK.order),
      )
    }
  })

  test('a schema has one id, whichever client sent it in whichever form', async () => {
    for (const format of schemaTypes) {
      const topics = TOPICS.filter((topic) => topic.endsWith(format))
      const latest = await Promise.all(
        topics.map((each) => ask(`/subjects/${each}-value/versions/latest`)),
      )
      assert.is(new Set(latest.map(({ id }) => id)).size, 1, JSON.stringify(latest, null, 2))
    }
  })
}

test.run()
