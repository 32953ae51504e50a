/** ACLs in a test cluster, as KafkaJS meets them. */

import kafkajs from 'kafkajs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type AclRule, type Cluster, startCluster } from '../../../../../packages/npm/index.ts'
import { CreateDelegationToken } from '../../../../../transport/messages/38-create-delegation-token.ts'
import { DescribeDelegationToken } from '../../../../../transport/messages/41-describe-delegation-token.ts'
import { DescribeUserScramCredentials } from '../../../../../transport/messages/50-describe-user-scram-credentials.ts'
import { AlterUserScramCredentials } from '../../../../../transport/messages/51-alter-user-scram-credentials.ts'
import { type LogLine, loggedTo } from '../../../../support/logger.ts'
import { openClient } from '../../../../support/patient/client.ts'
import { rejects } from '../../../../support/rejects.ts'
import { consuming, kafkaOf, sendOne, withCluster } from '../../../testkit/support.ts'

const { AclOperationTypes, AclPermissionTypes, AclResourceTypes, ResourcePatternTypes } = kafkajs
const test = suite('ACLs in a test cluster')
const lines: LogLine[] = []
const forbidden = /Topic authorization failed/
let cluster: Cluster
const as = (user: 'admin' | 'client') => kafkaOf(cluster, cluster.access(user).kafkajs)

test.before(async () => {
  cluster = await startCluster({
    security: 'SASL_PLAINTEXT',
    topics: { orders: {}, audit: {} },
    acls: [{ user: 'client', allow: ['Read', 'Write'], topic: 'orders*', group: 'billing' }],
    config: { 'delegation.token.secret.key': 'key' },
    log: loggedTo(lines),
  })
})
test.before.each(() => cluster.reset())
test.after(() => cluster.close())

test('a client produces and consumes with rights on its topic and group alone', async () => {
  await sendOne(as('client'), 'orders', 'a book')
  const { values, stop } = await consuming(as('client'), 'billing', 'orders')
  await cluster.until.lag('billing', 0)
  await stop()
  assert.equal(values, ['a book'])
})

test('another topic is rejected, and the denial is logged', async () => {
  await rejects(sendOne(as('client'), 'audit', 'x'), forbidden)
  const { fields } = lines.findLast(({ message }) => message === 'Denied operation')!
  const { principal, host, operation, resource } = fields
  assert.equal(
    [principal, host, operation, resource],
    ['User:client', '127.0.0.1', 'Describe', 'Topic:audit'],
  )
  assert.is(await sendOne(as('admin'), 'audit', 'x'), '0')
})

test('a topic is created automatically only for a client that may create it', async () => {
  await rejects(sendOne(as('client'), 'orders-new', 'x'), forbidden)
  await cluster.setAcls([{ allow: ['Create', 'Write'], topic: 'orders*' }])
  // The first attempt may come before the topic exists.
  await sendOne(as('client'), 'orders-new', 'x').catch(() => {})
  await cluster.until.topic('orders-new')
})

test('a transaction needs no rights on the cluster or on internal topics', async () => {
  await cluster.setAcls([{ allow: 'Write', topic: 'orders', transactionalId: 'till' }])
  const producer = await as('client').connectedProducer({
    transactionalId: 'till',
    idempotent: true,
  })
  const transaction = await producer.transaction()
  await transaction.send({ topic: 'orders', messages: [{ value: 'a book' }] })
  await transaction.commit()
  await producer.disconnect()
  assert.is(cluster.requests({ api: 'EndTxn' }).length, 1)
})

test('an admin client creates, lists and deletes an ACL', async () => {
  const admin = as('admin').admin()
  const acl = {
    resourceType: AclResourceTypes.TOPIC,
    resourceName: 'audit',
    resourcePatternType: ResourcePatternTypes.LITERAL,
    principal: 'User:client',
    host: '*',
    operation: AclOperationTypes.WRITE,
    permissionType: AclPermissionTypes.ALLOW,
  }
  await admin.connect()
  await admin.createAcls({ acl: [acl, acl] })
  while ((await admin.describeAcls(acl)).resources.length === 0);
  const { filterResponses } = await admin.deleteAcls({ filters: [acl] })
  await admin.disconnect()
  assert.is(filterResponses[0]?.matchingAcls.length, 1)
})

test('ACLs survive the end of all nodes, and reset restores those of the options', async () => {
  await cluster.setAcls([{ allow: 'Write', topic: 'audit' }])
  for (const node of cluster.nodes) node.kill()
  await Promise.all(cluster.nodes.map((node) => node.start()))
  await cluster.until.ready()
  await sendOne(as('client'), 'audit', 'x')
  await rejects(sendOne(as('client'), 'orders', 'x'), forbidden)
  await cluster.reset()
  await sendOne(as('client'), 'orders', 'x')
  await rejects(sendOne(as('client'), 'audit', 'x'), forbidden)
})

test('reset removes the SCRAM users and tokens of a test', async () => {
  const credentials = { mechanism: 'PLAIN', username: 'admin', password: 'admin-secret' } as const
  const admin = openClient({ bootstrapServers: cluster.brokers, credentials })
  const users = async () =>
    (await admin.request(DescribeUserScramCredentials, { users: null })).results
  const before = await users()
  const secret = {
    iterations: 4_096,
    salt: Buffer.alloc(16, 1),
    saltedPassword: Buffer.alloc(32, 2),
  }
  const added = await admin.request(AlterUserScramCredentials, {
    upsertions: [{ name: 'eve', mechanism: 1, ...secret }],
  })
  const token = await admin.request(CreateDelegationToken, { maxLifetimeMs: -1 })
  assert.equal([added.results[0]?.errorCode, token.errorCode], [0, 0])
  await cluster.reset()
  assert.equal(await users(), before)
  assert.equal((await admin.request(DescribeDelegationToken, { owners: null })).tokens, [])
  admin.close()
})

test('without logins, the kit has all rights, and a client with its name has none', async () => {
  await using open = await startCluster({ brokers: 1, controllers: 1, acls: [] })
  await open.produce('orders', [{ value: 'a' }])
  const kafka = kafkaOf(open, { clientId: 'samsa-test-kit' })
  await rejects(sendOne(kafka, 'orders', 'b'), forbidden)
  await open.setAcls([{ user: 'ANONYMOUS', host: '127.0.0.0/8', allow: 'Write', topic: '*' }])
  assert.is(await sendOne(kafka, 'orders', 'b'), '1')
})

test('a mistake in a rule is explained', async () => {
  const mistakes: [object, RegExp][] = [
    [{ allow: 'read', topic: 'a' }, /did you mean Read/],
    [{ allow: 'Read', topics: 'a' }, /did you mean topic/],
    [{ allow: 'Read' }, /name an operation and a resource/],
    [{ user: 'Users:alice', deny: 'Read', topic: 'orders' }, /write alice/],
    [{ deny: 'Read', topic: 'a', host: '10.0.0.0/33' }, /Invalid CIDR notation/],
  ]
  for (const [rule, why] of mistakes) await rejects(startCluster({ acls: [rule as AclRule] }), why)
  await rejects(startCluster({ acls: [], config: { 'super.users': 'ann' } }), /write User:ann/)
  await withCluster({ brokers: 1 }, (open) => rejects(open.setAcls([]), /option acls/))
})

test.run()
