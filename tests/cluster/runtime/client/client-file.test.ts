/** Files for `--command-config`, as people write and save them. */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Cluster, startCluster, UserError } from '../../../../packages/npm/index.ts'
import { readClientFile } from '../../../../runtime/client/client-file.ts'
import { CreateDelegationToken } from '../../../../transport/messages/38-create-delegation-token.ts'
import { temporaryFolder } from '../../../support/folders.ts'
import { openClient } from '../../../support/patient/client.ts'
import { skipUnless } from '../../../support/peers.ts'

const test = suite('client property files')

function readLines(...lines: string[]) {
  const file = join(temporaryFolder(), 'client.properties')
  writeFileSync(file, lines.join('\n'))
  return readClientFile(file)
}

for (const [written, meant] of [
  ['security.protocl', 'security.protocol'],
  ['security_protocol', 'security.protocol'],
  ['ssl.truststore.locaton', 'ssl.truststore.location'],
  ['ssl.ca.locaton', 'ssl.ca.location'],
  ['sasl.jass.config', 'sasl.jaas.config'],
  ['bootstrap.server', 'bootstrap.servers'],
  ['isolation.levle', 'isolation.level'],
]) {
  test(`${written} is rejected with its line`, () => {
    assert.throws(
      () => readLines('acks=all', `${written}=SSL`),
      new RegExp(
        `client.properties:2: ${written}: unknown configuration; did you mean ${meant}\\?$`,
      ),
    )
  })
}

test('a line of UTF-8 at the end of a file of UTF-16 is rejected, because it may ask for TLS', () => {
  const file = join(temporaryFolder(), 'client.properties')
  const saved = Buffer.from('\ufeffacks=all\r\n', 'utf16le')
  writeFileSync(file, saved)
  assert.is(readClientFile(file).properties.get('acks'), 'all')
  writeFileSync(file, Buffer.concat([saved, Buffer.from('security.protocol=SSL\n')]))
  assert.throws(() => readClientFile(file), /client.properties:2: .*UTF-8/)
})

test('the keys of other clients and libraries are accepted', () => {
  const others = `ssl.protocol ssl.provider ssl.providers security.providers ssl.engine.location
    ssl.ca.certificate.stores ssl.curves.list https.ca.location https.ca.pem ssl.key.location
    ssl_cafile ssl_keyfile ssl_password sasl_plain_password sasl.oauthbearer.config
    sasl.kerberos.service.name enable.ssl.certificate.verification spring.kafka.security.protocol
    schema.registry.ssl.truststore.location producer.security.protocol`.split(/\s+/)
  assert.equal(readLines(...others.map((name) => `${name}=a`)).warnings, [])
  // One file may serve two libraries.
  assert.ok(readLines('security_protocol=SSL', 'security.protocol=SSL').security.dial)
})

test('a client logs in with OAUTHBEARER, by the properties of Java and of librdkafka', async () => {
  const options = { brokers: 1, security: 'SASL_SSL', saslMechanism: 'OAUTHBEARER' } as const
  await using cluster = await startCluster(options)
  async function userOf(properties: Record<string, string>) {
    const { security } = readLines(
      ...Object.entries(properties).map(
        ([name, value]) => `${name}=${value.replaceAll('\n', '\\n')}`,
      ),
    )
    const client = openClient({ bootstrapServers: cluster.bootstrapServers, ...security })
    return (await client.request(CreateDelegationToken, {}).finally(client.close)).principalName
  }
  const { java, librdkafka } = cluster.access()
  assert.equal([await userOf(java), await userOf(librdkafka)], ['client', 'client'])
  const wrong = await userOf({ ...librdkafka, 'sasl.oauthbearer.client.secret': 'guess' }).catch(
    String,
  )
  assert.match(wrong, /cannot get a token from .*HTTP status 401/)
  assert.not.match(wrong, 'guess')
})

test('an identity provider gets id and secret as they are, or encoded with header.urlencode', async () => {
  await using provider = createServer(({ headers }, response) => {
    const login = Buffer.from(headers.authorization!.slice('Basic '.length), 'base64')
    response.setHeader('connection', 'close').end(JSON.stringify({ access_token: `${login}` }))
  }).listen(0, '127.0.0.1')
  await once(provider, 'listening')
  const loginWith = (...more: string[]) =>
    Object(
      readLines(
        'security.protocol=SASL_PLAINTEXT',
        'sasl.mechanism=OAUTHBEARER',
        `sasl.oauthbearer.token.endpoint.url=http://127.0.0.1:${Object(provider.address()).port}`,
        'sasl.oauthbearer.client.id=a:b',
        'sasl.oauthbearer.client.secret=c+d e',
        ...more,
      ).security.credentials,
    ).fetchToken()
  assert.is(await loginWith(), 'a:b:c+d e')
  assert.is(await loginWith('sasl.oauthbearer.header.urlencode=true'), 'a%3Ab:c%2Bd+e')
})

if (skipUnless('openssl')) {
  const dir = temporaryFolder()
  const at = (name: string) => join(dir, name)
  const openssl = (...args: string[]) => execFileSync('openssl', args, { stdio: 'pipe' })
  const windows = (text: string) => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le')
  let cluster: Cluster
  test.before(async () => {
    cluster = await startCluster({ brokers: 1, security: 'SSL' })
    const { librdkafka } = cluster.access()
    for (const name of ['ca', 'key', 'certificate']) {
      writeFileSync(at(name), librdkafka[`ssl.${name}.pem`] ?? '')
    }
    writeFileSync(at('ca.txt'), windows(librdkafka['ssl.ca.pem'] ?? ''))
    writeFileSync(at('secrets'), '\ufeffstore=changeit \r\n')
    const passout = ['-passout', 'pass:changeit']
    openssl(
      'pkcs12',
      '-export',
      '-in',
      at('certificate'),
      '-inkey',
      at('key'),
      '-out',
      at('store'),
      ...passout,
    )
    openssl('pkcs8', '-topk8', '-in', at('key'), '-out', at('locked'), ...passout)
  })
  test.after(() => cluster.close())

  test('a client that does not trust the brokers is told what to set', async () => {
    const { security } = read('security.protocol=SSL')
    const client = openClient({ ...security, bootstrapServers: cluster.bootstrapServers })
    const rejection = await client.request(CreateDelegationToken, {}).catch(String)
    client.close()
    assert.match(String(rejection), /name its authority in ssl.truststore.location$/)
  })

  const ssl = `security.protocol=SSL\nssl.truststore.location=${at('ca')}\n`
  const store = `${ssl}ssl.keystore.location=${at('store')}\nssl.keystore.password=changeit\n`
  const files = `${ssl}ssl.key.location=${at('locked')}\nssl.certificate.location=${at('certificate')}\n`
  const provider = `config.providers=file
config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider
ssl.keystore.password=\${file:${at('secrets')}:store}\n`
  function read(content: string | Buffer) {
    writeFileSync(at('client.properties'), content)
    return readClientFile(at('client.properties'))
  }

  for (const [what, content] of [
    ['a store without an extension', store],
    ['blanks after the values', store.replaceAll('\n', ' \t\n')],
    ['files in UTF-16', windows(`${store}ssl.truststore.location=${at('ca.txt')}`)],
    ['a password from config.providers', store + provider],
    ["librdkafka's names of files", `${files}ssl.key.password=changeit`],
  ] as const) {
    test(`a client gets in with ${what}`, async () => {
      const { security, warnings } = read(content)
      const client = openClient({ bootstrapServers: cluster.bootstrapServers, ...security })
      // Even a rejection of a token names the user who asked for it.
      const { principalName } = await client.request(CreateDelegationToken, {})
      client.close()
      assert.equal([principalName, warnings], ['client', []])
    })
  }

  for (const [content, why] of [
    [
      `${store}ssl.keystore.password=guess`,
      ':5: ssl.keystore.password: the password was incorrect',
    ],
    [`${store}ssl.keystore.password="changeit"`, 'the quotes are part of the value'],
    [`${store}ssl.keystore.password=`, 'ssl.keystore.password: set it to the password'],
    [`${store}ssl.keystore.location=C:\\keys\\store`, 'a single backslash is lost'],
    [`${store}ssl.cipher.suites=NONE_SUCH`, 'ssl.cipher.suites'],
    [`${store}ssl.enabled.protocols=TLS`, 'write TLSv1.2, TLSv1.3 or both'],
    [`${files}ssl.key.password=guess`, 'ssl.key.password'],
    [files, 'ssl.key.password: set it'],
    [`${ssl}ssl.key.location=${at('key')}`, 'a key and its certificate belong together'],
    [`${ssl}ssl.keystore.location=${at('ca')}`, 'has no private key'],
    [
      'security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nsasl.jaas.config=a.M required',
      ':3: sasl.jaas.config: end it',
    ],
  ] as const) {
    test(`refused in one line: ${why}`, () => {
      assert.throws(
        () => read(content),
        (error: Error) => error instanceof UserError && error.message.includes(why),
      )
    })
  }
}

test.run()
