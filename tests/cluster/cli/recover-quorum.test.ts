/** `samsa recover-quorum` on the directories of embedded clusters, which are those of any nodes. */
import { appendFileSync, cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Cluster, startCluster } from '../../../packages/npm/index.ts'
import { readSurvivingMetadata } from '../../../runtime/storage/quorum/recover.ts'
import { nodeDisk } from '../../../runtime/system/disk/node-disk.ts'
import { temporaryFolder } from '../../support/folders.ts'
import { eventually } from '../../support/hang.ts'
import { startSamsa } from '../../support/launch/samsa.ts'
import { loggedTo } from '../../support/logger.ts'
import { votersOf } from '../../support/voters.ts'

const test = suite('samsa recover-quorum')

const records = ['a', 'b'].map((value) => ({ value }))
const texts = async (cluster: Cluster, topic: string) =>
  (await cluster.records(topic)).map((record) => record.text())

async function recover(code: 0 | 1, ...args: string[]): Promise<string> {
  const program = startSamsa(['recover-quorum', ...args])
  const exited = await program.exited
  const output = [...program.lines, ...program.errors].join('\n')
  assert.is(exited, code, output)
  return output
}

function dirs(brokers: number, controllers: number) {
  const dataDir = temporaryFolder()
  const node = (id: number) => join(dataDir, `node-${id}`)
  return {
    dataDir,
    node,
    options: { dataDir, brokers, controllers, log: loggedTo([]) },
    lose: (...ids: number[]) => ids.map((id) => rmSync(node(id), { recursive: true })),
    /** The arguments that name the property file of a node. */
    config(id: number) {
      const file = `${node(id)}.properties`
      const own =
        id > brokers
          ? 'process.roles=controller'
          : 'process.roles=broker\nlisteners=PLAINTEXT://127.0.0.1:0'
      const common = `node.id=${id}\nlog.dirs=${node(id)}\ncontroller.listener.names=CONTROLLER`
      writeFileSync(file, `${own}\n${common}\nnats.servers=127.0.0.1:1\n`)
      return ['-c', file]
    },
  }
}

const untilStored = (dir: string, topic: string) =>
  eventually(
    topic,
    async () => readSurvivingMetadata(nodeDisk, dir).image.topicByName(topic),
    Boolean,
  )

const contentOf = (dir: string) =>
  readdirSync(dir).map((name) => [name, readFileSync(join(dir, name), 'base64')])

test('a single node with its own id needs no recovery', async () => {
  const { options, dataDir } = dirs(1, 0)
  await (await startCluster({ ...options, config: { 'node.id': 0 } })).close()
  assert.match(await recover(1, '--data', dataDir, '--execute'), 'a majority of the voters is left')
})

test('the advice of an embedded cluster that has lost its majority works', async () => {
  const { options, dataDir, node, lose } = dirs(3, 0)
  const topics = { orders: { records }, alone: { replicas: [[3]], records } }
  {
    await using cluster = await startCluster({ ...options, topics })
    assert.match(await recover(1, '--data', dataDir), `in use by process ${process.pid}`)
    await cluster.node(1).stop()
  }
  assert.match(await recover(1, '--data', dataDir, '--execute'), 'a majority of the voters is left')
  lose(2, 3)
  const rejection = await startCluster(options).catch((why: Error) => why.message)
  const advice = /run samsa recover-quorum (--data) (\S+)/.exec(String(rejection))?.slice(1) ?? []
  const before = contentOf(join(node(1), '__cluster_metadata-0'))

  const plan = await recover(0, ...advice)
  assert.match(plan, 'may lose their last records: 1, of orders')
  assert.match(plan, 'lose all records: 1, of alone')
  const [, copy = ''] = /is kept in (.*)/.exec(await recover(0, ...advice, '--execute')) ?? []
  assert.equal(contentOf(copy), before)

  await using cluster = await startCluster(options)
  assert.equal(await votersOf(cluster), [1, 2, 3])
  assert.equal(await texts(cluster, 'orders'), ['a', 'b'])
  assert.equal(await texts(cluster, 'alone'), [])
  await cluster.until.inSync()
  assert.equal(contentOf(copy), before)
})

test("a broker's metadata replaces that of the only controller", async () => {
  const { options, dataDir, lose } = dirs(1, 1)
  await (await startCluster({ ...options, topics: { orders: { records } } })).close()
  lose(2)
  await recover(0, '--data', dataDir, '--execute')
  await using cluster = await startCluster(options)
  assert.equal(await votersOf(cluster), [2])
  assert.equal(await texts(cluster, 'orders'), ['a', 'b'])
})

/** Controller 3 misses a topic, and elections of leaders and controllers. All others have snapshots of them. */
async function withLaggingController() {
  const made = dirs(2, 3)
  const config = { 'metadata.log.max.record.bytes.between.snapshots': 1 }
  const topics = { orders: { replicas: [[1, 2]] } }
  await using cluster = await startCluster({ ...made.options, config, topics })
  await untilStored(made.node(3), 'orders')
  await cluster.node(3).stop()
  await cluster.node(4).stop()
  await cluster.node(4).start()
  await cluster.createTopic('later', { records })
  for (const leader of [2, 1, 2]) await cluster.moveLeader('orders', 0, leader)
  await cluster.produce('orders', records)
  return made
}

test('brokers and an old voter that are ahead of the recovered node follow it', async () => {
  const { options, node, lose, config } = await withLaggingController()
  assert.match(await recover(1, ...config(3), '--lost', '5'), 'a majority of the voters is left')
  assert.match(await recover(1, ...config(3), '--lost', '4,7'), 'knows no node 7')
  assert.match(await recover(1, ...config(3), '--lost', '3,4'), 'node 3 is this node')
  assert.match(await recover(1, ...config(3), '--execute'), '--lost is missing')
  const before = readSurvivingMetadata(nodeDisk, node(1)).image
  await recover(0, ...config(3), '--lost', '4,5', '--execute')
  const after = readSurvivingMetadata(nodeDisk, node(3)).image
  assert.ok(after.state.nextProducerId > before.state.nextProducerId)
  lose(5)

  await using cluster = await startCluster(options)
  assert.equal(await votersOf(cluster), [3])
  await cluster.produce('orders', [{ value: 'c' }])
  assert.equal(await texts(cluster, 'orders'), ['a', 'b', 'c'])
  await cluster.until.inSync()
  assert.is(readdirSync(node(1)).filter((name) => /^later-0.*-stray$/.test(name)).length, 1)
})

test('a controller takes the newer metadata from the copy of a broker', async () => {
  const { options, node, lose, config } = await withLaggingController()
  lose(4, 5)
  const lost = ['--lost', '4,5', '--execute']
  assert.match(await recover(1, ...config(1), ...lost), /copy meta.properties and .* --from/)
  const copy = temporaryFolder()
  for (const name of ['meta.properties', '__cluster_metadata-0']) {
    cpSync(join(node(1), name), join(copy, name), { recursive: true })
  }
  await recover(0, ...config(3), '--from', copy, ...lost)
  assert.match(await recover(1, ...config(3), '--from', copy, ...lost), 'has newer metadata')
  await using cluster = await startCluster(options)
  assert.equal(await texts(cluster, 'later'), ['a', 'b'])
})

test('static voters become dynamic, and a damaged end of the log is reported', async () => {
  const { options, node, lose, config } = dirs(1, 3)
  const voters = [2, 3, 4].map((id) => `${id}@127.0.0.1:${id}`).join()
  const first = { config: { 'controller.quorum.voters': voters }, topics: { orders: { records } } }
  {
    await using _ = await startCluster({ ...options, ...first })
    await untilStored(node(2), 'orders')
  }
  lose(3, 4)
  appendFileSync(join(node(2), '__cluster_metadata-0/00000000000000000000.log'), 'torn')
  const lost = ['--lost', '3,4', '--execute']
  const [flag = '', file = ''] = config(2)
  appendFileSync(file, `controller.quorum.voters=${voters}\n`)
  assert.match(await recover(1, flag, file, ...lost), 'replace it with controller.quorum.bootstrap')
  const output = await recover(0, ...config(2), ...lost)
  assert.match(output, /voters: static.*\nThe rest of the log cannot be read/)
  await using cluster = await startCluster(options)
  await cluster.addController()
  assert.equal(await votersOf(cluster), [2, 5])
  assert.equal(await texts(cluster, 'orders'), ['a', 'b'])
})

test.run()
