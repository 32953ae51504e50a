/** `samsa run -- COMMAND`: the command gets a cluster, and its exit code is that of `samsa run`. */

import { existsSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { temporaryFolder } from '../../support/folders.ts'
import { HANG_MS } from '../../support/hang.ts'
import { startSamsa } from '../../support/launch/samsa.ts'
import { unlessWindows } from '../../support/platform.ts'
import { freePorts } from '../../support/ports.ts'
import { realSuite } from '../../support/real-suite.ts'

const test = realSuite('samsa run')

const dir = temporaryFolder()

const samsa = (...args: string[]) => startSamsa(['run', ...args], { env: { TMPDIR: dir } })

const temporary = () => readdirSync(dir).filter((name) => name.startsWith('samsa-'))

test('the command gets the addresses and its own options, and its exit code is returned', async () => {
  const script = `
    import { Kafka, logLevel } from 'kafkajs'
    const brokers = process.env.KAFKA_BROKERS.split(',')
    const admin = new Kafka({ brokers, logLevel: logLevel.NOTHING, connectionTimeout: ${HANG_MS} }).admin()
    await admin.connect()
    const found = await admin.describeCluster()
    await admin.disconnect()
    console.log(found.brokers.length, found.clusterId, process.env.KAFKA_BOOTSTRAP_SERVERS === brokers.join(), process.argv.at(-1))
    process.exit(7)`
  const command = [process.execPath, '--input-type=module', '-e', script, '--', '--brokers']
  const program = samsa(
    '--brokers',
    '2',
    '--cluster-id',
    'MkU3OEVBNTcwNTJENDM2Qg',
    '--',
    ...command,
  )
  assert.is(await program.exited, 7, program.errors.join('\n'))
  assert.equal(program.lines, ['2 MkU3OEVBNTcwNTJENDM2Qg true --brokers'])
  assert.equal(temporary(), [])
})

test('a failed command is told of --brokers only if it has asked a broker that does not lead', async () => {
  const outputOf = async (script: string) => {
    const program = samsa('--topic', 'orders', '--', process.execPath, '-e', script)
    assert.is(await program.exited, 1)
    return program.errors.join('\n')
  }
  const listOffsetsOfOrders =
    '0000002b 0002 0001 00000001 000174 ffffffff 00000001 00066f7264657273 00000001 00000000 ffffffffffffffff'
  const askingEach = `process.exitCode = 1
    for (const address of process.env.KAFKA_BROKERS.split(',')) {
      const socket = net.connect(...address.split(':').reverse()).on('data', () => socket.destroy())
      socket.write('${listOffsetsOfOrders.replaceAll(' ', '')}', 'hex')
    }`
  assert.match(
    await outputOf(askingEach),
    /^samsa: the client t has sent a ListOffsets for orders .* add --brokers 1$/,
  )
  assert.is(await outputOf('process.exit(1)'), '')
})

test('with --advertised-host, the command gets the brokers by that name', async () => {
  const command = [process.execPath, '-p', 'process.env.KAFKA_BROKERS']
  const program = samsa('--brokers', '1', '--advertised-host', 'localhost', '--', ...command)
  await program.line(/^localhost:\d+$/)
  assert.is(await program.exited, 0)
})

test('--port may repeat the port of a listener, but not contradict it', async () => {
  const [port] = await freePorts(1)
  const run = (given: number) =>
    samsa(
      '-b1',
      `-p${given}`,
      `--config=listeners=PLAINTEXT://127.0.0.1:${port}`,
      process.execPath,
      '-v',
    )
  assert.is(await run(port!).exited, 0)
  assert.is(await run(port! + 1).exited, 1)
})

test('with --check, the risks follow on standard error, and output and exit code stay', async () => {
  const script = `
    import { Kafka, logLevel } from 'kafkajs'
    const brokers = [process.env.KAFKA_BROKERS]
    const producer = new Kafka({ clientId: 'shop', brokers, logLevel: logLevel.NOTHING, connectionTimeout: ${HANG_MS} }).producer()
    await producer.connect()
    await producer.send({ topic: 'orders', acks: 1, messages: [{ value: 'o1' }] })
    console.log('sent')
    process.exit(7)`
  const command = [process.execPath, '--input-type=module', '-e', script]
  const program = samsa('--check', '--brokers', '1', '--schema-registry', '0', '--', ...command)
  assert.is(await program.exited, 7, program.errors.join('\n'))
  assert.equal(program.lines, ['sent'])
  assert.match(
    program.errors.join('\n'),
    /shop writes to orders with acks=1.*2 risks.*samsa check/s,
  )
})

test('with --acls, a client may do only what POST /acls has allowed', async () => {
  const script = `
    import { Kafka, logLevel } from 'kafkajs'
    const { KAFKA_BROKERS, SAMSA_CONTROL } = process.env
    const post = (path, body) => fetch(SAMSA_CONTROL + path, { method: 'POST', body: JSON.stringify(body) })
    const admin = new Kafka({ brokers: [KAFKA_BROKERS], logLevel: logLevel.NOTHING, connectionTimeout: ${HANG_MS} }).admin()
    for (const name of ['orders', 'salaries']) await post('/topics/' + name, {})
    console.log('before:', ...await admin.listTopics())
    await post('/acls', { rules: [{ allow: 'Read', topic: 'orders' }] })
    console.log('after:', ...await admin.listTopics())
    await admin.disconnect()`
  const command = [process.execPath, '--input-type=module', '-e', script]
  const program = samsa('--brokers', '1', '--acls', '--control', '0', '--', ...command)
  assert.is(await program.exited, 0, program.errors.join('\n'))
  assert.equal(program.lines, ['before:', 'after: orders'])
})

test('with --schema-registry, the command finds it, and the control port can break it', async () => {
  const script = `
    const { SCHEMA_REGISTRY_URL, SAMSA_CONTROL } = process.env
    const { schemaRegistryUrl } = await (await fetch(SAMSA_CONTROL + '/cluster')).json()
    const fault = { match: { registry: 'GET /subjects' }, effect: { httpError: 503 } }
    await fetch(SAMSA_CONTROL + '/faults', { method: 'POST', body: JSON.stringify(fault) })
    const status = async () => (await fetch(SCHEMA_REGISTRY_URL + '/subjects')).status
    console.log(schemaRegistryUrl === SCHEMA_REGISTRY_URL, await status(), await status())`
  const command = [process.execPath, '--input-type=module', '-e', script]
  const options = ['--brokers', '1', '--schema-registry', '0', '--control', '0']
  const program = samsa(...options, '--', ...command)
  assert.is(await program.exited, 0, program.errors.join('\n'))
  assert.equal(program.lines, ['true 503 200'])
})

test('--control without a port takes a free one', async () => {
  const script = `fetch(process.env.SAMSA_CONTROL + '/cluster').then(({ statusText }) => console.log(statusText))`
  const program = samsa('--brokers', '1', '--control', '--', process.execPath, '-e', script)
  assert.is(await program.exited, 0, program.errors.join('\n'))
  assert.equal(program.lines, ['OK'])
})

test('the help says in words what --control does without a port', async () => {
  const program = samsa('--help')
  assert.is(await program.exited, 0)
  const help = program.lines.join(' ').replace(/\s+/g, ' ')
  assert.match(help, /--control \[port] [^-]* as without a value --\w/)
})

test('a signal is forwarded to the command, and a killed command gives the exit code that shells use', async () => {
  const trap = `trap 'echo told; exit 3' TERM; echo waits; while :; do sleep 0.1; done`
  const program = samsa('--brokers', '1', '--', 'sh', '-c', trap)
  await program.line(/waits/)
  program.child.kill('SIGTERM')
  assert.is(await program.exited, 3)
  assert.equal(program.lines, ['waits', 'told'])
  const killed = samsa('--brokers', '1', '--', 'sh', '-c', 'kill -9 $$')
  assert.is(await killed.exited, 128 + 9)
  assert.equal(temporary(), [])
})

test('--data keeps the cluster, and an unknown command ends with 127', async () => {
  const data = join(dir, 'kept')
  const program = samsa('--brokers', '1', '--data', data, '--', 'no-such-command')
  assert.is(await program.exited, 127)
  assert.equal(program.errors, ['samsa: no-such-command: command not found'])
  assert.ok(existsSync(join(data, 'node-1', '.kafka_cleanshutdown')))
})

test('a script from Windows, a line for the shell and a plain file get their remedies', async () => {
  if (!unlessWindows('#! lines')) return
  const [script, plain] = [join(dir, 'windows.sh'), join(dir, 'plain.sh')]
  writeFileSync(script, '#!/bin/sh\r\necho\r\n', { mode: 0o755 })
  writeFileSync(plain, '')
  for (const [command, remedy] of [
    [script, 'line ends to LF'],
    ['node --version', 'sh -c'],
    [plain, 'chmod +x'],
  ] as const) {
    const program = samsa('--brokers', '1', '--', command)
    await program.exited
    assert.match(program.errors.join(), remedy)
  }
})

test('a command that the system rejects at once is named, and the cluster stops cleanly', async () => {
  const data = join(dir, 'refused')
  const program = samsa('--brokers', '1', '--data', data, '--', 'x'.repeat(5000))
  assert.match(String(await program.exited), /^12[67]$/)
  assert.match(program.errors.join(), /^samsa: x+: /)
  assert.ok(existsSync(join(data, 'node-1', '.kafka_cleanshutdown')))
})

test('an empty command, as from a variable that is not set, is rejected', async () => {
  const program = samsa('--', '')
  assert.is(await program.exited, 1)
  assert.equal(program.errors, ['samsa: name a command, such as samsa run -- npm test'])
})

test.run()
