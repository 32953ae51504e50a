/** The port of a node that is down, on a machine where other programs ask for free ports. */
import { readdirSync } from 'node:fs'
import { BoundSocket } from 'node:net'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { startCluster } from '../../../../packages/npm/index.ts'
import { until } from '../../../support/hang.ts'
import { isListening } from '../../../support/ports.ts'

const test = suite('the port of a node that is down')

/** Linux draws from about 7,000 ports, so these draws nearly always meet a free one. */
const DRAWS = 30_000

function isGivenOut(port: number): boolean {
  for (let draw = 0; draw < DRAWS; draw++) {
    using socket = new BoundSocket({ host: '127.0.0.1', port: 0 })
    if (socket.address().port === port) return true
  }
  return false
}

const openFiles = () => readdirSync('/proc/self/fd').length

if (process.platform === 'linux') {
  for (const end of ['kill', 'stop'] as const) {
    test(`after ${end}(), it refuses clients, and no other program gets it`, async () => {
      await using cluster = await startCluster({ brokers: 1 })
      const port = Number(cluster.bootstrapServers.split(':')[1])
      await cluster.node(1)[end]()
      await cluster.node(1).start()
      assert.ok(await isListening(port))
      await cluster.node(1)[end]()
      assert.not(await isListening(port))
      assert.not(isGivenOut(port))
    })
  }

  test('a closed cluster reserves no port', async () => {
    const before = openFiles()
    const cluster = await startCluster()
    cluster.node(1).kill()
    await cluster.close()
    await until(() => openFiles() <= before)
  })
}

test.run()
