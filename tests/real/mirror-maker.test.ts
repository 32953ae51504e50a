/**
 * Kafka's MirrorMaker 2 copies topics, configurations, records and group offsets to another
 * cluster.
 */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { createTopic, withAdmin } from '../cluster/testkit/cluster/support/clients.ts'
import { temporaryFolder } from '../support/folders.ts'
import { eventually, untilIs } from '../support/hang.ts'
import { kcatConsume, kcatRead, kcatWrite } from '../support/kafka-tools.ts'
import { startEmbedded } from '../support/launch/clusters.ts'
import { mirrorMakerLibs, QUICK_JVM, skipUnless } from '../support/peers.ts'
import { last, type Program, start } from '../support/processes.ts'
import { realSuite } from '../support/real-suite.ts'

const test = realSuite('MirrorMaker 2')

type Embedded = Awaited<ReturnType<typeof startEmbedded>>
let source: Embedded
let target: Embedded
let mirrorMaker: Program
let dir: string

const numbers = (from: number, to: number) =>
  Array.from({ length: to - from }, (_, i) => `${from + i}`)
const sorted = (lines: string[]) => lines.sort((a, b) => Number(a) - Number(b))

/** A usual configuration, but with short intervals and an offset sync for each record. */
const properties = () => `
clusters=source,target
source.bootstrap.servers=${source.bootstrap}
target.bootstrap.servers=${target.bootstrap}
source->target.enabled=true
target->source.enabled=false
source->target.topics=.*
source->target.groups=.*
source->target.sync.group.offsets.enabled=true
source->target.sync.group.offsets.interval.seconds=1
source->target.emit.checkpoints.interval.seconds=1
source->target.refresh.topics.interval.seconds=1
source->target.refresh.groups.interval.seconds=1
source->target.sync.topic.configs.interval.seconds=1
source->target.offset.lag.max=0
offset.flush.interval.ms=1000
`

/** Reads as a member of the group, to the end of all partitions. */
const readInGroup = ({ bootstrap }: Embedded, group: string, topic: string) =>
  kcatConsume(bootstrap, group, topic)

const offsetsOf = ({ bootstrap }: Embedded, groupId: string, topic: string) =>
  withAdmin(bootstrap, async (admin) => {
    const [found] = await admin.fetchOffsets({ groupId, topics: [topic] })
    return found!.partitions.reduce((sum, { offset }) => sum + Math.max(0, Number(offset)), 0)
  })

test.before(async () => {
  if (!skipUnless('java', 'kafka-jars', 'mirror-maker', 'kcat')) return
  const clusters = [startEmbedded('--ephemeral'), startEmbedded('--ephemeral')] as const
  ;[source, target] = await Promise.all(clusters)
  await createTopic(source.bootstrap, {
    topic: 'orders',
    numPartitions: 3,
    configEntries: [{ name: 'retention.ms', value: '7200000' }],
  })
  await kcatWrite(source.bootstrap, 'orders', numbers(0, 300))
  assert.is((await readInGroup(source, 'readers', 'orders')).length, 300)
  dir = temporaryFolder()
  const file = join(dir, 'mm2.properties')
  writeFileSync(file, properties())
  const jvm = ['-Xmx512m', ...QUICK_JVM]
  const main = 'org.apache.kafka.connect.mirror.MirrorMaker'
  mirrorMaker = last(start('java', [...jvm, '-cp', `${mirrorMakerLibs}/*`, main, file]))
})

test.after(async () => {
  await mirrorMaker?.stop()
  await Promise.all([source?.stop(), target?.stop()])
})

if (skipUnless('java', 'kafka-jars', 'mirror-maker', 'kcat')) {
  const arrived = (count: number) =>
    eventually(
      `${count} records`,
      () => kcatRead(target.bootstrap, 'source.orders'),
      (lines) => lines.length >= count,
    )

  test('existing records are copied', async () => {
    assert.equal(sorted(await arrived(300)), numbers(0, 300))
  })

  test('the copied topic has the partitions and configurations of the original', async () => {
    await withAdmin(target.bootstrap, async (admin) => {
      const { topics } = await admin.fetchTopicMetadata({ topics: ['source.orders'] })
      assert.is(topics[0]!.partitions.length, 3)
      const resource = { type: 2, name: 'source.orders', configNames: ['retention.ms'] }
      await eventually(
        'retention.ms of the original',
        () => admin.describeConfigs({ resources: [resource], includeSynonyms: false }),
        ({ resources }) => resources[0]!.configEntries[0]!.configValue === '7200000',
      )
    })
  })

  test('the committed offsets of a group are copied', async () => {
    await untilIs('the offsets of the group', 300, () =>
      offsetsOf(target, 'readers', 'source.orders'),
    )
  })

  // MirrorMaker translates an offset exactly only near the end of a log, so these records come later.
  test('new records are copied', async () => {
    await kcatWrite(source.bootstrap, 'orders', numbers(300, 320))
    assert.equal(sorted(await arrived(320)), numbers(0, 320))
  })

  test('MirrorMaker logged no errors', () => {
    const log = [...mirrorMaker.lines, ...mirrorMaker.errors]
    assert.ok(log.some((line) => line.includes('No ACL authorizer is configured on the source')))
    const worrying = /\bWARN\b|\bERROR\b|Exception|UNSUPPORTED_VERSION|^\s+at /
    const ofItsPlugins = /isolation\.Plugins - All plugins have ServiceLoader manifests/
    assert.equal(
      log.filter((line) => worrying.test(line) && !ofItsPlugins.test(line)),
      [],
    )
  })

  test('a group continues in the other cluster where it stopped', async () => {
    await mirrorMaker.stop()
    assert.equal(sorted(await readInGroup(target, 'readers', 'source.orders')), numbers(300, 320))
  })
}

test.run()
