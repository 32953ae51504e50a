/**
 * Migrates a real cluster from ZooKeeper under load, or times the copy of many partitions:
 * `npm run migration -- [--back | --partitions 100000] [--kafka]`.
 */
import { parseArgs } from 'node:util'
import { withZooKeeperCluster } from './cluster.ts'
import { timeMigration } from './scale.ts'
import { wayBack, wholeWay } from './ways.ts'

const { values } = parseArgs({
  options: {
    back: { type: 'boolean' },
    kafka: { type: 'boolean' },
    partitions: { type: 'string' },
  },
})
const controllers = values.kafka ? 'kafka' : 'samsa'

if (values.partitions === undefined) {
  const way = values.back ? wayBack : wholeWay
  const acknowledged = await withZooKeeperCluster({ controllers, report: console.log }, way)
  console.log(`${acknowledged} numbers were acknowledged; none is lost or doubled`)
} else {
  await timeMigration(controllers, Number(values.partitions))
}
