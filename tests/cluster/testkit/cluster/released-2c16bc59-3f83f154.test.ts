/** Data directories of 0.5 and 0.6 can still be opened. In each, one producer wrote under three leaders in turn. */

import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { startCluster } from '../../../../packages/npm/index.ts'
import { unpackBatches } from '../../../../runtime/storage/producers/batches.ts'
import { readProducerSnapshot } from '../../../../runtime/storage/producers/snapshot-file.ts'
import { nodeDisk } from '../../../../runtime/system/disk/node-disk.ts'
import { recordsOf, releasedFolder, writeNew } from './support/released.ts'

const test = suite('data folders of 2c16bc59 and 3f83f154')

for (const commit of ['2c16bc59', '3f83f154']) {
  const dataDir = releasedFolder(commit)

  test(`${commit}: the producer snapshot has five batches of each leader`, () => {
    const [producer] = readProducerSnapshot(nodeDisk, join(dataDir, 'node-1/epochs-0'), 18).values()
    assert.equal(
      unpackBatches(producer!.batches).map(({ lastOffset }) => lastOffset),
      [1, 2, 3, 4, 5, 7, 8, 9, 10, 11, 13, 14, 15, 16, 17],
    )
  })

  test(`${commit}: the cluster keeps its id, and each broker has all records and takes new ones`, async () => {
    await using cluster = await startCluster({ dataDir })
    assert.is(cluster.clusterId, 'my-cluster')
    const expected = Array.from({ length: 18 }, (_, offset) => `0@${offset} v${offset}`)
    for (const leader of [1, 2, 3]) {
      await cluster.until.inSync()
      await cluster.moveLeader('epochs', 0, leader)
      await writeNew(cluster, 'epochs', [0])
      expected.push(`0@${expected.length} new`)
      assert.equal(await recordsOf(cluster, 'epochs'), expected)
    }
  })
}

test.run()
