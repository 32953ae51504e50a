/** TLS to a NATS server: accepted certificates, and the messages for rejected ones. */
import { randomBytes } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { type AddressInfo, connect } from 'node:net'
import { createServer as createTlsServer } from 'node:tls'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { linkToNats } from '../../../../actors/nats/link.ts'
import { readPem } from '../../../../runtime/config/pem.ts'
import { systemClock } from '../../../../runtime/system/clock.ts'
import { RejectedError } from '../../../../transport/links/nats/connection.ts'
import type { NatsOptions } from '../../../../transport/links/nats/servers.ts'
import { type Authority, createAuthority } from '../../../support/certificates.ts'
import { until, within } from '../../../support/hang.ts'
import { hasNatsServer, natsServer } from '../../../support/launch/nats.ts'
import { skipUnless } from '../../../support/peers.ts'

const test = suite('TLS to a NATS server')

let authority: Authority
test.before(() => {
  authority = createAuthority()
})
test.after(() => authority.remove())

type Demand = { names?: string; days?: number; more?: string; users?: string }

/** Connects to a server with this certificate. @returns the reason for a rejection, or 'connected' */
async function outcome(
  { names = 'IP:127.0.0.1', days, more = '', users = '' }: Demand,
  tls: NatsOptions['tls'],
  scheme = 'tls://127.0.0.1',
): Promise<string> {
  const { certFile, keyFile } = authority.issue(names, days)
  const config = `tls { cert_file: "${certFile}", key_file: "${keyFile}", ${more} }\n${users}`
  const server = await natsServer(undefined, config)
  const servers = [server.url.replace('nats://127.0.0.1', scheme)]
  const troubles: string[] = []
  const link = linkToNats({
    clusterId: 'AAAAAAAAQACAAAAAAAAAAQ',
    self: { nodeId: 1, incarnationId: randomBytes(16).toString('base64url') },
    clock: systemClock,
    nats: { servers, ...(tls && { tls }) },
    onTrouble: (what) => troubles.push(what),
  })
  const ended = link.connect().then(
    () => 'connected',
    (why) => {
      assert.instance(why, RejectedError)
      return String(why.message)
    },
  )
  try {
    const how = await within('connecting ends', ended)
    assert.equal(troubles, [])
    return how
  } finally {
    await link.close()
    await server.stop()
  }
}

if (hasNatsServer() && skipUnless('openssl')) {
  test('the files may be indented and saved as UTF-16, but not empty', async () => {
    const saved = (file: string, text = readFileSync(file, 'utf8')) => {
      writeFileSync(`${file}.saved`, `\ufeff${text.replaceAll('\n', '\r\n  ')}`, 'utf16le')
      return `${file}.saved`
    }
    const { caFile } = authority
    const { certFile, keyFile } = authority.issue('DNS:node1')
    const tls = {
      caFile: saved(caFile),
      certFile: saved(certFile),
      keyFile: saved(keyFile),
      readPem,
    }
    assert.is(await outcome({ more: `ca_file: "${caFile}", verify: true` }, tls), 'connected')
    assert.match(
      await outcome({}, { caFile: saved(caFile, ''), readPem }),
      /nats.tls.ca.file: .* is not in the PEM format/,
    )
  })

  test('the certificate may name the host or the IP address of the server', async () => {
    const trusting = { caFile: authority.caFile }
    assert.is(await outcome({ names: 'IP:127.0.0.1' }, trusting), 'connected')
    assert.is(await outcome({ names: 'DNS:localhost' }, trusting, 'tls://localhost'), 'connected')
  })

  test('a certificate for another host is rejected', async () => {
    const trusting = { caFile: authority.caFile }
    const byAddress = await outcome({ names: 'DNS:localhost' }, trusting)
    assert.match(byAddress, /cannot use NATS at .*127\.0\.0\.1 is not in the cert's list/)
    const byName = await outcome({ names: 'DNS:nats1' }, trusting, 'tls://localhost')
    assert.match(byName, /localhost.* is not in the cert's altnames: DNS:nats1/)
  })

  test('a certificate of an unknown authority is rejected', async () => {
    assert.match(await outcome({}, undefined), 'is not signed by a CA that this node trusts')
    const another = createAuthority()
    const why = await outcome({}, { caFile: another.caFile })
    another.remove()
    assert.match(why, 'is not signed by a CA that this node trusts')
  })

  test('an expired certificate is rejected', async () => {
    assert.match(
      await outcome({ days: -1 }, { caFile: authority.caFile }),
      'certificate has expired',
    )
  })

  test('if a server demands a client certificate, the message says so', async () => {
    const { caFile } = authority
    const more = `ca_file: "${caFile}", verify: true`
    const own = authority.issue('DNS:node1')
    assert.is(await outcome({ more }, { caFile, ...own }), 'connected')
    assert.match(await outcome({ more }, { caFile }), 'it demands a client certificate')
    const stranger = createAuthority()
    const others = await outcome({ more }, { caFile, ...stranger.issue('DNS:node1') })
    stranger.remove()
    assert.match(others, 'does not accept the certificate in nats.tls.cert.file')
    const expired = await outcome({ more }, { caFile, ...authority.issue('DNS:node1', -1) })
    assert.match(expired, 'does not accept the certificate in nats.tls.cert.file')
  })

  test('a server may identify its users by their certificates (verify_and_map)', async () => {
    const { caFile } = authority
    const more = `ca_file: "${caFile}", verify_and_map: true`
    const known = { ...authority.issue('DNS:node1'), caFile }
    const users = 'authorization { users: [{ user: "node1" }] }'
    assert.is(await outcome({ more, users }, known), 'connected')
    const unknown = { ...authority.issue('DNS:node2'), caFile }
    assert.match(await outcome({ more, users }, unknown), 'cannot use NATS at')
  })

  test('a server may begin with TLS before its INFO (handshake_first)', async () => {
    const server = await natsServer()
    const { certFile, keyFile } = authority.issue('IP:127.0.0.1')
    const begin = createTlsServer(
      { cert: readFileSync(certFile), key: readFileSync(keyFile) },
      (near) => {
        const far = connect(Number(new URL(server.url).port), '127.0.0.1')
        far.once('data', (info) => {
          near.write(String(info).replace('{', '{"tls_required":true,'))
          far.pipe(near)
        })
        near.pipe(far)
        for (const socket of [near, far]) socket.on('error', () => socket.destroy())
      },
    )
    await new Promise<void>((resolve) => begin.listen(0, '127.0.0.1', resolve))
    const { port } = begin.address() as AddressInfo
    const troubles: string[] = []
    const node = (handshakeFirst: boolean) =>
      linkToNats({
        clusterId: 'AAAAAAAAQACAAAAAAAAAAQ',
        self: { nodeId: 1, incarnationId: randomBytes(16).toString('base64url') },
        clock: systemClock,
        nats: {
          servers: [`tls://127.0.0.1:${port}`],
          tls: { caFile: authority.caFile, handshakeFirst },
        },
        onTrouble: (what) => troubles.push(what),
      })
    const configured = node(true)
    await configured.connect()
    await configured.close()
    assert.equal(troubles, [])

    const unconfigured = node(false)
    const ended = unconfigured.connect().catch(() => {})
    await until(() => troubles.length > 0)
    assert.match(troubles[0]!, "NATS's port for clients")
    assert.match(troubles[0]!, 'set nats.tls.handshake.first=true')
    await unconfigured.close()
    await ended
    begin.close()
    await server.stop()
  })

  test('the message names a missing file', async () => {
    assert.match(await outcome({}, { caFile: '/nowhere/ca.pem' }), '/nowhere/ca.pem')
  })
}

test.run()
