/** Only the file of a broker has min.insync.replicas=2, while the cluster's default comes from the controller. */
import { appendFileSync } from 'node:fs'
import * as assert from 'uvu/assert'
import { startProcesses } from '../../../support/launch/clusters.ts'
import { hasNatsServer } from '../../../support/launch/nats.ts'
import { ready } from '../../../support/launch/nodes.ts'
import { runSamsa } from '../../../support/launch/samsa.ts'
import { realSuite } from '../../../support/real-suite.ts'

const test = realSuite('min.insync.replicas of a broker')

test('it becomes the default of a cluster without topics, but never undoes a later change', async () => {
  await using cluster = await startProcesses([
    { id: 1, roles: 'controller' },
    { id: 2, roles: 'broker' },
  ])
  const broker = cluster.node(2)
  const samsa = async (command: string) =>
    (await runSamsa([...command.split(' '), '-b', cluster.bootstrap])).join('\n')
  async function restart() {
    await broker.stop()
    broker.start()
    await ready([broker.program!])
    return [...broker.program!.lines, ...broker.program!.errors].join('\n')
  }
  await ready([broker.program!])

  appendFileSync(broker.file, '\nmin.insync.replicas=2\n')
  assert.not.match(await restart(), 'has no effect')
  assert.match(await samsa('configs broker'), /min.insync.replicas\s+2/)

  await samsa('topics create orders -r 1')
  await samsa('configs broker min.insync.replicas=1')
  assert.match(await restart(), 'min.insync.replicas=2 of this broker has no effect')
  assert.match(await samsa('configs broker'), /min.insync.replicas\s+1/)
})

if (hasNatsServer()) test.run()
