/**
 * A controller observes the other nodes over a real NATS server, with the permissions that
 * `samsa nats-config` writes.
 */

import * as assert from 'uvu/assert'
import { nodeConfigOf } from '../../../runtime/config/node-file.ts'
import { type RunningNode, startNode } from '../../../runtime/node/node.ts'
import type { ClusterObserver } from '../../../runtime/observe/cluster.ts'
import { OBSERVE_INBOX } from '../../../runtime/observe/model/questions.ts'
import type { ClusterStatus } from '../../../runtime/observe/model/status.ts'
import { observeOverLink } from '../../../runtime/observe/over-link.ts'
import type { NodeParts } from '../../../runtime/observe/sources/node-parts.ts'
import { formatNodes } from '../../../runtime/storage/format/format.ts'
import { silentLogger } from '../../../runtime/system/logging.ts'
import { CreateTopics } from '../../../transport/messages/19-create-topics.ts'
import { DiagnoseGroup } from '../../../transport/messages/diagnose-group.ts'
import { classicMember } from '../../cluster/console/groups/consumers.ts'
import { temporaryFolder } from '../../support/folders.ts'
import { eventually, HANG_MS } from '../../support/hang.ts'
import { startNats } from '../../support/launch/nats.ts'
import { clusterId, writeNatsConfig } from '../../support/nats-config.ts'
import { openClient } from '../../support/patient/client.ts'
import { skipUnless } from '../../support/peers.ts'
import { freePort } from '../../support/ports.ts'
import { last, type Program } from '../../support/processes.ts'
import { realSuite } from '../../support/real-suite.ts'
import { rejects } from '../../support/rejects.ts'

const test = realSuite('over the link')
const [BROKER, OTHER_BROKER, ABSENT] = [4, 5, 6]
const parts = new Map<number, NodeParts>()
const missed: number[] = []
let isBrokerSilent = false
let dir: string
let nats: Program
let nodes: RunningNode[] = []
let here: NodeParts
let observer: ClusterObserver

function observe(own: NodeParts): void {
  const { node } = own
  const link = own.link.inboxes!
  const { serve } = link
  parts.set(node.nodeId, own)
  link.serve = (api, handler, isLent) => {
    if (api !== OBSERVE_INBOX) return serve(api, handler, isLent)
    serve(api, (message, from) =>
      isBrokerSilent && node.nodeId === BROKER ? new Promise(() => {}) : handler(message, from),
    )
  }
}

test.before(async () => {
  dir = temporaryFolder()
  const port = await freePort()
  const controller = { 'nats.servers': `127.0.0.1:${port}` }
  const broker = { ...controller, 'process.roles': 'broker', listeners: 'PLAINTEXT://127.0.0.1:0' }
  const written = writeNatsConfig(dir, [controller, controller, controller, broker, broker])
  nats = last(startNats(['-c', written.files[0]!, '-a', '127.0.0.1']))
  const configs = written.config.map((file) => nodeConfigOf(file))
  formatNodes(configs, { clusterId }, Date.now())
  nodes = await Promise.all(configs.map((node) => startNode({ node, log: silentLogger, observe })))
  await Promise.all(nodes.map((node) => node.ready(2)))
  here = [1, 2].map((id) => parts.get(id)!).find(({ controller }) => !controller?.isActive())!
  here.link.bus!.onNoResponders((id) => missed.push(id))
  observer = observeOverLink(here)
})
test.after(async () => {
  for (const node of nodes) node.kill()
  await nats.stop()
})

const nodeOf = ({ nodes }: ClusterStatus, id: number) => nodes.find((node) => node.id === id)
const shows = (what: string, holds: (status: ClusterStatus) => boolean) =>
  eventually(what, observer.watch, holds)
const allResponse = ({ nodes }: ClusterStatus) =>
  `${nodes.map(({ condition, status }) => condition === 'running' && status?.nodeId)}` ===
  '1,2,3,4,5'

test('a controller sees all nodes, and says which one does not respond', async () => {
  const { nodes } = await shows('all nodes', allResponse)
  assert.equal(
    nodes.map(({ isBroker, isController }) => `${isBroker} ${isController}`),
    ['false true', 'false true', 'false true', 'true false', 'true false'],
  )
  await rejects(observer.query(ABSENT, 'status', {}), /node 6 does not respond/)
  assert.ok(!missed.includes(ABSENT), 'a query of the console starts no probe')
})

test('the events of all nodes that answer are merged', async () => {
  await eventually(
    'the starts of five nodes',
    () => observer.events({ kinds: ['mark'], limit: 10 }),
    (marks) => `${marks.map(({ node }) => node).sort()}` === '1,2,3,4,5',
  )
})

test('a broker asks the coordinator over the link why a group stands still', async () => {
  const { host, port } = nodes[OTHER_BROKER - 1]!.listeners[0]!
  const client = openClient({ bootstrapServers: `${host}:${port}` })
  const assignments = [{ partitionIndex: 0, brokerIds: [BROKER] }]
  const topics = [
    { name: '__consumer_offsets', numPartitions: -1, replicationFactor: -1, assignments },
  ]
  await client.request(CreateTopics, { topics, timeoutMs: HANG_MS })
  await classicMember({ client, clientId: '', group: 'billing', topic: 'orders' }).join()
  const { summary } = await client.request(
    DiagnoseGroup,
    { groupId: 'billing' },
    { node: OTHER_BROKER },
  )
  client.close()
  assert.is(summary, 'The subscribed topic “orders” does not exist.')
})

test('a node rejects invalid questions, and keeps answering', async () => {
  const rejectionOf = async (text: string): Promise<string> => {
    const options = { timeoutMs: HANG_MS, lane: 'bulk' } as const
    const reply = await here.link.inboxes!.request(
      BROKER,
      OBSERVE_INBOX,
      [Buffer.from(text)],
      options,
    )
    return JSON.parse(Buffer.concat(reply).toString()).error
  }
  assert.match(await rejectionOf('\x00\x01'), /JSON/)
  assert.match(await rejectionOf('null'), /is not an object/)
  assert.match(await rejectionOf('{"name":"constructor","input":{}}'), /no such question/)
  assert.match(await rejectionOf('{"name":"events","input":{"kinds":[],"limit":1e9}}'), /limit/)
  assert.match(await rejectionOf(`{"name":"group","input":{"group":"${'x'.repeat(5e6)}"}}`), /JSON/)
  await shows('all nodes', allResponse)
})

test('the status does not wait for a silent node, which then counts as unreachable', async () => {
  isBrokerSilent = true
  await shows('the silent node', (status) => nodeOf(status, BROKER)?.condition === 'unreachable')
  isBrokerSilent = false
  await shows('all nodes', allResponse)
})

test('the page is told at once when the leader changes', async () => {
  const { leaderId, epoch } = await eventually(
    'another node leads',
    async () => {
      const known = here.quorum.leaderAndEpoch()
      if (known.leaderId === here.node.nodeId) here.quorum.resign(known.epoch)
      return known
    },
    (known) => known.leaderId > 0 && known.leaderId !== here.node.nodeId,
  )
  let changes = 0
  observer.onChange(() => changes++)
  nodes[leaderId - 1]!.kill()
  await eventually('a change', async () => changes, Boolean)
  const after = await shows(
    'the next epoch',
    (status) => (nodeOf(status, here.node.nodeId)?.status?.quorum.epoch ?? 0) > epoch,
  )
  assert.is.not(nodeOf(after, leaderId)?.status?.quorum.state, 'leader')
  await shows(
    'the new leader',
    (status) =>
      nodeOf(status, leaderId)?.condition === 'unreachable' &&
      status.nodes.some(
        ({ status }) => status?.controller?.isActive && status.quorum.epoch > epoch,
      ),
  )
})

if (skipUnless('nats-server')) test.run()
