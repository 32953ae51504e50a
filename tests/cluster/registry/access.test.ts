/** The logins and the rights at the Schema Registry of a secured cluster. */

import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { connect } from 'node:tls'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Cluster, type ClusterOptions, startCluster } from '../../../packages/npm/index.ts'
import { createAuthority } from '../../../runtime/system/certificates.ts'
import { AlterUserScramCredentials } from '../../../transport/messages/51-alter-user-scram-credentials.ts'
import { temporaryFolder } from '../../support/folders.ts'
import { sleep, until } from '../../support/hang.ts'
import { type LogLine, loggedTo } from '../../support/logger.ts'
import { openClient } from '../../support/patient/client.ts'
import { apiAt, order, record } from './support.ts'

const test = suite('access to the Schema Registry')
let cluster: Cluster
test.after.each(() => cluster.close())

async function start(options: ClusterOptions): Promise<void> {
  cluster = await startCluster({ brokers: 1, schemaRegistry: true, ...options })
}

const accessOf = (user?: string) => cluster.access(user).schemaRegistry!
const url = () => cluster.schemaRegistryUrl
const as = (user: string) => apiAt(url, { headers: accessOf(user).headers, ...accessOf(user).ssl })
const showing = (authorization?: string) =>
  apiAt(url, { ...accessOf().ssl, headers: authorization ? { authorization } : {} })

test('users log in with their passwords, over https, also many times at once', async () => {
  const schemaRegistry = 'https://127.0.0.1:0'
  const config = { 'console.password': 'only for the console' }
  await start({ security: 'SASL_SSL', saslMechanism: 'SCRAM-SHA-256', schemaRegistry, config })
  assert.equal(accessOf().auth, { username: 'client', password: 'client-secret' })
  assert.match(await showing().refused(401, 'GET /subjects'), /Basic/)
  const wrong = [
    `Basic ${btoa('client:wrong')}`,
    `Basic ${btoa(':only for the console')}`,
    'Bearer x',
  ]
  await Promise.all(wrong.map((header) => showing(header).refused(401, 'GET /subjects')))
  const ids = await Promise.all(
    Array.from({ length: 10 }, () => as('client').register('a', order())),
  )
  assert.equal(new Set(ids), new Set([1]))
})

test('users log in with OAuth tokens that the brokers accept', async () => {
  await start({ security: 'SASL_PLAINTEXT', saslMechanism: 'OAUTHBEARER', acls: [] })
  await as('admin').register('a', order())
  assert.match(await as('client').refused(40301, 'GET /subjects/a/versions'), /^User:client/)
  const expired = cluster.access('admin').oauth?.token({ exp: 0 })
  await showing(`Bearer ${expired}`).refused(401, 'GET /subjects')
})

test('certificates name their users, if the brokers trust them', async () => {
  await start({ security: 'SSL', acls: [] })
  await as('admin').register('a', order())
  assert.match(await as('client').refused(40301, 'DELETE /subjects/a'), /^User:client/)
  const { ca } = accessOf().ssl!
  assert.match(await apiAt(url, { ca }).refused(40301, 'GET /schemas/ids/1'), /^User:ANONYMOUS/)
  const { key, certificate: cert } = createAuthority().issue('admin')
  await apiAt(url, { ca, key, cert }).refused(401, 'GET /subjects')
  await cluster.close()
  await start({ security: 'SSL', config: { 'ssl.client.auth': 'required' } })
  await as('client').gives('GET /subjects', [])
  const anonymous = apiAt(url, { ca: accessOf().ssl?.ca })
  assert.match(await anonymous.refused(401, 'GET /subjects'), /client certificate/)
})

test('off loopback, a client needs its certificate, even if the brokers only request it', async () => {
  const lines: LogLine[] = []
  await start({ security: 'SSL', schemaRegistry: '0.0.0.0:0', log: loggedTo(lines) })
  const { ca } = accessOf().ssl!
  assert.match(await apiAt(url, { ca }).refused(401, 'DELETE /subjects/a'), /client certificate/)
  await as('client').register('a', order())
  const { key, certificate: cert } = createAuthority().issue('admin')
  await apiAt(url, { ca, key, cert }).refused(401, 'GET /subjects')
  assert.match(lines.at(-1)?.message ?? '', /^HTTP authentication failed from .*trust store/)
})

test('off loopback, a cluster with TLS serves https, unless the address says http', async () => {
  const schemes = () => [url(), cluster.consoleUrl].map((each) => each?.split(':')[0])
  await start({ security: 'SASL_SSL', schemaRegistry: '0.0.0.0:0', console: '0.0.0.0:0' })
  assert.equal(schemes(), ['https', 'https'])
  await as('client').register('a', order())
  await cluster.close()
  await start({ security: 'SASL_SSL', console: 'http://0.0.0.0:0' })
  assert.equal(schemes(), ['http', 'http'])
})

test('a client cannot show another certificate in a second handshake', async () => {
  await start({ security: 'SSL', acls: [] })
  const { hostname: host, port } = new URL(url()!)
  const socket = connect({ host, port: Number(port), ...accessOf().ssl, maxVersion: 'TLSv1.2' })
  await once(socket, 'secureConnect')
  const outcome = await new Promise((done) =>
    socket.resume().on('error', done).renegotiate({}, done),
  )
  socket.destroy()
  assert.match(String(outcome), 'no renegotiation')
})

test('the rights on a topic cover its subjects, and those on _schemas cover all', async () => {
  await start({
    security: 'SASL_PLAINTEXT',
    users: { reader: 'secret', auditor: 'secret' },
    acls: [
      { user: 'client', allow: 'Write', topic: 'orders' },
      { user: 'reader', allow: 'Read', topic: 'orders' },
      { user: 'auditor', allow: 'Read', topic: '_schemas' },
    ],
  })
  const [admin, writer, reader, auditor] = [as('admin'), as('client'), as('reader'), as('auditor')]
  const referring = (subject: string, name: string) => ({
    ...order(`part:${name}`),
    references: [{ name, subject, version: 1 }],
  })
  const secret = await admin.register('salaries-value', record('Salary'))
  await admin.register(':.eu:orders-key', record('Elsewhere'))
  await admin.register('money', record('Money'))
  const id = await admin.register('orders-value', referring('money', 'Money'))

  await reader.gives('GET /subjects', ['money', 'orders-value'])
  await reader.gives('GET /contexts', ['.'])
  assert.is((await reader.ok<unknown[]>('GET /schemas?subjectPrefix=:*:')).length, 2)
  assert.is(await reader.register('orders-value', referring('money', 'Money')), id)
  await reader.refused(40401, 'GET /subjects/orders-key/versions/1')
  for (const path of [
    `schemas/ids/${secret}`,
    'subjects/salaries-value/versions/1',
    'config/salaries-value',
  ]) {
    await reader.refused(40301, `GET /${path}`)
  }
  const route = 'POST /subjects/orders-key/versions'
  assert.match(await reader.refused(40301, route, order()), /Write on the topic orders or _schemas/)

  await writer.refused(40301, route, referring('salaries-value', 'Salary'))
  await writer.refused(40301, `${route}?force=true`, order())
  await writer.ok(route, order())
  await writer.ok('PUT /config/orders-key', { compatibility: 'BACKWARD' })
  await writer.refused(40301, 'PUT /config/orders-key', { compatibility: 'NONE' })
  await writer.refused(40301, 'POST /subjects/money/versions', record('Money', 'cents?'))

  assert.is((await auditor.ok<unknown[]>('GET /subjects')).length, 5)
  for (const user of [writer, auditor]) {
    for (const path of [
      'subjects/orders-key',
      'subjects/orders-key/versions/1',
      'config',
      'mode',
      'contexts/.eu',
    ]) {
      await user.refused(40301, `DELETE /${path}`)
    }
    await user.refused(40301, 'PUT /mode/orders-key', { mode: 'IMPORT' })
  }
})

test('many users of one machine log in at once', async () => {
  const names = Array.from({ length: 12 }, (_, at) => `service${at}`)
  const users = Object.fromEntries(names.map((name) => [name, 'secret']))
  await start({ security: 'SASL_PLAINTEXT', users })
  await Promise.all(names.map((name) => as(name).gives('GET /subjects', [])))
})

test('a deleted user changes nothing, even if the brokers are slow to reject the password', async () => {
  const config = { 'connection.failed.authentication.delay.ms': 2_000 }
  await start({ security: 'SASL_PLAINTEXT', saslMechanism: 'SCRAM-SHA-256', config })
  const user = as('client')
  await user.register('a', order())
  const credentials = { mechanism: 'SCRAM-SHA-256', username: 'admin', password: 'admin-secret' }
  const admin = openClient({ bootstrapServers: cluster.bootstrapServers, credentials })
  const deletions = [{ name: 'client', mechanism: 1 }]
  await admin.request(AlterUserScramCredentials, { deletions, upsertions: [] })
  admin.close()
  // The registry remembers a login for 5 s.
  await sleep(5_100)
  await user.refused(401, 'DELETE /subjects/a')
  await as('admin').gives('GET /subjects', ['a'])
})

test('it trusts the authorities that the brokers trust now, and shows a renewed certificate', async () => {
  const dir = temporaryFolder()
  const [trusted, own] = [join(dir, 'trusted.pem'), join(dir, 'own.pem')]
  const [old, next] = [createAuthority(), createAuthority()]
  function install(authority: typeof old): void {
    writeFileSync(trusted, authority.certificate)
    writeFileSync(own, Object.values(authority.issue('broker')).join(''))
  }
  function customerOf(authority: typeof old) {
    const { key, certificate: cert } = authority.issue('customer')
    const headers = { connection: 'close' }
    return apiAt(url, { rejectUnauthorized: false, key, cert, headers })
  }
  install(old)
  const config = {
    'ssl.client.auth': 'required',
    'ssl.truststore.type': 'PEM',
    'ssl.truststore.location': trusted,
    'ssl.keystore.key': '',
    'ssl.keystore.certificate.chain': '',
    'ssl.keystore.location': own,
  }
  await start({ security: 'SSL', config })
  const dismissed = customerOf(old)
  await dismissed.gives('GET /subjects', [])
  install(next)
  await until(async () => (await dismissed.answerTo('GET /subjects')).status !== 200)
  assert.match(await dismissed.refused(401, 'GET /subjects'), /trust store/)
  await customerOf(next).gives('GET /subjects', [])
  await apiAt(url, { ca: next.certificate }).refused(401, 'GET /subjects')
})

test.run()
