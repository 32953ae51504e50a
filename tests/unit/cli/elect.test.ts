/** `samsa elect`, on a cluster whose last in-sync replica is gone. */
import * as assert from 'uvu/assert'
import { startCluster } from '../../../cli/package/index.ts'
import { realSuite } from '../../real/support/real-suite.ts'
import { eventually } from '../../support/hang.ts'
import { refused, samsaOn, succeeded } from './support/daily.ts'

const test = realSuite('samsa elect')

/** Broker 1 is stopped with `a`, `b` and `c`. Broker 2 has `a`, and broker 3 has `a` and `b`. */
async function withoutLeader() {
  const cluster = await startCluster({ brokers: 4, controllers: 1 })
  const config = { 'min.insync.replicas': 1 }
  await cluster.createTopic('orders', { replicas: [[1, 2, 3]], config })
  for (const [value, id] of Object.entries({ a: 2, b: 3, c: 1 })) {
    await cluster.produce('orders', [{ value }])
    await cluster.node(id).stop()
  }
  const samsa = (line: string) => samsaOn(cluster.bootstrapServers)(line.split(' '))
  const start = async (...ids: number[]) => {
    for (const id of ids) await cluster.node(id).start()
  }
  return Object.assign(cluster, { samsa, startBrokers: start })
}

test('it shows the logs, and elects the best one only with --execute', async () => {
  await using cluster = await withoutLeader()
  const { samsa } = cluster
  await cluster.startBrokers(2, 3)
  // A follower may have stopped before it heard of the last high watermark.
  const shown = (await succeeded(samsa('elect'))).map((line) => line.replace(/ +\d$/, ''))
  assert.equal(shown, [
    'PARTITION  BROKER  REPLICA  LOG END  LAST EPOCH  HIGH WATERMARK',
    'orders-0        1  down           -           -               -',
    'orders-0        2  running        1           0',
    'orders-0        3  best           2           0',
    '',
    'A replica that is down or offline may have more records, which would be lost.',
    'Nothing has changed. To elect 1 leader, add --execute.',
  ])
  const [json] = await succeeded(samsa('elect ord* --partition 0 --execute --json'))
  const [{ best, elected, error }] = JSON.parse(json!)
  assert.equal({ best, elected, error }, { best: 3, elected: true, error: null })
  await cluster.until.leader('orders', 0, { is: 3 })
  const values = (await cluster.records('orders')).map(({ value }) => String(value))
  assert.equal(values, ['a', 'b'])
  const order = async () => JSON.parse((await succeeded(samsa('topics orders --json')))[0]!)
  await eventually('the order is back', order, ([of]) => `${of.partitions[0].replicas}` === '1,2,3')
  assert.equal(await succeeded(samsa('elect --execute')), ['each partition has a leader'])
})

test('it fails if no replica runs, and refuses a partition that does not exist', async () => {
  await using cluster = await withoutLeader()
  const { code, lines } = await cluster.samsa('elect orders --execute')
  assert.equal(
    [code, lines.at(-1)],
    [1, 'orders-0 gets no leader: each of its replicas is down or offline'],
  )
  assert.match(await refused(cluster.samsa('elect orders -p 1')), 'orders has no partition 1')
  assert.match(await refused(cluster.samsa('elect -p 0')), '--partition needs a topic')
  assert.match(await refused(cluster.samsa('elect order')), 'did you mean orders?')
})

test('if the replicas cannot be reordered, it elects no worse log, and its advice works', async () => {
  await using cluster = await withoutLeader()
  await cluster.startBrokers(2, 3)
  await succeeded(cluster.samsa('nodes unregister 1'))
  const { code, lines } = await cluster.samsa('elect --execute')
  assert.is(code, 1)
  assert.match(lines.at(-1)!, /broker 3 has the best log.*stop broker 2, and run the command again/)
  await cluster.node(2).stop()
  await succeeded(cluster.samsa('elect --execute'))
  await cluster.until.leader('orders', 0, { is: 3 })
})

test.run()
