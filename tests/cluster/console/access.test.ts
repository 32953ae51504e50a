import { once } from 'node:events'
import { request } from 'node:http'
import { createRequire, syncBuiltinESMExports } from 'node:module'
import { type AddressInfo, connect, createServer } from 'node:net'
import { logLevel } from 'kafkajs'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type Cluster, type ClusterOptions, startCluster } from '../../../packages/npm/index.ts'
import { SCRAPES_MAX } from '../../../runtime/metrics/endpoints.ts'
import { callConsole, watchConsole } from '../../support/console.ts'
import { type LogLine, loggedTo } from '../../support/logger.ts'
import { Kafka } from '../../support/patient/kafkajs.ts'
import { rejects } from '../../support/rejects.ts'

const clusters: Cluster[] = []
async function started(options: ClusterOptions) {
  const cluster = await startCluster({ brokers: 1, console: true, ...options })
  clusters.push(cluster)
  return cluster
}
test.after.each(() => Promise.all(clusters.splice(0).map((each) => each.close())).then(() => {}))

/** `fetch` does not let its caller choose Host. */
async function ask({ consoleUrl }: Cluster, path: string, headers = {}, method = 'GET') {
  const [response] = await once(request(consoleUrl + path, { method, headers }).end(), 'response')
  let text = ''
  for await (const chunk of response) text += chunk
  return { status: response.statusCode, headers: response.headers, text }
}

const basic = (name: string, password = '') => ({
  authorization: `Basic ${Buffer.from(`${name}:${password}`).toString('base64')}`,
})

async function logIn(cluster: Cluster, login: object) {
  const { status, text } = await ask(cluster, '/session', login, 'POST')
  assert.is(status, 200, text)
  return { authorization: `Session ${JSON.parse(text).token}` }
}

const sessionOf = async (cluster: Cluster, headers = {}) =>
  JSON.parse((await ask(cluster, '/session', headers)).text)

const events = ({ consoleUrl }: Cluster, headers = {}) =>
  callConsole(consoleUrl, 'events', { kinds: ['transition'], limit: 1 }, headers)

test('on loopback, the console of an open cluster needs no login, and only its own pages may use it', async () => {
  const cluster = await started({ config: { 'console.allowed.hosts': 'Kafka' } })
  assert.match(String(cluster.consoleUrl), /^http:\/\/127\.0\.0\.1:\d+$/)
  assert.is(cluster.consolePassword, undefined)
  assert.is((await events(cluster)).length, 1)

  for (const path of ['/', '/session', '/stream', '/metrics', '/health', '/api/events']) {
    const rebound = await ask(cluster, path, { host: 'evil.example' })
    assert.is(rebound.status, 403, path)
    assert.match(rebound.text, /--allow-host evil\.example/)
    for (const origin of ['http://evil.example', 'http://127.0.0.1:1', 'null']) {
      assert.is((await ask(cluster, path, { origin })).status, 403, `${path} from ${origin}`)
    }
    assert.is((await ask(cluster, path, { 'sec-fetch-site': 'cross-site' })).status, 403)
  }
  for (const host of ['localhost:80', 'kafka:9404', '[::1]']) {
    assert.is((await ask(cluster, '/session', { host })).status, 200, host)
  }
  const { headers } = await ask(cluster, '/session')
  assert.match(headers['content-security-policy'], /default-src 'self'.*frame-ancestors 'none'/)
  assert.ok(!Object.keys(headers).some((name) => name.startsWith('access-control')))
})

test('a call must be a POST of JSON with the fields that it knows', async () => {
  const cluster = await started({})
  assert.is((await ask(cluster, '/api/events')).status, 405)
  assert.is(
    (await ask(cluster, '/api/events', { 'content-type': 'text/plain' }, 'POST')).status,
    415,
  )
  await rejects(callConsole(cluster.consoleUrl, 'constructor'), { status: 404 })
  await rejects(callConsole(cluster.consoleUrl, 'events', { kinds: [], limt: 1 }), {
    status: 400,
    message: /limt.*limit/,
  })
})

test('a HEAD of the stream ends, and requests that are pipelined behind one hold nothing', async () => {
  const cluster = await started({})
  assert.is((await ask(cluster, '/stream', {}, 'HEAD')).status, 200)
  const get = (path: string) => `GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`
  const socket = connect(Number(new URL(String(cluster.consoleUrl)).port), '127.0.0.1')
  socket.write(get('/stream') + get('/metrics').repeat(SCRAPES_MAX))
  await once(socket, 'data')
  socket.destroy()
  assert.is((await ask(cluster, '/metrics')).status, 200)
})

test('calls get responses while a test fakes timers', async () => {
  const { consoleUrl } = await started({})
  const groups = () => callConsole(consoleUrl, 'groups', { text: '', type: '', state: '', page: 0 })
  const promises = createRequire(import.meta.url)('node:timers/promises')
  const { setImmediate } = promises
  promises.setImmediate = () => Promise.reject(new Error('this timer is faked'))
  syncBuiltinESMExports()
  try {
    assert.equal((await groups()).groups, [])
  } finally {
    promises.setImmediate = setImmediate
    syncBuiltinESMExports()
  }
})

test('a port that is taken is replaced by a free one, with a warning', async () => {
  const other = createServer().listen(0, '127.0.0.1')
  await once(other, 'listening')
  const { port } = other.address() as AddressInfo
  const warning = once(process, 'warning')
  const cluster = await started({ console: port })
  other.close()
  assert.is.not(new URL(String(cluster.consoleUrl)).port, String(port))
  assert.match((await warning)[0].message, new RegExp(`port ${port} is taken`))
  assert.is((await sessionOf(cluster)).needsLogin, false)
})

test('wrong settings are rejected before anything starts', async () => {
  await rejects(
    started({ console: 'ftp://here:21' }),
    /console: 'ftp:\/\/here:21' is not an address/,
  )
  await rejects(started({ config: { 'console.password': 'short' } }), /at least 8 characters/)
  await rejects(started({ config: { 'console.allowed.hosts': '*' } }), /is not a host name/)
})

test('beyond loopback, the console makes up a password and demands it', async () => {
  const cluster = await started({ console: '0.0.0.0:0' })
  assert.equal(await sessionOf(cluster), {
    user: null,
    needsLogin: true,
    logins: ['password'],
    seesStatus: false,
  })
  await rejects(events(cluster), { status: 401 })
  await rejects(watchConsole(cluster.consoleUrl), /401/)
  await rejects(events(cluster, { authorization: 'Session guessed' }), { status: 401 })

  const session = await logIn(cluster, basic('', cluster.consolePassword))
  assert.is((await events(cluster, session)).length, 1)
  assert.is((await events(cluster, basic('prometheus', cluster.consolePassword))).length, 1)

  const watching = await watchConsole(cluster.consoleUrl, session)
  await ask(cluster, '/session', session, 'DELETE')
  await rejects(events(cluster, session), { status: 401 })
  await rejects(async () => {
    for (let statuses = 0; statuses < 100; statuses++) await watching.next()
  })
})

test('only a few guesses of the password are checked at a time', async () => {
  const cluster = await started({ console: '0.0.0.0:0' })
  const guesses = Array.from({ length: 40 }, (_, at) =>
    ask(cluster, '/session', basic('', `guess ${at}`), 'POST'),
  )
  const statuses = (await Promise.all(guesses)).map(({ status }) => status)
  assert.equal([...new Set(statuses)].sort(), [401, 429])
})

test('where the cluster authenticates, users log in and have their own rights', async () => {
  const cluster = await started({
    security: 'SASL_PLAINTEXT',
    saslMechanism: 'SCRAM-SHA-256',
    acls: [],
  })
  assert.is(cluster.consolePassword, undefined)
  await rejects(events(cluster), { status: 401 })
  const wrong = [
    basic('client', 'admin-secret'),
    basic('admin\0client', 'client-secret'),
    basic('', ''),
  ]
  for (const { status } of await Promise.all(
    wrong.map((login) => ask(cluster, '/session', login, 'POST')),
  )) {
    assert.is(status, 401)
  }

  const admin = await logIn(cluster, basic('admin', 'admin-secret'))
  const client = await logIn(cluster, basic('client', 'client-secret'))
  assert.is((await events(cluster, admin)).length, 1)
  assert.equal(await sessionOf(cluster, client), {
    user: 'User:client',
    needsLogin: false,
    logins: ['user'],
    seesStatus: false,
  })
  await rejects(watchConsole(cluster.consoleUrl, client), /403/)

  await cluster.setAcls([{ user: 'client', allow: 'Describe', cluster: true }])
  ;(await watchConsole(cluster.consoleUrl, client)).close()
  await rejects(events(cluster, client), {
    status: 403,
    code: 'CLUSTER_AUTHORIZATION_FAILED',
  })

  cluster.node(1).kill()
  assert.is((await events(cluster, admin)).length, 1, 'a session outlives the brokers')
  const { status, text } = await ask(cluster, '/session', basic('admin', 'admin-secret'), 'POST')
  assert.is(status, 503, text)
})

test('the metrics have the offsets only of topics and groups that the user may describe', async () => {
  const acls = [
    { allow: 'Describe', cluster: true },
    { allow: 'Describe', topic: 'orders', group: 'billing' },
  ] as const
  const cluster = await started({
    security: 'SASL_PLAINTEXT',
    acls,
    topics: { orders: {}, salaries: {} },
  })
  const admin = new Kafka({
    ...cluster.access('admin').kafkajs,
    logLevel: logLevel.NOTHING,
  }).admin()
  for (const [groupId, topic] of [
    ['billing', 'orders'],
    ['billing', 'salaries'],
    ['payroll', 'orders'],
  ] as const) {
    await admin.setOffsets({ groupId, topic, partitions: [{ partition: 0, offset: '0' }] })
  }
  await admin.disconnect()
  async function offsetsShownTo(user: string) {
    const { text } = await ask(cluster, '/metrics', basic(user, `${user}-secret`))
    return text
      .split('\n')
      .filter((line) => /^\w+(offset|lag)\{/.test(line))
      .join('\n')
  }
  const all = await offsetsShownTo('admin')
  for (const name of ['orders', 'salaries', 'billing', 'payroll'])
    assert.ok(all.includes(name), name)
  const own = await offsetsShownTo('client')
  assert.match(own, /consumergroup="billing",topic="orders"/)
  assert.not.match(own, /salaries|payroll/)
})

test('an OAuth token logs its user in, unless it has expired', async () => {
  const cluster = await started({ security: 'SASL_SSL', saslMechanism: 'OAUTHBEARER' })
  const { token } = cluster.access().oauth!
  const session = await logIn(cluster, { authorization: `Bearer ${token()}` })
  assert.is((await sessionOf(cluster, session)).user, 'User:client')
  const expired = await ask(
    cluster,
    '/session',
    { authorization: `Bearer ${token({ exp: 0 })}` },
    'POST',
  )
  assert.is(expired.status, 401)
})

test('a token names the same user at the console as at the broker', async () => {
  const validator =
    'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required unsecuredValidatorPrincipalClaimName="email";'
  const cluster = await started({
    config: {
      listeners: 'PLAINTEXT://127.0.0.1:0,TOKENS://127.0.0.1:0',
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,TOKENS:SASL_PLAINTEXT',
      'sasl.enabled.mechanisms': 'OAUTHBEARER',
      'listener.name.tokens.oauthbearer.sasl.jaas.config': validator,
    },
  })
  const parts = [{ alg: 'none' }, { sub: 'admin', email: ' eve ', exp: 4_000_000_000 }]
  const token = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
  const { user } = await sessionOf(cluster, { authorization: `Bearer ${token.join('.')}.` })
  assert.is(user, 'User:eve')
})

test('the password reads a long metadata log, although it is no login at the brokers', async () => {
  const password = 'open sesame'
  const cluster = await started({
    security: 'SASL_PLAINTEXT',
    acls: [],
    config: { 'console.password': password },
  })
  const names = Array.from({ length: 1_100 }, (_, at) => `topic-${at}`)
  await cluster.setAcls(names.map((topic) => ({ allow: 'Read', topic })))
  const query = { node: 1, type: 'RegisterBrokerRecord', limit: 1 }
  const found = await callConsole(cluster.consoleUrl, 'metadataLog', query, basic('', password))
  assert.ok(found.highWatermark > names.length)
  assert.is(found.records.length, 1)
})

test('a cluster that asks for certificates has a password, also on loopback', async () => {
  const cluster = await started({ security: 'SSL' })
  await rejects(events(cluster), { status: 401 })
  assert.is((await events(cluster, basic('', cluster.consolePassword))).length, 1)
})

test('with ACLs but no logins, a visitor is ANONYMOUS, and the password shows more', async () => {
  const cluster = await started({ acls: [] })
  await rejects(events(cluster), { status: 403 })
  assert.is((await events(cluster, basic('', cluster.consolePassword))).length, 1)
})

test('console.password is demanded on loopback, too, and a wrong one is logged', async () => {
  const lines: LogLine[] = []
  const config = { 'console.password': 'of the operator' }
  const cluster = await started({ config, log: loggedTo(lines) })
  assert.is((await ask(cluster, '/metrics')).status, 401)
  assert.is((await ask(cluster, '/metrics', basic('any', 'of the operator'))).status, 200)
  assert.is((await ask(cluster, '/metrics', basic('any', 'a guess'))).status, 401)
  assert.equal(
    lines.filter(({ level }) => level === 'warn').map(({ message }) => message),
    ['HTTP authentication failed from 127.0.0.1: the password is not console.password'],
  )
})

test.run()
