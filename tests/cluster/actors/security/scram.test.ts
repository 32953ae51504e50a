/** SCRAM users: how they are created, described and removed, and who can log in. */

import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { layeredConfig } from '../../../../actors/config/layered-config.ts'
import { createImage } from '../../../../actors/metadata/create-image.ts'
import type { SaslStep } from '../../../../actors/security/sasl-authenticator.ts'
import { scramMechanism } from '../../../../actors/security/scram.ts'
import { scramMechanisms } from '../../../../actors/security/scram-keys.ts'
import { formatNodes } from '../../../../runtime/storage/format/format.ts'
import { scramUserRecord } from '../../../../runtime/storage/format/scram-users.ts'
import { nodeDisk } from '../../../../runtime/system/disk/node-disk.ts'
import { systemRandom } from '../../../../runtime/system/random.ts'
import { clusterLayout, embeddedConfigOf } from '../../../../testkit/cluster/options.ts'
import { claimDataDir } from '../../../../testkit/data-directory/data-directory.ts'
import { DescribeUserScramCredentials } from '../../../../transport/messages/50-describe-user-scram-credentials.ts'
import { AlterUserScramCredentials } from '../../../../transport/messages/51-alter-user-scram-credentials.ts'
import { errorName } from '../../../../transport/protocol/errors.ts'
import { fakeClock } from '../../../support/clock.ts'
import { temporaryFolder } from '../../../support/folders.ts'
import { admin, clientOf, outcomeOf, scramCluster, untilLogin, upsertionOf } from './support.ts'

const test = suite('SCRAM')

/** The example of RFC 7677, section 3. */
const serverNonce = '%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0'
const first = 'n,,n=user,r=rOprNGfwEbeRWgbNEkqO'
const final = `c=biws,r=rOprNGfwEbeRWgbNEkqO${serverNonce},p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=`
const pencil = scramUserRecord(
  'SCRAM-SHA-256=[name=user,password=pencil,salt=W22ZaJ0SNY7soEsUEjb6gQ==]',
)

function broker(uuid = () => serverNonce) {
  const image = createImage()
  image.apply(pencil)
  const exchange = scramMechanism(scramMechanisms[0], {
    credentials: image.credentials,
    config: layeredConfig(new Map()),
    clock: fakeClock(),
    random: { ...systemRandom, uuid },
  })()
  return { image, say: (message: string) => exchange(Buffer.from(message)) as SaslStep }
}

test('the broker answers as in the RFC', () => {
  const { say } = broker()
  assert.is(say(first).identity, undefined)
  const { reply, identity } = say(final)
  assert.is(String(reply), 'v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=')
  assert.is(identity?.principal, 'User:user')
})

test('the messages of one login are worthless in another', () => {
  const { say } = broker(systemRandom.uuid)
  say(first)
  assert.throws(() => say(final), /invalid credentials/)
})

test('a login fails if the user is removed between its messages', () => {
  const { say, image } = broker()
  say(first)
  image.apply({ type: 'RemoveUserScramCredentialRecord', name: 'user', mechanism: 1 })
  assert.throws(() => say(final), /invalid credentials/)
})

test('a login fails if a part of a message is missing', async () => {
  const both = `${first}\n${final}`
  const property = fc.property(fc.nat(both.length - 2), fc.nat(20), (at, more) => {
    const [one = '', other = ''] = (both.slice(0, at) + both.slice(at + 1 + more)).split('\n')
    assert.throws(() => [one, other].map(broker().say), /Authentication failed/)
  })
  await fc.assert(property, { seed: 1, numRuns: 200 })
})

test('each user of a request is decided alone, and a new password replaces the old one', async () => {
  const cluster = await scramCluster()
  const client = clientOf(cluster, admin)
  const ann = { username: 'ann=a,b', password: 'tülips' }
  const named = (name: string, changed = {}) => ({ ...upsertionOf(ann), name, ...changed })
  const { results } = await client.request(AlterUserScramCredentials, {
    deletions: ['client', 'nobody', 'admin'].map((name) => ({ name, mechanism: 1 })),
    upsertions: [
      upsertionOf(ann, 8_192),
      named('admin'),
      named(''),
      named('few', { iterations: 4_095 }),
      named('many', { iterations: 16_385 }),
      named('md5', { mechanism: 3 }),
    ],
  })
  assert.equal(
    Object.fromEntries(results.map(({ user, errorCode }) => [user, errorName(errorCode)])),
    {
      client: 'NONE',
      nobody: 'RESOURCE_NOT_FOUND',
      admin: 'DUPLICATE_RESOURCE',
      [ann.username]: 'NONE',
      '': 'UNACCEPTABLE_CREDENTIAL',
      few: 'UNACCEPTABLE_CREDENTIAL',
      many: 'UNACCEPTABLE_CREDENTIAL',
      md5: 'UNSUPPORTED_SASL_MECHANISM',
    },
  )
  await untilLogin(cluster, ann, 'logged in')
  const described = async (...names: string[]) => {
    const { results } = await client.request(DescribeUserScramCredentials, {
      users: names.map((name) => ({ name })),
    })
    return results.map(
      (each) => `${each.user} ${each.credentialInfos[0]?.iterations ?? errorName(each.errorCode)}`,
    )
  }
  assert.equal(await described(), ['admin 4096', 'ann=a,b 8192'])
  assert.equal(await described('client', 'admin', 'admin'), [
    'client RESOURCE_NOT_FOUND',
    'admin DUPLICATE_RESOURCE',
  ])
  const changed = { ...ann, password: 'roses' }
  await client.request(AlterUserScramCredentials, { upsertions: [upsertionOf(changed)] })
  await untilLogin(cluster, changed, 'logged in')
  assert.match(
    await outcomeOf(clientOf(cluster, ann)),
    'invalid credentials with SASL mechanism SCRAM-SHA-256',
  )
  await cluster.close()
})

test('users of --add-scram can log in at the first start, and after a restart', async () => {
  const dataDir = temporaryFolder()
  const ann = { username: 'ann', password: 'a,b=c' }
  const bob = { username: 'bob', password: 'roses' }
  const { salt, saltedPassword } = upsertionOf(bob, 5_000)
  const addScram = [
    'SCRAM-SHA-256=[name=ann,password="a,b=c"]',
    `SCRAM-SHA-256=[name=bob,iterations=5000,salt="${salt.toString('base64')}",saltedpassword=${saltedPassword.toString('base64')}]`,
  ]
  claimDataDir(
    { disk: nodeDisk, dataDir, isKept: true },
    { brokers: 1, controllers: 0, firstId: 1 },
    assert.unreachable,
  )
  formatNodes(
    clusterLayout({ brokers: 1 }, []).map((part) => embeddedConfigOf(part, dataDir, {})),
    { addScram },
    0,
  )
  for (const start of ['first', 'second']) {
    const cluster = await scramCluster({ dataDir })
    for (const user of [ann, bob])
      assert.is(await outcomeOf(clientOf(cluster, user)), 'logged in', start)
    await cluster.close()
  }
})

for (const [argument, why] of [
  ['SCRAM-MD5=[name=a,password=tulips]', 'write SCRAM-SHA-256=['],
  ['SCRAM-SHA-256=[password=tulips]', "supply 'name'"],
  ['SCRAM-SHA-256=[name=a]', "one of 'password' or"],
  ['SCRAM-SHA-256=[name=a,password=red,tulips]', 'double quotes'],
  ['SCRAM-SHA-256=[name=a,saltedpassword=tulips]', "supply 'salt'"],
  ['SCRAM-SHA-512=[name=a,password=tulips,iterations=10]', 'between 4096 and 16384'],
] as const) {
  test(`--add-scram ${argument} is refused without showing the password`, () => {
    assert.throws(
      () => scramUserRecord(argument),
      ({ message }: Error) => message.includes(why) && !message.includes('tulips'),
    )
  })
}

test.run()
