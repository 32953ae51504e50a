/** The rows of the table. Each uses a control, checks its effect, and leaves all three brokers running. */
import * as assert from 'uvu/assert'
import { describeGroup } from '../../../runtime/client/group-members.ts'
import type { FaultEffect } from '../../../testkit/faults/types.ts'
import { until } from '../../support/hang.ts'
import type { Client } from './libraries.ts'
import { type Filter, replicas, type Stage } from './stage.ts'
import { committed, newValues, work } from './work.ts'

type Row = (stage: Stage) => Promise<unknown>

const all: Filter = () => true
const members: Filter = ({ role }) => role !== 'producer'
const consumers: Filter = ({ role }) => role === 'consumer'
const streams: Filter = ({ role }) => role === 'streams'
const franz: Filter = ({ name }) => name.startsWith('franz')
const transactional: Filter = ({ kind }) => kind === 'transactional'
/** Kafka Streams adds suffixes to its client id. */
const idOf = ({ name }: Client) => new RegExp(`^${name}`)
const dataApiOf = (client: Client) => (members(client) ? 'Fetch' : 'Produce')

const moveLeaders = ({ cluster, each }: Stage, node: number) =>
  each(all, ({ name }) => cluster.moveLeader(name, 0, node))

const moveCoordinators = ({ cluster, each }: Stage, node: number) =>
  each(members, ({ name }) => cluster.moveCoordinator(name, node))

/** Makes every client depend on this node. */
async function relyOn(stage: Stage, node: number): Promise<void> {
  await moveLeaders(stage, node)
  await moveCoordinators(stage, node)
  await work(stage)
}

const leadersLeave = ({ cluster, each }: Stage, node: number) =>
  each(all, ({ name }) => cluster.until.leader(name, 0, { not: node }))

/** Each member must give up all its partitions, and get them back. */
async function revoking({ each }: Stage, isMeant: Filter, control: () => Promise<unknown>) {
  const before = new Map<Client, number>()
  await each(isMeant, (client) => before.set(client, client.told('revoked').length))
  await control()
  await each(isMeant, async (client) => {
    const revoked = () => new Set(client.told('revoked').slice(before.get(client)))
    await client.waitFor('a revocation', () => revoked().size === replicas.length)
    const owned = () => client.told('assigned').length - client.told('revoked').length
    await client.waitFor('an assignment', () => owned() === replicas.length)
  })
}

async function reset(
  stage: Stage,
  { times = 1, isInTransaction = false, mayRepeat = false } = {},
): Promise<void> {
  const { cluster, each, warnsOf, dismiss } = stage
  function remedyOf(client: Client) {
    if (streams(client)) return /cleanUp/
    if (franz(client)) return /create a new one/
    return isInTransaction && transactional(client) && /abort it/
  }
  await warnsOf(remedyOf, async () => {
    for (let done = 0; done < times; done++) await cluster.reset()
  })
  await dismiss((client) => streams(client) || franz(client))
  await each(all, async ({ name }) => assert.equal(await cluster.records(name), []))
  if (!isInTransaction) await work(stage, mayRepeat ? 'at least once' : 'once')
}

/** The records of a transaction that is open during the control must never become visible. */
async function losingTransactions(stage: Stage, control: () => Promise<void>): Promise<void> {
  const values = newValues()
  await stage.each(transactional, async ({ ask }) => {
    await ask('begin')
    await ask('write', ...values)
  })
  await control()
  await work(stage)
  await stage.each(transactional, async ({ name }) => {
    const visible = await committed(stage.cluster, name)
    assert.not.ok(
      values.some((value) => visible.includes(value)),
      'the open transaction is visible',
    )
  })
}

/** The clients must work without node 2. */
const outage =
  (begin: (stage: Stage) => unknown): Row =>
  async (stage) => {
    const node = stage.cluster.node(2)
    await relyOn(stage, node.id)
    await begin(stage)
    await work(stage)
    await leadersLeave(stage, node.id)
    await until(() => !node.isRunning())
    stage.cluster.disk(node.id).heal()
    await node.start()
  }

/** Requests wait at node 2 until it has lost its partitions. */
async function stall(stage: Stage, begin: () => void, end: () => void): Promise<void> {
  await relyOn(stage, 2)
  begin()
  await Promise.all([work(stage), leadersLeave(stage, 2).then(end)])
}

const faultOfData =
  (effect: FaultEffect): Row =>
  async (stage) => {
    const met = stage.each(all, (client) => {
      const match = { api: dataApiOf(client), clientId: idOf(client), times: 2 } as const
      return stage.cluster.fault(match, effect).used(2)
    })
    await Promise.all([met, work(stage).then(() => work(stage))])
  }

/** The clients must work while the fault lasts. */
const hindered =
  (begin: (cluster: Stage['cluster']) => void): Row =>
  async (stage) => {
    begin(stage.cluster)
    await work(stage)
    stage.cluster.heal()
  }

export const rows: Record<string, Row> = {
  rebalance(stage) {
    const keepsTasks: Filter = ({ kind }) => kind === 'streams'
    const rebalance = () => stage.each(members, ({ name }) => stage.cluster.rebalance(name))
    return revoking(
      stage,
      (client) => members(client) && !keepsTasks(client),
      () => stage.warnsOf((client) => keepsTasks(client) && /group.protocol=streams/, rebalance),
    )
  },

  async moveCoordinator(stage) {
    for (const node of [1, 3]) {
      await moveCoordinators(stage, node)
      stage.cluster.requests.clear()
      await work(stage)
      await stage.each(members, ({ name, waitFor }) =>
        waitFor(`a heartbeat at node ${node}`, () =>
          stage.cluster.requests({ group: name, node }).some(({ api }) => /Heartbeat/.test(api)),
        ),
      )
    }
  },

  async moveLeader(stage) {
    for (const node of [2, 3]) {
      await moveLeaders(stage, node)
      await work(stage)
      await stage.each(all, ({ name }) => stage.cluster.until.leader(name, 0, { is: node }))
    }
  },

  'fault with an error': faultOfData({ error: 'NOT_LEADER_OR_FOLLOWER' }),
  'fault with a lost answer': faultOfData({ disconnect: 'after' }),
  'fault with a delay': faultOfData({ delayMs: 200 }),
  'fault with throttling': faultOfData({ throttleMs: 200 }),

  async 'fault of a coordinator'(stage) {
    const met = stage.each(
      (client) => members(client) || transactional(client),
      (client) => {
        const api = client.role === 'consumer' ? 'OffsetCommit' : 'EndTxn'
        const match = { api, clientId: idOf(client) } as const
        return stage.cluster.fault(match, { error: 'NOT_COORDINATOR' }).used()
      },
    )
    await Promise.all([met, work(stage)])
  },

  'kill and start': outage(({ cluster }) => cluster.node(2).kill()),
  'stop and start': outage(({ cluster }) => cluster.node(2).stop()),
  'disk.full': outage(({ cluster }) => cluster.disk(2).full()),
  'disk.fail': outage(({ cluster }) => cluster.disk(2).fail('write')),

  'freeze and thaw'(stage) {
    const node = stage.cluster.node(2)
    return stall(stage, node.freeze, node.thaw)
  },

  'partition and heal'(stage) {
    const { network } = stage.cluster
    return stall(stage, () => network.partition([[2], [1, 3]]), network.heal)
  },

  'network.delay': hindered(({ network }) =>
    network.delay(['clients', 1, 2, 3], { ms: 20, jitterMs: 20 }),
  ),
  'network.lose': hindered(({ network }) => network.lose([1, 2], 0.02)),
  'network.limit': hindered(({ network }) =>
    network.limit(['clients', 1, 2, 3], { pieceBytes: 61 }),
  ),

  async 'network.cut'(stage) {
    const { cluster } = stage
    await relyOn(stage, 2)
    cluster.network.cut(['clients', 2])
    cluster.requests.clear()
    const lookForLeaders = stage.each(
      ({ kind }) => kind === 'plain',
      (client) =>
        client.waitFor(
          'a request to another node',
          () => cluster.requests({ clientId: idOf(client) }).length > 0,
        ),
    )
    async function heal() {
      assert.equal(cluster.requests({ node: 2, api: 'Produce' }), [])
      cluster.heal()
    }
    await Promise.all([work(stage), lookForLeaders.then(heal)])
  },

  async 'disk.slow'(stage) {
    const disks = [1, 2, 3].map((node) => stage.cluster.disk(node))
    for (const disk of disks) disk.slow({ ms: 100 })
    await relyOn(stage, 3)
    for (const disk of disks) disk.heal()
  },

  async 'addController and removeController'(stage) {
    const { cluster } = stage
    const [{ id }] = await Promise.all([cluster.addController(), work(stage)])
    await relyOn(stage, 1)
    await Promise.all([cluster.removeController(id), work(stage)])
  },

  deleteRecords: ({ cluster, each }) =>
    each(consumers, async (client) => {
      const { name, told, waitFor } = client
      await cluster.moveLeader(name, 0, 1)
      const hold = cluster.fault({ api: 'Fetch', clientId: idOf(client), node: 1 }, { hold: true })
      await hold.reached()
      const records = ['deleted', 'kept'].map((value) => ({ value, partition: 0 }))
      const [, kept] = await cluster.produce(name, records)
      await cluster.deleteRecords(name, 0, kept!.offset)
      hold.release()
      await waitFor('the first record that stays', () => told('read').includes('kept'))
      assert.not.ok(told('read').includes('deleted'))
    }),

  'clock.advance': (stage) =>
    losingTransactions(stage, async () => {
      await revoking(stage, members, () => stage.cluster.clock.advance('2 minutes'))
      await stage.each(transactional, async ({ ask, open }) => {
        const failure = await ask('commit').catch(String)
        assert.match(String(failure), /commit failed/, 'the transaction has not timed out')
        // As in Kafka, the timeout fences the producer, so the application opens a new one.
        await open()
      })
    }),

  async 'addBroker and removeBroker'(stage) {
    const { id } = await stage.cluster.addBroker()
    await relyOn(stage, id)
    await stage.cluster.removeBroker(id)
    await work(stage)
    await leadersLeave(stage, id)
    // The partitions keep their replicas on the removed broker until a reset.
    await reset(stage)
  },

  async 'deleteTopic and createTopic'({ cluster, each, warnsOf, dismiss }) {
    // Earlier rows may have changed leaders, which librdkafka remembers. So change them in any case.
    for (const node of [2, 1]) await each(all, ({ name }) => cluster.moveLeader(name, 0, node))
    const cannot: Filter = (client) => members(client) || /^(franz|librdkafka)/.test(client.name)
    await warnsOf(
      (client) => cannot(client) && (streams(client) ? /cleanUp/ : /create a new one/),
      () => each(all, ({ name }) => cluster.deleteTopic(name)),
    )
    await dismiss(cannot)
    await each(all, ({ name }) => cluster.createTopic(name, { replicas }))
  },

  async 'reset between tests'(stage) {
    for (let test = 0; test < 3; test++) await reset(stage)
  },

  'reset twice in a row': (stage) => reset(stage, { times: 2 }),

  async 'reset with an open transaction'(stage) {
    for (const end of ['abort', 'commit']) {
      await losingTransactions(stage, async () => {
        await reset(stage, { isInTransaction: true })
        await stage.each(transactional, ({ ask }) => ask(end))
      })
    }
  },

  async 'reset with a commit on its way'(stage) {
    await stage.each(consumers, async ({ name, told, waitFor }) => {
      const hold = stage.cluster.fault({ api: 'OffsetCommit', group: name }, { hold: true })
      await stage.cluster.produce(name, [{ value: 'uncommitted' }])
      await waitFor('the record', () => told('read').includes('uncommitted'))
      await hold.reached()
    })
    await reset(stage)
  },

  async 'reset after leaders have moved'(stage) {
    await relyOn(stage, 2)
    await reset(stage)
  },

  async 'reset with a dead broker'(stage) {
    await relyOn(stage, 2)
    stage.cluster.node(2).kill()
    await reset(stage)
  },

  async 'rebalance and reset with two members in each group'(stage) {
    const { cluster, each } = stage
    const bothJoin = () =>
      each(consumers, ({ name, waitFor }) =>
        waitFor('two members', async () => {
          await cluster.until.group(name, 'Stable')
          const { members } = await describeGroup(stage.admin, name)
          return members.length === 2
        }),
      )
    await each(consumers, ({ open }) => open())
    await bothJoin()
    await work(stage)
    await revoking(stage, consumers, () => each(consumers, ({ name }) => cluster.rebalance(name)))
    await work(stage)
    // The members return one after the other, and a rebalance may repeat records.
    await reset(stage, { mayRepeat: true })
    await bothJoin()
  },
}
