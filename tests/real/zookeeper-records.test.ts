/** Samsa reads the znodes that Kafka 3.9 writes, and gets the records that Kafka's controller gets. */
import assert from 'node:assert/strict'
import { layeredConfig } from '../../actors/config/layered-config.ts'
import { createImage } from '../../actors/metadata/create-image.ts'
import { readMetadata } from '../../actors/migration/read/read.ts'
import { decryptPassword, encryptPassword } from '../../actors/migration/znodes/passwords.ts'
import { systemClock as clock } from '../../runtime/system/clock.ts'
import { systemRandom as random } from '../../runtime/system/random.ts'
import { zooKeeperOf } from '../../runtime/zookeeper/settings.ts'
import type { MetadataRecord } from '../../transport/records/metadata.ts'
import { dialTcp as dial } from '../../transport/tcp/dial.ts'
import { skipUnless } from '../support/peers.ts'
import { samsaArgs } from '../support/samsa.ts'
import {
  comparable,
  type Oracle,
  PASSWORD,
  SECRET,
  startOracle,
} from '../support/zookeeper/oracle.ts'
import { type RealZooKeeper, startZooKeeper } from '../support/zookeeper/real.ts'
import { start } from './support/processes.ts'
import { realSuite } from './support/real-suite.ts'

const test = realSuite("the records of Kafka's znodes")
let zooKeeper: RealZooKeeper
let kafka: Oracle
let address: string

test.before(async () => {
  kafka = startOracle()
  zooKeeper = await startZooKeeper()
  address = `${zooKeeper.address}/kafka`
  await kafka.fill(address)
})
test.after(async () => {
  await Promise.all([kafka?.stop(), zooKeeper?.stop()])
})

test("each record equals that of Kafka's migration, and the image accepts it", async () => {
  const properties = { 'zookeeper.connect': address, 'password.encoder.secret': SECRET }
  const config = layeredConfig(new Map(Object.entries(properties)))
  const { connect, settings } = zooKeeperOf(config, { dial, clock, random })
  const zk = connect()
  const records: MetadataRecord[] = []
  for await (const slice of readMetadata(zk, { settings, random })) records.push(...slice)
  zk.close()
  assert.deepEqual(comparable(records), comparable(await kafka.read(address)))
  const counts: Record<string, number> = {}
  for (const { type } of records) counts[type] = (counts[type] ?? 0) + 1
  assert.deepEqual(counts, {
    TopicRecord: 4,
    PartitionRecord: 48,
    ConfigRecord: 15,
    UserScramCredentialRecord: 14,
    ClientQuotaRecord: 51,
    ProducerIdsRecord: 1,
    AccessControlEntryRecord: 312,
    DelegationTokenRecord: 3,
  })
  const image = createImage()
  for (const record of records) image.apply(record)
})

test('Samsa and Kafka decrypt the passwords of each other', async () => {
  const place = { path: '/config/brokers/1', name: 'ssl.key.password' }
  for (const [cipherAlgorithm, keyLength, hash] of [
    ['AES/CBC/PKCS5Padding', 128, 'SHA512'],
    ['AES/CFB/PKCS5Padding', 256, 'SHA256'],
    ['AES/OFB/NoPadding', 192, 'SHA384'],
    ['AES/CTR/NoPadding', 128, 'SHA224'],
    ['AES/GCM/NoPadding', 256, 'SHA512'],
    ['DES/CBC/PKCS5Padding', 64, 'SHA1'],
    ['DESede/CBC/PKCS5Padding', 192, 'SHA1'],
  ] as const) {
    const keyFactoryAlgorithm = `PBKDF2WithHmac${hash}`
    const encoding = {
      secret: SECRET,
      cipherAlgorithm,
      keyLength,
      keyFactoryAlgorithm,
      iterations: 1024,
    }
    const [theirs = ''] = await kafka.ask(
      'encrypt',
      cipherAlgorithm,
      keyLength,
      keyFactoryAlgorithm,
    )
    assert.equal(decryptPassword(place, theirs, encoding), PASSWORD)
    const ours = encryptPassword(place, PASSWORD, encoding, random)
    assert.deepEqual(await kafka.ask('decrypt', cipherAlgorithm, ours), ['true'])
  }
})

test('samsa migrate check prints its report, and exits with 1 because of the obstacles', async () => {
  const args = [...samsaArgs, 'migrate', 'check', '--zookeeper', address, '--json']
  const command = start(process.execPath, args)
  assert.equal(await command.exited, 1)
  const { counts, obstacles } = JSON.parse(command.lines.join(''))
  assert.equal(counts.acls, 312)
  assert.equal(obstacles.length, 2)
  assert.match(obstacles.join('\n'), /do not run: 1, 2, 3\..*\n.*Set password.encoder.secret/)
})

if (skipUnless('java', 'older-kafka')) test.run()
