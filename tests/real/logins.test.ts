/**
 * Each client logs in with each mechanism over TLS, with the options of `access()`. It writes a record to the
 * topic that has the name of its client id, waits until its session has ended, and writes another one.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { stringify } from 'dot-properties'
import { logLevel } from 'kafkajs'
import * as assert from 'uvu/assert'
import type { Cluster, ClusterOptions } from '../../packages/npm/index.ts'
import { saslMechanisms } from '../../runtime/config/listeners.ts'
import { writeClientFiles } from '../../testkit/environment/client-files.ts'
import { privateFiles } from '../../testkit/security/private-files.ts'
import { CreateDelegationToken } from '../../transport/messages/38-create-delegation-token.ts'
import {
  admin,
  clientOf,
  holderOf,
  propertiesOf,
  scramCluster,
  type User,
  untilLogin,
} from '../cluster/actors/security/support.ts'
import { temporaryFolder } from '../support/folders.ts'
import { sleep } from '../support/hang.ts'
import { java } from '../support/kafka-tools.ts'
import { type LogLine, loggedTo } from '../support/logger.ts'
import { Kafka } from '../support/patient/kafkajs.ts'
import { clientFolder, skipUnless } from '../support/peers.ts'
import { run } from '../support/processes.ts'
import { realSuite } from '../support/real-suite.ts'
import { confluentKafkajs, program } from './clients/suite.ts'

const test = realSuite('logins of real clients')
/** The programs wait as long between their records. */
const sessionMs = 3_000

if (
  skipUnless(
    'kcat',
    'javac',
    'kafka-jars',
    'python-clients',
    'confluent-node',
    'librdkafka',
    'go-clients',
  )
) {
  const dir = temporaryFolder()
  const clusters = new Map<string, Cluster>()
  const lines: LogLine[] = []
  const names = ['kafkajs', 'java', 'python', 'node', 'franz', 'kcat', 'java-token', 'franz-token']
  let withScram: Cluster
  let holder: User

  test.before(async () => {
    const topics = Object.fromEntries(names.map((name) => [name, {}]))
    const start = (options: ClusterOptions) =>
      scramCluster({ topics, log: loggedTo(lines), ...options })
    for (const saslMechanism of saslMechanisms) {
      const config = { 'connections.max.reauth.ms': sessionMs }
      const cluster = await start({ security: 'SASL_SSL', saslMechanism, config })
      clusters.set(saslMechanism, cluster)
      if (saslMechanism === 'SCRAM-SHA-512') withScram = cluster
    }
    const config = { 'ssl.client.auth': 'required' }
    clusters.set('certificate', await start({ security: 'SSL', saslMechanism: undefined, config }))
    holder = holderOf(await clientOf(withScram, admin).request(CreateDelegationToken, {}))
  })
  test.after(async () => {
    for (const cluster of clusters.values()) await cluster.close()
  })

  let files = 0
  function fileOf(
    kind: 'java' | 'librdkafka',
    clientId: string,
    properties: Record<string, string>,
  ) {
    const file = join(dir, String(files++))
    const all = { ...properties, 'client.id': clientId, 'enable.idempotence': 'true' }
    writeFileSync(file, kind === 'java' ? stringify(all) : JSON.stringify(all))
    return file
  }
  const filesOf = (kind: 'java' | 'librdkafka', clientId: string) =>
    Array.from(clusters.values(), (cluster) => fileOf(kind, clientId, cluster.access()[kind]))

  async function assertWritten(topic: string, at: Iterable<[string, Cluster]> = clusters) {
    for (const [way, cluster] of at) {
      const values = (await cluster.records(topic)).map((record) => record.text())
      assert.equal(values, ['before', 'after'], `${topic} with ${way}`)
    }
    assert.equal(
      lines.splice(0).filter(({ message }) => /authentication failed|malformed/.test(message)),
      [],
    )
  }

  test('KafkaJS', async () => {
    const story = async (cluster: Cluster) => {
      const options = {
        reauthenticationThreshold: 1_500,
        logLevel: logLevel.NOTHING,
        retry: { retries: 0 },
      }
      const producer = new Kafka({
        ...cluster.access().kafkajs,
        ...options,
      }).producer()
      const write = (value: string) => producer.send({ topic: 'kafkajs', messages: [{ value }] })
      await producer.connect()
      await write('before')
      await sleep(sessionMs)
      await write('after')
      await producer.disconnect()
    }
    await Promise.all(Array.from(clusters.values(), story))
    await assertWritten('kafkajs')
  })

  test('Java, also with a delegation token', async () => {
    const ofToken = fileOf('java', 'java-token', propertiesOf(withScram, holder))
    await java(program('java/Logins.java'), [...filesOf('java', 'java'), ofToken])
    await assertWritten('java')
    await assertWritten('java-token', [['a token', withScram]])
  })

  test('librdkafka in Python', async () => {
    const env = { PYTHONPATH: join(clientFolder('python'), 'packages') }
    await run('python3', [program('logins.py'), ...filesOf('librdkafka', 'python')], { env })
    await assertWritten('python')
  })

  test('librdkafka in Node', async () => {
    const env = {
      ...confluentKafkajs.env,
      LD_PRELOAD: join(clientFolder('librdkafka'), 'librdkafka.so.1'),
    }
    await run(process.execPath, [program('logins.mjs'), ...filesOf('librdkafka', 'node')], { env })
    await assertWritten('node')
  })

  test('franz-go, also with a delegation token', async () => {
    const ofToken = fileOf('librdkafka', 'franz-token', {
      ...withScram.access().librdkafka,
      'sasl.username': holder.username,
      'sasl.password': holder.password,
      tokenauth: 'true',
    })
    await run(join(clientFolder('go'), 'clients'), [
      'logins',
      ...filesOf('librdkafka', 'franz'),
      ofToken,
    ])
    await assertWritten('franz')
    await assertWritten('franz-token', [['a token', withScram]])
  })

  test('kcat with the file of `samsa start --security`', async () => {
    // Debian builds it without the HTTP client that fetches tokens.
    const ways = [...clusters].filter(([way]) => way !== 'OAUTHBEARER')
    for (const [, cluster] of ways) {
      const { kcat } = writeClientFiles(cluster, privateFiles(dir))
      await run('kcat', ['-F', kcat, '-P', '-t', 'kcat'], { input: 'before\nafter\n' })
    }
    await assertWritten('kcat', ways)
  })

  async function tool(type: string, args: string): Promise<string> {
    const at = [
      '--bootstrap-server',
      withScram.bootstrapServers,
      '--command-config',
      writeClientFiles(withScram, privateFiles(dir)).admin,
    ]
    return (await java(type, [...at, ...args.split(' ')])).join('\n')
  }

  test('kafka-configs adds, describes and removes a user', async () => {
    const configs = (args: string) =>
      tool('org.apache.kafka.tools.ConfigCommand', `--user ann ${args}`)
    const ann = { username: 'ann', password: 'tulips' }
    assert.match(
      await configs('--alter --add-config SCRAM-SHA-512=[iterations=8192,password=tulips]'),
      'Completed updating config for user ann.',
    )
    await untilLogin(withScram, ann, 'logged in')
    assert.match(
      await configs('--describe'),
      "SCRAM credential configs for user-principal 'ann' are SCRAM-SHA-512=iterations=8192",
    )
    await configs('--alter --delete-config SCRAM-SHA-512')
    await untilLogin(withScram, ann, 'invalid credentials')
  })

  test('kafka-delegation-tokens creates, describes, renews and expires a token', async () => {
    const tokens = (args: string) => tool('org.apache.kafka.tools.DelegationTokenCommand', args)
    const created = await tokens('--create --max-life-time-period -1 --renewer-principal User:bob')
    const [row = 'a row', username = '', password = ''] =
      /^(\S{22}) +(\S{88}) +User:admin +User:admin +\[User:bob\].*/m.exec(created) ?? []
    const user: User = { username, password, tokenauth: 'true' }
    assert.match(await tokens('--describe --owner-principal User:bob'), row)
    await untilLogin(withScram, user, 'logged in')
    assert.match(
      await tokens(`--renew --renew-time-period -1 --hmac ${password}`),
      'Completed renew operation',
    )
    assert.match(
      await tokens(`--expire --expiry-time-period -1 --hmac ${password}`),
      'Completed expire operation',
    )
    await untilLogin(withScram, user, 'invalid credentials')
  })
}

test.run()
