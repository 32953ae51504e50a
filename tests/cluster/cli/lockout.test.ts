/** `samsa users delete` warns before it locks the administrator out. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { startCluster } from '../../../packages/npm/index.ts'
import { eventually } from '../../support/hang.ts'
import { succeeded } from './support/admin-commands.ts'
import { inProcess } from './support/in-process.ts'
import { saved } from './support/saved-files.ts'
import { typing } from './support/terminal.ts'

/** `admin` is the super user, and `client` has these rights on the cluster. */
async function site(...rights: ('All' | 'Alter')[]) {
  const cluster = await startCluster({
    brokers: 1,
    security: 'SASL_PLAINTEXT',
    saslMechanism: 'SCRAM-SHA-512',
    acls: rights.map((allow) => ({ user: 'client', allow, cluster: true })),
    users: { billing: 'secret' },
  })
  function as(user: string): string {
    const lines = Object.entries(cluster.access(user).java).map((pair) => pair.join('='))
    return `-b ${cluster.bootstrapServers} --command-config ${saved(`${user}.properties`, lines.join('\n'))}`
  }
  const listed = async () => (await succeeded(inProcess(`users ${as('client')}`))).join()
  return {
    as,
    listed,
    /** @returns the warnings */
    async users(words: string, user: string): Promise<string> {
      const { code, errors } = await inProcess(`users ${words} ${as(user)}`, { P: 'secret' })
      assert.is(code, 0, errors.join())
      return errors.join()
    },
    [Symbol.asyncDispose]: () => cluster.close(),
  }
}

test('a super user deletes others without a warning', async () => {
  await using at = await site('All')
  assert.is(await at.users('delete billing', 'admin'), '')
})

test('an administrator with ACLs is warned of a user who may be the super user', async () => {
  await using at = await site('All')
  const warning = await at.users('delete admin -m SCRAM-SHA-512', 'client')
  assert.match(warning, /no ACL names admin.*last super user.*Regaining access/)
})

test('a script deletes its own passwords, and is warned only of the one in use', async () => {
  await using at = await site('Alter')
  await at.users('set client -m SCRAM-SHA-256 --password-env P', 'client')
  await eventually('it is set', at.listed, (text) => /client\s+SCRAM-SHA-256/.test(text))
  assert.is(await at.users('delete client -m SCRAM-SHA-256', 'client'), '')
  await eventually('it is gone', at.listed, (text) => !/client\s+SCRAM-SHA-256/.test(text))
  assert.match(
    await at.users('delete cli*', 'client'),
    /authenticates with .* of client.*Regaining access/,
  )
})

test('a terminal asks, unless --yes is given', async () => {
  await using at = await site('All')
  const deleting = (input: string, user: string, more = '') =>
    typing(input, `users delete ${user}${more} ${at.as(user)}`)
  for (const input of ['\n', ''])
    assert.match(
      await deleting(input, 'admin'),
      /^1 .*only super user.*Delete \d passwords?\?.*nothing was changed/,
    )
  assert.match(await deleting('y\n', 'admin'), /^0 .*deleted the SCRAM-SHA-512 password of admin/)
  assert.match(await deleting('', 'client', ' --yes'), /^0 warning.*deleted the/)
})

test.run()
