/** The last in-sync replica lacks a segment, and the other replica lacks the records behind it. */
import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import type { Cluster } from '../../../../../runtime/index.ts'
import { withCluster } from '../kit/support.ts'

/** Each record gets a segment of its own. */
async function write(cluster: Cluster, ...keys: string[]) {
  for (const key of keys) await cluster.produce('orders', [{ key, value: 'x'.repeat(600_000) }])
}

/** @param leaveBehind stops node 2, and then node 1 */
async function keysAfter(leaveBehind: (cluster: Cluster, directory: string) => Promise<void>) {
  const dataDir = mkdtempSync(join(tmpdir(), 'samsa-segment-'))
  const folder = join(dataDir, 'node-1', 'orders-0')
  let keys = ''
  try {
    await withCluster({ brokers: 2, controllers: 1, dataDir }, async (cluster) => {
      const config = { 'segment.bytes': 1_048_576, 'min.insync.replicas': 1 }
      await cluster.createTopic('orders', { replicas: [[2, 1]], config })
      await write(cluster, 'a', 'b', 'c')
      await leaveBehind(cluster, join(dataDir, 'node-1'))
      const [, second] = readdirSync(folder).filter((name) => name.endsWith('.log'))
      rmSync(join(folder, second!))
      await cluster.node(2).start()
      await cluster.node(1).start()
      await cluster.until.inSync('orders')
      keys = (await cluster.records('orders')).map((record) => record.keyText()).join()
    })
  } finally {
    rmSync(dataDir, { recursive: true })
  }
  return keys
}

test('an uncommitted end of the same length does not replace a committed one', async () => {
  const keys = await keysAfter(async (cluster) => {
    cluster.network.cut([1, 2])
    await cluster.produce('orders', [{ key: 'uncommitted', value: '' }], { acks: 1 })
    cluster.node(2).kill()
    cluster.network.heal()
    await cluster.until.leader('orders', 0, { is: 1 })
    await write(cluster, 'd')
    await cluster.node(1).stop()
  })
  assert.match(keys, /,c,d$/)
})

test('without a checkpoint of the high watermark, a shorter log does not win', async () => {
  const keys = await keysAfter(async (cluster, directory) => {
    await cluster.node(2).stop()
    await write(cluster, 'd')
    await cluster.node(1).stop()
    rmSync(join(directory, 'replication-offset-checkpoint'))
  })
  assert.match(keys, /,c,d$/)
})

for (const [damaged, expected] of [
  [[1], 'a,b,c,d'],
  [[1, 2], 'a,c,d'],
] as const) {
  test(`the last leader waits for the eligible replica if a segment is gone on ${damaged}`, async () => {
    const dataDir = mkdtempSync(join(tmpdir(), 'samsa-segment-'))
    await withCluster({ brokers: 2, controllers: 1, dataDir }, async (cluster) => {
      const config = { 'segment.bytes': 1_048_576, 'min.insync.replicas': 2 }
      await cluster.createTopic('orders', { replicas: [[1, 2]], config })
      await write(cluster, 'a', 'b', 'c')
      const [last, eligible] = [cluster.node(1), cluster.node(2)]
      await eligible.stop()
      // The clean stop raises the recovery point.
      await last.stop()
      await last.start()
      await cluster.until.leader('orders', 0, { is: 1 })
      last.kill()
      for (const id of damaged)
        rmSync(join(dataDir, `node-${id}/orders-0/${'1'.padStart(20, '0')}.log`))
      await last.start()
      // The hole must still be known after another restart.
      await last.stop()
      await last.start()
      await eligible.start()
      await cluster.until.inSync('orders')
      await cluster.moveLeader('orders', 0, 1)
      await write(cluster, 'd')
      assert.equal(
        (await cluster.records('orders')).map((record) => record.keyText()).join(),
        expected,
      )
    }).finally(() => rmSync(dataDir, { recursive: true }))
  })
}

test.run()
