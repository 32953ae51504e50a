/** The real sockets of clients and nodes, with and without TLS. */
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { createServer as createTlsServer } from 'node:tls'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { checkNameAsJava, dialTls } from '../../../../runtime/client/tls-dial.ts'
import { createAuthority } from '../../../../runtime/system/certificates.ts'
import { type Dial, dialTcp } from '../../../../transport/tcp/dial.ts'

const test = suite('dialling')
const authority = createAuthority()
const { key, certificate: cert } = authority.issue('node')
/** It fits into the buffers of the sending system, but not into those of a receiver that does not read. */
const SENT_BYTES = 1024 * 1024

const kinds: [string, () => Server, string, Dial][] = [
  ['TCP', createServer, 'connection', dialTcp],
  [
    'TLS',
    () => createTlsServer({ key, cert }),
    'secureConnection',
    dialTls({ ca: authority.certificate }),
  ],
]

for (const [name, serve, event, dial] of kinds) {
  test(`N9: a reset of ${name} drops the bytes that have not left`, async () => {
    const server = serve().listen(0, '127.0.0.1')
    await once(server, 'listening')
    const { port } = server.address() as AddressInfo
    let closed = () => {}
    const socket = dial(
      { host: '127.0.0.1', port },
      {
        bytes() {
          socket.write([Buffer.alloc(SENT_BYTES)])
          setImmediate(() => socket.destroy('reset'))
        },
        closed: () => closed(),
      },
    )
    const [accepted] = (await once(server, event)) as [Socket]
    const ended = new Promise((resolve) => accepted.on('error', () => {}).on('close', resolve))
    accepted.pause().write('begin')
    await new Promise<void>((resolve) => {
      closed = resolve
    })
    let received = 0
    accepted.on('data', ({ length }) => {
      received += length
    })
    accepted.resume()
    await ended
    server.close()
    assert.ok(received < SENT_BYTES, `${received} bytes arrived`)
  })
}

test('a star may stand before a single label, and for only one label, as in Java', () => {
  const { certificate } = createAuthority(['*.kafka', 'a, DNS:*.evil, b']).issue('node')
  const accepts = (host: string) =>
    checkNameAsJava(host, new X509Certificate(certificate).toLegacyObject()) === undefined
  const hosts = [
    'broker1.kafka',
    'Broker1.KAFKA',
    'localhost',
    'kafka',
    'a.b.kafka',
    'a.other',
    'a.evil',
  ]
  assert.equal(hosts.filter(accepts), ['broker1.kafka', 'Broker1.KAFKA', 'localhost'])
})

test.run()
