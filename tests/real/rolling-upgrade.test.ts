/**
 * Processes of three builds in one cluster over NATS (N15): the release 0.7, today's code, and
 * today's code with one more version of Fetch.
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { connect } from 'nats'
import * as assert from 'uvu/assert'
import { linkToNats } from '../../actors/nats/link.ts'
import manifest from '../../package.json' with { type: 'json' }
import { describeCluster } from '../../runtime/client/nodes.ts'
import { produce } from '../../runtime/client/produce.ts'
import { readAllRecords } from '../../runtime/client/records.ts'
import { describeVersions } from '../../runtime/client/versions.ts'
import { systemClock } from '../../runtime/system/clock.ts'
import { baselineVersions } from '../../transport/links/baseline.ts'
import { PREFIX_BYTES, readPrefix } from '../../transport/links/nats/prefix.ts'
import { headOf } from '../../transport/links/rpc.ts'
import { queryVersions } from '../../transport/links/versions.ts'
import { Fetch } from '../../transport/messages/01-fetch.ts'
import {
  createTopic,
  fullIsr,
  readAll,
  startWriting,
} from '../cluster/testkit/cluster/support/clients.ts'
import { temporaryFolder } from '../support/folders.ts'
import { eventually, HANG_MS, until } from '../support/hang.ts'
import { combined, type ProcessCluster, startProcesses } from '../support/launch/clusters.ts'
import { samsaFile } from '../support/launch/samsa.ts'
import { openClient } from '../support/patient/client.ts'
import { skipUnless } from '../support/peers.ts'
import { type Program, runSync } from '../support/processes.ts'
import { realSuite } from '../support/real-suite.ts'
import { cloneInto } from './package/project.ts'
import { build, buildPreviousRelease, PREVIOUS_RELEASE } from './support/builds.ts'

const [, TODAY] = Fetch.versions
const options = { timeoutMs: HANG_MS, lane: 'control' } as const
const test = realSuite('rolling upgrades')

/** Raises the version as docs/internals/contributing.md describes. */
async function buildNext(): Promise<string[]> {
  const dir = temporaryFolder()
  await cloneInto(dir)
  const version = new RegExp(`(?<=versions: \\[\\d+, |FETCH_VERSION = )${TODAY}`)
  for (const file of [
    'transport/messages/01-fetch.ts',
    'actors/apis/01-fetch.ts',
    'actors/apis/01-fetch-metadata.ts',
    'actors/quorum/fetch-wire.ts',
    'actors/replica/follower/follower.ts',
  ]) {
    const text = readFileSync(join(dir, file), 'utf8')
    assert.match(text, version, file)
    writeFileSync(join(dir, file), text.replace(version, String(TODAY + 1)))
  }
  return build(dir)
}

const logOf = ({ lines, errors }: Program) => [...lines, ...errors]
const serverOf = ({ nats }: ProcessCluster) => ({ servers: [`127.0.0.1:${nats.port}`] })

/** The versions of the fetches by api, sender and receiver. */
async function watchFetches(cluster: ProcessCluster) {
  const connection = await connect(serverOf(cluster))
  const seen = new Map<string, { ends: number[]; version: number }>()
  connection.subscribe('samsa.*.node.>', {
    callback(_, { subject, data }) {
      const [, to, api] = /node\.(\d+)\.(?:bulk\.)?(Fetch|Fetch\.metadata)$/.exec(subject) ?? []
      const message = Buffer.from(data)
      const prefix = readPrefix(message)
      if (api === undefined || prefix?.offset !== 0) return
      const ends = [prefix.from.nodeId, Number(to)]
      seen.set(`${api} ${ends}`, { ends, version: headOf(message.subarray(PREFIX_BYTES)).version })
    },
  })
  return { seen, close: () => connection.close() }
}

/** Broker 1 is the last in-sync replica, and loses its directory. Only broker 3 has both records (P27). */
async function recoverLostLog(asks: string[], responses: string[]) {
  const brokers = [1, 2, 3].map((id) => ({ id, roles: 'broker' as const }))
  await using cluster = await startProcesses(
    [...brokers, { id: 4, roles: 'controller' }],
    {},
    { samsa: responses },
  )
  const { bootstrap, folder, node } = cluster
  using client = openClient({ bootstrapServers: bootstrap })
  for (const { program } of cluster.nodes) await program!.line(/ready/)
  await createTopic(bootstrap, {
    topic: 'orders',
    replicaAssignment: [{ partition: 0, replicas: [1, 2, 3] }],
  })
  for (const [value, id] of Object.entries({ a: 2, b: 3 })) {
    await produce(client, 'orders', [{ value }])
    await node(id).stop()
  }
  await node(1).stop()
  for (const name of ['orders-0', '.kafka_cleanshutdown'])
    rmSync(join(folder, 'data-1', name), { recursive: true })
  node(2).start()
  node(1).start(asks)
  await until(() => logOf(node(1).program!).some((line) => /waits for.* broker 3/.test(line)))
  node(3).start()
  await fullIsr(bootstrap, 'orders')
  assert.equal(
    (await readAllRecords(client, 'orders')).map(({ value }) => String(value)),
    ['a', 'b'],
  )
}

if (runSync('git', ['rev-parse', `${PREVIOUS_RELEASE}^{commit}`]).status !== 0) {
  console.log(`SKIP needs the commit ${PREVIOUS_RELEASE}: git fetch --unshallow brings it`)
} else if (skipUnless('nats-server')) {
  const released = { samsa: await buildPreviousRelease(), fetch: 18 }
  const today = { samsa: [samsaFile], fetch: TODAY }
  const next = { samsa: await buildNext(), fetch: TODAY + 1 }
  const startReleased = async (count: number) => {
    const flags = ['--log-level', 'debug']
    const cluster = await startProcesses(combined(count), {}, { samsa: released.samsa, flags })
    for (const { program } of cluster.nodes) await program!.line(/ready/)
    return cluster
  }

  test('a node of 0.7 serves the whole baseline', async () => {
    await using cluster = await startReleased(1)
    const bus = linkToNats({
      clusterId: 'AAAAAAAAQACAAAAAAAAAAQ',
      self: { nodeId: 9, incarnationId: Buffer.alloc(16, 9).toString('base64url') },
      clock: systemClock,
      nats: serverOf(cluster),
    })
    await bus.connect()
    const { versions } = await queryVersions(bus, 1, options).finally(bus.close)
    for (const [name, [lowest, highest]] of baselineVersions) {
      const served = versions.get(name)
      assert.ok(served && served[0] <= lowest && highest <= served[1], name)
    }
  })

  for (const [name, asks, responses] of [
    ['a broker copies its lost log from brokers of 0.7', today, released],
    ['a broker of 0.7 copies its lost log from newer ones', released, today],
  ] as const)
    test(name, () => recoverLostLog(asks.samsa, responses.samsa))

  test('a broker tells the version of a dedicated controller, before and after its upgrade', async () => {
    const layout = [
      { id: 1, roles: 'broker' },
      { id: 2, roles: 'controller' },
    ] as const
    await using cluster = await startProcesses([...layout], {}, { samsa: released.samsa })
    using client = openClient({ bootstrapServers: cluster.bootstrap })
    const versions = async () =>
      [...(await describeVersions(client, (await describeCluster(client)).nodes)).values()]
        .map(({ version }) => version)
        .join()
    const untilShown = (...expected: string[]) =>
      eventually('the versions', versions, (found) => found === expected.join())
    async function restart(id: number, { samsa } = today) {
      await cluster.node(id).stop()
      cluster.node(id).start(samsa)
    }
    await untilShown('0.7.0', '0.7.0')
    await restart(1)
    await untilShown(manifest.version, '0.7.0')
    await restart(2)
    await untilShown(manifest.version, manifest.version)
    await restart(1, released)
    await untilShown('0.7.0', manifest.version)
    await restart(2)
    await untilShown('0.7.0', manifest.version)
  })

  test('under load, 0.7 is upgraded to a build with a new version of Fetch, and rolled back', async () => {
    const cluster = await startReleased(3)
    const { bootstrap, nodes } = cluster
    const programs = nodes.map(({ program }) => program!)
    const builds = new Map(nodes.map(({ id }) => [id, released]))
    try {
      await createTopic(bootstrap, { topic: 'orders', numPartitions: 3, replicationFactor: 3 })
      const writing = await startWriting(bootstrap, 'orders')
      const steps = [
        [3, today],
        [1, next],
        [2, today],
        [3, next],
        [2, next],
        [1, today],
        [1, released],
        [2, released],
        [3, released],
      ] as const
      for (const [id, build] of steps) {
        const node = cluster.node(id)
        await node.stop()
        node.start(build.samsa)
        builds.set(id, build)
        programs.push(node.program!)
        await node.program!.line(/ready/)
        await fullIsr(bootstrap, 'orders')
        await writing.goesOn()
        const { seen, close } = await watchFetches(cluster)
        const areAgreed = () =>
          ['Fetch ', 'Fetch.metadata '].every(
            (api) => [...seen.keys()].filter((key) => key.startsWith(api)).length >= 2,
          ) &&
          [...seen.values()].every(
            ({ ends, version }) =>
              version === Math.min(...ends.map((end) => builds.get(end)!.fetch)),
          )
        await until(
          areAgreed,
          () => `the highest common versions: ${JSON.stringify([...seen])}`,
        ).finally(close)
      }
      await readAll(bootstrap, 'orders', await writing.end())
      const wrong = /"level":[56]0|is not served|UNSUPPORTED_VERSION/
      assert.equal(
        programs.flatMap(logOf).filter((line) => wrong.test(line)),
        [],
      )
    } finally {
      await cluster.close()
    }
  })
}

test.run()
