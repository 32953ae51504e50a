/** `--setup FILE` and `--topic`: a cluster has its contents before the first client gets a response. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { logLevel } from 'kafkajs'
import * as assert from 'uvu/assert'
import { clusterOptions } from '../../../cli/cluster-arguments.ts'
import { type Cluster, startCluster } from '../../../packages/npm/index.ts'
import { WrittenJson } from '../../../runtime/client/content.ts'
import { createLogger } from '../../../runtime/system/logging.ts'
import { kitOfCluster } from '../../../testkit/cluster/running.ts'
import { readSetup } from '../../../testkit/setup-file/setup.ts'
import { topicFlagsIn, withTopicFlags } from '../../../testkit/setup-file/topic-flag.ts'
import { samsaArgs, startSamsa } from '../../support/launch/samsa.ts'
import { openClient } from '../../support/patient/client.ts'
import { Kafka } from '../../support/patient/kafkajs.ts'
import { freePort } from '../../support/ports.ts'
import { root } from '../../support/processes.ts'
import { realSuite } from '../../support/real-suite.ts'
import { folder, refusal, saved } from './support/saved-files.ts'

const test = realSuite('setup files')

const manual = readFileSync(join(root, 'docs/guide/setup-file.md'), 'utf8')
const shown = (language: string) => new RegExp(`\`\`\`${language}\n([^]*?)\`\`\``).exec(manual)![1]!

test('samsa run gives its command the cluster of the manual’s file, and a login', async () => {
  saved('customers.jsonl', shown('jsonl'))
  saved(
    'invoice.avsc',
    '{"type":"record","name":"Invoice","fields":[{"name":"total","type":"int"}]}',
  )
  saved('invoices.jsonl', '{ "total": 5 }\r\n')
  const file = saved('kafka.yaml', shown('yaml'))
  const script = `
    echo "$KAFKA_SECURITY_PROTOCOL $KAFKA_SASL_MECHANISM $KAFKA_SASL_USERNAME $KAFKA_SASL_PASSWORD"
    "$@" topics --json
    for topic in orders customers greetings; do "$@" consume $topic --json --command-config "$SAMSA_ADMIN_CONFIG"; done
    "$@" consume invoices --command-config "$SAMSA_ADMIN_CONFIG"`
  const command = ['sh', '-c', script, 'sh', process.execPath, ...samsaArgs]
  const flags = ['--brokers', '1', '--setup', file, '--sasl-mechanism', 'SCRAM-SHA-512']
  const program = startSamsa(['run', ...flags, '--', ...command])
  assert.is(await program.exited, 0, program.errors.join('\n'))
  const [login, topicsOfClient, ...lines] = program.lines
  assert.is(login, 'SASL_PLAINTEXT SCRAM-SHA-512 client client-secret')
  assert.is(lines.pop(), '{"total":5}')
  assert.is(topicsOfClient, '[]')
  assert.equal(
    lines
      .map((line) => JSON.parse(line))
      .map(({ key, value }) => `${key} ${value}`)
      .sort(),
    [
      '007 {"item":"a book"}',
      'ada {"city":"London"}',
      'grace {"city":"New York"}',
      'null good morning',
      'null hello',
    ],
  )
})

test('files are read alike, however an editor has saved them', async () => {
  const yaml = 'topics: # all\n  größe:\n    partitions: 2\n    values:\n      - "a // b"\n'
  const json =
    '// all\n{\n\t"topics": {\n\t\t"größe": { /* one */ "partitions": 2, "values": ["a // b",], },\n\t}\n}\n'
  const savings = [
    (text: string) => text,
    (text: string) => `\ufeff${text.replaceAll('\n', '\r\n')}`,
    (text: string) => text.replaceAll('\n', '\r'),
    (text: string) => Buffer.from(`\ufeff${text}`, 'utf16le'),
  ]
  const expected = { topics: { größe: { partitions: 2, records: [{ value: 'a // b' }] } } }
  for (const save of savings) {
    assert.equal(await readSetup(saved('saved.yml', save(yaml))), expected)
    assert.equal(await readSetup(saved('saved.json', save(json))), expected)
  }
})

test('numbers keep their digits where Kafka stores a text', async () => {
  const text = `
    x-kept: &kept { config: { retention.ms: 9223372036854775807 } }
    users: { 42: 0123 }
    topics: { 2024: { <<: *kept, records: [{ key: 1.50, value: { price: 1.50 }, headers: { id: [01] } }] } }`
  assert.equal(await readSetup(saved('digits.yaml', text)), {
    users: { 42: '0123' },
    topics: {
      2024: {
        config: { 'retention.ms': '9223372036854775807' },
        records: [
          { key: '1.50', value: new WrittenJson('{"price":1.50}'), headers: { id: ['01'] } },
        ],
      },
    },
  })
})

test('a list in JSON gives the same records as in YAML, which reads it more slowly', async () => {
  const lists = {
    values: ['[{"price":19.90,"id":9007199254740993},"a:b",null,[1]]', '[1.50,{"a":1}]'],
    records: ['[{"key":"a","value":{"n":1e3},"headers":{"b":"c"}}]', '[{"key":7.0,"value":"x"}]'],
  }
  for (const [field, texts] of Object.entries(lists)) {
    for (const text of texts) {
      async function stored(name: string) {
        saved(name, text)
        const setup = await readSetup(saved('lists.yaml', `topics: { a: { ${field}: ${name} } }`))
        await using cluster = await startCluster({ brokers: 1, ...setup })
        const records = await cluster.records('a')
        return records.map((each) => [each.key, each.value?.toString(), each.textHeaders()])
      }
      assert.equal(await stored('list.json'), await stored('list.yaml'), text)
    }
  }
})

test('a mistake is rejected with its file, its line and its cause', async () => {
  saved('plain.jsonl', '{"value":"a"}\n\n{"id":1}\n')
  saved('list.json', '[\n{"value":"a"},\n{"value":"b","partition":"x"}]')
  const topic = (lines: string) => `topics:\n  a:\n    partitions: 1\n    ${lines}\n`
  const cases: [name: string, text: string | Buffer, message: RegExp][] = [
    ['a.yaml', topic('replicationFactr: 1'), /^a.yaml:4: .*did you mean replicationFactor/],
    ['a.yaml', topic('retention.ms: 1'), /^a.yaml:4: .*write config:/],
    ['a.yaml', topic('schema: a.avsc'), /^a.yaml:4: .*list it under schemas/],
    ['a.yaml', topic('records: [{ id: 1 }]'), /^a.yaml:4: .*write values in place of records/],
    ['a.yaml', topic('partitions: 2'), /^a.yaml:4: this name is given twice/],
    ['a.yaml', topic('records: none.jsonl'), /^a.yaml:4: .*there is no file none.jsonl/],
    ['a.yaml', topic('records: plain.jsonl'), /^plain.jsonl:3: id: .*name it as values/],
    ['a.yaml', topic('records: list.json'), /^list.json:3: \[1\].partition: "x" is not/],
    [
      'a.yaml',
      topic('records: [{ value: a, timestamp: 9007199254740993 }]'),
      /^a.yaml:4: 9007199254740993 .*quotes/,
    ],
    ['a.yaml', 'topics:\n\ta: {}\n', /^a.yaml:2: YAML allows no tabs/],
    ['a.yaml', 'topics: {}\nbrokers: 1\n', /^a.yaml:2: brokers: give --brokers/],
    [
      'a.yaml',
      'acls:\n  - { allow: Read, topic: a }\n  - { user: b }\n',
      /^a.yaml:3: .*name an operation/,
    ],
    [
      'a.yaml',
      'users:\n  a: [secret]\n',
      /^a.yaml:2: users.a: a password is a text of one line, with 1 to 1,000 characters$/,
    ],
    [
      'a.yaml',
      Buffer.from('# größe\nusers: # ä\n  a: ä\n', 'latin1'),
      /^a.yaml:3: it is not UTF-8/,
    ],
    ['a.yaml', Buffer.from('users:\n  a: |\n    # ä\n', 'latin1'), /^a.yaml:3: it is not UTF-8/],
    ['a.json', Buffer.from('// größe\n{"users": "ä"}', 'latin1'), /^a.json:2: it is not UTF-8/],
    ['a.json', '{\n"topics": {"a": {}\n"b": {}}}', /^a.json:3: Missing ,/],
    ['a.json', '{\n"security": SSL }', /^a.json:2: this is no JSON/],
  ]
  for (const [name, text, message] of cases) {
    assert.match(await refusal(readSetup(saved(name, text))), message)
  }
})

test('a number stands for the partitions, and paths may be written as on Windows', async () => {
  mkdirSync(join(folder, 'seeds'))
  saved('seeds/a.txt', 'one\r\n')
  const text = 'topics:\n  a:\n    values: seeds\\a.txt\n  b: 6\nschemas:\n  c: .\\seeds\\c.avsc'
  const { topics, schemas } = await readSetup(saved('windows.yaml', text))
  assert.equal([topics?.['a']?.records?.length, topics?.['b']], [1, { partitions: 6 }])
  assert.match(JSON.stringify(schemas), join(folder, 'seeds/c.avsc'))
})

test('--schema-registry alone takes the usual port if the brokers do', async () => {
  const flags = { brokers: 1, controllers: 0, logLevel: 'silent', schemaRegistry: true } as const
  assert.is((await clusterOptions(flags, 9092)).schemaRegistry, '8081')
  assert.is((await clusterOptions({ ...flags, port: 19092 }, 9092)).schemaRegistry, '0')
  assert.is((await clusterOptions(flags)).schemaRegistry, '0')
})

test('a topic that the brokers reject is told in one line', async () => {
  const flags = ['--brokers', '1', '--schema-registry', '--topic', 'orders:6:3']
  const program = startSamsa(['run', ...flags, '--', 'true'])
  assert.is(await program.exited, 1)
  assert.match(program.errors.join('\n'), /^samsa: orders: Replication factor: 3 larger .*$/)
})

test('--topic adds topics, and its numbers replace those of the file', () => {
  const ofFile = { orders: { partitions: 1, records: [] } }
  assert.equal(withTopicFlags(ofFile, ['orders:6', 'audit, log:2:1']), {
    orders: { partitions: 6, records: [] },
    audit: {},
    log: { partitions: 2, replicationFactor: 1 },
  })
  assert.throws(() => withTopicFlags({}, ['orders=6']), /write NAME, NAME:PARTITIONS/)
  assert.equal(topicFlagsIn({ SAMSA_TOPICS: 'a:6, b\r' }), ['a:6', 'b'])
  assert.throws(() => topicFlagsIn({ SAMSA_TOPICS: '"a,b"' }), /^SAMSA_TOPICS: "a: write NAME/)
})

test('a second start changes nothing, and warns if the options have changed', async () => {
  const warnings: string[] = []
  const log = createLogger({ level: 'warn', json: true, write: (line) => warnings.push(line) })
  const users = { 'ada@example.org': 'with "quotes", \\ and ä' }
  const options = { brokers: 1, dataDir: join(folder, 'twice'), log, users } as const
  const secured = {
    ...options,
    security: 'SASL_PLAINTEXT',
    saslMechanism: 'SCRAM-SHA-256',
  } as const
  const orders = { partitions: 2, records: [{ value: 'a book' }] }
  await (await startCluster({ ...secured, topics: { orders } })).close()
  await using cluster = await startCluster({
    ...secured,
    topics: { orders: { ...orders, partitions: 3 }, audit: {} },
  })
  assert.is((await cluster.records('orders')).length, 1)
  assert.match(warnings.join(), 'the topic orders stays as it is, with partitions=2 and not 3')
  const { kafkajs } = cluster.access('ada@example.org')
  const plain = {
    mechanism: 'plain' as const,
    username: 'ada@example.org',
    password: users['ada@example.org'],
  }
  for (const sasl of [kafkajs.sasl, plain]) {
    const admin = new Kafka({ ...kafkajs, sasl, logLevel: logLevel.NOTHING }).admin()
    assert.equal((await admin.listTopics()).sort(), ['audit', 'orders'])
    await admin.disconnect()
  }
})

test('after a start that failed among the records, the next one writes all of them once', async () => {
  const options = { brokers: 1, dataDir: join(folder, 'failed') }
  const first = { records: [{ value: 'a book' }] }
  const broken = { first, second: { records: [{ value: 'a lamp', partition: 9 }] } }
  assert.match(await refusal(startCluster({ ...options, topics: broken })), /second/)
  // Kafka may run in this directory next, and its records must not count as unfinished.
  assert.not.ok(existsSync(join(options.dataDir, 'unfinished-topics')))
  const cluster = await startCluster({ ...options, topics: { first, second: first } })
  const counts = [(await cluster.records('first')).length, (await cluster.records('second')).length]
  await cluster.close()
  assert.equal(counts, [1, 1])
})

test('after a start that was killed among the records, the next one begins those topics again', async () => {
  const options = { brokers: 1, dataDir: join(folder, 'killed') }
  const half = { records: [{ value: 'a book' }] }
  await (await startCluster({ ...options, topics: { orders: half, audit: half } })).close()
  saved('killed/unfinished-topics', 'orders')
  const whole = { records: [...half.records, { value: 'a lamp' }] }
  await using cluster = await startCluster({ ...options, topics: { orders: whole, audit: whole } })
  const counts = [(await cluster.records('orders')).length, (await cluster.records('audit')).length]
  assert.equal(counts, [2, 1])
})

test('a topic that the brokers reject is a mistake of the user', async () => {
  const topics = { orders: { replicationFactor: 3 } }
  const why = await startCluster({ brokers: 1, topics }).catch((error) => error)
  assert.equal([why.name, why.code], ['UserError', 'INVALID_REPLICATION_FACTOR'])
})

test('a new cluster is not created inside the directory of a node', async () => {
  mkdirSync(join(folder, 'volume'))
  saved('volume/meta.properties', '')
  for (const name of ['volume', 'volume/embedded']) {
    const starting = startCluster({ brokers: 1, dataDir: join(folder, name) })
    assert.match(await refusal(starting.then(({ close }) => close())), /^volume holds the data/)
  }
})

test('a mistake among users or configurations shows no password', async () => {
  for (const [text, expected] of [
    ['users:\n  bob:S3CRET', 'users: a text is not an object'],
    ['users:\n  - bob: S3CRET', 'users: a list is not an object'],
    ['users: { bob:S3CRET }', 'a field has no value'],
    ['users:\n  bob: *S3CRET', 'begins with * in quotes'],
    ['users:\n  bob: !S3CRET', 'begins with ! in quotes'],
    ['users: { bob: [S3CRET] }', 'users.bob: a password is'],
    ['config: [ssl.key.password=S3CRET]', 'config: a list is not an object'],
    [
      'config: { ssl.key.password: { is: S3CRET } }',
      'config.ssl.key.password: an object is not a text',
    ],
  ] as const) {
    const message = await refusal(readSetup(saved('secret.yaml', `security: SASL_SSL\n${text}\n`)))
    assert.match(message, expected)
    assert.not.match(message, 'S3CRET')
  }
})

test('acls without rules still turn authorization on', async () => {
  assert.equal(await readSetup(saved('none.yaml', 'acls:\n  # - { user: a }\n')), { acls: [] })
})

test('a client that comes early does not create a topic with the defaults', async () => {
  const port = await freePort()
  const client = openClient({ bootstrapServers: `127.0.0.1:${port}` })
  const many = Object.fromEntries(Array.from({ length: 150 }, (_, index) => [`t${index}`, {}]))
  const starting = startCluster({
    brokers: 1,
    ports: port,
    topics: { ...many, orders: { partitions: 6 } },
  })
  const ask = () =>
    client.metadata(['orders'], { allowAutoTopicCreation: true }).catch(() => undefined)
  let response = await ask()
  while (response === undefined) response = await ask()
  client.close()
  await (await starting).close()
  assert.is(response.topics[0]?.partitions.length, 6)
})

test('git ignores a new data directory, but not a directory that has other files', async () => {
  const project = join(folder, 'project')
  mkdirSync(join(project, 'shared'), { recursive: true })
  writeFileSync(join(project, 'shared/notes.txt'), 'mine')
  for (const name of ['data/embedded', 'shared']) {
    await (await startCluster({ brokers: 1, dataDir: join(project, name) })).close()
  }
  assert.is(readFileSync(join(project, 'data/embedded/.gitignore'), 'utf8'), '*\n')
  assert.not.ok(existsSync(join(project, 'shared/.gitignore')))
})

test('records with old timestamps get a topic that keeps them, unless the options set a retention', async () => {
  const records = [{ value: 'a book', timestamp: new Date('2020-01-02') }]
  const topics = {
    old: { records },
    chosen: { records, config: { 'retention.ms': 1_000 } },
    recent: { records: [{ value: 'a book' }] },
  }
  const retentions = (cluster: Cluster) =>
    Object.keys(topics).map((name) =>
      kitOfCluster(cluster).image()?.configs({ type: 'topic', name }).get('retention.ms'),
    )
  await using cluster = await startCluster({ brokers: 1, topics })
  await cluster.reset()
  assert.equal(retentions(cluster), ['-1', '1000', undefined])
  await using other = await startCluster({
    brokers: 1,
    topics,
    config: { 'log.retention.hours': 1 },
  })
  assert.equal(retentions(other), [undefined, '1000', undefined])
})

test.run()
