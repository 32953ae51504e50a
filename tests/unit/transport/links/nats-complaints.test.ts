/** How often a node reports that it cannot reach a NATS server. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type NodeConnection, natsServers } from '../../../../transport/links/nats/servers.ts'
import { fakeClock } from '../../../support/clock.ts'

const test = suite('reports about NATS servers')

test('a fault is reported at once, then once a minute, for all connections together', async () => {
  const clock = fakeClock()
  const lines: string[] = []
  const servers = natsServers({ servers: ['a', 'b'] }, { clock, log: (what) => lines.push(what) })
  for (let ms = 0; ms < 150_000; ms += 50) {
    servers.logFailure('refused', 'refused by a')
    servers.logFailure('unreached', 'nobody at b')
    await clock.stall(50)
  }
  assert.equal(lines, Array(3).fill(['refused by a', 'nobody at b']).flat())

  const connection: NodeConnection = { at: undefined, leave() {}, moveTo: async () => {} }
  servers.reached(connection, servers.configured[1]!, [])
  servers.reached(connection, servers.configured[1]!, [])
  assert.equal(lines.slice(6), ['connected to NATS at nats://b:4222'])
  servers.logFailure('refused', 'refused again')
  assert.is(lines.length, 8)
})

test.run()
