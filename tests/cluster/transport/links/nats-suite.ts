/** The contract of every link, and what the link over NATS does when its server fails. */

import { randomBytes } from 'node:crypto'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { linkToNats } from '../../../../actors/nats/link.ts'
import { systemClock } from '../../../../runtime/system/clock.ts'
import type { Bus } from '../../../../transport/links/bus.ts'
import { NEVER_MS, sleep, until, within } from '../../../support/hang.ts'
import { type NatsServer, natsServer } from '../../../support/launch/nats.ts'
import {
  bulk,
  clusterId,
  connected,
  failure,
  linkContract,
  mebibyte,
  type Network,
  soon,
  text,
  uuid,
} from './contract.ts'

/**
 * A small limit tests that all messages are split. Behaviour of servers is tested only with the
 * normal limit.
 */
export function natsSuite(maxPayload: number): () => void {
  const test = suite(`the link over NATS, payloads up to ${maxPayload}`)
  let server: NatsServer
  let links: Bus[] = []
  const failures: unknown[] = []
  const network: Network = {
    failures,
    link(nodeId, incarnationId = uuid()) {
      const link = linkToNats({
        clusterId,
        self: { nodeId, incarnationId },
        clock: systemClock,
        nats: { servers: [server.url] },
        onHandlerError: (_, error) => failures.push(error),
      })
      links.push(link)
      return link
    },
  }
  test.before(async () => {
    server = await natsServer(maxPayload)
  })
  test.after(() => server.stop())
  test.before.each(async () => {
    failures.length = 0
    await server.start() // a failed test may have left it killed or paused
  })
  test.after.each(async () => {
    for (const link of links) await within('a link closes', link.close())
    links = []
  })
  linkContract(test, () => network)
  if (maxPayload < mebibyte) return test.run

  const pair = async () => {
    const received: string[] = []
    const [a, b] = [network.link(1), network.link(2)]
    b.serve('Note', (message) => {
      received.push(String(message))
      return [message]
    })
    await connected(a)
    await connected(b)
    return { a, b, received }
  }

  test('when a server dies, open requests fail; after its restart the nodes connect again, and no old message arrives', async () => {
    const { a, b, received } = await pair()
    const changes: boolean[] = []
    a.onChange((up) => changes.push(up))
    assert.is(await failure(a.request(2, 'Note', text('before'), soon)), 'none')
    await server.kill()
    await until(() => !a.isUp() && !b.isUp())
    // Each lane notices the loss by itself. A request that it sent before ends as a timeout, and is
    // lost.
    for (const lane of [soon, bulk]) {
      const meanwhile = () => failure(a.request(2, 'Note', text('meanwhile'), lane))
      await until(async () => (await meanwhile()) === 'disconnected')
    }
    assert.is(await a.probe(b.self, 50), 'unknown')
    await server.start()
    await until(() => a.isUp() && b.isUp())
    assert.is(await failure(a.request(2, 'Note', text('after'), soon)), 'none')
    assert.equal(received, ['before', 'after'])
    assert.equal(changes, [false, true])
  })

  test('when the server dies, an open request ends at once as a timeout', async () => {
    const a = network.link(1)
    const b = network.link(2)
    let asked = false
    b.serve('Silent', () => {
      asked = true
      return new Promise(() => {})
    })
    await connected(a)
    await connected(b)
    const open = failure(a.request(2, 'Silent', text(''), { ...soon, timeoutMs: NEVER_MS }))
    await until(() => asked)
    await server.kill()
    assert.is(await open, 'timeout')
    await server.start()
  })

  test('a message that a paused server delivers after its deadline reaches no handler', async () => {
    const { a, b, received } = await pair()
    // The fastest message is the measure for the difference of the clocks, so one message must be
    // fast.
    await until(async () => {
      const askedAt = performance.now()
      await a.request(2, 'Note', text('in time'), soon)
      return performance.now() - askedAt < 50
    })
    await server.pause()
    const late = failure(a.request(2, 'Note', text('too late'), { ...soon, timeoutMs: 100 }))
    assert.is(await late, 'timeout')
    await sleep(300)
    server.resume()
    await until(() => b.dropped.stale === 1)
    assert.not.ok(received.includes('too late'))
  })

  test('a server that stops answering is detected within seconds', async () => {
    const { a } = await pair()
    await server.pause()
    await until(() => !a.isUp())
    server.resume()
    await until(() => a.isUp())
  })

  test('nodes may start before their server', async () => {
    await server.kill()
    const a = network.link(1)
    const connecting = connected(a)
    await server.start()
    await connecting
    assert.is(a.isUp(), true)
  })

  test('a link can be closed while it is still connecting', async () => {
    await server.kill()
    const a = network.link(1)
    const connecting = failure(connected(a))
    await sleep(50)
    await a.close()
    assert.is(await connecting, 'closed')
    await server.start()
  })

  test('of two processes with one node id, the younger one has to stop', async () => {
    const stopped: string[] = []
    const link = (name: string) => {
      const made = linkToNats({
        clusterId,
        self: { nodeId: 1, incarnationId: uuid() },
        clock: systemClock,
        nats: { servers: [server.url] },
        onOlderProcess: ({ incarnationId }) => stopped.push(`${name} by ${incarnationId}`),
      })
      links.push(made)
      return made
    }
    const elder = link('elder')
    await connected(elder)
    await sleep(500)
    await connected(link('younger'))
    await until(() => stopped.length > 0)
    await sleep(1_500)
    assert.equal(stopped, [`younger by ${elder.self.incarnationId}`])
  })

  test('two processes of a voter tell each other what they have promised, before one stops', async () => {
    const events: string[] = []
    const link = (name: string) => {
      const made = linkToNats({
        clusterId,
        self: { nodeId: 1, incarnationId: uuid() },
        clock: systemClock,
        nats: { servers: [server.url] },
        onOlderProcess: () => events.push(`${name} stops`),
      })
      made.setStandIn!({
        promised: () => Buffer.from(name),
        told: (message) => events.push(`${name} is told by ${message}`),
        stop() {},
      })
      links.push(made)
      return made
    }
    await connected(link('elder'))
    await sleep(500)
    await connected(link('younger'))
    await until(() => events.includes('younger stops'))
    assert.equal(
      [...new Set(events)],
      ['younger is told by elder', 'elder is told by younger', 'younger stops'],
    )
  })

  test('a vote does not wait for a bulk transfer', async () => {
    const a = network.link(1)
    const b = network.link(2)
    const order: string[] = []
    b.serve('Fetch', () => [Buffer.alloc(30 * 1024 * 1024)])
    b.serve('Vote', () => [])
    await connected(a)
    await connected(b)
    const fetch = a.request(2, 'Fetch', text(''), bulk).then(() => order.push('Fetch'))
    await a.request(2, 'Vote', text(''), soon).then(() => order.push('Vote'))
    await fetch
    assert.equal(order, ['Vote', 'Fetch'])
  })

  test('invalid messages on the subjects of a node are dropped and counted', async () => {
    const { a, b } = await pair()
    const { connect } = await import('nats')
    const stranger = await connect({ servers: server.url })
    stranger.publish(`samsa.${clusterId}.node.2.Note`, Buffer.from('nonsense'))
    stranger.publish(`samsa.${clusterId}.node.2.Note`, randomBytes(200))
    stranger.publish(
      `samsa.${clusterId}.node.2.answers.${b.self.incarnationId}.control.zz`,
      Buffer.alloc(0),
    )
    await stranger.drain()
    await until(() => b.dropped.malformed === 3)
    assert.is(await failure(a.request(2, 'Note', text('fine'), soon)), 'none')
  })
  return test.run
}
