/** Several registries share `_schemas` on one cluster. Their state here is a map of keys and values. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Logger } from '../../../actors/ports/logger.ts'
import { type Cluster, startCluster } from '../../../packages/npm/index.ts'
import { SchemaLogError } from '../../../registry/log/failure.ts'
import { openSchemaLog, type SchemaLogPorts } from '../../../registry/log/schema-log.ts'
import type { Client } from '../../../runtime/client/client.ts'
import { alterConfigs } from '../../../runtime/client/configs.ts'
import { produce } from '../../../runtime/client/produce.ts'
import { createTopic, deleteTopics } from '../../../runtime/client/topics.ts'
import { InvariantError } from '../../../util/invariant.ts'
import { HANG_MS } from '../../support/hang.ts'
import { openClient } from '../../support/patient/client.ts'

const test = suite('the log of schemas')
const TOPIC = '_schemas'
const ignore = () => {}
const log: Logger = { debug: ignore, info: ignore, warn: ignore, error: ignore, child: () => log }
const opened: { close(): void }[] = []
let cluster: Cluster
let admin: Client

function open(ports: Partial<SchemaLogPorts> = {}) {
  const state = new Map<string, string>()
  const schemas = openSchemaLog({
    client: openClient({ bootstrapServers: cluster.bootstrapServers }),
    log,
    image: () => undefined,
    halt: (why) => assert.unreachable(String(why)),
    timeoutMs: HANG_MS,
    ...ports,
    apply(key, value) {
      if (key === 'broken') throw new Error('no JSON')
      if (value === null) state.delete(key)
      else state.set(key, value)
    },
    clear: () => state.clear(),
  })
  opened.push(schemas)
  const nextId = () =>
    schemas.write(() => {
      const id = Number(state.get('id') ?? 0) + 1
      return { records: [{ key: 'id', value: String(id) }], result: id }
    })
  const put = (key: string, value: string | null) =>
    schemas.write(() => ({ records: [{ key, value }], result: undefined }))
  return { ...schemas, state, nextId, put }
}

async function failureOf(work: Promise<unknown>): Promise<string> {
  const why = await work.then(ignore, (error) => error)
  assert.instance(why, SchemaLogError)
  return `${why.code} ${why.message}`
}

async function untilAllBrokers(holds: (partitions: number) => boolean): Promise<void> {
  for (const node of cluster.bootstrapServers.split(',')) {
    const client = admin.fork(node)
    while (!holds((await client.metadata([TOPIC])).topics[0]?.partitions.length ?? 0));
    client.close()
  }
}

async function deleteSchemas(): Promise<void> {
  await deleteTopics(admin, [TOPIC])
  await untilAllBrokers((partitions) => partitions === 0)
}

test.before(async () => {
  cluster = await startCluster({ brokers: 3 })
  admin = openClient({ bootstrapServers: cluster.bootstrapServers })
})
test.after.each(async () => {
  for (const each of opened.splice(0)) each.close()
  await deleteSchemas()
})
test.after(async () => {
  admin.close()
  await cluster.close()
})

test('three registries that write at once give each id once, and all read the last', async () => {
  const all = [open(), open(), open()]
  const ids = await Promise.all(all.flatMap((one) => Array.from({ length: 10 }, one.nextId)))
  assert.equal(
    ids.sort((a, b) => a - b),
    Array.from({ length: 30 }, (_, at) => at + 1),
  )
  await Promise.all(all.map((one) => one.caughtUp()))
  assert.equal(
    all.map(({ state }) => state.get('id')),
    ['30', '30', '30'],
  )
  const { topics } = await admin.metadata([TOPIC])
  assert.is(topics[0]?.partitions[0]?.replicaNodes.length, 3)
})

test('a registry that pauses in its decision decides again after the others', async () => {
  const [slow, quick] = [open(), open()]
  const seen: (string | undefined)[] = []
  await slow.write(async () => {
    seen.push(slow.state.get('id'))
    if (seen.length === 1) await quick.nextId()
    return { records: [{ key: 'after', value: `${seen.at(-1)}` }], result: undefined }
  })
  assert.equal(seen, [undefined, '1'])
  assert.equal(Object.fromEntries(slow.state), { id: '1', after: '1' })
})

test('the records of other programs count, and unreadable ones are skipped', async () => {
  const one = open()
  assert.is(await one.nextId(), 1)
  const records = [
    { key: 'broken', value: '{' },
    { key: 'id', value: '41' },
  ]
  await produce(admin, TOPIC, records, { compression: 'gzip' })
  assert.equal([await one.nextId(), await open().nextId()], [42, 43])
})

test('a registry forgets its state when the topic is deleted, and creates it again', async () => {
  const one = open()
  await one.put('old', 'x')
  await deleteSchemas()
  const other = open()
  assert.equal([await other.nextId(), await other.nextId(), await one.nextId()], [1, 2, 3])
  assert.equal([...one.state.keys()], ['id'])
})

test('a topic that would lose schemas or their order is rejected with advice that works', async () => {
  await createTopic(admin, { topic: TOPIC, partitions: 1 })
  await untilAllBrokers((partitions) => partitions === 1)
  const one = open()
  assert.match(await failureOf(one.nextId()), /^50001 .* topic _schemas cleanup.policy=compact$/)
  await alterConfigs(
    admin,
    { type: 'topic', name: TOPIC },
    new Map([['cleanup.policy', 'compact']]),
  )
  while ((await one.caughtUp().catch(() => 'refused')) === 'refused');
  assert.is(await one.nextId(), 1)

  await deleteSchemas()
  await createTopic(admin, { topic: TOPIC, partitions: 2 })
  assert.match(await failureOf(one.caughtUp()), /^50001 _schemas has 2 partitions/)
})

test('a failed write does not stop the next one', async () => {
  const one = open()
  assert.match(await failureOf(one.put('large', 'x'.repeat(2 ** 21))), /^42209 .*max.message.bytes/)
  const own = new Error('incompatible')
  assert.is(await one.write(() => Promise.reject(own)).catch((why) => why), own)
  assert.is(await one.nextId(), 1)
})

test('a broken invariant in a write ends the node', async () => {
  const halted: unknown[] = []
  const one = open({ halt: (why) => halted.push(why) })
  const broken = new InvariantError('a claim')
  assert.is(await one.write(() => Promise.reject(broken)).catch((why) => why), broken)
  assert.equal(halted, [broken])
})

test('the queue of writes is bounded, and closing answers all who wait', async () => {
  const one = open()
  const failures = Array.from({ length: 1_002 }, () => failureOf(one.nextId()))
  failures.push(failureOf(one.caughtUp()))
  one.close()
  failures.push(failureOf(one.nextId()))
  assert.equal(
    [...new Set(await Promise.all(failures))],
    ['50001 the Schema Registry is stopping', '50002 1000 changes are waiting; try again later'],
  )
})

test.run()
