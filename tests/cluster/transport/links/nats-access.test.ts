/** Authentication at NATS servers, and the effects of their permissions. */
import { randomBytes } from 'node:crypto'
import { connect } from 'node:net'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { linkToNats } from '../../../../actors/nats/link.ts'
import { linkFamilies } from '../../../../runtime/metrics/families/link.ts'
import { systemClock } from '../../../../runtime/system/clock.ts'
import { LinkError } from '../../../../transport/links/link.ts'
import { RejectedError } from '../../../../transport/links/nats/connection.ts'
import type { NatsOptions } from '../../../../transport/links/nats/servers.ts'
import { inboxSubject } from '../../../../transport/links/nats/subjects.ts'
import { HANG_MS, sleep, until } from '../../../support/hang.ts'
import { hasNatsServer, natsServer } from '../../../support/launch/nats.ts'
import { freePort, freePorts } from '../../../support/ports.ts'

const clusterId = 'AAAAAAAAQACAAAAAAAAAAQ'

const users = `authorization {
  users: [
    { user: one, password: first, permissions: { publish: ["samsa.>"], subscribe: ["samsa.*.node.1.>"] } }
    { user: two, password: second, permissions: { publish: ["samsa.>"], subscribe: ["samsa.*.node.2.>"] } }
  ]
}`

function node(nodeId: number, nats: NatsOptions, troubles: string[] = [], events: string[] = []) {
  const incarnationId = randomBytes(16).toString('base64url')
  const link = linkToNats({
    clusterId,
    self: { nodeId, incarnationId },
    clock: systemClock,
    nats,
    onTrouble: (what) => troubles.push(what),
    onEvent: (_, what) => events.push(what),
  })
  link.serve('Who', () => [Buffer.from(`node ${nodeId}`)])
  return link
}

if (hasNatsServer()) {
  test('a node needs only subjects below its own id', async () => {
    const server = await natsServer(undefined, users)
    const servers = [server.url]
    const troubles: string[] = []
    const one = node(1, { servers, user: 'one', pass: 'first' }, troubles)
    const two = node(2, { servers, user: 'two', pass: 'second' }, troubles)
    await Promise.all([one.connect(), two.connect()])
    const options = { timeoutMs: HANG_MS, lane: 'control' } as const
    assert.is(String(await one.request(2, 'Who', [Buffer.from('?')], options)), 'node 2')
    assert.is(await two.probe(one.self, HANG_MS), 'alive')
    assert.equal(troubles, [])
    await Promise.all([one.close(), two.close()])
    await server.stop()
  })

  test('a node without permission for another node’s subjects reports this, and does not respond for that node', async () => {
    const server = await natsServer(undefined, users)
    const servers = [server.url]
    const troubles: string[] = []
    const impostor = node(2, { servers, user: 'one', pass: 'first' }, troubles)
    const one = node(1, { servers, user: 'one', pass: 'first' })
    await Promise.all([impostor.connect(), one.connect()])
    const asked = one.request(2, 'Who', [], { timeoutMs: HANG_MS, lane: 'control' })
    await asked.then(
      () => assert.unreachable(),
      (error) => {
        assert.instance(error, LinkError)
        assert.is(error.failure, 'noResponders')
      },
    )
    assert.ok(troubles.some((what) => what.includes('samsa.')))
    await Promise.all([impostor.close(), one.close()])
    await server.stop()
  })

  test('a missing permission is used as soon as the server grants it', async () => {
    const revoked = users.replace('samsa.*.node.2.>', 'samsa.*.node.9.>')
    const server = await natsServer(undefined, revoked)
    const servers = [server.url]
    const one = node(1, { servers, user: 'one', pass: 'first' })
    const two = node(2, { servers, user: 'two', pass: 'second' })
    await Promise.all([one.connect(), two.connect()])
    assert.is(await one.probe(two.self, HANG_MS), 'noResponders')
    await server.kill()
    server.configure(users)
    await server.start()
    await until(async () => one.isUp() && (await one.probe(two.self, 5_000)) === 'alive')
    await Promise.all([one.close(), two.close()])
    await server.stop()
  })

  test('a permission that is revoked and granted again needs no new connection', async () => {
    const server = await natsServer(undefined, users)
    const servers = [server.url]
    const troubles: string[] = []
    const one = node(1, { servers, user: 'one', pass: 'first' })
    const two = node(2, { servers, user: 'two', pass: 'second' }, troubles)
    await Promise.all([one.connect(), two.connect()])
    const changes: boolean[] = []
    two.onChange((up) => changes.push(up))
    server.configure(users.replace('samsa.*.node.2.>', 'samsa.*.node.9.>'))
    server.reload()
    await until(async () => (await one.probe(two.self, 5_000)) === 'noResponders')
    server.configure(users)
    server.reload()
    await until(async () => (await one.probe(two.self, 5_000)) === 'alive')
    await until(() => troubles.filter((what) => what.includes('again')).length === 2)
    for (const lane of ['control', 'bulk'] as const) {
      assert.is(String(await one.request(2, 'Who', [], { timeoutMs: HANG_MS, lane })), 'node 2')
    }
    assert.is(troubles.length, 4, `one line per lane for each change, not ${troubles}`)
    assert.equal(changes, [])
    await Promise.all([one.close(), two.close()])
    await server.stop()
  })

  test('wrong credentials are reported at once', async () => {
    const server = await natsServer(undefined, users)
    const wrong = node(1, { servers: [server.url], user: 'one', pass: 'guessed' })
    await wrong.connect().then(
      () => assert.unreachable(),
      (error) => assert.match(error.message, 'cannot use NATS at'),
    )
    await wrong.close()
    await server.stop()
  })

  test('each address may contain the credentials for its own server', async () => {
    const byUser = await natsServer(
      undefined,
      'authorization { user: "us@er", password: "p:a/s,s" }',
    )
    const byToken = await natsServer(undefined, 'authorization { token: "s3cr3t" }')
    const troubles: string[] = []
    const servers = [
      byUser.url.replace('//', '//us%40er:p%3Aa%2Fs%2Cs@'),
      byToken.url.replace('//', '//s3cr3t@'),
    ]
    const one = node(1, { servers }, troubles)
    await one.connect()
    // The link may be up at the other server before the next look at it.
    const changes: boolean[] = []
    one.onChange((up) => changes.push(up))
    await byUser.kill()
    await until(() => changes.includes(false) && one.isUp())
    await one.close()
    assert.equal(troubles, [])
    await Promise.all([byUser.stop(), byToken.stop()])
  })

  test('messages never contain the credentials of an address', async () => {
    const server = await natsServer(undefined, users)
    const troubles: string[] = []
    const wrong = node(1, { servers: [server.url.replace('//', '//one:guessed@')] }, troubles)
    const why = await wrong.connect().catch((error) => error)
    assert.is(why.message, `cannot use NATS at ${server.url}: Authorization Violation`)
    await wrong.close()
    await server.stop()
    const rejectedNode = node(
      1,
      { servers: [server.url.replace('//', '//one:guessed@')] },
      troubles,
    )
    const ended = rejectedNode.connect().catch(() => {})
    await until(() => troubles.length > 0)
    await rejectedNode.close()
    await ended
    assert.not.match(troubles.join(), 'guessed')
  })

  test('wrong credentials are reported even if other servers of the cluster are unreachable', async () => {
    const [route = 0, elsewhere = 0] = await freePorts(2)
    const cluster = (more: string) =>
      `${users}\ncluster { name: c, listen: "127.0.0.1:${route}", ${more} }`
    // The server advertises an address that does not exist here, as if it were behind a firewall.
    const server = await natsServer(
      undefined,
      `client_advertise: "127.0.0.1:${elsewhere}"\n${cluster('')}`,
    )
    const wrong = node(1, {
      servers: [server.url, `nats://127.0.0.1:${elsewhere}`],
      user: 'one',
      pass: 'x',
    })
    const why = await wrong.connect().catch((error) => error)
    assert.instance(why, RejectedError)
    assert.match(why.message, /cannot use NATS at \S+: Authorization Violation/)
    await wrong.close()
    await server.stop()
  })

  for (const isSenderInSubject of [false, true]) {
    test(`a forbidden publish is logged once a minute (nats.sender.in.subject=${isSenderInSubject})`, async () => {
      const server = await natsServer(
        undefined,
        users.replace('samsa.>', 'samsa.*.node.*.from.9.>'),
      )
      const troubles: string[] = []
      let skippedMs = 0
      const clock = { ...systemClock, monotonic: () => systemClock.monotonic() + skippedMs }
      const nats = { servers: [server.url], user: 'one', pass: 'first', isSenderInSubject }
      const self = { nodeId: 1, incarnationId: randomBytes(16).toString('base64url') }
      const onTrouble = (what: string) => troubles.push(what)
      const one = linkToNats({ clusterId, self, clock, nats, onTrouble })
      const ask = (to: number) =>
        one.request(to, 'Who', [], { timeoutMs: 100, lane: 'control' }).catch(() => {})
      try {
        await one.connect()
        for (const to of [2, 3, 4, 5]) await ask(to)
        await until(() => troubles.length > 0)
        assert.is(troubles.length, 1, troubles.join('\n'))
        assert.match(troubles[0]!, 'NATS does not permit publish on samsa.')
        assert.is(troubles[0]!.includes('set nats.sender.in.subject=true'), !isSenderInSubject)
        skippedMs = 60_000
        await ask(2)
        await until(() => troubles.length === 2)
      } finally {
        await one.close()
        await server.stop()
      }
    })
  }

  test('a port for routes is named as such, and the login is not blamed', async () => {
    const route = await freePort()
    const login = 'authorization { user: route, password: secret }'
    const cluster = `cluster { name: c, listen: "127.0.0.1:${route}", ${login} }`
    const server = await natsServer(undefined, `${users}\n${cluster}`)
    const one = node(1, { servers: [`nats://127.0.0.1:${route}`], user: 'one', pass: 'first' })
    const why = await one.connect().catch((error) => error)
    await one.close()
    await server.stop()
    assert.instance(why, RejectedError)
    assert.match(why.message, /port for routes.*port for clients in nats\.servers/)
    assert.not.match(why.message, 'Authorization Violation')
  })

  test('a server that rejects the node is reported before it is needed', async () => {
    const server = await natsServer(undefined, users)
    const other = await natsServer(undefined, users.replace('first', 'another'))
    const troubles: string[] = []
    const servers = [server.url, other.url]
    const one = node(1, { servers, user: 'one', pass: 'first' }, troubles)
    await one.connect()
    await until(() => troubles.length > 0)
    assert.equal(troubles, [`cannot use NATS at ${other.url}: Authorization Violation`])
    await one.close()
    await Promise.all([server.stop(), other.stop()])
  })

  test('a node finds the other servers of a cluster when its only known server dies', async () => {
    const [first = 0, second = 0] = await freePorts(2)
    const cluster = (at: number) =>
      `cluster { name: c, listen: "127.0.0.1:${at}", routes: ["nats-route://127.0.0.1:${first}"] }`
    const known = await natsServer(undefined, cluster(first))
    const other = await natsServer(undefined, cluster(second))
    const one = node(1, { servers: [known.url] })
    const two = node(2, { servers: [other.url] })
    await Promise.all([one.connect(), two.connect()])
    await until(async () => (await one.probe(two.self, 1_000)) === 'alive')
    await sleep(1_500) // a server announces new ones late
    await known.kill()
    await until(async () => one.isUp() && (await one.probe(two.self, 1_000)) === 'alive')
    await Promise.all([one.close(), two.close()])
    await Promise.all([known.stop(), other.stop()])
  })

  test('a changed password is reported once, and the node retries until it is accepted', async () => {
    const server = await natsServer(undefined, users)
    const troubles: string[] = []
    const one = node(1, { servers: [server.url], user: 'one', pass: 'first' }, troubles)
    await one.connect()
    server.configure(users.replace('first', 'changed'))
    server.reload()
    await until(() => !one.isUp() && troubles.length > 0)
    await sleep(2_000)
    const rejection = `cannot use NATS at ${server.url}: Authorization Violation; retrying`
    assert.equal(troubles, [rejection])
    server.configure(users)
    server.reload()
    await until(() => one.isUp())
    assert.equal(troubles, [rejection, `connected to NATS at ${server.url}`])
    await one.close()
    await server.stop()
  })

  test('a changed password on several servers is reported once, too', async () => {
    const all = [await natsServer(undefined, users), await natsServer(undefined, users)]
    const troubles: string[] = []
    const servers = all.map(({ url }) => url)
    const one = node(1, { servers, user: 'one', pass: 'first' }, troubles)
    await one.connect()
    for (const server of all) {
      server.configure(users.replace('first', 'changed'))
      server.reload()
    }
    await until(() => !one.isUp() && troubles.length > 0)
    await sleep(4_000)
    assert.is(troubles.length, 1, troubles.join('\n'))
    assert.match(troubles[0]!, /cannot use NATS at \S+: Authorization Violation; retrying/)
    await one.close()
    await Promise.all(all.map((server) => server.stop()))
  })

  test('a node that is dropped as a slow consumer logs and counts this, and connects again', async () => {
    const bytes = 65_536
    const server = await natsServer(bytes, `max_pending: ${bytes}`)
    const events: string[] = []
    const link = node(1, { servers: [server.url] }, [], events)
    await link.connect()
    // With its first line, this message exceeds what may wait for a client.
    const message = `PUB ${inboxSubject(clusterId, 1, 'Who', 'bulk')} ${bytes}\r\n${'x'.repeat(bytes)}\r\n`
    const sender = connect(Number(new URL(server.url).port), '127.0.0.1')
    sender.write(`CONNECT {}\r\n${message}`)
    await until(() => events.some((what) => what.includes('slow consumer')) && link.isUp())
    assert.match(events[0]!, `lost the connection to NATS at ${server.url}`)
    const samples = linkFamilies
      .filter(({ name }) => name.startsWith('samsa_link_nats_'))
      .flatMap(({ read }) => [...(read({ link } as never) as Iterable<unknown>)])
    assert.equal(samples, [
      ['state="atOwnServer"', 1],
      ['', 1],
    ])
    sender.destroy()
    await link.close()
    await server.stop()
  })

  test('while the only server closes its connections one by one, no node counts as ended', async () => {
    const server = await natsServer(undefined, 'lame_duck_grace_period: "100s"')
    const [one, two] = [node(1, { servers: [server.url] }), node(2, { servers: [server.url] })]
    await Promise.all([one.connect(), two.connect()])
    await two.close()
    await until(async () => (await one.probe(two.self, 1_000)) === 'noResponders')
    server.lameDuck()
    await until(async () => (await one.probe(two.self, HANG_MS)) === 'silent')
    assert.ok(one.isUp())
    await one.close()
    await server.stop()
  })

  test('no password is sent to a server without TLS if its address demands TLS', async () => {
    const server = await natsServer(undefined, users)
    const servers = [server.url.replace('nats:', 'tls:')]
    const trusting = node(1, { servers, user: 'one', pass: 'first' })
    await trusting.connect().then(
      () => assert.unreachable('the password went in the clear'),
      (error) => assert.match(error.message, 'offers no TLS'),
    )
    await trusting.close()
    await server.stop()
  })
}

test.run()
