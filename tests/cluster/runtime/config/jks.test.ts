/** JKS files of keytool. Kafka 4.4 shows the same certificates with them, and lets in the same clients. */
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type ConnectionOptions, connect } from 'node:tls'
import { fileURLToPath } from 'node:url'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { readEnvironment } from '../../../../cli/container/environment.ts'
import { type Cluster, startCluster, UserError } from '../../../../packages/npm/index.ts'
import { securityOf as clientSecurityOf } from '../../../../runtime/client/security.ts'
import { nodeConfig } from '../../../../runtime/config/config.ts'
import { privateKeyIn, trustedIn } from '../../../../runtime/config/key-store.ts'
import { listenerSecurityOf, tlsTowards } from '../../../../runtime/config/listener-security.ts'
import { CreateDelegationToken } from '../../../../transport/messages/38-create-delegation-token.ts'
import { IncrementalAlterConfigs } from '../../../../transport/messages/44-incremental-alter-configs.ts'
import { temporaryFolder } from '../../../support/folders.ts'
import { untilIs } from '../../../support/hang.ts'
import { openClient } from '../../../support/patient/client.ts'
import { refusalOf } from '../../../support/rejects.ts'

type Properties = Record<string, string>

const test = suite('JKS stores')
const dir = temporaryFolder()
const at = (name: string) =>
  fileURLToPath(new URL(`../../../support/key-stores/${name}.jks`, import.meta.url))
const password = 'store-password'
const keyStore = (name: string, ofStore = password, ofKey?: string): Properties => ({
  'ssl.keystore.location': at(name),
  'ssl.keystore.password': ofStore,
  ...(ofKey !== undefined && { 'ssl.key.password': ofKey }),
})
const ofBroker = keyStore('broker', password, 'key-password')
const ofClient = keyStore('client', 'schlüssel-鍵-🔑')
const trusting = { 'ssl.truststore.location': at('trust') }
const mutual = { ...ofBroker, ...trusting, 'ssl.client.auth': 'required' }

function saved(name: string, bytes: Buffer): string {
  writeFileSync(join(dir, name), bytes)
  return join(dir, name)
}

const subjectsIn = (pem: unknown) =>
  (String(pem).match(/-----BEGIN [^-]+-----[^-]+-----END [^-]+-----/g) ?? []).map(
    (each) => new X509Certificate(each).subject,
  )

function nodeWith(properties: Properties) {
  const own = { 'process.roles': 'broker', 'node.id': '1', 'log.dirs': dir, 'nats.token': 'a' }
  return nodeConfig(new Map(Object.entries({ ...own, listeners: 'SSL://:9092', ...properties })))
}

const tlsWith = (properties: Properties) => listenerSecurityOf(nodeWith(properties), 'SSL').tls

const clusters: Cluster[] = []
test.after.each(
  async () => void (await Promise.all(clusters.splice(0).map((each) => each.close()))),
)

async function started(properties: Properties) {
  const config = { listeners: 'SSL://127.0.0.1:0', ...properties }
  const cluster = await startCluster({ brokers: 1, config })
  clusters.push(cluster)
  return cluster
}

function clientOf({ bootstrapServers }: Cluster, own: Properties) {
  const properties = new Map(Object.entries({ 'security.protocol': 'SSL', ...trusting, ...own }))
  return openClient({ bootstrapServers, ...clientSecurityOf(properties) })
}

/** Even a rejection of a token names the user who asked for it. */
async function userAt(cluster: Cluster, own: Properties) {
  const client = clientOf(cluster, own)
  const response = await client.request(CreateDelegationToken, {}).catch(() => undefined)
  client.close()
  return response?.principalName
}

async function shownAt(address: string, options: ConnectionOptions = {}) {
  const port = Number(address.split(':').at(-1))
  const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: false, ...options })
  await once(socket, 'secureConnect')
  const subject = socket.getPeerX509Certificate()?.subject
  socket.destroy()
  return subject
}

test('clients with RSA and EC keys get in if the trust store has their root authority', async () => {
  const cluster = await started(mutual)
  assert.is(await userAt(cluster, ofClient), 'CN=client')
  assert.is(await userAt(cluster, ofBroker), 'CN=broker')
  assert.is(await userAt(cluster, keyStore('several')), undefined)
})

test('a key in a trust store makes its own certificate trusted, but not its issuers', async () => {
  const shared = { 'ssl.truststore.location': at('broker'), 'ssl.truststore.password': password }
  assert.equal(subjectsIn(tlsWith({ ...mutual, ...shared })?.ca).sort(), ['CN=broker', 'CN=other'])
  const cluster = await started({ ...mutual, ...shared })
  assert.is(await userAt(cluster, ofBroker), 'CN=broker')
  assert.is(await userAt(cluster, ofClient), undefined)
})

test('a running broker takes a store with several keys, and shows the one that Java chooses', async () => {
  const cluster = await started(ofBroker)
  const { bootstrapServers } = cluster
  assert.is(await shownAt(bootstrapServers), 'CN=broker')
  const configs = Object.entries(keyStore('several', password, password)).map(([name, value]) => ({
    name: `listener.name.ssl.${name}`,
    configOperation: 0,
    value,
  }))
  const admin = clientOf(cluster, {})
  const resources = [{ resourceType: 4, resourceName: '1', configs }]
  const { responses } = await admin.request(IncrementalAlterConfigs, { resources })
  admin.close()
  assert.is(responses[0]?.errorCode, 0)
  await untilIs('the new store is used', 'CN=third', () => shownAt(bootstrapServers))
  assert.is(await shownAt(bootstrapServers, { sigalgs: 'rsa_pss_rsae_sha256' }), 'CN=rsa')
})

test('the console and the registry serve HTTPS with a JKS store', async () => {
  const cluster = await startCluster({
    brokers: 1,
    console: 'https://127.0.0.1:0',
    schemaRegistry: 'https://127.0.0.1:0',
    config: ofBroker,
  })
  clusters.push(cluster)
  assert.is(await shownAt(String(cluster.consoleUrl)), 'CN=broker')
  assert.is(await shownAt(String(cluster.schemaRegistryUrl)), 'CN=broker')
})

test('a node shows other nodes its whole chain, also under the type PKCS12', () => {
  const types = { 'ssl.keystore.type': 'PKCS12', 'ssl.truststore.type': 'PKCS12' }
  const { cert, ca } = tlsTowards(nodeWith({ ...mutual, ...types }).config, 'SSL')
  assert.equal(subjectsIn(cert), ['CN=broker', 'CN=intermediate', 'CN=root'])
  assert.equal(subjectsIn(ca).sort(), ['CN=other', 'CN=root'])
})

test("the variables of Confluent's image name JKS files", () => {
  mkdirSync(join(dir, 'etc/kafka/secrets'), { recursive: true })
  const secrets = {
    KEYSTORE_FILENAME: readFileSync(at('broker')),
    KEYSTORE_CREDENTIALS: Buffer.from(`${password}\n`),
    KEY_CREDENTIALS: Buffer.from('key-password\n'),
    TRUSTSTORE_FILENAME: readFileSync(at('trust')),
    TRUSTSTORE_CREDENTIALS: Buffer.from(`${password}\n`),
  }
  const variables: Properties = { KAFKA_ADVERTISED_LISTENERS: 'SSL://localhost:9092' }
  for (const [name, bytes] of Object.entries(secrets)) {
    saved(`etc/kafka/secrets/${name}`, bytes)
    variables[`KAFKA_SSL_${name}`] = name
  }
  const { node } = readEnvironment({ SAMSA_CONTAINER: 'true', ...variables }, { root: dir })
  const { tls } = listenerSecurityOf(node, 'SSL')
  assert.equal([subjectsIn(tls?.cert)[0], subjectsIn(tls?.ca).length], ['CN=broker', 2])
})

test("Bitnami's directory holds JKS files", () => {
  const certs = 'bitnami/kafka/config/certs'
  mkdirSync(join(dir, certs), { recursive: true })
  saved(`${certs}/kafka.keystore.jks`, readFileSync(at('several')))
  saved(`${certs}/kafka.truststore.jks`, readFileSync(at('trust')))
  const variables = {
    SAMSA_CONTAINER: 'true',
    KAFKA_CFG_LISTENERS: 'SSL://:9092',
    KAFKA_CERTIFICATE_PASSWORD: password,
  }
  const { tls } = listenerSecurityOf(readEnvironment(variables, { root: dir }).node, 'SSL')
  assert.equal(
    [subjectsIn(tls?.cert).sort(), subjectsIn(tls?.ca).length],
    [['CN=rsa', 'CN=third'], 2],
  )
})

const trustBytes = readFileSync(at('trust'))
const withHeader = (hex: string) =>
  Buffer.concat([Buffer.from(hex, 'hex'), trustBytes.subarray(hex.length / 2)])
const trustAt = (name: string, bytes: Buffer) => ({ 'ssl.truststore.location': saved(name, bytes) })
const { 'ssl.keystore.password': _, ...withoutPassword } = ofBroker

for (const [what, properties, why] of [
  ['a wrong password', keyStore('broker', 'a guess'), /^ssl.keystore.password: the password was/],
  ['a key store without password', withoutPassword, /^ssl.keystore.password: set it/],
  ['a key with its own password', keyStore('broker'), /^ssl.key.password: set it/],
  [
    "a wrong password of one listener's key",
    { ...ofBroker, 'listener.name.ssl.ssl.key.password': 'a guess' },
    /^listener.name.ssl.ssl.key.password: it does not open/,
  ],
  [
    "an empty password of one listener's trust store",
    { ...mutual, 'listener.name.ssl.ssl.truststore.password': '' },
    /^listener.name.ssl.ssl.truststore.password: the password was incorrect/,
  ],
  ['a key store without a key', keyStore('trust'), /^ssl.keystore.location: .* has no key/],
  ['a DSA key', keyStore('dsa'), /^ssl.keystore.location: .* DSA .* -keyalg RSA/],
  [
    'the type PEM',
    { ...ofBroker, 'ssl.keystore.type': 'PEM' },
    /^ssl.keystore.type: set it to JKS/,
  ],
  [
    'a trust store without entries',
    { ...mutual, ...trustAt('empty', withHeader('feedfeed0000000200000000')) },
    /^ssl.truststore.location: .* has no trusted certificate/,
  ],
  [
    'more entries than the file has',
    { ...mutual, ...trustAt('many', withHeader('feedfeed00000002ffffffff')) },
    /^ssl.truststore.location: .* is damaged/,
  ],
  [
    'JCEKS',
    { ...mutual, ...trustAt('jceks', withHeader('cececece')) },
    /^ssl.truststore.location: JCEKS .* keytool -importkeystore/,
  ],
] as const) {
  test(`refused: ${what}`, () => {
    assert.match(
      refusalOf(() => tlsWith(properties), UserError),
      why,
    )
  })
}

const names = { type: 'type', location: 'location', password: 'password' }
const storeOf = (bytes: Buffer) => ({ names, type: 'JKS', path: 'file', bytes, password })

test('a file that is cut off is rejected as damaged', () => {
  const bytes = readFileSync(at('broker'))
  for (let length = bytes.length - 1; length >= 4; length -= 23) {
    const cut = storeOf(bytes.subarray(0, length))
    const rejection = refusalOf(
      () => privateKeyIn(cut, { name: 'key', value: 'key-password' }),
      UserError,
    )
    assert.is(rejection, 'location: file is damaged: it ends too early')
  }
})

test('a changed byte of a trust store is noticed', () => {
  for (let at = 0; at < trustBytes.length; at += 7) {
    const changed = Buffer.from(trustBytes)
    changed.writeUInt8(changed.readUInt8(at) ^ 0x81, at)
    assert.match(
      refusalOf(() => trustedIn(storeOf(changed)), UserError),
      /^(location|password): /,
    )
  }
})

test.run()
