import assert from 'node:assert/strict'
import { test } from 'uvu'
import { type Cluster, startCluster } from '../../../../runtime/index.ts'
import { callConsole, watchConsole } from '../../../support/console.ts'

let cluster: Cluster

test.before(async () => {
  cluster = await startCluster({ console: true })
})
test.after.each(() => cluster.reset())
test.after(() => cluster.close())

const call = (name: string, input = {}) => callConsole(cluster.consoleUrl, name, input)

type Mark = { node: number; seq: number; what: string; text: string }

/** The marks that `work` leaves, by node. */
async function marksOf(work: () => unknown): Promise<string[]> {
  const all = (): Promise<Mark[]> => call('events', { kinds: ['mark'], limit: 5_000 })
  const known = new Set((await all()).map(({ node, seq }) => `${node} ${seq}`))
  await work()
  return (await all())
    .filter(({ node, seq }) => !known.has(`${node} ${seq}`))
    .sort((a, b) => a.node - b.node || a.seq - b.seq)
    .map(({ node, what, text }) => `${node} ${what}: ${text}`)
}

async function cuts(): Promise<number[][]> {
  const { first, close } = await watchConsole(cluster.consoleUrl)
  close()
  return first.cuts
}

test('the calls of a test leave marks, unless they change nothing', async () => {
  const marks = await marksOf(async () => {
    const node = cluster.node(3)
    for (const act of [node.thaw, node.freeze, node.freeze, node.thaw, node.kill, node.kill]) act()
    await node.start()
    cluster.heal()
    cluster.network.delay(['clients', 1, 2], { ms: 1 })
    cluster.disk(2).slow({ ms: 1 })
    cluster.fault({ api: 'Produce', clientId: /^shop/ }, { error: 'NOT_ENOUGH_REPLICAS' }).remove()
    await cluster.reset()
  })
  const fault = 'Produce requests (clientId: /^shop/) meet a fault: error: NOT_ENOUGH_REPLICAS.'
  assert.deepEqual(marks, [
    '-1 fault: Messages between clients and nodes 1 and 2 take 1 ms longer.',
    `-1 fault: ${fault}`,
    `-1 heal: This fault is removed: ${fault}`,
    '-1 heal: The cluster is reset.',
    '-1 heal: The network is healed.',
    '2 fault: Each sync takes 1 ms longer on the disk of node 2.',
    '2 heal: The disk of node 2 works again.',
    '3 freeze: Node 3 is frozen.',
    '3 thaw: Node 3 is thawed.',
    '3 kill: Node 3 is killed.',
    '3 start: Node 3 starts.',
  ])
})

test('the status names the pairs of nodes that cannot reach each other', async () => {
  cluster.partition([[1]])
  assert.equal(JSON.stringify(await cuts()), '[[1,2],[1,3]]')
  cluster.partition([[1, 2, 3]])
  cluster.network.cut(['clients', 3, 2])
  cluster.network.lose([1, 2], 0.01)
  assert.deepEqual(await cuts(), [[2, 3]])
  cluster.heal()
  assert.deepEqual(await cuts(), [])
})

test.run()
