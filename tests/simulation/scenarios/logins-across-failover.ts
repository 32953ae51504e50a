import { saltPassword, scramMechanisms } from '../../../actors/security/scram-keys.ts'
import { dialogue, type SaslCredentials } from '../../../runtime/client/sasl.ts'
import { SaslHandshake } from '../../../transport/messages/17-sasl-handshake.ts'
import { SaslAuthenticate } from '../../../transport/messages/36-sasl-authenticate.ts'
import { CreateDelegationToken } from '../../../transport/messages/38-create-delegation-token.ts'
import { ExpireDelegationToken } from '../../../transport/messages/40-expire-delegation-token.ts'
import { DescribeUserScramCredentials } from '../../../transport/messages/50-describe-user-scram-credentials.ts'
import { AlterUserScramCredentials } from '../../../transport/messages/51-alter-user-scram-credentials.ts'
import { must } from '../checkers/violation.ts'
import { loginAddressOf, type SimNode } from '../world/cluster.ts'
import { cutMetadata, type Harness, quietScript, type Scenario } from '../world/harness.ts'

const [scram] = scramMechanisms
const sessionMs = 4_000
const failureDelayMs = 300
const userNamed = (username: string): SaslCredentials => ({
  mechanism: scram.name,
  username,
  password: `password of ${username}`,
})
const [ann, bob, eve] = [userNamed('ann'), userNamed('bob'), userNamed('eve')]

const responded = <T>(harness: Harness, asked: Promise<T>) =>
  harness.within(15_000, 'the request is answered', asked)

/** A new connection to the listener with SASL. */
function visit(harness: Harness, { id }: SimNode) {
  const client = harness.client(`visitor at ${harness.scheduler.now()}`)
  const at = loginAddressOf(id)
  async function logIn(credentials: SaslCredentials): Promise<boolean> {
    await client.request(at, SaslHandshake, 1, { mechanism: scram.name })
    const talk = dialogue(credentials, client.random.uuid())
    for (let next = talk.next(); !next.done;) {
      const response = await client.request(at, SaslAuthenticate, 2, { authBytes: next.value })
      if (response.errorCode !== 0) return false
      next = talk.next(response.authBytes)
    }
    return true
  }
  const describe = () => client.request(at, DescribeUserScramCredentials, 0, { users: null })
  return {
    logIn: (credentials: SaslCredentials) => responded(harness, logIn(credentials)),
    isServed: () =>
      responded(
        harness,
        describe().then(Boolean, () => false),
      ),
    async createToken(maxLifetimeMs: number): Promise<SaslCredentials> {
      const wanted = {
        ownerPrincipalType: null,
        ownerPrincipalName: null,
        renewers: [],
        maxLifetimeMs,
      }
      const { tokenId, hmac } = await responded(
        harness,
        client.request(at, CreateDelegationToken, 3, wanted),
      )
      return { ...userNamed(tokenId), password: hmac.toString('base64'), isToken: true }
    },
    removeToken({ password }: SaslCredentials) {
      const now = { hmac: Buffer.from(password, 'base64'), expiryTimePeriodMs: -1 }
      return responded(harness, client.request(at, ExpireDelegationToken, 2, now))
    },
  }
}

async function alterUsers(harness: Harness, added: SaslCredentials[], removed: SaslCredentials[]) {
  const salting = { salt: Buffer.from('salt'), iterations: 4_096 }
  const keyOf = ({ username }: SaslCredentials) => ({ name: username, mechanism: scram.code })
  const request = {
    deletions: removed.map(keyOf),
    upsertions: added.map((user) => ({
      ...keyOf(user),
      ...salting,
      saltedPassword: saltPassword(scram, user.password, salting),
    })),
  }
  await responded(
    harness,
    harness
      .client('operator')
      .request(harness.node(1).address, AlterUserScramCredentials, 0, request),
  )
  await harness.pass(1_000)
}

async function checkLogins(harness: Harness, valid: SaslCredentials[], invalid: SaslCredentials[]) {
  for (const node of harness.cluster.nodes.filter(({ isBroker }) => isBroker)) {
    must(!(await visit(harness, node).isServed()), 'W7', 'nothing is served before a login')
    for (const credentials of [...valid, ...invalid]) {
      const details = () => ({ node: node.id, user: credentials.username })
      const begunAt = harness.scheduler.now()
      const isIn = await visit(harness, node).logIn(credentials)
      must(
        isIn === valid.includes(credentials),
        'W7',
        'exactly the valid credentials work',
        details,
      )
      must(
        isIn || harness.scheduler.now() - begunAt >= failureDelayMs,
        'W7',
        'a failure takes time',
        details,
      )
    }
  }
}

async function checkSessions(harness: Harness): Promise<void> {
  const visitor = visit(harness, harness.node(1))
  for (let round = 0; round < 3; round++) {
    await visitor.logIn(ann)
    await harness.pass(sessionMs - 500)
    must(await visitor.isServed(), 'W8', 'a new login prolongs the session')
  }
  await harness.pass(600)
  must(!(await visitor.isServed()), 'W8', 'nothing is served after the session')
  await visitor.logIn(ann)
  const shortLived = await visitor.createToken(2_000)
  await harness.pass(1_000)
  must(!(await visitor.logIn(eve)), 'W8', 'a connection keeps its principal')
  const holder = visit(harness, harness.node(2))
  must(await holder.logIn(shortLived), 'W7', 'a token works until it expires')
  await harness.pass(1_000)
  must(!(await holder.isServed()), 'W8', 'a session ends with its token')
}

async function checkDeletion(harness: Harness): Promise<void> {
  const owner = visit(harness, harness.node(1))
  await owner.logIn(eve)
  const token = await owner.createToken(-1)
  await harness.pass(1_000)
  const at = (id: number) => visit(harness, harness.node(id))
  const [user, holder, other] = [at(1), at(2), at(3)]
  const areIn = await Promise.all([user.logIn(eve), holder.logIn(token), other.logIn(ann)])
  must(areIn.every(Boolean), 'W7', 'a user and its token work until the deletion')
  await alterUsers(harness, [], [eve])
  must(!(await user.isServed()), 'W8', 'a session ends with its user')
  must(!(await holder.isServed()), 'W8', 'the tokens of a user end with it')
  must(await other.isServed(), 'W8', 'the sessions of other users go on')
}

export const scenario: Scenario = {
  lesson:
    'KIP-554, KIP-48, KIP-368: users and tokens change while a broker is down, and then the active ' +
    'controller is killed. The broker catches up from a snapshot. All brokers must accept exactly ' +
    'the valid credentials (W7), and serve nobody beyond the end of a session or a user (W8).',
  script: quietScript(368, {
    controllers: 3,
    config: {
      ...cutMetadata,
      'sasl.enabled.mechanisms': scram.name,
      'delegation.token.secret.key': 'a secret',
      'connections.max.reauth.ms': String(sessionMs),
      'connection.failed.authentication.delay.ms': String(failureDelayMs),
    },
  }),
  async play(harness) {
    await alterUsers(harness, [ann, bob], [])
    const owner = visit(harness, harness.node(1))
    must(await owner.logIn(ann), 'W7', 'a new user can log in')
    const lasting = await owner.createToken(-1)
    const removed = await owner.createToken(-1)
    const expiring = await owner.createToken(30_000)
    await harness.pass(1_000)
    await checkLogins(harness, [bob, removed, expiring], [eve, { ...ann, password: 'a guess' }])

    harness.act({ do: 'kill', node: 3, forMs: 70_000 })
    await alterUsers(harness, [eve], [bob])
    await owner.logIn(ann)
    await owner.removeToken(removed)
    harness.act({ do: 'kill', node: 'controller', forMs: 5_000 })
    await harness.pass(71_000)
    await harness.until('L1', 'the broker is back', 20_000, () =>
      harness.isUnfenced(harness.node(3)),
    )
    await checkLogins(harness, [ann, eve, lasting], [bob, removed, expiring])
    await checkSessions(harness)
    await checkDeletion(harness)
  },
}
