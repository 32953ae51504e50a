/** The check of a node's access to NATS, against real servers. */
import { readFileSync } from 'node:fs'
import { connect } from 'nats'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { linkToNats } from '../../../actors/nats/link.ts'
import { checkNats } from '../../../cli/validate/nats.ts'
import { nodeConfigOf } from '../../../runtime/config/node-file.ts'
import { systemClock } from '../../../runtime/system/clock.ts'
import { systemRandom } from '../../../runtime/system/random.ts'
import { nothingDropped } from '../../../transport/links/link.ts'
import { natsPermissionsOf } from '../../../transport/links/nats/subjects.ts'
import { UserError } from '../../../util/user-error.ts'
import { createAuthority } from '../../support/certificates.ts'
import { hasNatsServer, type NatsServer, natsServer } from '../../support/launch/nats.ts'
import { createAccounts } from '../../support/nats-accounts.ts'
import { clusterId, type Properties } from '../../support/nats-config.ts'
import { skipUnless } from '../../support/peers.ts'
import { freePorts } from '../../support/ports.ts'
import { saved } from './support/saved-files.ts'

const test = suite('the check of NATS')

const servers: NatsServer[] = []
test.after.each(async () => void (await Promise.all(servers.splice(0).map(({ stop }) => stop()))))

async function serve(config = '', maxPayload?: number): Promise<NatsServer> {
  const server = await natsServer(maxPayload, config)
  servers.push(server)
  return server
}

const file = saved(
  'check.properties',
  'process.roles=broker\nnode.id=1\nlisteners=PLAINTEXT://127.0.0.1:0\nlog.dirs=unused',
)
const least = natsPermissionsOf(clusterId, 1, true)
const withSender = { 'nats.sender.in.subject': 'true' }
const login = { ...withSender, 'nats.user': 'one', 'nats.password': 'secret' }
const userWith = (permissions: object) =>
  `authorization { users: [${JSON.stringify({ user: 'one', password: 'secret', permissions })}] }`

async function outcome(at: NatsServer[], more: Properties = {}): Promise<string> {
  const node = nodeConfigOf(file, { 'nats.servers': at.map(({ url }) => url).join(), ...more })
  try {
    const { servers, warnings } = await checkNats(node, clusterId)
    return [`${servers.length} passed`, ...warnings].join(', ')
  } catch (why) {
    if (!(why instanceof UserError)) throw why
    return `error: ${why.message}`
  }
}

test('the least permissions pass, but not with a wrong password or without the sender', async () => {
  const at = [await serve(userWith(least))]
  assert.is(await outcome(at, login), '1 passed')
  assert.match(await outcome(at, { ...login, 'nats.password': 'x' }), /^error.*check nats.user/)
  assert.match(
    await outcome(at, { ...login, 'nats.sender.in.subject': 'false' }),
    /^error.*set nats.sender.in.subject=true/,
  )
})

for (const [what, permissions, expected] of [
  [
    'has the permissions of another node',
    natsPermissionsOf(clusterId, 2, false),
    'subscription to',
  ],
  ['may publish only to itself', { publish: least.subscribe }, 'not permit publish'],
  ['may send no records', { publish: { deny: 'samsa.*.node.*.from.1.bulk.>' } }, '.bulk.'],
] as const)
  test(`a user that ${what} is told the right permissions`, async () => {
    const said = await outcome([await serve(userWith(permissions))], login)
    for (const part of ['error', expected, least.publish, least.subscribe]) assert.match(said, part)
  })

test('a node whose clients log in uses no server that shows its messages to strangers', async () => {
  const secured = { ...login, listeners: 'SASL_PLAINTEXT://127.0.0.1:0' }
  const one = '{ user: one, password: secret }'
  const [open, shared, apart] = [
    await serve(),
    await serve(`accounts { A { users: [${one}, { user: guest }] } }\nno_auth_user: guest`),
    await serve(
      `accounts { A { users: [${one}] }, B { users: [{ user: guest }] } }\nno_auth_user: guest`,
    ),
  ]
  for (const at of [open, shared]) {
    assert.match(await outcome([at], secured), /^error: cannot use NATS at .* without a login/)
    assert.is(await outcome([at], { ...secured, 'nats.allow.anonymous': 'true' }), '1 passed')
  }
  assert.is(await outcome([apart], secured), '1 passed')
})

test('what a server announces about logins does not count', async () => {
  const listeners = 'SASL_PLAINTEXT://127.0.0.1:0'
  const users = 'authorization { users: [{ user: one, password: secret }] }'
  const system = 'accounts { $SYS { users: [{ user: system, password: secret }] } }'
  const [closed, withSystem] = [await serve(users), await serve(`${users}\n${system}`)]
  assert.is(await outcome([closed], { ...login, listeners }), '1 passed')
  // Only some releases of NATS admit strangers here.
  const stranger = await connect({ servers: withSystem.url }).catch(() => undefined)
  await stranger?.close()
  const expected = stranger ? /^error.*to clients without a login/ : /^1 passed/
  assert.match(await outcome([withSystem], { ...login, listeners }), expected)

  const authority = createAuthority()
  try {
    const { certFile, keyFile } = authority.issue('IP:127.0.0.1')
    const { caFile } = authority
    const tls = `tls { cert_file: "${certFile}", key_file: "${keyFile}", ca_file: "${caFile}", verify: true }`
    const own = {
      listeners,
      'nats.tls.ca.file': caFile,
      'nats.tls.cert.file': certFile,
      'nats.tls.key.file': keyFile,
    }
    assert.is(await outcome([await serve(tls)], own), '1 passed')
    const optional = await serve(`${tls}\nallow_non_tls: true`)
    assert.match(await outcome([optional], own), /^error.*to clients without a login/)
  } finally {
    authority.remove()
  }
})

test('a process tries a server only once without a login', async () => {
  const log = saved('nats.log', '')
  const at = [await serve(`${userWith(least)}\nlog_file: "${log}"`)]
  const secured = { ...login, listeners: 'SASL_PLAINTEXT://127.0.0.1:0' }
  for (const _ of [1, 2, 3]) assert.is(await outcome(at, secured), '1 passed')
  assert.is(readFileSync(log, 'utf8').match(/authentication error/g)?.length, 1)
})

test('a token must be right at each server', async () => {
  const at = [await serve('authorization { token: a }'), await serve('authorization { token: b }')]
  assert.is(await outcome(at.slice(0, 1), { 'nats.token': 'a' }), '1 passed')
  assert.match(await outcome(at, { 'nats.token': 'a' }), `error: cannot use NATS at ${at[1]?.url}`)
})

test('a credentials file must come from the operator of the server', async () => {
  const accounts = createAccounts()
  const at = [await serve(accounts.config)]
  const using = (creds: string) =>
    outcome(at, { ...withSender, 'nats.creds.file': saved('one.creds', creds) })
  assert.is(
    await using(accounts.creds({ publish: [least.publish], subscribe: [least.subscribe] })),
    '1 passed',
  )
  assert.match(await using(createAccounts().creds()), /^error.*nats.creds.file/)
})

test('the certificate of the server must be trusted', async () => {
  if (!skipUnless('openssl')) return
  const authority = createAuthority()
  try {
    const { certFile, keyFile } = authority.issue('IP:127.0.0.1')
    const at = [await serve(`tls { cert_file: "${certFile}", key_file: "${keyFile}" }`)]
    assert.is(await outcome(at, { 'nats.tls.ca.file': authority.caFile }), '1 passed')
    assert.match(await outcome(at), /^error.*not signed by a CA/)
  } finally {
    authority.remove()
  }
})

test('servers need routes to each other, and one of them may be down', async () => {
  const ports = await freePorts(2)
  const routed = (at: number) =>
    serve(
      `cluster { name: c, listen: "127.0.0.1:${ports[at]}", routes: ["nats://127.0.0.1:${ports[0]}"] }`,
    )
  const [first, second, alone] = [await routed(0), await routed(1), await serve()]
  assert.match(
    await outcome([first, alone]),
    `error: messages from ${first.url} do not arrive at ${alone.url}`,
  )
  assert.is(await outcome([first, second]), '2 passed')
  await first.pause()
  assert.match(await outcome([first, second]), `1 passed, cannot reach NATS at ${first.url}`)
  await Promise.all([first.kill(), second.kill()])
  assert.match(await outcome([first, second]), /^error: cannot reach.*check nats.servers/)
})

test('a small payload limit of an account is a warning, and an unusable limit is an error', async () => {
  const account =
    'accounts { a { limits { max_payload: 2048 }, users: [{ user: one, password: secret }] } }'
  assert.match(await outcome([await serve(account)], login), /^1 passed.* 2048 bytes/)
  assert.match(await outcome([await serve('', 64)]), /^error.*raise max_payload/)
})

test('a running node with the same id notices nothing, and answers all requests', async () => {
  const server = await serve()
  const noticed: unknown[] = []
  const link = (nodeId: number) =>
    linkToNats({
      clusterId,
      self: { nodeId, incarnationId: systemRandom.uuid() },
      clock: systemClock,
      nats: { servers: [server.url] },
      onTrouble: (what) => noticed.push(what),
      onOlderProcess: (older) => noticed.push(older),
    })
  const [one, two] = [link(1), link(2)]
  try {
    one.serve('Vote', () => [Buffer.from('yes')])
    await Promise.all([one.connect(), two.connect()])
    let isOver = false
    const checked = outcome([server], withSender).finally(() => {
      isOver = true
    })
    while (!isOver)
      assert.is(
        String(await two.request(1, 'Vote', [], { timeoutMs: 30_000, lane: 'control' })),
        'yes',
      )
    assert.is(await checked, '1 passed')
    assert.equal([noticed, one.dropped], [[], nothingDropped()])
  } finally {
    await Promise.all([one.close(), two.close()])
  }
})

if (hasNatsServer()) test.run()
