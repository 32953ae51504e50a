/** The secrets of `samsa start` and `samsa run`: where they are, and what needs them. */
import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { request } from 'node:https'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { temporaryFolder } from '../../support/folders.ts'
import { runSamsa, startSamsa } from '../../support/launch/samsa.ts'
import { unlessWindows } from '../../support/platform.ts'
import { realSuite } from '../../support/real-suite.ts'
import { rejects } from '../../support/rejects.ts'

const test = realSuite('secrets of samsa start and samsa run')

const read = (...path: string[]) => readFileSync(join(...path), 'utf8')
const onLoopback = (url: string) => url.replace('0.0.0.0', '127.0.0.1')

async function started(data: string, flags: string, env = {}) {
  const common = ['start', '--brokers', '1', '--port', '0', '--json', '--data', data]
  const program = startSamsa([...common, ...flags.split(' ')], { env })
  const event = async (name: string) => JSON.parse(await program.line(RegExp(`"event":"${name}"`)))
  const ready = await event('ready')
  async function stop() {
    program.child.kill('SIGINT')
    await program.exited
  }
  const output = () => [...program.lines, ...program.errors].join('\n')
  return { ready, event, output, [Symbol.asyncDispose]: stop }
}

async function statusOf(url: string, token?: string): Promise<number> {
  const headers = token === undefined ? undefined : { authorization: `Bearer ${token}` }
  return (await fetch(`${onLoopback(url)}/reset`, { method: 'POST', headers })).status
}

test('a secured start replaces its own files, and none of the user', async () => {
  const data = temporaryFolder()
  const theirs = ['ca.pem', 'client.key', 'client.properties', 'access.json']
  for (const name of theirs) writeFileSync(join(data, name), 'the only copy')
  for (const edited of ['admin.properties', undefined]) {
    await using cluster = await started(data, '--security SSL')
    const { java, kcat } = await cluster.event('clients')
    assert.match(java, /samsa-client\.properties$/)
    assert.match(kcat, /[/\\]kcat\.conf$/)
    assert.match(read(kcat), /samsa-client\.key$/m)
    if (unlessWindows('file modes')) assert.is(statSync(java).mode & 0o777, 0o600)
    await runSamsa(['topics', '--command-config', java, '-b', cluster.ready['bootstrap.servers']])
    if (edited) writeFileSync(join(data, edited), 'the only copy')
  }
  for (const name of [...theirs, 'admin.properties']) assert.is(read(data, name), 'the only copy')
})

test('the files of a release that kept no list of them keep their names', async () => {
  const data = temporaryFolder()
  for (const _ of ['first', 'second']) {
    await using cluster = await started(data, '--security SSL')
    const { java, kcat } = await cluster.event('clients')
    assert.match(java, /[/\\]client\.properties$/)
    assert.match(read(kcat), /[/\\]client\.key$/m)
    rmSync(join(data, '.samsa-files'))
  }
})

test('a data directory is private to its user', async () => {
  const data = join(temporaryFolder(), 'data')
  await using _ = await started(data, '--no-console')
  if (unlessWindows('file modes')) {
    for (const path of [data, join(data, 'node-1')]) assert.is(statSync(path).mode & 0o077, 0, path)
  }
})

test('a first start rejects a directory with a file that it would replace', async () => {
  for (const name of ['embedded.properties', 'min-isr.properties', 'unfinished-topics']) {
    const data = temporaryFolder()
    writeFileSync(join(data, name), 'the only copy')
    await rejects(runSamsa(['start', '--port', '0', '--data', data]), /would replace .*move that/)
    assert.is(read(data, name), 'the only copy')
  }
})

test('off loopback, the control port needs its token, and the output shows no secret', async () => {
  await using cluster = await started(temporaryFolder(), '--control 0.0.0.0:0 --console 0.0.0.0:0')
  const { passwordFile } = await cluster.event('console')
  const { tokenFile } = await cluster.event('control')
  const [password = '', token = ''] = [passwordFile, tokenFile].map((file) => read(file).trim())
  const { control, console: url } = cluster.ready
  const statuses = [undefined, '', password, token].map((each) => statusOf(control, each))
  assert.equal(await Promise.all(statuses), [401, 401, 401, 200])
  const headers = { authorization: `Bearer ${password}` }
  assert.is((await fetch(`${onLoopback(url)}/metrics`, { headers })).status, 200)
  for (const secret of [password, token]) assert.not.match(cluster.output(), secret)
})

test('--config-variable takes a configuration from the environment', async () => {
  await using cluster = await started(temporaryFolder(), '--config-variable OWN', {
    OWN: 'console.password=of-our-own',
  })
  const headers = { authorization: 'Bearer of-our-own' }
  const metrics = `${cluster.ready.console}/metrics`
  assert.equal(
    [(await fetch(metrics)).status, (await fetch(metrics, { headers })).status],
    [401, 200],
  )
  await rejects(runSamsa(['run', '--config-variable', 'UNSET', '--', 'true']), /UNSET: set this/)
})

test('a token of your own applies on loopback, too', async () => {
  const SAMSA_CONTROL_TOKEN = 'a-token-of-our-own'
  await using cluster = await started(temporaryFolder(), '--control', { SAMSA_CONTROL_TOKEN })
  assert.is(await statusOf(cluster.ready.control), 401)
  assert.is(await statusOf(cluster.ready.control, SAMSA_CONTROL_TOKEN), 200)
})

test('the command of samsa run needs no token beside an exposed control port', async () => {
  const script = `fetch(process.env.SAMSA_CONTROL + '/cluster').then(({ status }) =>
    console.log(status, new URL(process.env.SAMSA_CONTROL).hostname, process.env.SAMSA_CONTROL_TOKEN.length))`
  const flags = ['run', '--brokers', '1', '--control', '0.0.0.0:0', '--', process.execPath, '-e']
  assert.equal(await runSamsa([...flags, script.replace('\n', '')]), ['200 127.0.0.1 22'])
})

test('off loopback, generated passwords are only in the files', async () => {
  await using cluster = await started(temporaryFolder(), '--host 0.0.0.0 --security SASL_PLAINTEXT')
  assert.equal(await cluster.event('login'), { event: 'login', user: 'admin' })
  const { admin, client } = JSON.parse(read(cluster.ready.access))
  for (const { librdkafka } of [admin, client]) {
    assert.not.match(librdkafka['sasl.password'], /-secret$/)
    assert.not.match(cluster.output(), librdkafka['sasl.password'])
  }
})

test('off loopback, the brokers and the registry of an SSL cluster need a certificate', async () => {
  const data = temporaryFolder()
  await using cluster = await started(data, '--host 0.0.0.0 --security SSL --schema-registry 0')
  const { java } = await cluster.event('clients')
  const anonymous = join(data, 'anonymous.properties')
  writeFileSync(anonymous, read(java).replace(/^.*ssl\.keystore.*$/gm, ''))
  const at = ['-b', cluster.ready['bootstrap.servers'], '--command-config']
  await runSamsa(['topics', 'create', 'orders', ...at, java])
  await rejects(runSamsa(['topics', 'create', 'anonymous', ...at, anonymous]), /ended with 1/)
  const ca = read(data, 'ca.pem')
  const url = `${onLoopback(cluster.ready['schema.registry.url'])}/subjects/a/versions`
  const status = await new Promise((resolve, reject) => {
    request(url, { method: 'POST', ca }, ({ statusCode }) => resolve(statusCode))
      .on('error', reject)
      .end('{"schema":"\\"string\\""}')
  })
  assert.is(status, 401)
})

test.run()
