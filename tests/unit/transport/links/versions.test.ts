/** Nodes on a bus agree on the versions of their requests (N15). */

import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../../runtime/system/clock.ts'
import { type AgreedVersion, LinkError } from '../../../../transport/links/link.ts'
import { memoryNetwork } from '../../../../transport/links/memory/memory.ts'
import { linkOver } from '../../../../transport/links/rpc.ts'
import { natsAndTcpLink } from '../../../../transport/links/tcp/with-nats.ts'
import { api } from '../../../../transport/protocol/api.ts'
import { DecodeError } from '../../../../transport/protocol/errors.ts'
import { int32, since } from '../../../../transport/protocol/schema.ts'
import { InvariantError } from '../../../../util/invariant.ts'
import { HANG_MS } from '../../../support/hang.ts'
import { scriptedLink } from '../../../support/link.ts'
import { rejectionOf, rejects, throws } from '../../../support/rejects.ts'

const declare = (name: string, highest: number) =>
  api(
    { key: 900, name, versions: [0, highest], listeners: [] },
    { news: since(1, int32, 0) },
    { version: int32 },
  )
/** The baseline has version 0 of these two. */
const Outer = declare('Envelope', 2)
const Inner = declare('UnregisterBroker', 2)
const options = { timeoutMs: HANG_MS, lane: 'control' } as const

async function twoNodes() {
  const sent: string[] = []
  const rejected: unknown[] = []
  const network = memoryNetwork({
    clock: systemClock,
    carry({ api, response }, arrive) {
      if (response === undefined) sent.push(api)
      arrive()
    },
  })
  let lives = 0
  const busOf = (nodeId: number) =>
    network.link({
      clusterId: 'c',
      self: { nodeId, incarnationId: `life ${lives++}` },
      onHandlerError: (_, error) => rejected.push(error),
    })
  const link = linkOver(busOf(1))
  await link.connect()
  let peer = busOf(2)
  return {
    link,
    busOf,
    sent,
    refused: rejected,
    ask: async (highest = 2, news = 0) =>
      (await link.call(Outer, highest, 2, { news }, options)).version,
    async restartPeer(highest: number) {
      await peer.close()
      peer = busOf(2)
      const served = linkOver(peer)
      served.serve(Outer, [0, highest], (_, { version }) => ({ version }))
      served.announce?.(Inner, [0, highest])
      await served.connect()
      return peer
    },
  }
}

test('a version of the baseline needs no question, and newer ones need one in all', async () => {
  const { ask, restartPeer, sent } = await twoNodes()
  await restartPeer(1)
  assert.equal([await ask(0), await ask(), await ask()], [0, 1, 1])
  assert.equal(sent, ['Envelope', 'namesakes', 'Envelope', 'Envelope'])
})

test('the first request after each upgrade or rollback is answered in the right version', async () => {
  const { ask, restartPeer, refused } = await twoNodes()
  for (const highest of [0, 2, 1, 3, 0]) {
    await restartPeer(highest)
    assert.is(await ask(), Math.min(2, highest))
  }
  assert.equal(refused, [])
})

test('a peer that is down is not taken for an old one', async () => {
  const { ask, restartPeer } = await twoNodes()
  await rejects(ask(), { failure: 'noResponders' })
  await restartPeer(2)
  assert.is(await ask(), 2)
})

test('a new field or api is not sent to an old peer, and the field works right after its upgrade', async () => {
  const { link, ask, restartPeer, sent } = await twoNodes()
  await restartPeer(0)
  await rejects(ask(2, 7), { code: 'UNSUPPORTED_VERSION' })
  await rejects(
    link.call(declare('New', 1), 1, 2, { news: 0 }, options),
    /node 2 serves no version of New/,
  )
  assert.equal([...new Set(sent)], ['namesakes'])
  await restartPeer(1)
  assert.is(await ask(2, 7), 1)
})

test('the request in an Envelope is agreed on, although the Envelope is in the baseline', async () => {
  const { link, restartPeer } = await twoNodes()
  let inner = -1
  const envelope = (agreed: AgreedVersion) => {
    inner = agreed(Inner)
    return { news: 0 }
  }
  for (const highest of [1, 0, 2]) {
    await restartPeer(highest)
    await link.call(Outer, 0, 2, envelope, options)
    assert.is(inner, highest)
  }
  await rejects(
    link.call(Outer, 0, 2, () => assert.unreachable('no request') as never, options),
    /no request/,
  )
})

test('with nats,tcp, a rollback of the peer sends no request over TCP', async () => {
  const { busOf, restartPeer } = await twoNodes()
  const bus = busOf(3)
  const tcp = {
    ...linkOver(
      scriptedLink({ self: bus.self, request: () => Promise.reject(new Error('over TCP')) }),
    ),
    contactWith: () => ({ way: 'tcp' as const, answeredAt: undefined }),
    noteEndpoints() {},
  }
  const link = natsAndTcpLink({ bus, tcp, clock: systemClock, log: { info() {} }, onRejected() {} })
  await link.connect()
  for (const version of [2, 0]) {
    await restartPeer(version)
    assert.equal(await link.call(Outer, 2, 2, { news: 0 }, options), { version })
  }
})

test('a request that a second process has rejected is not repeated at the first', async () => {
  const { link, restartPeer } = await twoNodes()
  await restartPeer(2)
  const table = await link.inboxes!.request(2, 'namesakes', [Buffer.from('versions')], options)
  let requests = 0
  const bus = scriptedLink({
    self: { nodeId: 1, incarnationId: 'own' },
    async request(nodeId, inbox, _, { respondedBy }) {
      respondedBy?.({ nodeId, incarnationId: 'first' })
      if (inbox === 'namesakes') return table
      requests++
      throw new LinkError('noResponders', 'another incarnation')
    },
  })
  await rejects(linkOver(bus).call(Outer, 2, 2, { news: 0 }, options), { failure: 'timeout' })
  assert.is(requests, 1)
})

test('a peer that responds without a table gets no request above the baseline', async () => {
  const { ask, restartPeer, sent } = await twoNodes()
  const peer = await restartPeer(1)
  peer.advertiseVersions(() => [Buffer.alloc(8)])
  await rejects(ask(), /node 2 serves no version of Envelope/)
  assert.equal([...new Set(sent)], ['namesakes'])
})

test('a table that is cut off, claims too many entries or is too large is rejected', async () => {
  const { ask, restartPeer } = await twoNodes()
  const peer = await restartPeer(1)
  const tooLarge = `8120${'010000000000'.repeat(4_096)}00`
  for (const hex of ['', '0205', 'ffffffff07', tooLarge]) {
    peer.advertiseVersions(() => [Buffer.from('versions'), Buffer.from(hex, 'hex')])
    await rejectionOf(ask(), DecodeError)
  }
})

test('a node cannot stop serving a version of the baseline', async () => {
  const { link } = await twoNodes()
  throws(() => link.serve(Outer, [1, 2], () => ({ version: 1 })), InvariantError, /N15/)
})

test.run()
