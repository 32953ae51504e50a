/** `samsa start`: each obstacle causes a one-line error, and Ctrl-C stops the cluster cleanly. */

import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { get } from 'node:http'
import { createServer } from 'node:net'
import { dirname, join } from 'node:path'
import { logLevel } from 'kafkajs'
import * as assert from 'uvu/assert'
import { ApiVersions } from '../../../transport/messages/18-api-versions.ts'
import { temporaryFolder } from '../../support/folders.ts'
import { eventually, sleep, untilIncludes } from '../../support/hang.ts'
import { runSamsa, samsaArgs, startSamsa } from '../../support/launch/samsa.ts'
import { Kafka } from '../../support/patient/kafkajs.ts'
import { start } from '../../support/processes.ts'
import { dialRaw } from '../../support/raw.ts'
import { realSuite } from '../../support/real-suite.ts'

const test = realSuite('samsa start')

let dir = ''
test.before.each(() => {
  dir = temporaryFolder()
})
test.after.each(() => {})

const samsa = (...args: string[]) =>
  startSamsa(['start', ...args], {
    env: { TMPDIR: dir, TEMP: dir },
  })

const here = (...args: string[]) => samsa('--port', '0', '--data', join(dir, 'data'), ...args)

/** Waits until the command fails, and returns its one-line reason. */
async function failed(program: ReturnType<typeof samsa>): Promise<string> {
  assert.is(await program.exited, 1)
  assert.is(program.errors.length, 1, program.errors.join('\n'))
  return program.errors[0]!
}

async function rejected(program: ReturnType<typeof samsa>): Promise<string> {
  const line = await failed(program)
  assert.not.ok(program.lines.some((each) => each.startsWith('ready')))
  return line
}

const bootstrapOf = (line: string) => /bootstrap\.servers=(\S+)/.exec(line)![1]!

async function ctrlC(program: ReturnType<typeof samsa>) {
  program.child.kill('SIGINT')
  assert.is(await program.exited, 0)
  assert.equal(program.errors, [])
}

test('if a port is in use, the error names it and suggests another port', async () => {
  const taken = createServer()
  await new Promise<void>((resolve) => taken.listen(0, '127.0.0.1', resolve))
  const { port } = taken.address() as { port: number }
  const data = join(dir, 'data')
  const line = await rejected(samsa('--brokers', '1', '--port', String(port), '--data', data))
  assert.match(line, `port ${port} is in use`)
  assert.match(line, 'choose another port')
  taken.close()
})

test('the ready line names the console, and a port that is taken does not stop the start', async () => {
  const taken = createServer()
  await new Promise<void>((resolve) => taken.listen(0, '127.0.0.1', resolve))
  const { port } = taken.address() as { port: number }
  const program = here(
    '--brokers',
    '1',
    '--console',
    `${port}`,
    '--control',
    '--allow-host',
    'kafka',
    '--schema-registry',
    '0',
  )
  const [, registry, control, url] =
    /schema.registry.url=(\S+) {2}control=(\S+) {2}console=(\S+)$/.exec(
      await program.line(/^ready/),
    )!
  assert.equal(await (await fetch(`${registry}/subjects`)).json(), [])
  taken.close()
  await untilIncludes('a warning', `port ${port} is taken`, () => program.errors.join())
  const statusAt = (address: string, host: string) =>
    new Promise((resolve) =>
      get(address, { headers: { host } }, (response) => resolve(response.resume().statusCode)),
    )
  for (const address of [`${url}/ready`, `${control}/cluster`]) {
    assert.equal(
      [await statusAt(address, 'kafka:80'), await statusAt(address, 'other')],
      [200, 403],
    )
  }
  await program.stop()
})

test('--no-console opens no port, and its options are rejected then', async () => {
  assert.match(
    await rejected(here('--no-console', '--allow-host', 'kafka')),
    '--allow-host has no effect',
  )
  const program = here('--brokers', '1', '--no-console')
  assert.match(await program.line(/^ready/), /^ready {2}bootstrap\.servers=\S+$/)
  await ctrlC(program)
})

test('with --json, a wrong flag is also an event', async () => {
  const program = here('--json', '--brokrs', '1')
  assert.is(await program.exited, 1)
  assert.equal(JSON.parse(program.lines.join()), {
    event: 'error',
    message: "unknown option '--brokrs' (Did you mean --brokers?)",
  })
})

test('--kafka-version offers an older release, and rejects one that does not exist', async () => {
  const line = await rejected(here('--kafka-version', '3.10'))
  assert.match(line, "--kafka-version: there is no '3.10'; choose 2.8, 3.0, 3.1")
  const program = here('--brokers', '1', '--kafka-version', '2.8.2')
  const client = await dialRaw(bootstrapOf(await program.line(/^ready/)))
  const { apiKeys } = await client.send(ApiVersions, 0, {
    clientSoftwareName: '',
    clientSoftwareVersion: '',
    clusterId: null,
    nodeId: -1,
  })
  client.socket.destroy()
  assert.is(apiKeys.find(({ apiKey }) => apiKey === ApiVersions.key)?.maxVersion, 3)
  await ctrlC(program)
})

test('a directory of another process or of another cluster is rejected', async () => {
  const first = here('--brokers', '1')
  await first.line(/^ready/)
  const used = await rejected(here('--brokers', '1'))
  assert.match(used, `process ${first.child.pid}`)
  await ctrlC(first)
  const other = await rejected(here('--brokers', '2'))
  assert.match(other, 'holds a cluster of 1 combined node, not 2 combined nodes')
  assert.match(other, 'choose another directory (--data DIR), or keep nothing (--ephemeral)')
})

test('--data keeps records over Ctrl-C and the next start', async () => {
  const written = ['one', 'two', 'three']
  const kafka = (line: string) =>
    new Kafka({ brokers: [bootstrapOf(line)], logLevel: logLevel.NOTHING })
  const before = here('--brokers', '1')
  const producer = await kafka(await before.line(/^ready/)).connectedProducer()
  await producer.send({ topic: 'kept', messages: written.map((value) => ({ value })) })
  await producer.disconnect()
  await ctrlC(before)

  const after = here('--brokers', '1')
  const ready = await after.line(/^ready/)
  const consumer = kafka(ready).consumer({ groupId: 'readers', maxWaitTimeInMs: 100 })
  const read: string[] = []
  await consumer.connect()
  await consumer.subscribe({ topic: 'kept', fromBeginning: true })
  await consumer.run({
    eachMessage: async ({ message }) => {
      read.push(String(message.value))
    },
  })
  await eventually(
    'all records are read',
    async () => read.length,
    (count) => count >= written.length,
  )
  await consumer.disconnect()
  await ctrlC(after)
  assert.equal(read, written)
})

test('--ephemeral --json with a dedicated controller prints one object per line, and leaves no directory', async () => {
  const program = samsa(
    ...['--brokers', '1', '--controllers', '1', '--port', '0', '--ephemeral', '--json'],
  )
  await program.line(/"event":"ready"/)
  assert.is.not(readdirSync(dir).length, 0)
  await ctrlC(program)
  const events = program.lines.map((line) => JSON.parse(line))
  assert.equal(
    events.map(({ event }) => event),
    ['starting', 'ready', 'stopping', 'stopped'],
  )
  assert.match(events[0].nodes, '1 controller and 1 broker')
  assert.match(events[1]['bootstrap.servers'], /^127\.0\.0\.1:\d+$/)
  assert.equal(
    readdirSync(dir).filter((name) => name.startsWith('samsa')),
    [],
  )
})

test('--ephemeral also leaves no directory if a node fails', async () => {
  const program = samsa('--brokers', '1', '--port', '0', '--ephemeral')
  await program.line(/^ready/)
  const [data] = readdirSync(dir).filter((name) => name.startsWith('samsa'))
  rmSync(join(dir, data!, 'node-1'), { recursive: true })
  const line = await failed(program)
  assert.match(line, join(dir, data!, 'node-1'))
  assert.not.match(line, 'bug')
  assert.not.ok(existsSync(join(dir, data!)))
})

test('if the directory for temporary files is missing, the error names it and its variable', async () => {
  dir = join(dir, 'missing')
  const line = await rejected(samsa('--brokers', '1', '--port', '0', '--ephemeral'))
  assert.match(line, `${dir} does not exist`)
  assert.match(line, /TMPDIR|TEMP/)
})

test('after Ctrl-C during the start, it does not say that the cluster is ready', async () => {
  const early = `process.on('newListener', (name) => {
    if (name === 'SIGINT') queueMicrotask(() => process.emit('SIGINT'))
  })`
  const preload = ['--import', `data:text/javascript,${encodeURIComponent(early)}`]
  const args = ['start', '--brokers', '1', '--port', '0', '--ephemeral', '--json']
  const program = start(process.execPath, [...preload, ...samsaArgs, ...args])
  assert.is(await program.exited, 0)
  assert.equal(
    program.lines.map((line) => JSON.parse(line).event),
    ['starting', 'stopping', 'stopped'],
  )
})

test('a cluster whose log output was closed still stops cleanly', async () => {
  const program = here('--brokers', '1', '--log-level', 'info')
  await program.line(/^ready/)
  program.child.stderr!.destroy()
  program.child.kill('SIGHUP')
  assert.is(await program.exited, 0)
  assert.ok(existsSync(join(dir, 'data', 'node-1', '.kafka_cleanshutdown')))
})

if (process.platform !== 'win32') {
  test('under nohup, a cluster outlives the hang-up of its terminal', async () => {
    const output = join(dir, 'nohup.out')
    const command = [
      process.execPath,
      ...samsaArgs,
      'start',
      '--brokers=1',
      '--port=0',
      '--ephemeral',
    ]
    const program = start('sh', ['-c', 'exec nohup "$@" >"$0" 2>&1', output, ...command])
    const read = async () => readFileSync(output, 'utf8')
    const ready = await eventually('it is ready', read, (text) => /^ready/m.test(text))
    program.child.kill('SIGHUP')
    const servers = /bootstrap\.servers=(\S+)/.exec(ready)![1]!
    assert.is(await startSamsa(['health', '-b', servers]).exited, 0)
    program.child.kill('SIGTERM')
    assert.is(await program.exited, 0)
  })
}

test('the last node stays down until the console starts it, and keeps its records', async () => {
  const program = samsa('--brokers', '1', '--port', '0', '--ephemeral', '--console', '0', '--json')
  const { console: url, 'bootstrap.servers': at } = JSON.parse(await program.line(/"ready"/))
  const control = async (call: string) => {
    // An open connection would keep the process alive.
    const headers = { 'content-type': 'application/json', connection: 'close' }
    const body = JSON.stringify({ call, node: 1 })
    assert.is((await fetch(`${url}/api/control`, { method: 'POST', headers, body })).status, 200)
  }
  await runSamsa(['produce', 'orders', 'a book', '-b', at])
  await control('stop')
  assert.is(await Promise.race([program.exited, sleep(2_000)]), undefined)
  await control('start')
  assert.equal(await runSamsa(['consume', 'orders', '-b', at]), ['a book'])
  await ctrlC(program)
})

test('--json also prints a failure as an object', async () => {
  const taken = createServer()
  await new Promise<void>((resolve) => taken.listen(0, '127.0.0.1', resolve))
  const { port } = taken.address() as { port: number }
  const program = samsa('--brokers', '1', '--port', String(port), '--ephemeral', '--json')
  assert.is(await program.exited, 1)
  const events = program.lines.map((line) => JSON.parse(line))
  assert.is(events.at(-1).event, 'error')
  assert.match(events.at(-1).message, `port ${port} is in use`)
  taken.close()
})

test('with --security, it writes what kcat and Kafka’s tools need to log in', async () => {
  const program = here('--brokers', '1', '--security', 'sasl_ssl')
  const line = await program.line(/^clients/)
  const [, kcat = '', java = ''] = /kcat -F (\S+) {2}--command-config (\S+)/.exec(line) ?? []
  await program.line(/^login .* admin, with the password admin-secret$/)
  const asked = ['topics', '--command-config', java, '--json']
  assert.match(readFileSync(kcat, 'utf8'), /^sasl\.mechanisms=PLAIN$/m)
  const listed = startSamsa([...asked, '-b', bootstrapOf(program.lines.join('\n'))])
  assert.is(await listed.exited, 0, listed.errors.join('\n'))
  assert.equal(JSON.parse(listed.lines.join('')), [])
  await ctrlC(program)
})

test('the password of a temporary cluster is in a directory that nobody else can make or read', async () => {
  const program = samsa('--port', '0', '--ephemeral', '--brokers', '1', '--security', 'sasl_ssl')
  const line = await program.line(/^clients/)
  const [, kcat = ''] = /kcat -F (\S+)/.exec(line) ?? []
  const own = dirname(kcat)
  assert.match(own, /samsa-\w{6}$/)
  assert.is(statSync(own).mode & 0o777, 0o700)
  await ctrlC(program)
  assert.not.ok(existsSync(own))
})

test('the ready line names a private file with the login of each user, and prints no password', async () => {
  const setup = join(dir, 'kafka.json')
  writeFileSync(setup, JSON.stringify({ users: { billing: 'its-own' } }))
  const program = here('--brokers', '1', '--security', 'sasl_ssl', '--setup', setup, '--json')
  const { access } = JSON.parse(await program.line(/"ready"/))
  assert.is(statSync(access).mode & 0o777, 0o600)
  const users = JSON.parse(readFileSync(access, 'utf8'))
  assert.equal(Object.keys(users), ['admin', 'client', 'billing'])
  assert.is(users.billing.librdkafka['sasl.password'], 'its-own')
  assert.match(users.billing.java['ssl.truststore.certificates'], 'BEGIN CERTIFICATE')
  await ctrlC(program)
  assert.not.match(program.lines.join(), 'its-own')
})

test.run()
