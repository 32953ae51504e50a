/** Data directories of 0.7 can still be opened. The ids of their nodes begin at 0. */

import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { startCluster } from '../../../../packages/npm/index.ts'
import { recordsOf, releasedFolder, writeNew } from './support/released.ts'

const test = suite('data folders of 7e34c8d9')
const folder = releasedFolder('7e34c8d9')

for (const [name, brokers] of Object.entries({ single: 1, three: 3 })) {
  test(`${name}: the cluster keeps its ids and its records, and takes new ones`, async () => {
    const options = { dataDir: join(folder, name), brokers, config: { 'node.id': 0 } }
    const expected = ['0@0 a', '0@1 b', '0@2 c']
    for (const _start of ['first', 'second']) {
      await using cluster = await startCluster(options)
      assert.equal(
        cluster.nodes.map(({ id }) => id),
        [0, 1, 2].slice(0, brokers),
      )
      assert.equal(await recordsOf(cluster, 'orders'), expected)
      await writeNew(cluster, 'orders', [0])
      expected.push(`0@${expected.length} new`)
    }
  })
}

test.run()
