/** Encrypted connections: who gets in, and that the limits of the listener hold before the handshake, too. */

import { execFileSync } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { connect as connectTcp, type Socket } from 'node:net'
import { connect } from 'node:tls'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createAuthority } from '../../../../runtime/system/certificates.ts'
import { FindCoordinator } from '../../../../transport/messages/10-find-coordinator.ts'
import { Heartbeat } from '../../../../transport/messages/12-heartbeat.ts'
import { sleep, until } from '../../../support/hang.ts'
import { type Client, correlationOf, serve } from './support.ts'

const authority = createAuthority()
const own = authority.issue('broker')
const billing = authority.issue('billing')
const tls = { key: own.key, cert: own.certificate }
const test = suite('TLS')

const find = (client: Client, key = 'group') =>
  client.ask(FindCoordinator, 3, 7, { key, keyType: 0, coordinatorKeys: [] })

test('requests get responses, small and large ones', async () => {
  const served = await serve({}, { tls: { ...tls, clientAuth: 'none' } })
  const client = await served.client(() =>
    connect({ port: served.port, ca: authority.certificate }),
  )
  find(client, 'x'.repeat(30_000))
  assert.is(correlationOf(await client.next()), 7)
  assert.is(served.host.callers[0]?.principal, 'User:ANONYMOUS')
  await served.close()
})

for (const [what, certificate, outcome] of [
  ['the certificate of a client names it', billing, 'User:CN=billing'],
  ['a client without a certificate gets in if it is only requested', undefined, 'User:ANONYMOUS'],
  ['a certificate of another authority is refused', createAuthority().issue('billing'), undefined],
] as const) {
  test(what, async () => {
    const settings = { ...tls, ca: authority.certificate, clientAuth: 'requested' } as const
    const served = await serve({}, { tls: settings })
    const shown = certificate && { key: certificate.key, cert: certificate.certificate }
    const client = await served.client(() =>
      connect({ port: served.port, ca: authority.certificate, ...shown }),
    )
    find(client)
    const response = await client.next()
    if (outcome === undefined) assert.is(response, 'closed')
    assert.is(served.host.callers[0]?.principal, outcome)
    await served.close()
  })
}

test('cipher suites have their names of Java', async () => {
  const suites = ['TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384', 'TLS_AES_128_GCM_SHA256']
  const served = await serve({}, { tls: { ...tls, suites, clientAuth: 'none' } })
  for (const [maxVersion, name] of [
    ['TLSv1.2', 'ECDHE-ECDSA-AES256-GCM-SHA384'],
    ['TLSv1.3', 'TLS_AES_128_GCM_SHA256'],
  ] as const) {
    const socket = connect({ port: served.port, ca: authority.certificate, maxVersion })
    await once(socket, 'secureConnect')
    assert.is(socket.getCipher().name, name)
    socket.destroy()
  }
  await served.close()
})

test('with suites of TLS 1.2 alone, no suite of TLS 1.3 is offered', async () => {
  const suites = ['TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384']
  const served = await serve({}, { tls: { ...tls, suites, clientAuth: 'none' } })
  const socket = connect({ port: served.port, ca: authority.certificate })
  await once(socket, 'secureConnect')
  assert.is(socket.getCipher().name, 'ECDHE-ECDSA-AES256-GCM-SHA384')
  socket.destroy()
  await served.close()
})

test('the certificates of a test cluster are valid whatever the date is', () => {
  for (const pem of [authority.certificate, own.certificate]) {
    const { validFrom, validTo } = new X509Certificate(pem)
    assert.equal(
      [validFrom, validTo].map((date) => new Date(date).getUTCFullYear()),
      [1970, 9999],
    )
  }
})

test('a client without TLS is cut off, with a reason in the log', async () => {
  const served = await serve({}, { tls: { ...tls, clientAuth: 'none' } })
  const client = await served.client()
  find(client)
  assert.is(await client.next(), 'closed')
  await until(() => served.lines.length > 0 && served.listener.connections() === 0)
  assert.match(JSON.stringify(served.lines), 'no TLS handshake')
  assert.is(served.lines[0]?.level, 'warn')
  await served.close()
})

test('a check of the port is not logged, and a client that leaves its handshake is no warning', async () => {
  const served = await serve({}, { tls: { ...tls, clientAuth: 'none' } })
  async function visit(leave: (socket: Socket) => void): Promise<number> {
    const socket = connectTcp(served.port, '127.0.0.1').resume()
    await once(socket, 'connect')
    await until(() => served.listener.connections() === 1)
    leave(socket)
    await until(() => served.listener.connections() === 0)
    await sleep(20)
    return served.lines.length
  }
  assert.is(await visit((socket) => socket.end()), 0)
  assert.is(await visit((socket) => socket.resetAndDestroy()), 0)
  await visit((socket) => socket.end(Buffer.from([0x16, 3, 1])))
  await until(() => served.lines.length === 1)
  assert.is(served.lines[0]?.level, 'info')
  await served.close()
})

test('a check that resets its connection before it is accepted is not logged', async () => {
  const served = await serve({}, { tls: { ...tls, clientAuth: 'none' } })
  const check = `const socket = net.connect(${served.port}, '127.0.0.1', () => socket.resetAndDestroy())`
  // This process accepts nothing while it waits for the other one.
  execFileSync(process.execPath, ['-e', check])
  await served.client()
  await until(() => served.listener.connections() === 1)
  assert.equal(served.lines, [])
  await served.close()
})

test('silent clients count before their handshake, and do not hold up the end', async () => {
  const served = await serve({ connectionsMax: 1 }, { tls: { ...tls, clientAuth: 'none' } })
  await served.client()
  await until(() => served.listener.connections() === 1)
  const second = await served.client()
  assert.is(await second.next(), 'closed')
  await served.listener.close()
  assert.is(served.listener.connections(), 0)
})

test('requests of all sizes arrive whole and in order, also after the client was muted', async () => {
  const served = await serve({}, { tls: { ...tls, clientAuth: 'none' } })
  const client = await served.client(() =>
    connect({ port: served.port, ca: authority.certificate }),
  )
  const keys = Array.from({ length: 600 }, (_, at) => `${at} `.repeat((at * 997) % 8_000))
  client.ask(Heartbeat, 0, 0, {
    groupId: 'held',
    generationId: 1,
    memberId: '',
    groupInstanceId: null,
  })
  for (const key of keys)
    client.ask(FindCoordinator, 3, 1, { key, keyType: 0, coordinatorKeys: [] })
  await until(() => served.host.held.length === 1)
  // The connection is muted once 256 requests wait behind the held one.
  await sleep(100)
  served.host.held[0]?.()
  await until(() => served.host.begun.length > keys.length)
  assert.ok(keys.every((key, at) => served.host.begun[at + 1] === `find ${key}`))
  client.socket.end()
  await until(() => served.connections.count() === 0)
  await served.close()
})

test.run()
