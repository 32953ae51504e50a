/** Runs the example programs of `docs/guide/clients.md`, and changes only the address. */

import { readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { startCluster } from '../../packages/npm/index.ts'
import { temporaryFolder } from '../support/folders.ts'
import { clientFolder, type Peer, peersFolder, QUICK_JVM, skipOneUnless } from '../support/peers.ts'
import { root, start } from '../support/processes.ts'
import { realSuite } from '../support/real-suite.ts'

type Runner = {
  peers: Peer[]
  file: string
  /** The directory with the packages of a Node program. */
  packages?: string
  command: (file: string, bootstrap: string) => string[]
  env?: NodeJS.ProcessEnv
}

const node = (packages: string, program = process.execPath, ...peers: Peer[]): Runner => ({
  peers,
  file: 'hello.mjs',
  packages,
  command: (file) => [program, file],
})
const python: Runner = {
  peers: ['python-clients'],
  file: 'hello.py',
  command: (file) => ['python3', file],
  env: { PYTHONPATH: join(clientFolder('python'), 'packages') },
}

const runners: Record<string, Runner> = {
  KafkaJS: node(root),
  'confluent-kafka-javascript': node(
    clientFolder('confluent_node'),
    process.execPath,
    'confluent-node',
  ),
  '@platformatic/kafka': node(peersFolder, process.execPath, 'platformatic-kafka'),
  'confluent-kafka': python,
  aiokafka: python,
  'franz-go': {
    peers: ['go-clients'],
    file: 'hello.go',
    command: (_, bootstrap) => [join(clientFolder('go'), 'hello-of-docs'), bootstrap],
  },
  "Kafka's Java client": {
    peers: ['javac', 'java-clients'],
    file: 'Hello.java',
    command: (file) => [
      'java',
      '-Xmx256m',
      ...QUICK_JVM,
      '-cp',
      `${clientFolder('java_4')}/*`,
      file,
    ],
  },
}

const page = readFileSync(join(root, 'docs/guide/clients.md'), 'utf8')
const snippets = new Map(
  [...page.matchAll(/^### (.+)\n\n```\w+\n([\s\S]+?)^```$/gm)].map(([, name, code]) => [
    name!,
    code!,
  ]),
)

const test = realSuite('client matrix, snippets')

test('every program of the page is tested', () => {
  assert.equal([...snippets.keys()].sort(), Object.keys(runners).sort())
})

for (const [name, { peers, file, packages, command, env }] of Object.entries(runners)) {
  if (!skipOneUnless(name, peers)) continue
  test(`${name} prints hello`, async () => {
    await using cluster = await startCluster({ brokers: 3 })
    const dir = temporaryFolder()
    const [first] = cluster.bootstrapServers.split(',')
    writeFileSync(join(dir, file), snippets.get(name)!.replace('127.0.0.1:9092', first!))
    if (packages !== undefined) {
      symlinkSync(join(packages, 'node_modules'), join(dir, 'node_modules'))
    }
    const [program, ...args] = command(join(dir, file), first!)
    const running = start(program!, args, env === undefined ? {} : { env })
    await running.line(/^hello$/)
    await running.stop()
  })
}

test.run()
