/** Colleagues share a secured cluster of `samsa start`, which stops and starts again. */
import { chmodSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { startCluster } from '../../../packages/npm/index.ts'
import { openClient } from '../../../runtime/client/client.ts'
import { temporaryFolder } from '../../support/folders.ts'
import { eventually } from '../../support/hang.ts'
import { startSamsa } from '../../support/launch/samsa.ts'
import { unlessWindows } from '../../support/platform.ts'
import { realSuite } from '../../support/real-suite.ts'

const test = realSuite('a cluster that colleagues share')

const SETUP = `
users: { shop: shop-1, carol: carol-1 }
acls:
  - { user: shop, allow: Read, topic: orders }
  - { user: carol, allow: Read, topic: 'orders-*' }
`

function team() {
  const data = temporaryFolder()
  const setup = join(temporaryFolder(), 'kafka.yaml')
  writeFileSync(setup, SETUP)
  const common = ['start', '--brokers', '1', '--port', '0', '--no-console', '--data', data]
  const launch = (flags: string[]) => startSamsa([...common, ...flags])
  async function start(...flags: string[]) {
    const program = launch(flags)
    const servers = /bootstrap\.servers=(\S+)/.exec(await program.line(/^ready/))![1]!
    async function stop() {
      program.child.kill('SIGINT')
      await program.exited
    }
    return { program, servers, stop, [Symbol.asyncDispose]: stop }
  }
  async function refusal(...flags: string[]): Promise<string> {
    const program = launch(flags)
    assert.is(await program.exited, 1)
    return program.errors.join('\n')
  }
  async function asAdmin(...args: string[]): Promise<string> {
    const config = ['--command-config', join(data, 'admin.properties')]
    const program = startSamsa([...args, ...config], { env: { NEW: 'new-secret' } })
    assert.is(await program.exited, 0, program.errors.join('\n'))
    return program.lines.join('\n')
  }
  const read = (name: string) => readFileSync(join(data, name), 'utf8')
  return { data, setup, start, refusal, asAdmin, read }
}

const SASL = ['--security', 'SASL_PLAINTEXT']

function untilLogin(servers: string, username: string, password: string, wanted: RegExp) {
  async function outcome(): Promise<string> {
    const credentials = { mechanism: 'PLAIN', username, password }
    const client = openClient({ bootstrapServers: [servers], credentials })
    return client
      .metadata([])
      .then(() => 'accepted', String)
      .finally(client.close)
  }
  return eventually(`the login of ${username}`, outcome, (text) => wanted.test(text))
}

test('a start that forgets a flag is refused, and one that means it is not', async () => {
  const { data, setup, start, refusal, asAdmin } = team()
  await (await start(...SASL, '--setup', setup)).stop()
  assert.match(await refusal(), /give --security SASL_PLAINTEXT again.*give --setup FILE/)
  // Release 0.7 did not note the protection.
  rmSync(join(data, 'embedded-protection.properties'))
  assert.match(await refusal('--acls'), '--security PLAINTEXT')
  assert.match(await refusal(...SASL), 'had ACLs')
  {
    await using _ = await start(...SASL, '--acls')
    assert.match(await asAdmin('acls'), 'carol')
    assert.match(await asAdmin('users'), 'carol')
  }
  await (await start('--security', 'PLAINTEXT', '--config', 'authorizer.class.name=')).stop()
  await (await start()).stop()
})

test('a start names the users and ACLs that it removes', async () => {
  const { setup, start } = team()
  await (await start(...SASL, '--setup', setup)).stop()
  writeFileSync(setup, 'acls: [{ user: shop, allow: Read, topic: orders }]')
  const { program, stop } = await start(...SASL, '--setup', setup)
  await stop()
  const errors = program.errors.join('\n')
  assert.match(errors, /removed the ACLs .*: allow User:carol Read on Topic orders-\*/)
  assert.match(errors, /removed the users .*: shop, carol/)
  assert.not.match(errors, 'User:shop')
})

test('with PLAIN, commands list, delete and add users', async () => {
  const { setup, start, asAdmin } = team()
  await using cluster = await start(...SASL, '--setup', setup)
  assert.match(await asAdmin('users'), /admin.*carol.*client.*shop/s)
  await untilLogin(cluster.servers, 'carol', 'carol-1', /accepted/)
  await asAdmin('users', 'delete', 'carol')
  await untilLogin(cluster.servers, 'carol', 'carol-1', /Invalid username/)
  await asAdmin('users', 'add', 'dave', '--password-env', 'NEW')
  await untilLogin(cluster.servers, 'dave', 'new-secret', /accepted/)
  await untilLogin(cluster.servers, 'dave', 'wrong', /Invalid username/)
})

test('a start hands out no password that has been changed', async () => {
  const { start, asAdmin, read } = team()
  {
    await using _ = await start(...SASL)
    await asAdmin('users', 'set', 'admin', '--password-env', 'NEW')
  }
  await using cluster = await start(...SASL)
  assert.match(await cluster.program.line(/^admin /), 'has another password')
  for (const name of ['admin.properties', 'access.json'])
    assert.not.match(read(name), 'admin-secret')
  assert.match(read('client.properties'), 'client-secret')
})

test('the certificates of clients outlast a restart', async () => {
  const { data, start, refusal, asAdmin, read } = team()
  const authority = join(data, 'embedded-authority.pem')
  await (await start('--security', 'SSL')).stop()
  const [ca, admin] = [read('ca.pem'), read('admin.properties')]
  if (unlessWindows('file modes')) assert.is(statSync(authority).mode & 0o777, 0o600)
  {
    await using cluster = await start('--security', 'SSL')
    assert.is(read('ca.pem'), ca)
    writeFileSync(join(data, 'admin.properties'), admin)
    await asAdmin('topics', '-b', cluster.servers)
  }
  writeFileSync(authority, 'half a')
  assert.match(await refusal('--security', 'SSL'), 'embedded-authority.pem is damaged')
})

test('a start counts an added broker, and names the flag for other machines', async () => {
  const { data, start } = team()
  {
    await using first = await startCluster({ brokers: 1, dataDir: data })
    await first.addBroker()
  }
  await using cluster = await start('--host', '0.0.0.0')
  assert.match(cluster.program.lines[0]!, 'starting 1 combined node and 1 added broker in')
  assert.match(await cluster.program.line(/^listener/), 'add --advertised-host')
})

if (unlessWindows('file modes')) {
  test('an existing directory becomes private, unless it has files of the user', async () => {
    const { data, start } = team()
    await (await start(...SASL)).stop()
    for (const mode of [0o700, 0o755]) {
      chmodSync(data, 0o755)
      await (await start(...SASL)).stop()
      assert.is(statSync(data).mode & 0o777, mode)
      writeFileSync(join(data, 'notes.txt'), 'for everybody')
    }
  })
}

test.run()
