/** Migrates a real cluster from ZooKeeper under load: `npm run migration -- [--back] [--kafka]`. */
import { parseArgs } from 'node:util'
import { withZooKeeperCluster } from './cluster.ts'
import { wayBack, wholeWay } from './ways.ts'

const { values } = parseArgs({ options: { back: { type: 'boolean' }, kafka: { type: 'boolean' } } })
const options = { controllers: values.kafka ? 'kafka' : 'samsa', report: console.log } as const
const acknowledged = await withZooKeeperCluster(options, values.back ? wayBack : wholeWay)
console.log(`${acknowledged} numbers were acknowledged; none is lost or doubled`)
