/** How often a node reports that it cannot reach a NATS server. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createReports } from '../../../../actors/nats/reports.ts'
import { parseAddresses } from '../../../../transport/links/nats/address.ts'
import { DialError } from '../../../../transport/links/nats/dial-errors.ts'
import { fakeClock } from '../../../support/clock.ts'

const test = suite('reports about NATS servers')

test('a fault is reported at once, then once a minute', async () => {
  const clock = fakeClock()
  const lines: string[] = []
  const servers = parseAddresses(['a', 'b'])
  const reports = createReports({ clock, servers, onTrouble: (what) => lines.push(what) })
  const fail = (kind: DialError['kind']) =>
    reports.failed(new Map([[servers[0]!, new DialError('no', kind)]]), false)
  for (let ms = 0; ms < 150_000; ms += 50) {
    fail('refused')
    fail('unreached')
    await clock.stall(50)
  }
  const both = [
    'cannot use NATS at nats://a:4222: no; retrying',
    'cannot reach a NATS server at nats://a:4222, nats://b:4222 (no); retrying',
  ]
  assert.equal(lines, Array(3).fill(both).flat())

  reports.connected(servers[1]!, 'lost')
  reports.connected(servers[1]!, 'lost')
  assert.equal(lines.slice(6), ['connected to NATS at nats://b:4222'])
  fail('refused')
  assert.is(lines.length, 8)
})

test.run()
