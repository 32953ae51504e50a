/** The test plays a node of 0.6, which serves only the baseline, and one of 0.5, which tells no versions. */
import * as assert from 'uvu/assert'
import { supportedRange } from '../../../../actors/metadata/features.ts'
import { linkToNats } from '../../../../actors/nats/link.ts'
import { epochsOf } from '../../../../cli/install/epochs.ts'
import type { MachineFiles } from '../../../../cli/install/machine-files.ts'
import { nodeConfigOf } from '../../../../runtime/config/node-file.ts'
import { features } from '../../../../runtime/node/features.ts'
import { systemClock } from '../../../../runtime/system/clock.ts'
import { baselineVersions } from '../../../../transport/links/baseline.ts'
import { linkOver } from '../../../../transport/links/rpc.ts'
import { queryVersions } from '../../../../transport/links/versions.ts'
import { BrokerRegistration } from '../../../../transport/messages/62-broker-registration.ts'
import { apisByName } from '../../../../transport/messages/all.ts'
import { sleep } from '../../../../util/timers.ts'
import { HANG_MS, until } from '../../../support/hang.ts'
import { type ProcessCluster, startProcesses } from '../../../support/launch/clusters.ts'
import { hasNatsServer } from '../../../support/launch/nats.ts'
import { ready } from '../../../support/launch/nodes.ts'
import { freePort } from '../../../support/ports.ts'
import { endOf, type Program } from '../../../support/processes.ts'
import { realSuite } from '../../../support/real-suite.ts'

const test = realSuite('nodes of older releases')

const logOf = ({ lines, errors }: Program) => [...lines, ...errors].join('\n')

async function startOlderNode({ nats }: ProcessCluster, nodeId: number, release: '0.5' | '0.6') {
  const bus = linkToNats({
    clusterId: 'AAAAAAAAQACAAAAAAAAAAQ',
    self: { nodeId, incarnationId: Buffer.alloc(16, 9).toString('base64url') },
    clock: systemClock,
    nats: { servers: [`127.0.0.1:${nats.port}`] },
  })
  const link = linkOver(release === '0.5' ? { ...bus, advertiseVersions() {} } : bus)
  for (const [name, versions] of baselineVersions) {
    const api = apisByName.get(name)
    if (api) link.announce?.(api, versions)
  }
  await link.connect()
  return { link, [Symbol.asyncDispose]: link.close }
}

async function startTwoNodes(): Promise<ProcessCluster> {
  const cluster = await startProcesses([
    { id: 1, roles: 'controller' },
    { id: 2, roles: 'broker' },
  ])
  await ready([cluster.node(2).program!])
  return cluster
}

for (const [role, older, release] of [
  ['voter', 1, '0.6'],
  ['broker', 2, '0.5'],
] as const) {
  test(`a node does not start beside a ${role} of ${release}, and says how to upgrade`, async () => {
    await using cluster = await startTwoNodes()
    for (const node of cluster.nodes.toReversed()) await node.stop()
    await using _ = await startOlderNode(cluster, older, release)
    const newer = cluster.node(3 - older)
    newer.start()
    assert.is(await endOf(newer.program!), 1)
    assert.match(
      logOf(newer.program!),
      new RegExp(`node ${older} runs Samsa 0.6 or older.*upgrade all nodes to 0.7 first, or stop`),
    )
  })
}

test('a node that ran first logs an error for an older broker, and goes on', async () => {
  await using cluster = await startTwoNodes()
  await using older = await startOlderNode(cluster, 3, '0.6')
  const { link } = older
  const registration = {
    brokerId: 3,
    clusterId: link.clusterId,
    incarnationId: link.self.incarnationId,
    listeners: [
      { name: 'PLAINTEXT', host: '127.0.0.1', port: await freePort(), securityProtocol: 0 },
    ],
    features: features.map(supportedRange),
    rack: null,
    isMigratingZkBroker: false,
    logDirs: [link.self.incarnationId],
    previousBrokerEpoch: -1,
  }
  const options = { timeoutMs: HANG_MS, lane: 'control' } as const
  assert.is((await link.call(BrokerRegistration, 4, 1, registration, options)).errorCode, 0)
  for (const { program } of cluster.nodes)
    await until(() => /node 3 runs Samsa 0.6 or older.*stop that node/.test(logOf(program!)))
  for (const node of cluster.nodes.toReversed()) assert.is(await node.stop(), 0)
})

test('samsa install, which asks the voters in the name of its node, is no older node', async () => {
  await using cluster = await startTwoNodes()
  for (const node of cluster.nodes.toReversed()) await node.stop()
  const node = nodeConfigOf(cluster.node(1).file, {})
  const machine = { node, nodeId: 1, clusterId: 'AAAAAAAAQACAAAAAAAAAAQ' } as MachineFiles
  // The command stays connected while it waits for a voter that is slow to respond.
  await using slow = await startOlderNode(cluster, 3, '0.6')
  const { promise: response, resolve: respond } = Promise.withResolvers<Buffer[]>()
  slow.link.inboxes!.serve('Vote', () => response)
  const asking = epochsOf(machine, [3], HANG_MS)
  const broker = cluster.node(2)
  broker.start()
  const log = () => logOf(broker.program!)
  const options = { timeoutMs: 1_000, lane: 'control' } as const
  const isOnNats = () => queryVersions(slow.link.inboxes!, 2, options).then(Boolean, () => false)
  while (!log().includes('0.6 or older') && !(await isOnNats())) await sleep(systemClock, 50)
  await sleep(systemClock, 2_000)
  respond([])
  await asking
  assert.not.match(log(), '0.6 or older')
})

if (hasNatsServer()) test.run()
