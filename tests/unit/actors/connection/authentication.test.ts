/** Logins by SASL over real sockets: who may ask for what, and what a client learns of a failure. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Intercept } from '../../../../actors/connection/intercept.ts'
import { plainMechanism } from '../../../../actors/security/plain.ts'
import type { SaslListener, SaslMechanism } from '../../../../actors/security/sasl-authenticator.ts'
import { FindCoordinator } from '../../../../transport/messages/10-find-coordinator.ts'
import { SaslHandshake } from '../../../../transport/messages/17-sasl-handshake.ts'
import { ApiVersions } from '../../../../transport/messages/18-api-versions.ts'
import { SaslAuthenticate } from '../../../../transport/messages/36-sasl-authenticate.ts'
import { decodeResponse, framed } from '../../../../transport/protocol/api.ts'
import { errorName } from '../../../../transport/protocol/errors.ts'
import { until } from '../../../support/hang.ts'
import { type Client, serve } from './support.ts'

const users = new Map([['client', 'a secret']])
const begin = plainMechanism((user) => users.get(user))
/** Answers later, as OAUTHBEARER does, and its sessions have an end. */
const waiting: SaslMechanism = {
  begin: () => async (token: Buffer) => begin()(token),
  sessionMsMax: 600_000,
}
const sasl: SaslListener = {
  mechanisms: new Map([
    ['PLAIN', { begin }],
    ['WAITING', waiting],
  ]),
  frameBytesMax: () => 1_000,
  failureDelayMs: () => 20,
}

const test = suite('logins')

/** Serves one client, which is disconnected after the test. */
function scenario(
  name: string,
  play: (client: Client, served: Awaited<ReturnType<typeof serve>>) => Promise<void>,
  intercept?: Intercept,
): void {
  test(name, async () => {
    const served = await serve({}, { sasl, ...(intercept && { intercept }) })
    try {
      await play(await served.client(), served)
      assert.equal(served.halts, [])
    } finally {
      await served.close()
    }
  })
}

async function handshake(client: Client, mechanism = 'PLAIN', version = 1) {
  client.ask(SaslHandshake, version, 1, { mechanism })
  return decodeResponse(SaslHandshake, version, (await client.next()) as Buffer)
}

const token = (password: string, user = 'client', actingAs = '') =>
  Buffer.from([actingAs, user, password].join('\0'))

async function authenticate(client: Client, authBytes: Buffer) {
  client.ask(SaslAuthenticate, 2, 2, { authBytes })
  const { errorCode, errorMessage } = decodeResponse(
    SaslAuthenticate,
    2,
    (await client.next()) as Buffer,
  )
  return `${errorName(errorCode)} ${errorMessage}`
}

const find = (client: Client) =>
  client.ask(FindCoordinator, 3, 3, { key: 'group', keyType: 0, coordinatorKeys: [] })

scenario('after its login, a client is served under its name', async (client, { host }) => {
  assert.equal(await handshake(client), { errorCode: 0, mechanisms: ['PLAIN', 'WAITING'] })
  assert.is(await authenticate(client, token('a secret')), 'NONE null')
  find(client)
  await client.next()
  assert.is(host.callers[0]?.principal, 'User:client')
  assert.match(await authenticate(client, token('a secret')), /^ILLEGAL_SASL_STATE/)
})

for (const [what, bytes, why, logged = why] of [
  [
    'a wrong password',
    token('a guess'),
    'Invalid username or password',
    "password for user 'client'",
  ],
  [
    'an unknown user',
    token('a secret', 'nobody'),
    'Invalid username or password',
    "has no user 'nobody'",
  ],
  ['no password', token(''), 'password not specified'],
  ['no user', token('a secret', ''), 'username not specified'],
  ['the rights of another user', token('a secret', 'client', 'admin'), 'different from username'],
  ['no token of PLAIN', Buffer.from('hello'), 'expected 3 parts'],
] as const) {
  scenario(`a login with ${what} is refused, and ends the connection`, async (client, served) => {
    await handshake(client)
    const response = await authenticate(client, bytes)
    assert.match(response, 'SASL_AUTHENTICATION_FAILED Authentication failed: ')
    assert.match(response, why)
    assert.is(await client.next(), 'closed')
    const told = served.lines.map((line) => JSON.stringify(line)).join('\n')
    const line = served.lines.find(({ message }) => message === 'authentication failed')
    assert.is(line?.level, 'warn')
    assert.match(String(line?.fields['why']), logged)
    assert.not.match(told, /a guess|a secret/)
  })
}

scenario('an unknown mechanism is refused with those that there are', async (client) => {
  const { errorCode, mechanisms } = await handshake(client, 'GSSAPI')
  assert.is(errorName(errorCode), 'UNSUPPORTED_SASL_MECHANISM')
  assert.equal(mechanisms, ['PLAIN', 'WAITING'])
  assert.is(await client.next(), 'closed')
})

scenario('clients before Kafka 1.0 send their tokens as bare frames', async (client, { host }) => {
  await handshake(client, 'PLAIN', 0)
  client.raw(Buffer.concat(framed([token('a secret')])))
  assert.equal(await client.next(), Buffer.alloc(0))
  find(client)
  await client.next()
  assert.is(host.callers[0]?.principal, 'User:client')
})

scenario('a request behind a bare token waits for the mechanism', async (client, { host }) => {
  await handshake(client, 'WAITING', 0)
  client.socket.cork()
  client.raw(Buffer.concat(framed([token('a secret')])))
  find(client)
  client.socket.uncork()
  assert.equal(await client.next(), Buffer.alloc(0))
  await client.next()
  assert.is(host.callers[0]?.principal, 'User:client')
})

scenario('a client logs in again only with the same mechanism', async (client) => {
  for (const round of ['first', 'second']) {
    await handshake(client, 'WAITING')
    assert.is(await authenticate(client, token('a secret')), 'NONE null', round)
  }
  await handshake(client, 'PLAIN')
  assert.match(await authenticate(client, token('a secret')), 'not supported for re-authentication')
  assert.is(await client.next(), 'closed')
})

scenario('a session without an end is not renewed, and goes on', async (client) => {
  await handshake(client)
  await authenticate(client, token('a secret'))
  assert.is(errorName((await handshake(client)).errorCode), 'ILLEGAL_SASL_STATE')
  find(client)
  assert.is.not(await client.next(), 'closed')
})

scenario('a refused client leaves no connection behind', async (client, { listener }) => {
  await handshake(client)
  await authenticate(client, token('a guess'))
  await until(() => listener.connections() === 0)
})

scenario('a client cannot start over during a login', async (client) => {
  await handshake(client)
  assert.is(errorName((await handshake(client)).errorCode), 'ILLEGAL_SASL_STATE')
  assert.is(await client.next(), 'closed')
})

scenario('a bare token with a wrong password ends the connection', async (client) => {
  await handshake(client, 'PLAIN', 0)
  const wrong = Buffer.concat(framed([token('a guess')]))
  client.raw(Buffer.concat([wrong, wrong]))
  assert.is(await client.next(), 'closed')
})

scenario('before its login, a client may only ask for versions', async (client, { host }) => {
  const software = { clientSoftwareName: 'a-test', clientSoftwareVersion: '1' }
  client.ask(ApiVersions, 3, 1, { ...software, clusterId: null, nodeId: -1 })
  assert.not.equal(await client.next(), 'closed')
  find(client)
  assert.is(await client.next(), 'closed')
  assert.equal(host.begun, [])
})

scenario(
  'a client that asks for versions in the middle of its login is refused',
  async (client) => {
    await handshake(client)
    const software = { clientSoftwareName: 'a-test', clientSoftwareVersion: '1' }
    client.ask(ApiVersions, 3, 2, { ...software, clusterId: null, nodeId: -1 })
    const { errorCode } = decodeResponse(ApiVersions, 3, (await client.next()) as Buffer)
    assert.is(errorName(errorCode), 'ILLEGAL_SASL_STATE')
    assert.is(await client.next(), 'closed')
  },
)

scenario('before its login, a client may only send small frames', async (client, { lines }) => {
  await handshake(client)
  client.ask(SaslAuthenticate, 2, 2, { authBytes: Buffer.alloc(2_000) })
  assert.is(await client.next(), 'closed')
  assert.match(JSON.stringify(lines), 'the limit is 1000')
})

const unanswered: Intercept = () => new Promise(() => {})

scenario(
  'a client that asks without end instead of logging in is cut off',
  async (client, { lines }) => {
    const software = { clientSoftwareName: 'a-test', clientSoftwareVersion: '1' }
    for (let id = 0; id < 300; id++) {
      client.ask(ApiVersions, 3, id, { ...software, clusterId: null, nodeId: -1 })
    }
    assert.is(await client.next(), 'closed')
    assert.match(JSON.stringify(lines), 'too many requests before authentication')
  },
  unanswered,
)

for (const password of ['a secret', 'a guess']) {
  const held: (() => void)[] = []
  scenario(
    `a login with ${password} is answered while the node stops`,
    async (client, { connections }) => {
      await handshake(client)
      const responded = authenticate(client, token(password))
      await until(() => held.length === 1)
      connections.drain()
      held[0]?.()
      assert.match(await responded, password === 'a secret' ? /^NONE/ : /^SASL_AUTH/)
      assert.is(await client.next(), 'closed')
    },
    ({ request, handler, handle }) =>
      handler.api === SaslAuthenticate
        ? new Promise((resolve) => held.push(() => resolve(handle(request))))
        : handle(request),
  )
}

test.run()
