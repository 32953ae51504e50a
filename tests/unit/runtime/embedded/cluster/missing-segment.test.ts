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

test.run()
