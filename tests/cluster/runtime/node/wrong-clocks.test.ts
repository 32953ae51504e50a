/** A wrong clock deletes nothing (S31). */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { systemWorld } from '../../../../runtime/node/world.ts'
import { backgroundClock, systemClock } from '../../../../runtime/system/clock.ts'
import { nodeDisk } from '../../../../runtime/system/disk/node-disk.ts'
import { startClusterIn } from '../../../../testkit/cluster/start.ts'
import { CreateDelegationToken } from '../../../../transport/messages/38-create-delegation-token.ts'
import { temporaryFolder } from '../../../support/folders.ts'
import { eventually, HOUR_MS, untilIncludes } from '../../../support/hang.ts'
import { type ProcessCluster, startProcesses } from '../../../support/launch/clusters.ts'
import { hasNatsServer } from '../../../support/launch/nats.ts'
import { ready } from '../../../support/launch/nodes.ts'
import { runSamsa, samsaArgs } from '../../../support/launch/samsa.ts'
import { type LogLine, loggedTo } from '../../../support/logger.ts'
import { realSuite } from '../../../support/real-suite.ts'
import { clientWith } from '../../actors/security/support.ts'

const test = realSuite('wrong clocks')
const LOGIN_MODULE = 'org.apache.kafka.common.security.plain.PlainLoginModule'
const AHEAD_MS = 8 * 24 * HOUR_MS

test('the nodes of one process keep their records after a short jump, and expire them after a sleep', async () => {
  let aheadMs = 0
  const lines: LogLine[] = []
  await using cluster = await startClusterIn(
    {
      ...systemWorld,
      clock: { ...systemClock, now: () => systemClock.now() + aheadMs },
      timers: backgroundClock,
      openDataDir: () => ({ dataDir: temporaryFolder(), disk: nodeDisk }),
    },
    { log: loggedTo(lines), topics: { orders: { records: [{ value: 'a' }] } } },
    { startedBy: 'library', isControlled: true },
  )
  const count = async () => (await cluster.records('orders')).length

  aheadMs = AHEAD_MS
  await cluster.clock.advance('6 minutes')
  assert.ok(lines.some(({ message }) => message.includes('has jumped ahead')))
  aheadMs = 0
  await cluster.clock.advance('20 minutes')
  assert.is(await count(), 1)

  aheadMs = AHEAD_MS
  await cluster.clock.advance('6 minutes')
  assert.is(await count(), 1)
  await cluster.clock.advance('11 minutes')
  await eventually('the record expires', count, (left) => left === 0)
})

/** Gives node 1 a wrong clock. */
async function restartWithClock(cluster: ProcessCluster, aheadMs: number) {
  const wrong = cluster.node(1)
  await ready(cluster.nodes.map(({ program }) => program!))
  await wrong.stop()
  // The node keeps a bound function, because it looks like a native one.
  const file = join(cluster.folder, 'clock.cjs')
  writeFileSync(file, `const now = Date.now\nDate.now = (() => now() + ${aheadMs}).bind(null)\n`)
  wrong.start(['--require', file, ...samsaArgs])
  await ready([wrong.program!])
  return wrong
}

if (hasNatsServer()) {
  test('a controller that is 8 days behind dates tokens by the clocks of the brokers', async () => {
    await using cluster = await startProcesses(
      [
        { id: 1, roles: 'controller' },
        { id: 2, roles: 'broker' },
        { id: 3, roles: 'broker' },
      ],
      {
        'listener.security.protocol.map': 'PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
        'nats.allow.anonymous': 'true',
        'sasl.enabled.mechanisms': 'PLAIN',
        'listener.name.plaintext.plain.sasl.jaas.config': `${LOGIN_MODULE} required user_ann="secret";`,
        'delegation.token.secret.key': 'the secret of the tokens',
      },
    )
    await restartWithClock(cluster, -AHEAD_MS)
    const client = clientWith({
      'bootstrap.servers': cluster.bootstrap,
      'security.protocol': 'SASL_PLAINTEXT',
      'sasl.mechanism': 'PLAIN',
      'sasl.jaas.config': `${LOGIN_MODULE} required username="ann" password="secret";`,
    })
    await eventually(
      'a new token has not expired',
      () => client.request(CreateDelegationToken, {}),
      ({ expiryTimestampMs }) => expiryTimestampMs > Date.now(),
    ).finally(client.close)
  })

  test('the only voter is 8 days ahead, and keeps the records because of the clock of a broker', async () => {
    await using cluster = await startProcesses(
      [
        { id: 1, roles: 'broker,controller' },
        { id: 2, roles: 'broker' },
      ],
      { 'log.retention.check.interval.ms': 100 },
    )
    const samsa = (command: string) => runSamsa([...command.split(' '), '-b', cluster.bootstrap])
    const wrong = await restartWithClock(cluster, AHEAD_MS)
    const output = () => [...wrong.program!.lines, ...wrong.program!.errors].join('\n')
    await untilIncludes('a warning', 'the clocks of this node and of another node differ', output)

    // Each node leads one partition of each topic.
    await samsa('topics create kept -p 2 -r 2')
    await samsa('topics create brief -p 2 -r 2 --config retention.ms=1000')
    for (const topic of ['kept', 'brief']) {
      for (const partition of [0, 1]) await samsa(`produce ${topic} a --partition ${partition}`)
    }
    const isEmpty = (records: string[]) => records.length === 0
    await eventually('retention has run', () => samsa('consume brief'), isEmpty)
    assert.equal(await samsa('consume kept'), ['a', 'a'])
  })
}

test.run()
