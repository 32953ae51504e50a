import { once } from 'node:events'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { startCluster } from '../../../../packages/npm/index.ts'
import { systemClock as clock } from '../../../../runtime/system/clock.ts'
import { withTimeout } from '../../../../testkit/controls/timeout.ts'
import { rejects } from '../../../support/rejects.ts'
import { assertTimeout } from '../support.ts'

const test = suite('waiting for an event')

test('a warning tells what is missing before a test runner ends the test', async () => {
  let happen = () => {}
  const event = new Promise<void>((resolve) => {
    happen = resolve
  })
  const warned = once(process, 'warning')
  const waiting = withTimeout(event, () => 'there is no topic orders', { clock })
  const [warning] = await warned
  assert.match(String(warning), /waiting for 4 s now: there is no topic orders/)
  happen()
  await waiting
})

test('the time at a breakpoint does not count', async () => {
  const due: (() => void)[] = []
  const stopped = { setTimeout: (run: () => void) => due.push(run), clearTimeout() {} }
  const { promise, resolve } = Promise.withResolvers<void>()
  const waiting = withTimeout(promise, String, { clock: stopped as never, timeoutMs: 10_000 })
  // When the process goes on, all its timers fire at once.
  for (const run of due.splice(0)) run()
  resolve()
  await waiting
})

test('a wait for records with an old date names retention', async () => {
  await using cluster = await startCluster({ brokers: 1 })
  await cluster.produce('orders', [{ value: 'a book', timestamp: 1_000 }])
  await cluster.clock.advance('10m')
  await assertTimeout(
    (timeoutMs) => cluster.until.records('orders', 2, { timeoutMs }),
    /has 0 records.*retention/,
  )
})

test('the error tells it, too', async () => {
  const waiting = withTimeout(new Promise(() => {}), () => 'no group', { clock, timeoutMs: 1 })
  await rejects(waiting, /waited 0.001 s: no group/)
})

test('the environment sets the limit of waits that have none', async () => {
  const before = process.env['SAMSA_WAIT_TIMEOUT_MS']
  process.env['SAMSA_WAIT_TIMEOUT_MS'] = '2'
  const never = new Promise(() => {})
  const waits = [
    rejects(withTimeout(never, String, { clock }), /waited 0.002 s/),
    rejects(withTimeout(never, String, { clock, timeoutMs: 3 }), /waited 0.003 s/),
  ]
  for (const wrong of ['30s', '0', '-1', '3000000000']) {
    process.env['SAMSA_WAIT_TIMEOUT_MS'] = wrong
    waits.push(
      rejects(withTimeout(never, String, { clock }), /SAMSA_WAIT_TIMEOUT_MS.*milliseconds from 1/),
      rejects(startCluster(), /SAMSA_WAIT_TIMEOUT_MS.*milliseconds from 1/),
    )
  }
  process.env['SAMSA_WAIT_TIMEOUT_MS'] = before ?? ''
  await Promise.all(waits)
})

test('names in errors and warnings can neither steer a terminal nor fake a line', async () => {
  const warned = once(process, 'warning')
  const cluster = await startCluster({ brokers: 1, config: { 'a.b\n\x1b[2J': 1 } })
  assert.match(String(await warned), /a\.b\\n\\u001b\[2J/)
  await rejects(
    cluster.until.group('g\n\x1b[2J', 'Stable', { timeoutMs: 1 }),
    /group g\\n\\u001b\[2J is/,
  )
  await cluster.close()
})

test('nobody waits for a cluster that is closed', async () => {
  const cluster = await startCluster({ brokers: 1 })
  const waits = [
    cluster.until.topic('orders'),
    cluster.fault({ api: 'Fetch' }, { hold: true }).used(),
  ].map((wait) => rejects(wait, /the cluster was closed meanwhile/))
  await cluster.close()
  await Promise.all(waits)
  await rejects(cluster.reset(), /the cluster is closed/)
  await rejects(cluster.node(1).start(), /the cluster is closed/)
})

test('resets that overlap follow each other', async () => {
  const cluster = await startCluster({ brokers: 1, topics: { orders: {} } })
  await Promise.all([cluster.reset(), cluster.reset()])
  await cluster.until.topic('orders')
  await cluster.close()
})

test.run()
