/** Random topics go through each way to copy them, and arrive as they were. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { type Cluster, startCluster } from '../../../packages/npm/index.ts'
import { readSetup } from '../../../testkit/setup-file/setup.ts'
import { temporaryFolder } from '../../support/folders.ts'
import { eventually, HOUR_MS } from '../../support/hang.ts'
import { startSamsa } from '../../support/launch/samsa.ts'
import { endOf } from '../../support/processes.ts'
import { type SeededRandom, seededRandom } from '../../support/random.ts'
import { realSuite } from '../../support/real-suite.ts'
import {
  committed,
  contentOf,
  from,
  samsa,
  textsIn,
  transactionalProducer,
} from './support/copies.ts'

const test = realSuite('random copies')
const versions = [['a'], ['a', 'b'], ['a', 'b', 'c']].map((fields) => ({
  type: 'record',
  name: 'Order',
  fields: fields.map((name) => ({ name, type: 'int', default: 0 })),
}))

function bytesOf(random: SeededRandom): Buffer | null {
  const length = random.pick([0, 1, 5, 8, 40])
  const binary = () =>
    Buffer.from(Array.from({ length }, (_, at) => (at === 0 ? 0xff : random.below(256))))
  return random.pick([() => null, binary, () => Buffer.from('ë"\n'.repeat(length))])()
}

async function fill(
  source: Cluster,
  random: SeededRandom,
  partitions: number,
  isCompacted: boolean,
) {
  await using producer = await transactionalProducer(source)
  for (let batch = 0; batch < 12; batch++) {
    const partition = random.below(partitions)
    const records = Array.from({ length: random.pick([1, 3, 150]) }, () => ({
      key: isCompacted ? Buffer.from(`${random.below(200)}`) : bytesOf(random),
      value: bytesOf(random),
      headers: { [random.pick(['a', '2', 'ë'])]: bytesOf(random), b: [bytesOf(random), 'again'] },
      timestamp: Date.now() - random.below(HOUR_MS),
      partition,
    }))
    const kind = random.pick(['plain', 'schema', 'commit', 'abort'] as const)
    const compression = random.pick(['none', 'gzip', 'snappy', 'lz4'] as const)
    if (kind === 'plain') await source.produce('orders', records, { compression })
    else if (kind === 'schema') {
      const encoded = records.map((record) => ({ ...record, value: { a: random.below(1e6) } }))
      await source.produce('orders', encoded, {
        compression,
        subject: 'orders-value',
        schemaVersion: random.pick([3, 1, 2]),
      })
    } else {
      const transaction = await producer.transaction()
      await transaction.send({
        topic: 'orders',
        messages: records.map(({ key, value }) => ({ key, value, partition })),
      })
      await transaction[kind]()
    }
  }
  const isOver = (records: { transaction?: string }[]) =>
    records.every((each) => each.transaction !== 'open')
  await eventually('the markers are written', () => source.records('orders'), isOver)
}

for (const seed of [1, 2, 3, 4]) {
  test(`seed ${seed}`, async () => {
    const random = seededRandom(seed)
    const [partitions, isCompacted] = [random.pick([1, 3]), seed % 2 === 0]
    const config: Record<string, string | number> = isCompacted
      ? { 'cleanup.policy': 'compact', 'segment.ms': 1_000, 'min.cleanable.dirty.ratio': 0 }
      : {}
    await using source = await startCluster({
      brokers: 1,
      schemas: { 'orders-value': versions },
      topics: { orders: { partitions, config } },
    })
    await fill(source, random, partitions, isCompacted)
    if (isCompacted) {
      const { length } = await source.records('orders')
      await source.clock.advance('10 minutes')
      for (let partition = 0; partition < partitions; partition++)
        await source.produce('orders', [{ key: 'last', value: '', partition }])
      await source.clock.advance('1 minute')
      await eventually(
        'a cleaning',
        () => source.records('orders'),
        (all) => all.length < length,
      )
      await samsa(source, 'configs topic orders min.compaction.lag.ms=999999999')
    }
    const expected = await contentOf(source, 'orders')
    const check = async (cluster: Cluster, topic: string) =>
      assert.equal(await contentOf(cluster, topic), expected, topic)
    for (const count of [1, 7, 160]) {
      const isolation = 'read_committed'
      const all = await source.records('orders', { isolation })
      const byPartition = [...Map.groupBy(all, ({ partition }) => partition).values()]
      const last = byPartition.flatMap((records) => records.slice(-count))
      assert.equal(await source.records('orders', { from: -count, isolation }), last)
    }
    const folder = temporaryFolder()
    const [file, directory, exported] = [
      join(folder, 'a.jsonl'),
      join(folder, 'sample'),
      join(folder, 'b.jsonl'),
    ]

    await using target = await startCluster({ brokers: 1, schemas: { other: 'string' } })
    await samsa(target, `copy orders ${from(source)}`)
    await check(target, 'orders')
    await samsa(source, 'copy orders --into direct')
    await check(source, 'direct')
    await samsa(source, [
      'copy',
      'orders',
      '--into',
      'filtered',
      '--where',
      'any lacks nothing has this',
    ])
    await check(source, 'filtered')
    await samsa(source, `copy orders --into ${file}`)
    await samsa(source, `copy ${file} --into from-file`)
    await check(source, 'from-file')
    for (const topic of ['piped', 'by-kit']) await source.createTopic(topic, { partitions })
    writeFileSync(exported, (await samsa(source, 'consume orders --json')).join('\n'), 'latin1')
    await samsa(source, `produce piped --from-json --file ${exported}`)
    await check(source, 'piped')
    await source.produce('by-kit', await source.records('orders'))
    await check(source, 'by-kit')
    await samsa(source, `copy orders --into ${directory}`)
    await using colleague = await startCluster({
      brokers: 1,
      ...(await readSetup(join(directory, 'setup.yaml'))),
    })
    await check(colleague, 'orders')
  })
}

const values = Array.from({ length: 6_000 }, (_, at) => `${at}`)

async function startWithBatches(): Promise<Cluster> {
  const cluster = await startCluster({ brokers: 1, topics: { orders: {} } })
  for (let at = 0; at < values.length; at += 100) {
    await cluster.produce(
      'orders',
      values.slice(at, at + 100).map((value) => ({ value, headers: { fill: 'x'.repeat(300) } })),
    )
  }
  return cluster
}

for (const victim of ['source', 'target', 'command'] as const) {
  test(`a kill of the ${victim} loses no record`, async () => {
    await using source = await startWithBatches()
    await using target = await startCluster({ brokers: 1, topics: { orders: {} } })
    target.fault({ api: 'Produce', times: 30 }, { delayMs: 20 })
    const command =
      `copy orders ${from(source)} --group copier -b ${target.bootstrapServers}`.split(' ')
    const copy = startSamsa(command)
    await target.until.records('orders', 1_000)
    if (victim === 'command') {
      await copy.kill()
      const { 0: next = 0 } = await committed(source, 'copier', 'orders')
      assert.ok(
        next <= (await textsIn(target, 'orders')).length,
        'only written records are committed',
      )
      await samsa(target, command)
      return assert.equal([...new Set(await textsIn(target, 'orders'))], values)
    }
    const node = { source, target }[victim].node(1)
    node.kill()
    await node.start()
    assert.is(await endOf(copy), 0, copy.errors.join())
    assert.equal(await textsIn(target, 'orders'), values)
  })
}

test.run()
