/**
 * The model of `reset()` is a new cluster. After any sequence of controls, a reset ends, and the cluster
 * serves and stores what a new one does. `close()` ends, too. `RESET_SEEDS=200` tries more sequences.
 */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type Cluster, startCluster } from '../../../../packages/npm/index.ts'
import { alterConfigs, describeConfigs } from '../../../../runtime/client/configs.ts'
import { listGroups } from '../../../../runtime/client/groups.ts'
import { alterQuotas, listQuotas } from '../../../../runtime/client/quotas.ts'
import { listTransactions } from '../../../../runtime/client/transactions.ts'
import { allControls } from '../../../../testkit/cluster/all-controls.ts'
import { kitOfCluster } from '../../../../testkit/cluster/running.ts'
import { chanceOf } from '../../../../testkit/ports/seeded-random.ts'
import { securityStateOf } from '../../../../testkit/security/restore.ts'
import { temporaryFolder } from '../../../support/folders.ts'
import { eventually, within } from '../../../support/hang.ts'
import { openClient } from '../../../support/patient/client.ts'
import { consuming, kafkaOf, writeTransactions } from '../support.ts'

const SEEDS = Number(process.env['RESET_SEEDS'] ?? 6)
const RESETS = 2
const HOUR_MS = 3_600_000

type Step = (cluster: Cluster, node: number) => unknown
const own = (cluster: Cluster) => kitOfCluster(cluster).client()
const other = (node: number) => (node % 3) + 1

/** These need a cluster that works, so they come first. */
const changes: Record<string, Step> = {
  createTopic: (c, node) => c.createTopic(`audit-${node}`, { records: [{ value: 'a' }] }),
  deleteTopic: (c) => c.deleteTopic('prices'),
  produce: (c) => c.produce('orders', [{ value: 'a lamp', partition: 1 }]),
  deleteRecords: (c) => c.deleteRecords('orders', 0, 1),
  moveLeader: (c, node) => c.moveLeader('orders', 0, node),
  moveCoordinator: (c, node) => c.moveCoordinator('billing', node),
  addBroker: (c) => c.addBroker(),
  addController: (c) => c.addController(),
  removeController: (c, node) => c.removeController(node),
  // In a data directory, a deleted ACL stays deleted, so this only adds one.
  setAcls: (c) => c.setAcls([...options.acls, { user: 'guest', allow: 'Read', topic: 'orders' }]),
  'clock.advance': (c) => c.clock.advance('8 days'),
  transactions: (c) => writeTransactions(c, 'orders'),
  group: async (c) => (await consuming(kafkaOf(c), 'billing', 'orders')).stop(),
  quota: (c) => alterQuotas(own(c), { 'client-id': 'x' }, new Map([['producer_byte_rate', 1]])),
  topicConfig: (c) =>
    alterConfigs(own(c), { type: 'topic', name: 'orders' }, new Map([['retention.ms', '1']])),
  brokerConfig: (c, node) =>
    alterConfigs(own(c), { type: 'broker', name: `${node}` }, new Map([['log.retention.ms', '1']])),
}

/** With two brokers, the internal topics could not be created, so this follows the other changes. */
const removals: Record<string, Step> = {
  removeBroker: async (c, node) => c.removeController(node).then(() => c.removeBroker(node)),
}

const faults: Record<string, Step> = {
  'node.kill': (c, node) => c.node(node).kill(),
  // It is not awaited, as when a test fails meanwhile.
  'node.stop': (c, node) => void c.node(node).stop().catch(String),
  'node.start': (c, node) => void c.node(node).start().catch(String),
  'node.freeze': (c, node) => c.node(node).freeze(),
  'node.thaw': (c, node) => c.node(node).thaw(),
  fault: (c) => c.fault({ times: 'always' }, { hold: true }),
  clearFaults: (c) => c.clearFaults(),
  partition: (c, node) => c.partition([[node], [other(node), other(other(node))]]),
  heal: (c) => c.heal(),
  'disk.full': (c, node) => c.disk(node).full(),
  'disk.fail': (c, node) => c.disk(node).fail('sync'),
  'disk.slow': (c, node) => c.disk(node).slow({ ms: HOUR_MS }),
  'disk.heal': (c, node) => c.disk(node).heal(),
  'network.partition': (c) => c.network.partition([[1], [2], ['clients', 3]]),
  'network.cut': (c, node) => c.network.cut(['clients', node]),
  'network.delay': (c, node) => c.network.delay(['clients', node, other(node)], { ms: HOUR_MS }),
  'network.lose': (c, node) => c.network.lose([node, other(node)], 0.5),
  'network.limit': (c, node) => c.network.limit(['clients', node], { bytesPerSecond: 1 }),
  'network.heal': (c) => c.network.heal(),
}

test('the model has each control that changes a cluster', () => {
  const changeNothing = /^(until\.|requests|clock\.now|node\.isRunning|(access|node|disk|records)$)/
  const names = allControls.map(({ owner, method }) => (owner ? `${owner}.${method}` : method))
  const lacking = names.filter(
    (name) => !(name in { ...changes, ...removals, ...faults } || changeNothing.test(name)),
  )
  // live-groups.test.ts has the members that a rebalance needs.
  assert.equal(lacking, ['rebalance', 'reset'])
})

/** All that clients see, and the logs in the directory. Ids of topics and epochs may differ. */
async function stateOf(cluster: Cluster, dataDir: string) {
  const kit = kitOfCluster(cluster)
  const client = own(cluster)
  const topics = [...(kit.image()?.topics() ?? [])].map(({ name }) => name).sort()
  const described = await client.metadata(topics)
  const logsOf = (id: number) =>
    readdirSync(join(dataDir, `node-${id}`)).filter((name) => /-\d+$/.test(name))
  return {
    nodes: cluster.nodes.map((node) => `${node.id} ${node.isRunning()}`).sort(),
    brokers: described.brokers.map(({ nodeId, port }) => `${nodeId} ${port}`).sort(),
    voters: kit.voters
      .current()
      .map(({ id }) => id)
      .sort(),
    partitions: described.topics.map(({ name, partitions }) =>
      partitions.map(
        (each) => `${name} ${each.leaderId} ${each.replicaNodes} ${each.isrNodes.length}`,
      ),
    ),
    records: await Promise.all(
      topics.map(async (name) =>
        (await cluster.records(name)).map((each) => [each.partition, each.offset, each.text()]),
      ),
    ),
    configs: [
      await describeConfigs(client, { type: 'topic', name: 'orders' }),
      ...(await Promise.all(
        ['1', '2', '3'].map((name) => describeConfigs(client, { type: 'broker', name })),
      )),
    ].map((all) => all.filter(({ name }) => name.includes('retention'))),
    groups: await listGroups(client),
    transactions: await listTransactions(client),
    quotas: await listQuotas(client),
    acls: securityStateOf(kit.image()).acls.length,
    daysAhead: Math.round(Math.abs(cluster.clock.now().getTime() - Date.now()) / (24 * HOUR_MS)),
    logs: [1, 2, 3].map((id) => logsOf(id).sort()),
  }
}

const rules = { allow: 'All', topic: '*', group: '*', transactionalId: '*' } as const
const options = {
  unmetFaults: 'ignore',
  acls: [rules, { allow: 'All', cluster: true }],
  topics: {
    orders: { partitions: 2, records: [0, 1].map((partition) => ({ value: 'a book', partition })) },
    prices: { records: [{ value: '1' }] },
  },
} as const

for (let seed = 1; seed <= SEEDS; seed++) {
  test(`the controls of seed ${seed}`, async () => {
    const chance = chanceOf(seed)
    const below = (bound: number) => Math.floor(chance() * bound)
    const dataDir = temporaryFolder()
    const cluster = await startCluster({ ...options, dataDir })
    const done: string[] = []
    const after = (what: string) => `${what} after ${done.join(', ')}`
    async function perform(steps: Record<string, Step>, count: number): Promise<void> {
      for (let left = count; left > 0; left--) {
        const [name, step] = Object.entries(steps)[below(Object.keys(steps).length)]!
        const node = 1 + below(3)
        done.push(`${name}(${node})`)
        // An earlier step may have removed the node or the topic.
        await within(after('a control'), (async () => step(cluster, node))().catch(String))
      }
    }
    try {
      const isNew = JSON.stringify(await stateOf(cluster, dataDir))
      for (let round = 0; round < RESETS; round++) {
        await perform(changes, 3)
        await perform(removals, below(3) === 0 ? 1 : 0)
        await perform(faults, 4)
        await within(after('reset()'), cluster.reset()).catch((why: Error) =>
          assert.unreachable(after(why.message)),
        )
        done.push('reset')
        // Brokers rename the directories of deleted logs a moment later.
        const state = () => stateOf(cluster, dataDir)
        await eventually(after(isNew), state, (now) => JSON.stringify(now) === isNew)
        const client = openClient({ bootstrapServers: cluster.brokers })
        await within(after('a client'), listGroups(client)).finally(() => client.close())
      }
      await perform(faults, 4)
    } finally {
      await within(after('close()'), cluster.close())
    }
    assert.not(cluster.nodes.some((node) => node.isRunning()))
  })
}

test('a close ends although nodes are frozen, cut off and slow', async () => {
  const cluster = await startCluster({ topics: { orders: {} }, dataDir: temporaryFolder() })
  cluster.node(2).freeze()
  cluster.disk(1).slow({ ms: HOUR_MS })
  cluster.network.delay([1, 3], { ms: HOUR_MS })
  await within('close()', cluster.close())
  assert.not(cluster.nodes.some((node) => node.isRunning()))
})

test.run()
