/** A data directory remembers the brokers that were added and removed. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type Cluster, startCluster } from '../../../../packages/npm/index.ts'
import { temporaryFolder } from '../../../support/folders.ts'

const idsOf = (cluster: Cluster) => cluster.nodes.map(({ id }) => id)

/** Leaves broker 2 with the only replica of a record, and the directory of the removed broker 3. */
async function grownCluster() {
  const options = { brokers: 1, dataDir: temporaryFolder() }
  await using cluster = await startCluster(options)
  await cluster.addBroker()
  await cluster.removeBroker((await cluster.addBroker()).id)
  await cluster.createTopic('orders', { replicas: [[2]], records: [{ value: 'a book' }] })
  return options
}

test('an added broker starts again with its records, and a removed one does not', async () => {
  const options = await grownCluster()
  {
    await using cluster = await startCluster(options)
    assert.equal(idsOf(cluster), [1, 2])
    assert.is((await cluster.records('orders')).length, 1)
    await cluster.addBroker()
    await cluster.reset()
  }
  await using again = await startCluster(options)
  assert.equal(idsOf(again), [1, 2])
})

test('so it is in a directory whose list of nodes lacks the added brokers', async () => {
  const options = await grownCluster()
  const list = 'brokers=1\ncontrollers=0\ncontroller.ids=\njoining=\n'
  writeFileSync(join(options.dataDir, 'embedded.properties'), list)
  await using cluster = await startCluster(options)
  assert.equal(idsOf(cluster), [1, 2])
  assert.is((await cluster.records('orders')).length, 1)
})

test.run()
