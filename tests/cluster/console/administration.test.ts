/** The calls of the pages Access and Brokers. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { AclRow, QuotaRow } from '../../../console/model/access.ts'
import type { BrokerConfig } from '../../../console/model/brokers.ts'
import { type Cluster, startCluster } from '../../../packages/npm/index.ts'
import { openClient } from '../../../runtime/client/client.ts'
import type { AclRule } from '../../../testkit/security/acl-rules.ts'
import { callConsole } from '../../support/console.ts'
import { eventually, HANG_MS } from '../../support/hang.ts'
import { failureOf, rejects } from '../../support/rejects.ts'

const SECRET = ' open sesame '
const both = ['SCRAM-SHA-256', 'SCRAM-SHA-512']
const reader: AclRow = {
  principal: 'User:ada',
  host: '*',
  permission: 'allow',
  resourceType: 'Topic',
  name: 'orders',
  patternType: 'prefixed',
  operations: ['Read', 'Describe'],
}

let cluster: Cluster

test.before(async () => {
  cluster = await startCluster({
    brokers: 2,
    console: true,
    security: 'SASL_PLAINTEXT',
    saslMechanism: 'SCRAM-SHA-512',
    acls: [],
    config: { 'log.retention.ms': 3_600_000 },
  })
})
test.after(() => cluster.close())

const as =
  (user: string, password = `${user}-secret`) =>
  (name: string, input = {}) =>
    callConsole(cluster.consoleUrl, name, input, {
      authorization: `Basic ${btoa(`${user}:${password}`)}`,
    })
/** A broker shows a change once it has replayed it. */
const soon = (check: () => Promise<void>) => eventually('the change', check, () => true)
const call = as('admin')
const aclsFor = async (principal = '', resource = '') =>
  (await call('aclList', { principal, resource })).list
const configOf = async (name: string, broker?: number): Promise<BrokerConfig | undefined> =>
  (await call('brokerConfigs', { broker })).configs.find((each: BrokerConfig) => each.name === name)
const brokerIds = async (): Promise<number[]> =>
  (await call('brokerList')).map(({ id }: { id: number }) => id)

async function logIn(username: string, password: string): Promise<void> {
  const credentials = { mechanism: 'SCRAM-SHA-512', username, password }
  const client = openClient({
    bootstrapServers: cluster.brokers,
    credentials,
    requestTimeoutMs: HANG_MS,
  })
  await client.metadata([]).finally(client.close)
}

test('each call needs the same right as its request in Kafka', async () => {
  const user = { user: 'eve', password: 'x', mechanisms: both, isNew: false }
  const change = { add: [], remove: [reader] }
  const [broker] = await brokerIds()
  const table = [
    ['Describe', 'aclList', { principal: '', resource: '' }],
    ['Describe', 'userList', { contains: '' }],
    ['Alter', 'checkAcls', change],
    ['Alter', 'changeAcls', change],
    ['Alter', 'changeAcls', { add: [reader], remove: [] }],
    ['Alter', 'setPassword', user],
    ['Alter', 'deleteUser', { user: 'client2' }],
    ['DescribeConfigs', 'quotaList', { contains: '' }],
    ['DescribeConfigs', 'brokerConfigs', {}],
    ['DescribeConfigs', 'brokerConfigs', { broker }],
    ['AlterConfigs', 'setQuotas', { entity: { user: 'eve' }, values: { request_percentage: '' } }],
    ['AlterConfigs', 'setBrokerConfig', { name: 'compression.type' }],
    ['AlterConfigs', 'setBrokerConfig', { broker, name: 'compression.type' }],
  ] as const
  await call('setPassword', { ...user, user: 'client2' })
  const own = { user: 'client', cluster: true }
  for (const [right, name, input] of table) {
    await cluster.setAcls([{ ...own, allow: 'All', deny: right }])
    await rejects(
      as('client')(name, input),
      { status: 403, code: 'CLUSTER_AUTHORIZATION_FAILED' },
      name,
    )
    await cluster.setAcls([{ ...own, allow: right }])
    await as('client')(name, input)
  }
  await cluster.setAcls([])
  assert.is((await as('client')('brokerList')).length, 2)
  await rejects(callConsole(cluster.consoleUrl, 'brokerList'), { status: 401 })
})

test('ACLs are added and deleted exactly, and a filter finds those that apply', async () => {
  const everybody = { ...reader, principal: 'User:*', name: '*', patternType: 'literal' }
  const other = { ...reader, principal: 'User:bob', name: 'payments', host: '10.0.0.0/8' }
  await call('changeAcls', { add: [other, reader, everybody], remove: [] })
  await soon(async () => assert.equal((await aclsFor()).rows, [everybody, reader, other]))
  assert.equal((await aclsFor('', 'orders-eu')).rows, [everybody, reader])
  assert.equal((await aclsFor('BOB')).rows, [everybody, other])

  const { warnings } = await call('checkAcls', { add: [], remove: [everybody] })
  assert.match(warnings.join(), /^Topic \* is open to everybody now/)
  await call('changeAcls', { add: [], remove: [{ ...reader, operations: ['Read'] }] })
  const left = [everybody, { ...reader, operations: ['Describe'] }, other]
  await soon(async () => assert.equal((await aclsFor()).rows, left))
})

test('an ACL that could never apply is rejected', async () => {
  const add = (fields: object) =>
    call('changeAcls', { add: [{ ...reader, ...fields }], remove: [] })
  await rejects(add({ principal: 'User:a*' }), /principals have no prefixes/)
  await rejects(add({ principal: 'team:a' }), /write User:team:a/)
  await rejects(add({ principal: 'Users:alice' }), /write User:alice/)
  for (const principal of ['user:ada', 'User: ada'])
    await rejects(add({ principal }), /write User:ada/)
  await rejects(add({ principal: 'User:' }), /write User:NAME/)
  await rejects(add({ name: 'orders, payments' }), /give one topic/)
  await rejects(add({ host: 'laptop' }), /write an IP address/)
  await rejects(add({ name: '*' }), /only at the end/)
  await rejects(add({ operations: ['Raed'] }), /did you mean Read/)
})

test('a list of thousands of ACLs is cut, and the filter reaches the rest', async () => {
  const rule = (n: number): AclRule => ({ user: `u${n}`, allow: 'Read', topic: `t${n}` })
  await cluster.setAcls(Array.from({ length: 2_500 }, (_, n) => rule(n)))
  const { total, matching, rows } = await aclsFor()
  assert.equal([total, matching, rows.length], [2_500, 2_500, 2_000])
  assert.is((await aclsFor('u999')).rows[0].name, 't999')
  await cluster.setAcls([])
})

test('a user is added, changes their own password, and is deleted', async () => {
  const ada = { user: 'ada', password: 'ada-secret', mechanisms: both, isNew: true }
  const listed = () => call('userList', { contains: 'ada' })
  await call('setPassword', ada)
  await cluster.setAcls([{ user: 'ada', allow: 'Alter', cluster: true }])
  await logIn('ada', 'ada-secret')
  await rejects(call('setPassword', ada), /the user ada exists/)
  await rejects(call('setPassword', { ...ada, user: 'User:ada' }), /without "User:"/)
  await rejects(call('setPassword', { ...ada, user: '*' }), /stands for everybody/)

  await as('ada')('setPassword', { ...ada, password: SECRET, mechanisms: [both[1]], isNew: false })
  await soon(async () => {
    const { rows, offered } = await listed()
    assert.equal(rows, [{ user: 'ada', credentials: [{ mechanism: both[1], iterations: 4096 }] }])
    assert.equal(offered, [both[1]])
    await logIn('ada', SECRET)
  })
  await call('deleteUser', { user: 'ada' })
  await soon(async () => assert.is((await listed()).matching, 0))
  await soon(() => rejects(logIn('ada', SECRET), /SASL|password/i))
})

test('quotas are set in units, for names and for defaults, and the others of an entity stay', async () => {
  const set = (entity: object, values: object) => call('setQuotas', { entity, values })
  const shows = (rows: QuotaRow[]) =>
    soon(async () => assert.equal((await call('quotaList', { contains: '' })).rows, rows))
  const entity = { user: 'ada', 'client-id': '' }
  const ofIp = { entity: { ip: '192.0.2.1' }, values: { connection_creation_rate: '5' } }
  await set(entity, { producer_byte_rate: '10MB', request_percentage: '50' })
  await set(ofIp.entity, ofIp.values)
  await set(entity, { request_percentage: '', consumer_byte_rate: '1024' })
  await shows([
    { entity, values: { producer_byte_rate: '10MB/s', consumer_byte_rate: '1KiB/s' } },
    ofIp,
  ])

  await rejects(set(entity, { producer_byte_rate: 'fast' }), /such as 10MB/)
  await rejects(set({ user: '*' }, { request_percentage: '5' }), /takes no \*/)
  await rejects(set({ user: '<default>' }, { request_percentage: '5' }), /none for the default/)
  await rejects(set({ user: 'User:ada' }, { request_percentage: '5' }), /without "User:"/)
  const again = { entity, values: { producer_byte_rate: '1MB' }, isNew: true }
  await rejects(call('setQuotas', again), /is 10MB\/s already/)
  await rejects(set(entity, ofIp.values), /connection_creation_rate/)
  await set(entity, { producer_byte_rate: '', consumer_byte_rate: '' })
  await shows([ofIp])
})

test('a value of one broker overrides that of all brokers, which overrides the file', async () => {
  const name = 'log.retention.ms'
  const [one, other] = await brokerIds()
  const shows = (broker: number | undefined, ...expected: string[]) =>
    soon(async () => {
      const { value, source } = (await configOf(name, broker)) ?? {}
      assert.equal([value, source], expected)
    })
  await shows(one, '3600000', 'STATIC_BROKER_CONFIG')
  await call('setBrokerConfig', { name, value: '7200000' })
  await call('setBrokerConfig', { broker: one, name, value: '60000' })
  await shows(one, '60000', 'DYNAMIC_BROKER_CONFIG')
  await shows(other, '7200000', 'DYNAMIC_DEFAULT_BROKER_CONFIG')
  await shows(undefined, '7200000', 'DYNAMIC_DEFAULT_BROKER_CONFIG')
  const { synonyms = [], documentation } = (await configOf(name, one)) ?? {}
  assert.equal(
    synonyms.map(({ value }) => value),
    ['60000', '7200000', '3600000', '168'],
  )
  assert.ok(documentation)
  await call('setBrokerConfig', { broker: one, name })
  await shows(one, '7200000', 'DYNAMIC_DEFAULT_BROKER_CONFIG')
})

test('read-only and mistyped configurations are rejected', async () => {
  const [broker] = await brokerIds()
  const set = (name: string, value = '1') => call('setBrokerConfig', { broker, name, value })
  for (const name of ['node.id', 'listeners', 'super.users']) {
    assert.is((await configOf(name, broker))?.isReadOnly, true, name)
    await rejects(set(name), /is read-only/)
  }
  await rejects(set('log.retension.ms'), /did you mean log.retention.ms/)
  await rejects(set('log.retention.ms', 'long'), /Not a number/)
})

test('no response, rejection or record of the cluster holds a password', async () => {
  const [broker] = await brokerIds()
  const name = 'listener.name.other.ssl.keystore.password'
  const user = { user: 'grace', password: SECRET, mechanisms: both, isNew: true }
  const seen = [
    await call('setPassword', user),
    await call('setBrokerConfig', { broker, name, value: SECRET }),
    await failureOf(call('setPassword', { ...user, password: [SECRET] })),
    await failureOf(call('setBrokerConfig', { name, value: [SECRET] })),
    await failureOf(call('setBrokerConfig', { name, value: SECRET })),
  ]
  await soon(async () => assert.is((await configOf(name, broker))?.isSensitive, true))
  seen.push(
    await call('brokerConfigs', { broker }),
    await call('userList', { contains: '' }),
    await call('events', { kinds: ['request', 'message', 'transition'], limit: 2_000 }),
    cluster.requests(),
  )
  assert.not.match(JSON.stringify(seen), /sesame|admin-secret/)
})

test('a cluster without an authorizer and without SCRAM says so', async () => {
  await using open = await startCluster({ brokers: 1, console: true })
  const ask = (name: string, input: object) => callConsole(open.consoleUrl, name, input)
  assert.is((await ask('aclList', { principal: '', resource: '' })).list, null)
  assert.equal((await ask('userList', { contains: '' })).offered, [])
  await rejects(ask('changeAcls', { add: [reader], remove: [] }), /has no authorizer/)
})

test.run()
