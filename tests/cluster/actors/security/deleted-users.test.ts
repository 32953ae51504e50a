/** A cluster with a data directory disconnects a deleted user. A test cluster keeps the connections, as Kafka does. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Cluster } from '../../../../packages/npm/index.ts'
import { PLAIN_MODULE } from '../../../../testkit/security/access.ts'
import { CreateDelegationToken } from '../../../../transport/messages/38-create-delegation-token.ts'
import { DescribeUserScramCredentials } from '../../../../transport/messages/50-describe-user-scram-credentials.ts'
import { AlterUserScramCredentials } from '../../../../transport/messages/51-alter-user-scram-credentials.ts'
import { temporaryFolder } from '../../../support/folders.ts'
import { eventually, untilIs } from '../../../support/hang.ts'
import { startSamsa } from '../../../support/launch/samsa.ts'
import { type LogLine, loggedTo } from '../../../support/logger.ts'
import { endOf } from '../../../support/processes.ts'
import {
  admin,
  clientOf,
  clientWith,
  holderOf,
  propertiesOf,
  scramCluster,
  untilLogin,
  upsertionOf,
} from './support.ts'

const ann = { username: 'ann', password: 'password of ann' }
const deletion = { deletions: [{ name: 'ann', mechanism: 1 }] }

/** Creates the user ann, and connects twice: with her password, and with a delegation token of hers. */
async function withAnn(cluster: Cluster) {
  const operator = clientOf(cluster, admin)
  await operator.request(AlterUserScramCredentials, { upsertions: [upsertionOf(ann)] })
  await untilLogin(cluster, ann, 'logged in')
  const own = clientOf(cluster, ann)
  const token = holderOf(await own.request(CreateDelegationToken, {}))
  await untilLogin(cluster, token, 'logged in')
  const ofToken = clientOf(cluster, token)
  const clients = [own, ofToken]
  const ask = () => clients.map((each) => each.request(DescribeUserScramCredentials, { users: [] }))
  await Promise.all(ask())
  const close = () => {
    for (const client of [operator, ...clients]) client.close()
  }
  return { operator, own, ask, [Symbol.dispose]: close }
}

test('a deleted user loses its connections and its tokens, and the log says why', async () => {
  const lines: LogLine[] = []
  await using cluster = await scramCluster({ dataDir: temporaryFolder(), log: loggedTo(lines) })
  using clients = await withAnn(cluster)
  const { results } = await clients.own.request(AlterUserScramCredentials, deletion)
  assert.is(results[0]?.errorCode, 0, 'a user who deletes itself gets the response')
  await eventually(
    'both clients are rejected',
    () => Promise.all(clients.ask().map((asked) => asked.then(() => 'served', String))),
    (outcomes) => outcomes.every((outcome) => outcome.includes('invalid credentials')),
  )
  const causes = lines.flatMap(({ level, fields }) => (level === 'warn' ? fields['why'] : []))
  assert.match(causes.join(), "SCRAM-SHA-256 has no user 'ann'")
  assert.match(causes.join(), 'is unknown or has expired')
})

test('a deleted user of the options loses its PLAIN connections', async () => {
  const users = { ann: ann.password }
  await using cluster = await scramCluster({ dataDir: temporaryFolder(), users })
  const client = clientWith({ ...propertiesOf(cluster, ann), 'sasl.mechanism': 'PLAIN' })
  await client.request(AlterUserScramCredentials, deletion)
  await eventually(
    'the client is rejected',
    () => client.request(DescribeUserScramCredentials, { users: [] }).then(() => 'served', String),
    (outcome) => outcome.includes('Invalid username or password'),
  ).finally(client.close)
})

test('a user with only a PLAIN password can be deleted after users set, and then loses its connections', async () => {
  // If the configuration has its own JAAS line, the start stores no SCRAM credentials.
  const line = `${PLAIN_MODULE} user_kit="kit" user_ann="${ann.password}";`
  const config = { 'listener.name.sasl_plaintext.plain.sasl.jaas.config': line }
  const options = { dataDir: temporaryFolder(), users: { ann: ann.password }, config }
  await using cluster = await scramCluster({ ...options, saslMechanism: 'PLAIN' })
  const properties = { ...propertiesOf(cluster, ann), 'sasl.mechanism': 'PLAIN' }
  const lines = Object.entries(properties).map((pair) => pair.join('='))
  const file = join(options.dataDir, 'ann.properties')
  writeFileSync(file, lines.join('\n'))
  const command = startSamsa(['users', 'delete', 'ann', '--command-config', file])
  assert.is(await endOf(command), 1)
  assert.match(command.errors.join(), 'first run samsa users set ann')

  const client = clientWith(properties)
  await client.request(AlterUserScramCredentials, { upsertions: [upsertionOf(ann)] })
  await client.request(AlterUserScramCredentials, deletion)
  await eventually(
    'the client is rejected',
    () => client.request(DescribeUserScramCredentials, { users: [] }).then(() => 'served', String),
    (outcome) => outcome.includes('Invalid username or password'),
  ).finally(client.close)
})

test('a new password ends no connection, so that applications can change it one by one', async () => {
  await using cluster = await scramCluster({ dataDir: temporaryFolder() })
  using clients = await withAnn(cluster)
  const upsertions = [upsertionOf({ ...ann, password: 'another' })]
  await clients.operator.request(AlterUserScramCredentials, { upsertions })
  await untilLogin(cluster, ann, 'invalid credentials')
  await Promise.all(clients.ask())
})

test('in a test cluster, a deleted user stays connected, as with Kafka', async () => {
  await using cluster = await scramCluster()
  using clients = await withAnn(cluster)
  await clients.operator.request(AlterUserScramCredentials, deletion)
  await untilLogin(cluster, ann, 'invalid credentials')
  await Promise.all(clients.ask())
})

test('the console and the registry reject a deleted user', async () => {
  await using cluster = await scramCluster({ console: true, schemaRegistry: true })
  using clients = await withAnn(cluster)
  const headers = { authorization: `Basic ${btoa(`ann:${ann.password}`)}` }
  const urls = [`${cluster.consoleUrl}/metrics`, `${cluster.schemaRegistryUrl}/subjects`]
  const statuses = async () =>
    (await Promise.all(urls.map((url) => fetch(url, { headers }))))
      .map(({ status }) => status)
      .join()
  assert.is(await statuses(), '200,200')
  await clients.operator.request(AlterUserScramCredentials, deletion)
  await untilIs('the statuses', '401,401', statuses)
})

test.run()
