/** Profiles keep the settings of a cluster, and decide with options and variables where a command goes. */
import { appendFileSync, chmodSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import * as assert from 'uvu/assert'
import { registryOf } from '../../../cli/admin/registry-access.ts'
import { serversOf, type TargetOptions, targetClusterOf } from '../../../cli/admin/target.ts'
import { type Cluster, startCluster } from '../../../packages/npm/index.ts'
import { temporaryFolder } from '../../support/folders.ts'
import { unlessWindows } from '../../support/platform.ts'
import { realSuite } from '../../support/real-suite.ts'
import { refused, succeeded } from './support/admin-commands.ts'
import { inProcess } from './support/in-process.ts'

const test = realSuite('profiles')

const PASSWORD = ' a"b\\c$d ü€#'
const home = temporaryFolder()
const fileOf = (name: string) => join(home, 'samsa', 'profiles', `${name}.properties`)
const samsa = (words: string, env = {}) =>
  inProcess(words, { XDG_CONFIG_HOME: home, P: PASSWORD, R: 'hunter:2', ...env })

let cluster: Cluster
test.before(async () => {
  cluster = await startCluster({
    brokers: 1,
    security: 'SASL_SSL',
    saslMechanism: 'SCRAM-SHA-512',
    users: { ops: PASSWORD },
    topics: { orders: {} },
  })
})
test.after(() => cluster.close())

test('a profile holds brokers, trust and logins, and only its owner can read it', async () => {
  const ca = join(home, 'ca.pem')
  writeFileSync(ca, cluster.access().librdkafka['ssl.ca.pem'] ?? '')
  const login = `-u ops --password-env P --config ssl.ca.location=${relative('.', ca)}`
  const registry =
    '--schema-registry http://127.0.0.1:2/ --registry-user reg --registry-password-env R'
  await succeeded(samsa(`profiles add prod -b ${cluster.bootstrapServers} ${login} ${registry}`))
  if (unlessWindows('file modes')) assert.is(statSync(fileOf('prod')).mode & 0o777, 0o600)
  assert.match(readFileSync(fileOf('prod'), 'latin1'), '\\u00fc\\u20ac', 'as Java reads it')
  assert.match((await succeeded(samsa('topics --profile prod'))).join(), 'orders')
  assert.match((await succeeded(samsa('topics', { SAMSA_PROFILE: 'prod' }))).join(), 'orders')
  assert.match((await succeeded(samsa('profiles show prod'))).join(), `ssl.ca.location=${ca}`)
})

test('a file that was edited by hand works, and no secret in it is printed', async () => {
  const lines = [
    '\ufeff# edited',
    'bootstrap.servers\t= 127.0.0.1:3 ',
    'schema.registry.url=http://me:hunter2@127.0.0.1:4',
    'my.data.source=hunter2',
    'hunter2',
  ]
  writeFileSync(fileOf('edited'), lines.join('\r\n'), { mode: 0o600 })
  writeFileSync(fileOf('broken'), 'a=\\u12', { mode: 0o600 })
  for (const words of ['profiles', 'profiles show edited', 'profiles show prod --json']) {
    assert.not.match((await succeeded(samsa(words))).join(), /hunter|€/)
  }
  const { lines: listed, errors } = await samsa('profiles list')
  assert.match(listed[2] ?? '', /^edited +127.0.0.1:3 +PLAINTEXT +http:..\[hidden\]@127.0.0.1:4$/)
  assert.match(errors.join(), 'broken.properties:1:')

  appendFileSync(fileOf('prod'), '# a note\r\n')
  if (!unlessWindows('file modes')) return
  chmodSync(fileOf('prod'), 0o644)
  assert.match((await samsa('topics --profile prod')).errors.join(), 'chmod 600')
})

/** The brokers, the registry and its user, or the rejection. */
async function destination(options: TargetOptions, env: Record<string, string>): Promise<string> {
  const variables = process.env
  process.env = { XDG_CONFIG_HOME: home, ...env }
  try {
    const target = await targetClusterOf(options)
    const [servers, registry] = [serversOf(target), await registryOf(target)]
    return [servers, registry?.urls, registry?.login?.username].filter(Boolean).join(' ')
  } catch (why) {
    return String(why)
  } finally {
    process.env = variables
  }
}

test('options win over variables, and settings that name two clusters are rejected', async () => {
  const [other, registry] = ['127.0.0.1:5', 'http://127.0.0.1:6']
  const own = '127.0.0.1:3 http://127.0.0.1:4 me'
  const edited = { SAMSA_PROFILE: 'edited' }
  const variables = { KAFKA_BROKERS: other, SCHEMA_REGISTRY_URL: registry }
  const [bare, login] = [join(home, 'bare.properties'), 'basic.auth.user.info=file:secret']
  writeFileSync(bare, login)
  writeFileSync(fileOf('empty'), '')
  const cases: [TargetOptions, Record<string, string>, string | RegExp][] = [
    [{}, edited, own],
    [{}, { ...edited, KAFKA_BROKERS: '127.0.0.1:3' }, own],
    [{ profile: 'edited' }, { ...variables, SAMSA_PROFILE: 'prod' }, own],
    [{ bootstrapServer: other }, edited, other],
    [{ profile: 'prod', schemaRegistry: registry }, {}, /:\d+ http:..127.0.0.1:6$/],
    [{ profile: 'prod' }, {}, / http:..127.0.0.1:2 reg$/],
    [{ commandConfig: bare }, variables, `${other} ${registry} file`],
    [{}, { ...variables, SAMSA_PROFILE: '' }, `${other} ${registry}`],
    [{}, { ...edited, KAFKA_BROKERS: other }, /KAFKA_BROKERS name different clusters/],
    [{}, { ...edited, SCHEMA_REGISTRY_URL: registry }, /REGISTRY_URL name different clusters/],
    [{ profile: 'edited', bootstrapServer: other }, {}, /exclude each other/],
    [{ commandConfig: bare }, edited, /add --bootstrap-server/],
    [{ profile: 'empty' }, variables, /names no brokers/],
    [{}, { SAMSA_PROFILE: 'prd' }, /did you mean prod/],
  ]
  for (const [options, env, expected] of cases) {
    const found = await destination(options, env)
    if (typeof expected === 'string') assert.is(found, expected)
    else assert.match(found, expected)
  }
})

test('a subject is not deleted at the registry of a variable if an option names other brokers', async () => {
  const env = { SCHEMA_REGISTRY_URL: 'http://127.0.0.1:6' }
  const ending = samsa('schemas delete orders-value -b 127.0.0.1:5', env)
  assert.match(await refused(ending), 'write --schema-registry')
})

test('a mistake saves nothing, and a profile is removed', async () => {
  const misspelt = join(temporaryFolder(), 'client.properties')
  writeFileSync(misspelt, 'bootstrap.servers=127.0.0.1:3\nsecurity.protocl=SSL')
  const mistakes = {
    [`new --command-config ${misspelt}`]: `${misspelt}:2: security.protocl: unknown`,
    'new -b 127.0.0.1:3 --config security.protocl=SSL': 'did you mean security.protocol?',
    'prod -b 127.0.0.1:3': 'profile prod exists',
    '../new -b 127.0.0.1:3': 'no name of a profile',
    new: 'add --bootstrap-server',
    'new -b localhost': 'write host:port',
    'new -b 127.0.0.1:3 --security SASL_SSL': 'add --user',
    'new -b 127.0.0.1:3 --security SSL -u a': '--user has no effect',
    'new -b 127.0.0.1:3 --schema-registry localhost:8081': 'write http://host:port',
  }
  for (const [words, advice] of Object.entries(mistakes)) {
    assert.match(await refused(samsa(`profiles add ${words}`)), advice)
  }
  assert.match(await refused(samsa('profiles show new')), 'does not exist')
  await succeeded(samsa(`profiles add copy --command-config ${fileOf('prod')}`))
  await succeeded(samsa('profiles remove prod'))
  assert.match(await refused(samsa('topics --profile prod')), 'does not exist')
  assert.match((await succeeded(samsa('topics --profile copy'))).join(), 'orders')
})

test.run()
