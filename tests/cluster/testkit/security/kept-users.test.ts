/** The users and ACLs of an embedded cluster, while people change them and the cluster starts again. */
import { readdirSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { scramMechanisms } from '../../../../actors/security/scram-keys.ts'
import { type Cluster, type ClusterOptions, startCluster } from '../../../../packages/npm/index.ts'
import { openClient } from '../../../../runtime/client/client.ts'
import { deleteCredential, setCredential } from '../../../../runtime/client/users.ts'
import { kitOfCluster } from '../../../../testkit/cluster/running.ts'
import { PLAIN_MODULE } from '../../../../testkit/security/access.ts'
import { KafkaError } from '../../../../transport/protocol/errors.ts'
import { temporaryFolder } from '../../../support/folders.ts'
import { untilIs } from '../../../support/hang.ts'
import { unlessWindows } from '../../../support/platform.ts'

const [, scram] = scramMechanisms
const config = { 'connection.failed.authentication.delay.ms': 0 }
const exposed = {
  ...config,
  listeners: 'SASL_PLAINTEXT://0.0.0.0:0',
  'advertised.listeners': 'SASL_PLAINTEXT://127.0.0.1:0',
}
const withPlain = { brokers: 1, security: 'SASL_PLAINTEXT', config } as const
const withScram = { ...withPlain, saslMechanism: scram.name } as const
const BOTH = `PLAIN,${scram.name}`

/** The mechanisms that take this password. */
async function logins(cluster: Cluster, username: string, password: string): Promise<string> {
  const accepted: string[] = []
  for (const mechanism of ['PLAIN', scram.name]) {
    const credentials = { mechanism, username, password }
    const client = openClient({ bootstrapServers: cluster.brokers, credentials })
    try {
      await client.metadata([])
      accepted.push(mechanism)
    } catch (why) {
      if (!(why instanceof KafkaError && /SASL/.test(why.code))) throw why
    } finally {
      client.close()
    }
  }
  return accepted.join()
}

const passwordOf = (cluster: Cluster, user: string) =>
  String(cluster.access(user).librdkafka['sasl.password'])

async function setPassword(cluster: Cluster, user: string, password: string): Promise<void> {
  const client = kitOfCluster(cluster).client()
  await setCredential(
    client,
    { user, scram, iterations: 4096 },
    { password, random: client.random },
  )
  await kitOfCluster(cluster).writeMetadata(() => [])
}

async function deleteUser(cluster: Cluster, user: string): Promise<void> {
  await deleteCredential(kitOfCluster(cluster).client(), { user, scram, iterations: 4096 })
  await kitOfCluster(cluster).writeMetadata(() => [])
}

/** @returns a function that runs a scenario in the next start on one directory */
function starts(common: ClusterOptions) {
  const dataDir = temporaryFolder()
  async function next(options: ClusterOptions, scenario: (cluster: Cluster) => Promise<unknown>) {
    await using cluster = await startCluster({ ...common, ...options, dataDir })
    await scenario(cluster)
  }
  const file = join(dataDir, 'embedded-security.json')
  return Object.assign(next, { dataDir, file })
}

test('off loopback, passwords are generated and kept, also where the published ones were stored', async () => {
  const next = starts(withScram)
  await next({}, async (cluster) => assert.is(await logins(cluster, 'admin', 'admin-secret'), BOTH))
  let generated = ''
  await next({ config: exposed }, async (cluster) => {
    generated = passwordOf(cluster, 'admin')
    assert.is(await logins(cluster, 'admin', 'admin-secret'), '')
    assert.is(await logins(cluster, 'client', 'client-secret'), '')
    assert.is(await logins(cluster, 'admin', generated), BOTH)
    assert.is(await logins(cluster, 'client', generated), '')
  })
  if (unlessWindows('file modes')) assert.is(statSync(next.file).mode & 0o777, 0o600)
  await next({ config: exposed }, async (cluster) => {
    assert.is(passwordOf(cluster, 'admin'), generated)
    assert.is(await logins(cluster, 'admin', generated), BOTH)
  })
})

test('a console or a registry off loopback gets generated passwords, too', async () => {
  for (const name of ['console', 'schemaRegistry']) {
    await using cluster = await startCluster({ ...withPlain, [name]: '0.0.0.0:0' })
    assert.is(await logins(cluster, 'admin', 'admin-secret'), '')
    assert.is(await logins(cluster, 'admin', passwordOf(cluster, 'admin')), 'PLAIN')
  }
})

test('a changed password and a deleted user stay so, for all mechanisms and at later starts', async () => {
  const next = starts({ ...withScram, users: { billing: 'first' } })
  async function check(cluster: Cluster) {
    assert.is(await logins(cluster, 'admin', passwordOf(cluster, 'admin')), '')
    assert.is(await logins(cluster, 'admin', 'changed'), BOTH)
    assert.is(await logins(cluster, 'billing', 'first'), '')
    assert.is(await logins(cluster, 'client', passwordOf(cluster, 'client')), '')
    await cluster.produce('orders', [{ value: 'the methods still work' }])
  }
  await next({}, async (cluster) => {
    await setPassword(cluster, 'admin', 'changed')
    for (const user of ['billing', 'client']) await deleteUser(cluster, user)
    await check(cluster)
  })
  await next({}, check)
  await next({ config: exposed }, check)
  await next({ users: { admin: 'edited', billing: 'edited' } }, async (cluster) => {
    assert.is(await logins(cluster, 'admin', 'changed'), '')
    for (const user of ['admin', 'billing']) assert.is(await logins(cluster, user, 'edited'), BOTH)
  })
})

test('a cluster with only PLAIN follows a changed password, until a reset', async () => {
  await using cluster = await startCluster(withPlain)
  await setPassword(cluster, 'admin', 'changed')
  await untilIs('the logins', '', () => logins(cluster, 'admin', 'admin-secret'))
  assert.is(await logins(cluster, 'admin', 'changed'), 'PLAIN')
  await deleteUser(cluster, 'admin')
  assert.is(await logins(cluster, 'admin', 'admin-secret'), '')
  await cluster.reset()
  assert.is(await logins(cluster, 'admin', 'admin-secret'), 'PLAIN')
})

test('a password of the options may look like a variable', async () => {
  await using cluster = await startCluster({ ...withScram, users: { billing: '$ECRET' } })
  assert.is(await logins(cluster, 'billing', '$ECRET'), BOTH)
})

test('the identity provider follows a changed password', async () => {
  await using cluster = await startCluster({ ...withPlain, saslMechanism: 'OAUTHBEARER' })
  async function statusWith(password: string) {
    const headers = { authorization: `Basic ${btoa(`admin:${password}`)}` }
    const url = cluster.access().oauth!.tokenEndpoint
    return (await fetch(url, { method: 'POST', headers })).status
  }
  assert.is(await statusWith('admin-secret'), 200)
  await setPassword(cluster, 'admin', 'changed')
  assert.equal([await statusWith('admin-secret'), await statusWith('changed')], [401, 200])
})

const rule = (user: string) => ({ user, allow: 'Read', topic: 'payroll' }) as const
const principalsOf = (cluster: Cluster) =>
  Array.from(kitOfCluster(cluster).image()!.acls().all(), ({ principal }) => principal).sort()

test('a start removes the users and ACLs of earlier options, and no others', async () => {
  const next = starts(withScram)
  await next(
    { users: { leaver: 'own' }, acls: [rule('leaver'), rule('stayer')] },
    async (cluster) => {
      await cluster.reset()
      await cluster.setAcls(['leaver', 'stayer', 'guest'].map(rule))
      await setPassword(cluster, 'guest', 'own')
    },
  )
  await next({ users: {}, acls: [rule('stayer'), rule('guest')] }, async (cluster) => {
    assert.is(await logins(cluster, 'leaver', 'own'), '')
    assert.is(await logins(cluster, 'guest', 'own'), BOTH)
    assert.equal(principalsOf(cluster), ['User:guest', 'User:stayer'])
  })
  await next({ acls: [] }, async (cluster) => assert.equal(principalsOf(cluster), ['User:guest']))
})

test('a directory without the list of users keeps a changed password, and no published one', async () => {
  const next = starts(withScram)
  await next({ acls: [] }, async (cluster) => {
    await setPassword(cluster, 'admin', 'admin-secret')
    await setPassword(cluster, 'client', 'changed')
    await cluster.setAcls([rule('leaver'), rule('guest')])
  })
  rmSync(next.file)
  await next({ config: exposed, acls: [rule('leaver')] }, async (cluster) => {
    assert.is(await logins(cluster, 'admin', 'admin-secret'), '')
    assert.is(await logins(cluster, 'admin', passwordOf(cluster, 'admin')), BOTH)
    assert.is(await logins(cluster, 'client', 'changed'), BOTH)
  })
  await next({ acls: [] }, async (cluster) => assert.equal(principalsOf(cluster), ['User:guest']))
})

test('a start without users or ACLs removes none, and the next one revives nobody', async () => {
  const next = starts(withPlain)
  const users = { admin: 'first', shop: 'first', leaver: 'first', stayer: 'first' }
  const listed = { users, acls: [rule('shop')] }
  async function check(cluster: Cluster) {
    assert.is(await logins(cluster, 'admin', 'admin-secret'), '')
    for (const user of ['shop', 'leaver']) assert.is(await logins(cluster, user, 'first'), '')
    for (const user of ['admin', 'stayer']) assert.is(await logins(cluster, user, 'first'), 'PLAIN')
    assert.is(await logins(cluster, 'shop', 'changed'), 'PLAIN')
    assert.equal(principalsOf(cluster), ['User:shop'])
  }
  await next(listed, async (cluster) => {
    await setPassword(cluster, 'shop', 'changed')
    await deleteUser(cluster, 'leaver')
  })
  await next({}, check)
  await next(listed, check)
})

test('a reset in a data directory removes what was added, and lets nobody back in', async () => {
  const next = starts(withPlain)
  const users = { shop: 'first', leaver: 'first' }
  async function check(cluster: Cluster) {
    for (const user of ['shop', 'leaver', 'guest'])
      assert.is(await logins(cluster, user, 'first'), '')
    assert.is(await logins(cluster, 'shop', 'changed'), 'PLAIN')
  }
  await next({ users, acls: [rule('shop'), rule('leaver')] }, async (cluster) => {
    await setPassword(cluster, 'shop', 'changed')
    await setPassword(cluster, 'guest', 'first')
    await deleteUser(cluster, 'leaver')
    await cluster.setAcls([])
    await cluster.setAcls([rule('shop'), rule('guest')])
    await cluster.reset()
    await check(cluster)
    assert.equal(principalsOf(cluster), ['User:shop'])
  })
  await next({ users, acls: [] }, async (cluster) => {
    await check(cluster)
    assert.equal(principalsOf(cluster), [])
  })
})

test('PLAIN takes no user with only SCRAM credentials in a temporary cluster, or with a JAAS line of the test', async () => {
  const line = `${PLAIN_MODULE} user_own="own";`
  const own = { ...config, 'listener.name.sasl_plaintext.plain.sasl.jaas.config': line }
  for (const options of [{}, { dataDir: temporaryFolder(), config: own }]) {
    await using cluster = await startCluster({ ...withPlain, ...options })
    assert.is(kitOfCluster(cluster).image()!.credentials().scram.size, 0)
    await setPassword(cluster, 'guest', 'first')
    assert.is(await logins(cluster, 'guest', 'first'), '')
  }
})

test('in a directory without the list of users, a changed password wins over that of the options', async () => {
  const next = starts({ ...withScram, users: { shop: 'first', billing: 'first' } })
  await next({}, (cluster) => setPassword(cluster, 'shop', 'changed'))
  rmSync(next.file)
  for (const _start of ['first', 'second']) {
    await next({}, async (cluster) => {
      assert.is(await logins(cluster, 'shop', 'first'), '')
      assert.is(await logins(cluster, 'shop', 'changed'), BOTH)
      assert.is(await logins(cluster, 'billing', 'first'), BOTH)
    })
  }
})

test('a test may open its secured directory on the loopback address, but not to other machines', async () => {
  const next = starts({ brokers: 1 })
  await next({ ...withPlain, acls: [] }, async () => {})
  await next({}, (cluster) => cluster.produce('orders', [{ value: 'without a login' }]))
  const open = {
    listeners: 'PLAINTEXT://0.0.0.0:0',
    'advertised.listeners': 'PLAINTEXT://127.0.0.1:0',
  }
  const outcome = await next({ config: open }, async () => {}).catch(String)
  assert.match(String(outcome), /--security SASL_PLAINTEXT again.*had ACLs/)
})

test('a new cluster in the directory of a removed one has all its users', async () => {
  const next = starts(withScram)
  await next({}, async () => {})
  for (const name of readdirSync(next.dataDir).filter((each) => each.startsWith('node-'))) {
    rmSync(join(next.dataDir, name), { recursive: true })
  }
  await next({}, async (cluster) => assert.is(await logins(cluster, 'admin', 'admin-secret'), BOTH))
})

test.run()
