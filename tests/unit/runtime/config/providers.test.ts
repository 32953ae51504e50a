/** Values that a property file takes from the environment, other files and directories of secrets. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path/posix'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { describeBrokerConfigs } from '../../../../actors/config/describe.ts'
import { nodeConfig, withListeners } from '../../../../runtime/config/config.ts'
import { ConfigError } from '../../../../runtime/config/config-error.ts'
import { nodeConfigOf } from '../../../../runtime/config/node-file.ts'
import { parseProperties } from '../../../../runtime/config/properties.ts'
import { temporaryFolder } from '../../../support/folders.ts'
import { refusalOf } from '../../../support/rejects.ts'

const test = suite('configuration providers')

const dir = temporaryFolder()
const secrets = join(dir, 'secrets')
const file = join(dir, 'secrets.properties')
test.before(() => {
  mkdirSync(join(secrets, 'not-a-file'), { recursive: true })
  writeFileSync(join(secrets, 'rack'), 'r7')
  writeFileSync(file, 'nats=hunter2\nrack=r8\nparts=many\nempty=\n')
  Object.assign(process.env, { SAMSA_TEST_PARTITIONS: '6', SAMSA_OTHER: 'x' })
})
test.after(() => {
  delete process.env.SAMSA_TEST_PARTITIONS
  delete process.env.SAMSA_OTHER
})

const kafkas = 'org.apache.kafka.common.config.provider'
const providers = `
process.roles=broker
node.id=4
log.dirs=/data/4
config.providers=env,file,dir
config.providers.env.class=${kafkas}.EnvVarConfigProvider
config.providers.env.param.allowlist.pattern=SAMSA_TEST_.*
config.providers.file.class=${kafkas}.FileConfigProvider
config.providers.dir.class=${kafkas}.DirectoryConfigProvider
config.providers.dir.param.allowed.paths=${secrets}
`
const read = (text: string) => nodeConfig(parseProperties(`${providers}${text}\n`))
const rejected = (text: string) => refusalOf(() => read(text), ConfigError)

test('values come from the environment, a property file and a directory of files', () => {
  const { config, nats, warnings } = read(
    `num.partitions=\${env:SAMSA_TEST_PARTITIONS}\nbroker.rack=a-\${dir:${secrets}:rack}-\${file:${file}:rack}
nats.user=me\nnats.password=\${file:${file}:nats}`,
  )
  assert.is(config.int('num.partitions'), 6)
  assert.is(config.text('broker.rack'), 'a-r7-r8')
  assert.is(nats.password, 'hunter2')
  assert.equal(warnings, [])
})

test('a reference without a value is an error, whatever the reason', () => {
  for (const reference of [
    'env:SAMSA_TEST_UNSET',
    'env:SAMSA_OTHER',
    `dir:${dir}:rack`,
    `dir:${secrets}:missing`,
    `file:${file}:missing`,
  ].map((each) => `\${${each}}`)) {
    for (const name of ['console.password', 'log.dirs', 'listener.name.a.plain.sasl.jaas.config'])
      assert.match(rejected(`${name}=a${reference}`), `${name}: ${reference} has no value`)
  }
  assert.match(rejected(`nats.password=\${vault:a:b}`), /^nats.password: .* is not replaced/)
})

test('an empty password is an error, except for a key store', () => {
  const empty = `\${file:${file}:empty}`
  assert.match(rejected(`console.password=${empty}`), 'is empty')
  assert.not.throws(() => read(`ssl.key.password=${empty}`))
})

test('the error names the line', () => {
  const own = join(dir, 'node.properties')
  writeFileSync(own, `${providers}console.password=\${env:SAMSA_TEST_UNSET}\n`)
  assert.throws(() => nodeConfigOf(own), /node.properties:11: console.password: .*_UNSET/)
})

test('the values of plug-ins may be templates', () => {
  assert.equal(read(`confluent.topic.pattern=\${topic}-\${env:UNSET}`).warnings, [])
})

test('the error about an invalid value does not show it, since it may be a secret', () => {
  const message = rejected(`num.partitions=\${file:${file}:parts}`)
  assert.match(message, `num.partitions: the value of \${file:${file}:parts} is not valid here`)
  assert.not.match(message, 'many')
})

test('a provider that cannot work is rejected', () => {
  const set = (key: string, value: string) => rejected(`config.providers.${key}=${value}`)
  assert.match(set('env.class', 'com.example.Vault'), 'com.example.Vault is not available')
  assert.match(set('env.param.allowlist.pattern', '('), 'not a regular expression')
  assert.match(set('dir.param.allowed.paths', 'relative'), 'not absolute')
  assert.match(set('dir.param.allowed.paths', '/no/such/folder'), 'does not exist')
  assert.match(rejected('broker.rack=$' + '{file:/no/such/file:key}'), 'cannot read /no/such/file')
})

test('described configurations hide passwords, and show other values wherever they come from', () => {
  const { config } = read(
    `ssl.key.password=\${file:${file}:nats}\nbroker.rack=\${file:${file}:rack}`,
  )
  const of = (name: string) => describeBrokerConfigs(config).find((one) => one.name === name)!
  assert.is(of('broker.rack').value, 'r8')
  assert.is(of('ssl.key.password').value, null)
  assert.is(of('ssl.key.password').synonyms[0]!.value, null)
})

test('a secret that looks like a reference is not replaced', () => {
  writeFileSync(join(secrets, 'odd'), '$' + '{env:SAMSA_TEST_PARTITIONS}')
  const node = read(`broker.rack=\${dir:${secrets}:odd}`)
  const again = withListeners(node, 'PLAINTEXT://127.0.0.1:9092')
  assert.is(again.config.text('broker.rack'), '$' + '{env:SAMSA_TEST_PARTITIONS}')
})

test('a variable without braces never becomes a password, but a password may have a dollar sign', () => {
  const jaas = 'listener.name.a.plain.sasl.jaas.config=PlainLoginModule required user_a='
  for (const secret of ['$ADMIN_PASSWORD', '$(SECRET)']) {
    for (const line of [`console.password=${secret}`, `${jaas}"${secret}";`, `${jaas}${secret};`]) {
      assert.match(rejected(line), /is not replaced, and would count as the secret itself/)
      assert.not.match(rejected(line), secret)
    }
  }
  for (const secret of ['pa$$WORD1', '$ecretOfMine', 'MY$SECRET', '$SECRETive', '$2a$10$ABCDEF'])
    assert.is(read(`console.password=${secret}`).config.text('console.password'), secret)
})

test.run()
