/**
 * Starts the Procfiles as a user does, in a separate directory and on free ports: each kind of cluster
 * formats itself, serves a client, and ends with Ctrl-C.
 */
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { logLevel } from 'kafkajs'
import * as assert from 'uvu/assert'
import { eventually, untilIs } from '../support/hang.ts'
import { Kafka } from '../support/patient/kafkajs.ts'
import { skipUnless } from '../support/peers.ts'
import { type Program, root, start } from '../support/processes.ts'
import { realSuite } from '../support/real-suite.ts'
import { repeats } from '../support/run.ts'
import { copyShape, foremen, killed, type ProcfileCopy } from './support/procfiles.ts'

const test = realSuite('Procfiles')

let dir = ''
let foreman: Program | undefined
test.after.each(async () => {
  await foreman?.stop()
  rmSync(dir, { recursive: true, force: true, maxRetries: 50 })
})

async function roundTrip({ bootstrap, replicas }: ProcfileCopy) {
  const kafka = new Kafka({ brokers: bootstrap.split(','), logLevel: logLevel.NOTHING })
  const admin = await kafka.connectedAdmin()
  await eventually(
    'every broker is registered',
    () => admin.describeCluster(),
    ({ brokers }) => brokers.length === bootstrap.split(',').length,
  )
  await admin.createTopics({
    topics: [{ topic: 'greetings', numPartitions: 3, replicationFactor: replicas }],
    waitForLeaders: true,
  })
  await admin.disconnect()
  const written = Array.from({ length: 100 }, (_, index) => `hello ${index}`)
  const producer = await kafka.connectedProducer()
  await producer.send({ topic: 'greetings', messages: written.map((value) => ({ value })) })
  await producer.disconnect()
  const read = new Set<string>()
  const consumer = await kafka.connectedConsumer({ groupId: 'readers', maxWaitTimeInMs: 100 })
  const run = () =>
    consumer.run({ eachMessage: async ({ message }) => void read.add(message.value!.toString()) })
  const crashes: string[] = []
  consumer.on(consumer.events.CRASH, async ({ payload: { error, restart } }) => {
    crashes.push(String(error))
    // KafkaJS stops for good if a connection ends during FindCoordinator, as when a slow broker is fenced.
    if (!restart && error.name === 'KafkaJSGroupCoordinatorNotFound') await run()
  })
  await consumer.subscribe({ topic: 'greetings', fromBeginning: true })
  await run()
  await untilIs('all greetings are read', written.length, () => read.size).catch((why) => {
    throw new Error([why.message, ...crashes, ...foreman!.lines.slice(-30)].join('\n'))
  })
  await consumer.disconnect()
}

/** Follows the README: its subscriber sees the subjects that it shows, once the leader is killed. */
async function watchElection(cluster: Program, { nats }: ProcfileCopy) {
  const readme = readFileSync(join(root, 'README.md'), 'utf8')
  const [, command = ''] = /^\$ node (examples\/.*) &$/m.exec(readme) ?? []
  const subjects = readme.match(/^samsa\..*/gm)
  assert.ok(command && subjects, 'the README shows an election')
  const subscriber = start(process.execPath, command.split(' '), { env: { NATS_URL: nats } })
  try {
    await subscriber.line(/subscribed/)
    const elected = cluster.lines.findLast((line) => line.includes('"to":"leader"'))
    await killed(cluster, Number(elected?.match(/"node":(\d)/)?.[1]))
    for (const subject of subjects)
      await subscriber.line(new RegExp(`^${subject.replace(/[^.]+\.node\.\d/, '[^.]+.node.\\d')}$`))
  } finally {
    await subscriber.stop()
  }
}

const shapes: [shape: string, procfile: string, by: keyof typeof foremen][] = [
  ['three-combined', 'Procfile', 'foreman'],
  ['three-combined-one-broker', 'examples/three-combined-one-broker/Procfile', 'npx nf'],
  ['three-over-tcp', 'examples/three-over-tcp/Procfile', 'npx nf'],
  ['dedicated', 'examples/dedicated/Procfile', 'foreman'],
  ['single', 'examples/single/Procfile', 'npx nf'],
]
if (repeats) shapes.push(['three-combined', 'Procfile', 'npx nf'])

for (const [shape, procfile, by] of shapes) {
  if (!skipUnless('nats-server', ...(by === 'foreman' ? (['foreman'] as const) : []))) continue
  test(`${by} start: a cluster of the kind ${shape} serves, survives a kill and stops cleanly`, async () => {
    // A node takes seconds to start from the sources, so only the smallest cluster does that.
    const copy = await copyShape(shape, procfile, shape === 'single' ? 'sources' : 'build')
    dir = copy.folder
    const program = foremen[by](dir)
    foreman = program
    await Promise.all(copy.nodes.map((id) => program.line(new RegExp(`ready {2}node=${id}\\b`))))
    await roundTrip(copy)
    if (procfile === 'Procfile' && by === 'foreman') await watchElection(program, copy)
    else await killed(program, copy.nodes[0]!)
    program.child.kill('SIGINT')
    await program.exited
    const stopped = program.lines.filter((line) => line.includes('stopping node'))
    assert.is(stopped.length, copy.nodes.length, 'every node stops cleanly')
  })
}

test.run()
