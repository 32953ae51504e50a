/**
 * Consumer groups of independent clients: librdkafka with rebalances, kcat, and
 * @platformatic/kafka.
 */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { startCluster } from '../../packages/npm/index.ts'
import { createTopic as createTopicAt } from '../cluster/testkit/cluster/support/clients.ts'
import { eventually, untilIs } from '../support/hang.ts'
import { kcatWrite, python } from '../support/kafka-tools.ts'
import { startEmbedded } from '../support/launch/clusters.ts'
import { peersFolder, skipUnless } from '../support/peers.ts'
import { type Program, run, start } from '../support/processes.ts'
import { realSuite } from '../support/real-suite.ts'

const test = realSuite('consumer groups of other clients')
let cluster: Awaited<ReturnType<typeof startEmbedded>>
test.before(async () => {
  cluster = await startEmbedded('--ephemeral')
})
test.after(() => cluster.stop())

const lines = (count: number, from = 0) => Array.from({ length: count }, (_, i) => `${from + i}`)

const createTopic = (topic: string) =>
  createTopicAt(cluster.bootstrap, { topic, numPartitions: 6, replicationFactor: 3 })

const readBy = (members: Program[]): Set<string> =>
  new Set(
    members.flatMap((member) =>
      member.lines.filter((line) => line.startsWith('read')).map((line) => line.split(' ')[3]!),
    ),
  )

const ownedBy = ({ lines: output }: Program): string[] =>
  output
    .findLast((line) => line.startsWith('owns'))
    ?.split(' ')[1]
    ?.split(',') ?? []

if (skipUnless('kcat', 'python-librdkafka')) {
  test('consumers without a group read each record that is written after a reset', async () => {
    await using own = await startCluster({ topics: { orders: {} } })
    const reading = ['-Cuq', '-b', own.bootstrapServers, '-t', 'orders', '-o', 'beginning']
    const kcats = [start('kcat', reading), start('kcat', reading)]
    const written: string[] = []
    for (const count of [2, 3, 3, 1]) {
      const values = lines(count, written.length)
      written.push(...values)
      await own.produce(
        'orders',
        values.map((value) => ({ value })),
      )
      for (const kcat of kcats) {
        await kcat.line(RegExp(`^${written.at(-1)}$`))
        assert.equal(kcat.lines, written)
      }
      await own.reset()
    }
    for (const kcat of kcats) await kcat.kill()
  })

  test('two librdkafka members share the partitions, and one gets all when the other leaves', async () => {
    await createTopic('shared')
    await kcatWrite(cluster.bootstrap, 'shared', lines(5_000))
    const member = () => python('group_member.py', [cluster.bootstrap, 'sharers', 'shared'])
    const [one, two] = [member(), member()]
    await eventually(
      'three partitions each',
      async () => [ownedBy(one).length, ownedBy(two).length],
      ([first, second]) => first === 3 && second === 3,
    )
    await two.stop()
    await untilIs('all partitions', 6, () => ownedBy(one).length)
    await kcatWrite(cluster.bootstrap, 'shared', lines(1_000, 5_000))
    await untilIs('all lines', 6_000, () => readBy([one, two]).size)
    await one.stop()
    assert.ok(one.lines.includes('left') && two.lines.includes('left'))
  })
}

if (skipUnless('kcat')) {
  test('a kcat group continues after its committed offsets', async () => {
    await createTopic('balanced')
    const read = (count: number) =>
      run('kcat', [
        ...['-b', cluster.bootstrap, '-G', 'kcats', '-c', String(count), '-q'],
        ...['-X', 'auto.offset.reset=earliest', 'balanced'],
      ])
    await kcatWrite(cluster.bootstrap, 'balanced', lines(2_000))
    const first = await read(2_000)
    await kcatWrite(cluster.bootstrap, 'balanced', lines(500, 2_000))
    const second = await read(500)
    assert.equal(new Set([...first, ...second]).size, 2_500)
  })
}

if (skipUnless('platformatic-kafka', 'kcat')) {
  test('a group of @platformatic/kafka reads 100,000 lines', async () => {
    await createTopic('platformatic')
    await kcatWrite(cluster.bootstrap, 'platformatic', lines(100_000))
    const script = join(peersFolder, 'group-reader.mjs')
    writeFileSync(
      script,
      `import { Consumer, stringDeserializers } from '@platformatic/kafka'
       const [bootstrap, topic, count] = process.argv.slice(2)
       const consumer = new Consumer({
         groupId: 'platformatic-readers', clientId: 'reader', bootstrapBrokers: bootstrap.split(','),
         deserializers: stringDeserializers,
       })
       const stream = await consumer.consume({ topics: [topic], mode: 'earliest', autocommit: true })
       const read = new Set()
       for await (const { value } of stream) {
         read.add(value)
         if (read.size === Number(count)) break
       }
       await consumer.close(true)
       console.log('read', read.size)
      `,
    )
    const reader = start(process.execPath, [script, cluster.bootstrap, 'platformatic', '100000'])
    await reader.line(/^read 100000$/)
    await reader.exited
  })
}

test.run()
