/** Copies that could report success, and still give wrong records, or lose or double some. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { type Cluster, startCluster } from '../../../packages/npm/index.ts'
import { withId } from '../../../runtime/client/wire-format.ts'
import { readSetup } from '../../../testkit/setup-file/setup.ts'
import { temporaryFolder } from '../../support/folders.ts'
import { HOUR_MS } from '../../support/hang.ts'
import { runSamsa, samsaArgs, startSamsa } from '../../support/launch/samsa.ts'
import { unlessWindows } from '../../support/platform.ts'
import { freePort } from '../../support/ports.ts'
import { endOf, start as startProgram } from '../../support/processes.ts'
import { realSuite } from '../../support/real-suite.ts'
import {
  committed,
  contentOf,
  failureOf,
  from,
  samsa,
  textsIn,
  transactionalProducer,
} from './support/copies.ts'

const test = realSuite('traps of samsa copy')
const start = (options: Parameters<typeof startCluster>[0] = {}) =>
  startCluster({ brokers: 1, ...options })
const avro = (name: string, ...fields: string[]) => ({
  type: 'record',
  name,
  fields: fields.map((each) => ({ name: each, type: 'int', default: 0 })),
})
const order = avro('Order', 'quantity', 'cents')
/** In Avro, with the id, this takes eight bytes, as a Long does. */
const short = { quantity: 2, cents: 1990 }
const withOrders = (topic: string) =>
  start({
    schemas: { 'orders-value': order },
    topics: { [topic]: { subject: 'orders-value', records: [{ value: short }] } },
  })
const withRefunds = () =>
  start({ schemas: { 'refunds-value': avro('Refund', 'cents', 'customer') } })
const jsonIn = async (cluster: Cluster, topic: string) =>
  (await cluster.records(topic)).map((each) => each.json())
const numbered = (count: number) =>
  Array.from({ length: count }, (_, at) => ({ key: `k${at}`, value: `${at}` }))

function saved(records: object[]): string {
  const file = join(temporaryFolder(), 'records.jsonl')
  writeFileSync(file, records.map((each) => JSON.stringify(each)).join('\n'))
  return file
}

test('dead letters of eight bytes get the new id, and Longs that fit a schema by chance stay', async () => {
  await using staging = await withOrders('dlq')
  await using laptop = await withRefunds()
  const longs = Array.from({ length: 1_000 }, (_, at) =>
    Buffer.from((17_000_000 + 997 * at).toString(16).padStart(16, '0'), 'hex'),
  )
  await staging.produce(
    'counts',
    longs.map((long) => ({ key: long, value: long })),
    { partition: 0 },
  )
  await samsa(laptop, `copy dlq counts ${from(staging)}`)
  assert.equal(await jsonIn(laptop, 'dlq'), [short])
  const counts = await laptop.records('counts')
  assert.equal([counts.map(({ key }) => key), counts.map(({ value }) => value)], [longs, longs])
})

test('ids that the source cannot explain do not reach a registry that would read them', async () => {
  await using laptop = await withRefunds()
  await using bare = await start({
    topics: { short: { records: [{ value: withId(1, Buffer.of(4, 0x8c, 0x1f)) }] } },
  })
  assert.match(await failureOf(laptop, `copy short ${from(bare)}`), '--source-schema-registry')
  const records = [{ value: withId(1, Buffer.of(4, 4)) }]
  await bare.produce('orders', records)
  assert.match(await failureOf(bare, `copy orders --into ${temporaryFolder()}`), '--raw')

  await using emptied = await start({ schemaRegistry: true, topics: { orders: { records } } })
  assert.match(
    await failureOf(laptop, `copy orders ${from(emptied)}`),
    "the source's registry lacks",
  )
  const file = join(temporaryFolder(), 'orders.jsonl')
  await samsa(emptied, `copy orders --into ${file}`)
  assert.match(await failureOf(laptop, `copy ${file}`), 'line 1: the value names schema 1')
})

test('a group stays before records that its filter cannot read, and after failed checks', async () => {
  await using cluster = await withOrders('dlq')
  const replay = [
    'copy',
    'dlq',
    '--into',
    'orders',
    '--group',
    'replay',
    '--where',
    'value.quantity is 2',
  ]
  const dead = ['--schema-registry', `http://127.0.0.1:${await freePort()}`]
  await failureOf(cluster, [...replay, ...dead])
  await cluster.createTopic('keyed', { config: { 'cleanup.policy': 'compact' } })
  await cluster.produce('dlq', [{ value: 'last' }])
  await failureOf(cluster, 'copy dlq --into keyed --group replay --from -1')
  await samsa(cluster, replay)
  assert.equal(await jsonIn(cluster, 'orders'), [short])
})

test('a replay into more partitions doubles no record after a failure', async () => {
  const records = numbered(60)
  await using cluster = await start({
    topics: { dlq: { partitions: 1, records }, orders: { partitions: 3 } },
  })
  cluster.fault(
    { api: 'Produce', topic: 'orders', partition: 1, times: 1 },
    { error: 'TOPIC_AUTHORIZATION_FAILED' },
  )
  await failureOf(cluster, 'copy dlq --into orders --group replay')
  assert.is(
    (await committed(cluster, 'replay', 'dlq'))[0],
    (await textsIn(cluster, 'orders')).length,
  )
  await samsa(cluster, 'copy dlq --into orders --group replay')
  assert.equal((await textsIn(cluster, 'orders')).sort(), records.map(({ value }) => value).sort())
})

test('the last records of a partition are counted without markers and aborted ones', async () => {
  await using cluster = await start({ topics: { orders: { partitions: 1 } } })
  await using producer = await transactionalProducer(cluster)
  for (const value of ['a', 'b', 'c', 'aborted', 'd']) {
    const transaction = await producer.transaction()
    await transaction.send({ topic: 'orders', messages: [{ value }] })
    await (value === 'aborted' ? transaction.abort() : transaction.commit())
  }
  await cluster.until.records('orders', 4, { isolation: 'read_committed' })
  await samsa(cluster, 'copy orders --from -3 --into last')
  await samsa(cluster, 'copy orders --from -30 --into all')
  assert.equal(
    [await textsIn(cluster, 'last'), (await textsIn(cluster, 'all')).length],
    [['b', 'c', 'd'], 4],
  )
  await samsa(cluster, 'copy orders --from -3 --to -1 --into between')
  assert.equal(await textsIn(cluster, 'between'), ['b', 'c'])
  assert.equal(await samsa(cluster, 'consume orders --from -3'), ['c', 'aborted', 'd'])
  const isolation = 'read_committed'
  const last = await cluster.records('orders', { from: -2, isolation })
  assert.equal(
    last.map((record) => record.text()),
    ['c', 'd'],
  )
  await samsa(cluster, 'groups reset billing --topic orders --to -2')
  assert.equal(await samsa(cluster, 'consume orders --group billing'), ['aborted', 'd'])
})

test('a missing topic is checked before any topic is created, also in a dry run', async () => {
  await using staging = await start({
    topics: { first: { records: numbered(1) }, keyless: { records: [{ value: 'x' }] } },
  })
  await samsa(staging, 'configs topic keyless cleanup.policy=compact')
  await using laptop = await start()
  for (const more of ['', ' --dry-run'])
    assert.match(await failureOf(laptop, `copy first keyless ${from(staging)}${more}`), 'a key')
  assert.equal(await samsa(laptop, 'topics --json'), ['[]'])
  laptop.fault({ api: 'CreateTopics' }, { error: 'POLICY_VIOLATION' })
  await failureOf(laptop, `copy first ${from(staging)} --dry-run`)
})

test("the defaults of the target's brokers do not change the records of a new topic", async () => {
  const records = [{ value: 'no key', timestamp: Date.now() - HOUR_MS }]
  await using staging = await start({ topics: { orders: { records } } })
  await using laptop = await start({
    config: { 'log.message.timestamp.type': 'LogAppendTime', 'log.cleanup.policy': 'compact' },
  })
  await samsa(laptop, `copy orders ${from(staging)}`)
  await samsa(laptop, `copy ${saved(records)} --into from-file`)
  for (const topic of ['orders', 'from-file'])
    assert.equal(await contentOf(laptop, topic), await contentOf(staging, 'orders'))
})

test('a record that fits only when compressed may follow one that is not compressed', async () => {
  await using cluster = await start({
    topics: { large: { config: { 'max.message.bytes': 10_000 }, records: [{ value: 'small' }] } },
  })
  await cluster.produce('large', [{ value: 'x'.repeat(50_000) }], { compression: 'gzip' })
  await samsa(cluster, 'copy large --into other')
  assert.equal(await contentOf(cluster, 'other'), await contentOf(cluster, 'large'))
})

test('a line that was written by hand keeps the partition that it names', async () => {
  await using cluster = await start({ topics: { orders: { partitions: 3 } } })
  await samsa(cluster, `copy ${saved([{ value: 'a', partition: 2 }])} --into orders`)
  assert.is((await cluster.records('orders'))[0]?.partition, 2)
  const beyond = saved([{ value: 'a', partition: 3 }])
  assert.match(await failureOf(cluster, `copy ${beyond} --into orders`), 'partitions 0 to 2')
})

test('keys with the ids of an unknown registry do not reach one that would read them', async () => {
  await using laptop = await withRefunds()
  const records = [{ key: withId(1, Buffer.of(4, 4)), value: 'text' }]
  await using bare = await start({ topics: { orders: { records } } })
  assert.match(await failureOf(laptop, `copy orders ${from(bare)}`), '--source-schema-registry')
})

test('a topic without an id is not copied onto itself', async () => {
  await using old = await start({ apiVersions: { Metadata: 9 }, topics: { orders: {} } })
  await using other = await start({ apiVersions: { Metadata: 9 }, topics: { orders: {} } })
  assert.match(await failureOf(old, `copy orders ${from(old)}`), 'onto itself')
  await samsa(other, `copy orders ${from(old)}`)
})

test('a name without a slash is a topic, and the command says how to name a directory', async () => {
  await using cluster = await start({ topics: { orders: { records: numbered(1) } } })
  const cwd = temporaryFolder()
  const copy = (words: string) =>
    runSamsa(['copy', ...words.split(' '), '-b', cluster.bootstrapServers], { cwd }).then(
      String,
      String,
    )
  assert.match(await copy('orders --into fresh'), 'for a directory, write --into ./fresh')
  mkdirSync(join(cwd, 'sample'))
  assert.match(await copy('orders --into sample'), /no record was written.*--into \.\/sample/)
  assert.match(await copy('sample'), 'write ./sample')
  mkdirSync(join(cwd, 'bin'))
  assert.match(await copy('bin sample --into ./all'), 'put a pattern such as "*" in quotes')
  assert.match(await copy('orders --into ./orders.json'), 'must end in .jsonl')
  assert.match(await copy('orders --into sample --new'), 'copied 1 record')
})

if (unlessWindows('the pipes of a shell')) {
  /** `$@` is the command. */
  async function inShell(cluster: Cluster, line: string, nodeArgs: string[] = []) {
    const env = { KAFKA_BOOTSTRAP_SERVERS: cluster.bootstrapServers }
    const args = ['-c', line, 'bash', process.execPath, ...nodeArgs, ...samsaArgs]
    const shell = startProgram('bash', args, { env, input: '' })
    await endOf(shell)
    return [...shell.lines, ...shell.errors].join('\n')
  }

  test('a pipe from a group into samsa produce fails before the group moves', async () => {
    await using cluster = await start({ topics: { dlq: { records: numbered(20) } } })
    const withoutProc = join(temporaryFolder(), 'macos.cjs')
    writeFileSync(withoutProc, "Object.defineProperty(process, 'platform', { value: 'darwin' })")
    const consume = '"$@" consume dlq --group replay'
    const pipe = `${consume} --json | "$@" produce orders --from-json`
    for (const output of [
      await inShell(cluster, pipe),
      await inShell(cluster, `set -m; ${consume} | cat | "$@" produce orders`),
      await inShell(cluster, `set -m; ${pipe}`, ['-r', withoutProc]),
    ])
      assert.match(output, 'samsa copy dlq --into TOPIC --group replay')
    assert.equal(await committed(cluster, 'replay', 'dlq'), {})
    await inShell(cluster, pipe.replace(' --group replay', ''))
    assert.is((await textsIn(cluster, 'orders')).length, 20)
    assert.match(await inShell(cluster, `${consume} | (wc -l); "$@" produce orders a`), /^ *20\n/)
  })

  test('a pipe is no source, because a file is read twice', async () => {
    await using cluster = await start()
    const line = `"$@" copy <(echo '{"value":"a"}') --into orders`
    assert.match(await inShell(cluster, line), 'is no regular file')
  })
}

test('a directory leaves the subjects of a running registry as they are, and rejects edited JSON', async () => {
  await using staging = await start({
    schemas: {
      'orders-value': { compatibility: 'NONE', versions: [avro('Order', 'quantity'), order] },
      'later-value': order,
    },
    topics: { orders: { subject: 'orders-value', records: [{ value: short }] }, later: {} },
  })
  const dir = temporaryFolder()
  await samsa(staging, `copy * --into ${dir}`)
  await using laptop = await start({
    schemas: { 'orders-value': { compatibility: 'FULL', versions: [order] } },
  })
  const before = await samsa(laptop, 'schemas orders-value')
  const file = join(dir, 'records/orders.jsonl')
  const line = readFileSync(file, 'utf8')
  assert.ok(
    (await samsa(laptop, `copy ${dir} --dry-run`)).includes('would add version 1 of later-value'),
  )
  writeFileSync(file, line.replace('1990', '0'))
  assert.match(
    await failureOf(laptop, `copy ${dir}`),
    /no record was written.*line 1: valueJson was edited/,
  )
  writeFileSync(file, line)
  // The built command, whose bundle has its own libraries.
  const copy = startSamsa(['copy', dir, '-b', laptop.bootstrapServers])
  assert.is(await endOf(copy), 0, copy.errors.join('\n'))
  assert.equal(
    [await jsonIn(laptop, 'orders'), await samsa(laptop, 'schemas orders-value')],
    [[short], before],
  )
})

test('a directory starts with a record that fits its topic only when compressed', async () => {
  await using staging = await start({
    topics: { large: { config: { 'max.message.bytes': 10_000 } } },
  })
  await samsa(staging, ['produce', 'large', '--compression', 'gzip', 'x'.repeat(50_000)])
  const dir = temporaryFolder()
  await samsa(staging, `copy large --into ${dir}`)
  await using laptop = await start(await readSetup(join(dir, 'setup.yaml')))
  assert.equal(await textsIn(laptop, 'large'), ['x'.repeat(50_000)])
})

test('a schema that only Confluent 7 takes fails a dry run, and starts from a directory', async () => {
  await using staging = await start({
    config: { 'schema.registry.validate.new.schemas': false },
    schemas: { 'orders-value': { ...order, namespace: 'my-db' } },
    topics: { orders: { subject: 'orders-value', records: [{ value: short }] } },
  })
  await using strict = await withRefunds()
  assert.match(await failureOf(strict, `copy orders --dry-run ${from(staging)}`), 'no valid name')
  const dir = temporaryFolder()
  await samsa(staging, `copy orders --into ${dir}`)
  await using laptop = await start(await readSetup(join(dir, 'setup.yaml')))
  assert.equal(await jsonIn(laptop, 'orders'), [short])
})

test('files are checked before their topic is created, and may share it', async () => {
  await using cluster = await start()
  const tomorrow = saved([
    ...numbered(20_000),
    { value: 'x', timestamp: Date.now() + 24 * HOUR_MS },
  ])
  assert.match(
    await failureOf(cluster, `copy ${tomorrow} --into joined`),
    /no record was written.*line 20001/,
  )
  const lines = await samsa(
    cluster,
    `copy ${saved(numbered(2))} ${saved(numbered(3))} --into joined`,
  )
  assert.equal([lines[0], (await textsIn(cluster, 'joined')).length], ['created joined', 5])
})

test('retention.bytes is lifted in a new topic, and stops a copy into an existing one', async () => {
  const config = { 'retention.bytes': 100 }
  await using cluster = await start({
    topics: {
      orders: { partitions: 1, config, records: numbered(50) },
      small: { partitions: 1, config },
    },
  })
  assert.match(
    await failureOf(cluster, 'copy orders --into small'),
    /no record was written.*retention.bytes/,
  )
  await cluster.produce('packed', numbered(50), { compression: 'gzip' })
  assert.match(await failureOf(cluster, 'copy packed --into small'), 'retention.bytes')
  for (const more of [' --dry-run', ''])
    assert.match((await samsa(cluster, `copy orders --into roomy${more}`)).join(), 'bytes=-1')
})

test('a subject replaces an id in a header', async () => {
  await using cluster = await start({ schemas: { 'other-value': 'string', 'orders-value': order } })
  const file = saved([{ value: short, headers: { __value_schema_id: '\0\0\0\0\x01' } }])
  await samsa(cluster, `produce orders --from-json --file ${file} --subject orders-value`)
  assert.equal(await jsonIn(cluster, 'orders'), [short])
})

test('internal topics, misspelt targets and incompatible schemas are rejected', async () => {
  await using staging = await withOrders('orders')
  await using laptop = await start({
    schemas: { 'numbers-value': 'int' },
    topics: { payments: {} },
  })
  for (const [words, message] of [
    ['_schemas', 'a copy would damage'],
    ['orders --into paymenst', 'did you mean payments'],
    ['orders --into orders.json', 'must end in .jsonl'],
    ['orders --into localhost:9092', 'write -b localhost:9092'],
    ['orders --from localhost:9092', 'with --source'],
    ['orders --into numbers --dry-run', 'incompatible'],
  ] as const) {
    assert.match(await failureOf(laptop, `copy ${words} ${from(staging)}`), message)
  }
  const file = join(temporaryFolder(), 'new/orders.jsonl')
  await samsa(staging, `copy orders --into ${file}`)
  assert.equal([existsSync(file), existsSync(`${file}.partial`)], [true, false])
})

test.run()
