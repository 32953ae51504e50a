/** A copy of a node's configuration starts while the real node is down. */
import * as assert from 'uvu/assert'
import { produce } from '../../../../runtime/client/produce.ts'
import { readAllRecords } from '../../../../runtime/client/records.ts'
import { temporaryFolder } from '../../../support/folders.ts'
import { natsServer } from '../../../support/launch/nats.ts'
import { ready, writeNodeFile } from '../../../support/launch/nodes.ts'
import { samsaNodes } from '../../../support/launch/samsa.ts'
import { openClient } from '../../../support/patient/client.ts'
import { skipUnless } from '../../../support/peers.ts'
import { freePorts } from '../../../support/ports.ts'
import { endOf } from '../../../support/processes.ts'
import { realSuite } from '../../../support/real-suite.ts'
import { samsa } from './quorum-files.ts'

const test = realSuite('two processes with one node id')

test('the real node ends, names the runbook, and returns with its records', async () => {
  const nats = await natsServer()
  const [one, two, three, ofCopy] = (await freePorts(4)).map((port) => `127.0.0.1:${port}`)
  const fileOf = (id: number, broker: string) =>
    writeNodeFile(
      temporaryFolder(),
      id,
      { broker },
      { 'process.roles': 'broker,controller', 'nats.servers': nats.url },
    )
  const files = [one!, two!, three!].map((broker, at) => fileOf(at + 1, broker))
  await samsaNodes.format(files)
  const nodes = files.map((file) => samsaNodes.start(file))
  await ready(nodes)
  await samsa('topics', 'create', 'orders', '--partitions', '3', '-r', '1', '-b', one!)
  using client = openClient({ bootstrapServers: one! })
  await produce(
    client,
    'orders',
    [0, 1, 2].map((partition) => ({ partition, value: 'kept' })),
  )

  await nodes[2]!.stop()
  const copyFile = fileOf(3, ofCopy!)
  await samsaNodes.format([copyFile], '--no-initial-controllers')
  const copy = samsaNodes.start(copyFile)
  await ready([copy])
  const real = samsaNodes.start(files[2]!)
  assert.is(await endOf(real), 1)
  assert.match(real.errors.at(-1)!, /runs as node 3.*runbook "Two processes with one node id"/)
  assert.match((await samsa('nodes', '-b', one!)).join('\n'), ofCopy!)

  await copy.stop()
  await ready([samsaNodes.start(files[2]!)])
  assert.is((await readAllRecords(client, 'orders')).length, 3)
})

if (skipUnless('nats-server')) test.run()
