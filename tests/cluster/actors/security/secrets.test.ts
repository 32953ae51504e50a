/** Uses a cluster with every kind of secret, rightly and wrongly, and searches all that it wrote or told for them. */

import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { logLevel, type SASLOptions } from 'kafkajs'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Logger } from '../../../../actors/ports/logger.ts'
import type { Cluster, ClusterOptions } from '../../../../packages/npm/index.ts'
import { createAuthority } from '../../../../runtime/system/certificates.ts'
import { keyStoreOf } from '../../../../testkit/security/access.ts'
import { DescribeConfigs } from '../../../../transport/messages/32-describe-configs.ts'
import { CreateDelegationToken } from '../../../../transport/messages/38-create-delegation-token.ts'
import { RenewDelegationToken } from '../../../../transport/messages/39-renew-delegation-token.ts'
import { IncrementalAlterConfigs } from '../../../../transport/messages/44-incremental-alter-configs.ts'
import { AlterUserScramCredentials } from '../../../../transport/messages/51-alter-user-scram-credentials.ts'
import { present } from '../../../../util/invariant.ts'
import { temporaryFolder } from '../../../support/folders.ts'
import { untilIs } from '../../../support/hang.ts'
import { loggerTo } from '../../../support/logger.ts'
import { Kafka } from '../../../support/patient/kafkajs.ts'
import {
  admin,
  clientWith,
  holderOf,
  outcomeOf,
  propertiesOf,
  scramCluster,
  tokenSecret,
  type User,
  upsertionOf,
} from './support.ts'

const BROKER = 4
const LOGGERS = 8
const authority = createAuthority()
const ofBroker = authority.issue('broker')
const ann = { username: 'ann', password: 'password-of-ann' }
const guess = 'nearly-the-password'
const inFile = 'password-in-the-file'
/** As in Kafka, the metadata log holds dynamic configurations as they are. */
const dynamic = 'password-set-by-request'

const told: string[] = []
const tell = (what: unknown) =>
  void told.push(inspect(what, { depth: null, maxArrayLength: null, maxStringLength: null }))

const log: Logger = { ...loggerTo(tell), isLevelEnabled: () => true, child: () => log }

function assertAbsent(secrets: (string | Buffer)[], where: string, content: Buffer): void {
  for (const secret of secrets) {
    const bytes = Buffer.from(secret).subarray(0, 48)
    const hex = bytes.toString('hex')
    for (const form of [
      bytes,
      hex,
      hex.replace(/..\B/g, '$& '),
      bytes.toString('base64'),
      bytes.join(),
    ]) {
      assert.not(content.includes(form), `${where} contains ${secret}`)
    }
  }
}

/** @returns the secrets that came into being */
async function use(cluster: Cluster): Promise<(string | Buffer)[]> {
  const as = (user: User, mechanism = 'SCRAM-SHA-256') =>
    clientWith({
      ...propertiesOf(cluster, user),
      'sasl.mechanism': mechanism,
      'ssl.truststore.certificates': authority.certificate,
    })
  const client = as(admin, 'PLAIN')
  const set = async (resourceType: number, name: string, value: string) =>
    tell(
      await client.request(IncrementalAlterConfigs, {
        resources: [{ resourceType, resourceName: '1', configs: [{ name, value }] }],
      }),
    )
  await set(LOGGERS, 'kafka.request.logger', 'DEBUG')
  await set(BROKER, 'listener.name.sasl_ssl.ssl.truststore.password', dynamic)
  await set(BROKER, 'delegation.token.secret.key', guess)
  const upsertion = upsertionOf(ann)
  tell(await client.request(AlterUserScramCredentials, { upsertions: [upsertion] }))
  const token = await client.request(CreateDelegationToken, {})
  await untilIs('the token works', 'logged in', () => outcomeOf(as(holderOf(token))))
  tell(await as(ann).request(RenewDelegationToken, { hmac: token.hmac }))
  for (const mechanism of ['PLAIN', 'SCRAM-SHA-256'])
    tell(await outcomeOf(as({ ...ann, password: guess }, mechanism)))
  const oauth = present(cluster.access().oauth, 'the cluster has a provider')
  const bearers = [oauth.token(), oauth.token({ aud: 'another cluster' })]
  for (const value of bearers) {
    const sasl: SASLOptions = {
      mechanism: 'oauthbearer',
      oauthBearerProvider: async () => ({ value }),
    }
    const kafka = new Kafka({
      brokers: cluster.brokers,
      ssl: { ca: authority.certificate },
      sasl,
      logLevel: logLevel.NOTHING,
      retry: { retries: 0 },
    }).admin()
    tell(await kafka.connect().then(kafka.listTopics).catch(String).finally(kafka.disconnect))
  }
  const resources = [{ resourceType: BROKER, resourceName: '1', configurationKeys: null }]
  tell(await client.request(DescribeConfigs, { resources, includeSynonyms: true }))
  tell(cluster.requests())
  return [token.hmac, upsertion.saltedPassword, ...bearers.map((bearer) => bearer.slice(-60))]
}

test('no secret is in the log, in a response, in an event of a chart or on disk', async () => {
  const dataDir = temporaryFolder()
  const options: ClusterOptions = {
    security: 'SASL_SSL',
    saslMechanism: 'OAUTHBEARER',
    log,
    inspect: (seen) => 'event' in seen && tell(seen.event),
    config: {
      ...keyStoreOf(ofBroker),
      'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,OAUTHBEARER',
      'ssl.key.password': inFile,
      'nats.password': inFile,
      'my.plugin.password': inFile,
    },
  }
  const cluster = await scramCluster({ ...options, dataDir })
  const created = await use(cluster).finally(cluster.close)
  const damaged = { ...options.config, 'ssl.keystore.key': ofBroker.key.slice(0, -40) }
  await scramCluster({ ...options, config: damaged }).catch(tell)
  await scramCluster({ ...options, config: { 'ssl.keystore.pasword': inFile } }).catch(tell)

  const all = told.join('\n')
  for (const sign of [
    'authentication failed',
    'bearer token rejected',
    'request completed',
    'sasl.jaas.config',
    'cannot be used',
    'did you mean ssl.keystore.password',
  ]) {
    assert.ok(all.includes(sign), `the search covers "${sign}"`)
  }
  const secrets = [
    ...created,
    admin.password,
    ann.password,
    guess,
    inFile,
    tokenSecret,
    ...ofBroker.key.split('\n').slice(2, 3),
  ]
  assertAbsent([...secrets, dynamic], 'the output', Buffer.from(all))
  for (const name of readdirSync(dataDir, { recursive: true, encoding: 'utf8' })) {
    const path = join(dataDir, name)
    if (statSync(path).isFile()) assertAbsent(secrets, name, readFileSync(path))
  }
})

test.run()
