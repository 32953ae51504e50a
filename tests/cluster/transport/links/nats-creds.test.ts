/**
 * NATS servers that identify users by signed tokens: a node sends the `.creds` file of its user.
 */
import { randomBytes } from 'node:crypto'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { linkToNats } from '../../../../actors/nats/link.ts'
import { systemClock } from '../../../../runtime/system/clock.ts'
import { RejectedError } from '../../../../transport/links/nats/connection.ts'
import { HANG_MS, until, within } from '../../../support/hang.ts'
import { hasNatsServer, type NatsServer, natsServer } from '../../../support/launch/nats.ts'
import { createAccounts } from '../../../support/nats-accounts.ts'
import { rejectionOf } from '../../../support/rejects.ts'

const test = suite('credentials files of NATS')

const clusterId = 'AAAAAAAAQACAAAAAAAAAAQ'
const accounts = createAccounts()
const credsOf = (nodeId: number) =>
  accounts.creds({
    publish: [`samsa.${clusterId}.node.*.>`],
    subscribe: [`samsa.${clusterId}.node.${nodeId}.>`],
  })

/** The key of a throwaway user, from `nsc add user --alg mldsa44`. */
const POST_QUANTUM_SEED = 'SUPQ2AAMQPRY5ARFSWUWW3HTTSTTE4RHWUSQ2FPY6WSBTJZQW2XH3ZOYKAWVC'

function node(nodeId: number, server: NatsServer, creds: () => string) {
  const troubles: string[] = []
  const link = linkToNats({
    clusterId,
    self: { nodeId, incarnationId: randomBytes(16).toString('base64url') },
    clock: systemClock,
    nats: { servers: [server.url], creds },
    onTrouble: (what) => troubles.push(what),
  })
  return { link, troubles }
}

/** Returns the reason why the node does not start. */
async function rejection(server: NatsServer, creds: () => string): Promise<string> {
  const { link, troubles } = node(1, server, creds)
  const why = await within('the start ends', rejectionOf(link.connect(), RejectedError))
  await link.close()
  assert.equal(troubles, [])
  return why.message
}

if (hasNatsServer()) {
  test('nodes reach each other, each with the permissions of its token', async () => {
    const server = await natsServer(undefined, accounts.config)
    const [first, second] = [credsOf(1), credsOf(2)]
    const one = node(1, server, () => first)
    const two = node(2, server, () => second)
    await Promise.all([one.link.connect(), two.link.connect()])
    assert.is(await one.link.probe(two.link.self, HANG_MS), 'alive')
    assert.equal([...one.troubles, ...two.troubles], [])
    await Promise.all([one.link.close(), two.link.close()])
    await server.stop()
  })

  test('a renewed credentials file is used from the next connection on', async () => {
    const server = await natsServer(undefined, accounts.config)
    let creds = credsOf(1)
    const one = node(1, server, () => creds)
    await one.link.connect()
    const renewed = createAccounts()
    await server.kill()
    await until(() => !one.link.isUp())
    server.configure(renewed.config)
    await server.start()
    await until(() => one.troubles.some((what) => what.includes('cannot use NATS at')))
    creds = renewed.creds()
    await until(() => one.link.isUp())
    await one.link.close()
    await server.stop()
  })

  test('a token of another operator, a missing file and a damaged one are rejected', async () => {
    const server = await natsServer(undefined, accounts.config)
    const foreign = createAccounts().creds()
    assert.match(
      await rejection(server, () => foreign),
      /cannot use NATS at \S+: Authorization Violation/,
    )
    const missing = await rejection(server, () => {
      throw new Error('ENOENT: no such file or directory, open /nowhere/user.creds')
    })
    assert.match(missing, /nats\.creds\.file: .*\/nowhere\/user\.creds/)
    assert.match(await rejection(server, () => 'a password'), 'nats.creds.file: it holds no')
    await server.stop()
  })

  test('a post-quantum key is rejected with the command that makes another one', async () => {
    const server = await natsServer(undefined, accounts.config)
    const creds = credsOf(1).replace(/^SU\w+$/m, POST_QUANTUM_SEED)
    assert.match(await rejection(server, () => creds), /nats\.creds\.file: .*nsc add user --alg/)
    await server.stop()
  })
}

test.run()
