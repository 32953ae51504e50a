/** The error responses of `--proxy`, with real sockets. `tests/real/check-postgres.test.ts` has a real database. */
import { once } from 'node:events'
import { Agent, createServer, type IncomingMessage, type RequestOptions, request } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { decodePostgres } from '../../../check/run/postgres.ts'
import { rejectingProxy } from '../../support/rejecting-proxy.ts'

const cases: [string, RequestOptions, body: string[]][] = [
  ['a GET', { path: '/poison' }, []],
  ['a HEAD', { method: 'HEAD', path: '/poison' }, []],
  ['a chunked body', { method: 'POST' }, ['first', 'poison', 'last']],
  ['a large body', { method: 'PUT' }, ['poison', 'x'.repeat(5_000_000)]],
  ['a body after 100 Continue', { method: 'PUT', headers: { expect: '100-continue' } }, ['poison']],
  [
    'a head with Expect',
    { method: 'PUT', path: '/poison', headers: { expect: '100-continue' } },
    [],
  ],
]

for (const [name, options, body] of cases) {
  test(`${name} gets 503 and is not carried out, unlike the requests around it`, async () => {
    const stored: string[] = []
    const server = createServer((incoming, response) =>
      text(incoming).then(
        () => response.end(String(stored.push(String(incoming.url)))),
        () => {},
      ),
    )
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const proxy = await rejectingProxy(`127.0.0.1:${(server.address() as AddressInfo).port}`)
    const agent = new Agent({ keepAlive: true })
    async function send(how: RequestOptions, parts: string[] = []) {
      const outgoing = request(`http://${proxy.address}`, { ...how, agent })
      const responded = once(outgoing, 'response')
      if (how.headers && parts.length > 0) await once(outgoing, 'continue')
      for (const part of parts) await new Promise((resolve) => outgoing.write(part, resolve))
      outgoing.end()
      const response: IncomingMessage = (await responded)[0]
      return `${response.statusCode} ${await text(response)}`
    }
    try {
      assert.is(await send({ path: '/before' }), '200 1')
      assert.match(await send(options, body), options.method === 'HEAD' ? /^503 $/ : /^503 \{.*\}$/)
      assert.is(await send({ path: '/after' }), '200 2')
      assert.equal(stored, ['/before', '/after'])
    } finally {
      proxy.close()
      server.close()
    }
  })
}

test('a command for Redis gets an error, and is not carried out', async () => {
  const server = createServer().listen(0, '127.0.0.1')
  server.on('clientError', () => assert.unreachable('the command has arrived'))
  await once(server, 'listening')
  const proxy = await rejectingProxy(`127.0.0.1:${(server.address() as AddressInfo).port}`)
  const client = connect(Number(proxy.address.split(':')[1]), '127.0.0.1')
  client.write('*2\r\n$4\r\nINCR\r\n$6\r\npoison\r\n')
  assert.match(await text(client), /^-OOM .*\r\n$/)
  proxy.close()
  server.close()
})

function framed(type: string, body: string): Buffer {
  const bytes = Buffer.from(`${type}\0\0\0\0${body}`, 'latin1')
  bytes.writeInt32BE(4 + body.length, type.length)
  return bytes
}
const sslRequest = framed('', '\x04\xd2\x16\x2f')
const startup = framed('', '\0\x03\0\0user\0ada\0\0')

test('a long statement that comes byte by byte is replaced whole, after TLS was refused', () => {
  const decoder = decodePostgres((verb) => verb === 'INSERT')
  for (const each of [sslRequest, startup]) assert.is(decoder.request(each), each)
  const [begin, select] = [framed('Q', 'BEGIN\0'), framed('Q', `SELECT '${'y'.repeat(5_000)}'\0`)]
  const insert = framed('Q', `-- a comment\n/* another */ insert ${'x'.repeat(5_000)}\0`)
  const passed = [...Buffer.concat([begin, insert, select])].map((byte) =>
    decoder.request(Buffer.of(byte)),
  )
  const failing = framed('Q', 'SELECT samsa_check_fails_this_statement\0')
  assert.ok(Buffer.concat(passed).equals(Buffer.concat([begin, failing, select])))
})

test('a query with several statements fails if one after its BEGIN or SET writes data', () => {
  const decoder = decodePostgres(() => true)
  decoder.request(startup)
  const fails = (sql: string) => decoder.request(framed('Q', `${sql}\0`)).includes('samsa_check')
  assert.ok(fails('begin; set local role shop; insert into orders values (1); commit'))
  assert.not.ok(fails('BEGIN; SET LOCAL ROLE shop'))
})

test('TLS and other protocols pass unchanged and at once', () => {
  const openings = [
    [sslRequest, Buffer.from('\x16\x03\x01\x02\0\x01\0\x01\xfc', 'latin1')],
    [Buffer.from('*1\r\n$4\r\nPING\r\n')],
  ]
  for (const opening of openings) {
    const decoder = decodePostgres(() => true)
    for (const each of [...opening, startup, framed('Q', 'SELECT 1\0'), Buffer.from('Q')]) {
      assert.is(decoder.request(each), each)
      assert.is(decoder.response(each), each)
    }
  }
})

test.run()
