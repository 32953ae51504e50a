/** The command line: its help has examples, and mistakes cause a one-line error. */

import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { temporaryFolder } from '../../support/folders.ts'
import { hasNatsServer, natsServer } from '../../support/launch/nats.ts'
import { samsaArgs } from '../../support/launch/samsa.ts'
import { asUtf16, saved } from './support/saved-files.ts'

const test = suite('samsa')

const dir = temporaryFolder()

type Ended = { code: number; out: string; err: string }

const samsa = (...args: string[]): Promise<Ended> =>
  new Promise((resolve) => {
    execFile(process.execPath, [...samsaArgs, ...args], (error, out, err) =>
      resolve({ code: error === null ? 0 : Number(error.code), out, err }),
    )
  })

function oneLine({ code, out, err }: Ended): string {
  assert.is(code, 1)
  assert.is(out, '')
  assert.is(err.trimEnd().split('\n').length, 1, err)
  return err
}

function file(name: string, text: string): string {
  const path = join(dir, name)
  writeFileSync(path, text)
  return path
}

const broker = (id: number) => `
process.roles=broker
node.id=${id}
listeners=PLAINTEXT://127.0.0.1:0
log.dirs=${dir}/data-${id}
`

test('help names every command and shows how to begin', async () => {
  const { code, out } = await samsa('--help')
  assert.is(code, 0)
  for (const word of ['start', 'node', 'format', 'random-uuid', '$ samsa start']) {
    assert.match(out, word)
  }
})

test('random-uuid prints a Kafka uuid', async () => {
  const { code, out } = await samsa('random-uuid')
  assert.is(code, 0)
  assert.match(out, /^[A-Za-z0-9_][A-Za-z0-9_-]{21}\n$/)
})

test('a missing file, an invalid file and an unformatted directory each cause a one-line error', async () => {
  assert.match(oneLine(await samsa('node', join(dir, 'none.properties'))), 'cannot read')
  const bad = file('bad.properties', `${broker(1)}num.partitions=many`)
  assert.match(oneLine(await samsa('node', bad)), 'num.partitions')
  const fresh = file('fresh.properties', broker(2))
  assert.match(oneLine(await samsa('node', fresh)), 'not formatted')
})

test('format reports its work, and rejects a formatted directory', async () => {
  const path = file('five.properties', broker(5))
  const clusterId = 'AAAAAAAAQACAAAAAAAAAAQ'
  const first = await samsa('format', '-t', clusterId, '-c', path)
  assert.is(first.out, `formatted ${join(dir, 'data-5')} for cluster ${clusterId}\n`)
  assert.match(oneLine(await samsa('format', '-t', clusterId, '-c', path)), 'already formatted')
  const ignoring = await samsa('format', '-g', '-t', clusterId, '-c', path)
  assert.is(ignoring.code, 0)
  assert.match(oneLine(await samsa('format', '-c', path)), '--cluster-id')
})

test('node --validate says that a file is valid, but not with a variable of the shell in it', async () => {
  const validate = (more: string) =>
    samsa(
      'node',
      '--validate',
      file('valid.properties', `${broker(11).replace(/^log\.dirs=.*$/m, '')}\n${more}\n`),
    )
  assert.is((await validate('log.dirs=/data')).out, 'the configuration of node 11 is valid\n')
  const { out, err } = await validate(`log.dirs=\${DATA_DIR}`)
  assert.is(out, '')
  assert.match(err, /valid.properties:\d+: log.dirs: .* is not replaced/)
})

test('node --validate --connect takes the cluster id from its option or from the directory', async () => {
  if (!hasNatsServer()) return
  const id = 'AAAAAAAAQACAAAAAAAAAAQ'
  const user = `{ user: a, password: secret, permissions: { publish: "samsa.${id}.>" } }`
  await using server = await natsServer(65_536, `authorization { users: [${user}] }`)
  const servers = server.url.replace('//', '//a:secret@')
  const path = file('connect.properties', `${broker(12)}nats.servers=${servers}`)
  const check = (...more: string[]) => samsa('node', path, '--validate', '--connect', ...more)
  assert.match(oneLine(await samsa('node', path, '--connect')), 'needs --validate')
  assert.match(oneLine(await check()), 'give --cluster-id')
  assert.match((await check('--cluster-id', id)).out, `${server.url} accepts the credentials`)
  await samsa('format', '-t', id, '-c', path)
  assert.equal(JSON.parse((await check('--json')).out), {
    event: 'valid',
    node: 12,
    warnings: [],
    natsServers: [{ address: server.url, maxPayload: 65_536 }],
  })
})

test('replay names the encoding of a trace that PowerShell has copied', async () => {
  const trace = saved('trace.jsonl', asUtf16('{"what":"trace"}\n'))
  assert.match(oneLine(await samsa('replay', trace)), 'is UTF-16; save it as UTF-8')
})

test('format and node take the spellings of Kafka’s scripts', async () => {
  const id = '-AAAAAAAQACAAAAAAAAAAQ'
  const path = file('ten.properties', broker(10))
  const first = await samsa('format', `-t=${id}`, '--conf', path, '--')
  assert.is(first.out, `formatted ${join(dir, 'data-10')} for cluster ${id}\n`)
  const again = await samsa('format', `@${saved('arguments', asUtf16(`-gt\n${id}\n-c${path}\n`))}`)
  assert.is(again.out, 'everything is formatted already\n')
  assert.match((await samsa('format', '-c', path, '--i')).err, "unknown option '--i'")
  const node = await samsa('node', path, '-override=num.partitions=many')
  assert.match(oneLine(node), 'value many for configuration num.partitions')
})

test('the name of one of Kafka’s scripts leads to the command that runs it', async () => {
  const { code, err } = await samsa('kafka-topics.sh', '--list')
  assert.is(code, 1)
  assert.match(err, 'Did you mean samsa script kafka-topics?')
  assert.match((await samsa('kafka-storage')).err, 'Did you mean samsa format?')
})

test('format warns of options that a broker does not read', async () => {
  const args = ['format', '-t', 'AAAAAAAAQACAAAAAAAAAAQ', '-c', file('9.properties', broker(9))]
  const { code, err } = await samsa(...args, '--feature', 'share.version=0')
  assert.is(code, 0)
  assert.match(err, 'count only on the first controllers')
})

test('formatting a single controller needs a choice of the voters', async () => {
  const text = broker(6).replace('roles=broker', 'roles=broker,controller')
  const args = ['format', '-t', 'AAAAAAAAQACAAAAAAAAAAQ', '-c', file('six.properties', text)]
  assert.match(oneLine(await samsa(...args)), 'who votes?')
  assert.is((await samsa(...args, '--standalone')).code, 0)
})

if (hasNatsServer()) {
  test('a broker that finds no controller in time ends with the reason', async () => {
    const server = await natsServer()
    const properties = `${broker(8)}nats.servers=${server.url}`
    const path = file('eight.properties', properties)
    assert.is((await samsa('format', '-t', 'AAAAAAAAQACAAAAAAAAAAQ', '-c', path)).code, 0)
    const timeout = 'initial.broker.registration.timeout.ms=500'
    const line = oneLine(await samsa('node', path, '--log-level', 'error', '--override', timeout))
    assert.match(line, 'broker 8 could not register within 500 ms')
    await server.stop()
  })

  test('if a NATS server rejects the node, the error is one line', async () => {
    const server = await natsServer(undefined, 'authorization { user: one, password: first }')
    const joining = `${broker(7)}controller.quorum.bootstrap.servers=127.0.0.1:9093\n`
    const wrong = `${joining}nats.servers=${server.url}\nnats.user=one\nnats.password=guessed`
    const path = file('seven.properties', wrong)
    assert.is((await samsa('format', '-t', 'AAAAAAAAQACAAAAAAAAAAQ', '-c', path)).code, 0)
    const line = oneLine(await samsa('node', path, '--log-level', 'error'))
    assert.match(line, /cannot use NATS at .*Authorization.*; check nats\.user and nats\.password/)
    await server.stop()
  })
}

test('the error for an invalid option names the help', async () => {
  const { code, err } = await samsa('start', '--brokers', 'three')
  assert.is(code, 1)
  assert.match(err, 'whole number')
  assert.match(err, 'samsa start --help')
  assert.match(oneLine(await samsa('start', '--config', 'num.partitions')), 'key=value')
  const overriding = samsa('node', 'any.properties', '--override', 'num.partitions')
  assert.match(oneLine(await overriding), '--override num.partitions: write key=value')
})

test.run()
