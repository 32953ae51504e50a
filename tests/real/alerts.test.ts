/** Causes what the alerts of `examples/prometheus/alerts.yml` are for, while a real Prometheus watches. */
import { spawnSync } from 'node:child_process'
import { readFileSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import { type Cluster, startCluster } from '../../packages/npm/index.ts'
import { alterConfigs } from '../../runtime/client/configs.ts'
import { describeQuorum } from '../../runtime/client/quorum.ts'
import { machineCertificate, newKey, siteAuthority } from '../../runtime/system/certificates.ts'
import { samsaOn, succeeded } from '../cluster/cli/support/admin-commands.ts'
import { temporaryFolder } from '../support/folders.ts'
import { openClient } from '../support/patient/client.ts'
import { skipUnless } from '../support/peers.ts'
import { applies } from '../support/platform.ts'
import { PASSWORD, type Prometheus, readExample, startPrometheus } from './support/prometheus.ts'

const disk = temporaryFolder()
const dataDir = join(disk, 'data')
const keyStore = join(temporaryFolder(), 'node.pem')
let cluster: Cluster
let prometheus: Prometheus

function mountSmallDisk(): boolean {
  const { status } = spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=64m', 'samsa', disk])
  if (status === 0) process.prependListener('exit', () => spawnSync('umount', ['--lazy', disk]))
  return applies(status === 0, 'mounting a small disk needs root on Linux')
}

function writeCertificate(days: number, otherKey?: string): void {
  const own = { host: 'localhost', key: newKey(), days, nowMs: Date.now() }
  writeFileSync(
    keyStore,
    (otherKey ?? own.key) + machineCertificate(siteAuthority('test', own.nowMs), own),
  )
}

async function assertFires(alert: string, cause: () => unknown): Promise<void> {
  await prometheus.untilTrue(`absent(ALERTS{alertname="${alert}"})`)
  await cause()
  await prometheus.untilTrue(`ALERTS{alertname="${alert}",alertstate="firing"}`)
}

async function configure(type: 'topic' | 'broker', name: string, key: string, value: string) {
  const client = openClient({ bootstrapServers: cluster.brokers })
  await alterConfigs(client, { type, name }, new Map([[key, value]])).finally(client.close)
}

const samsa = (words: string) => samsaOn(cluster.bootstrapServers)(words.split(' '))

async function activeController(): Promise<number> {
  await cluster.until.ready()
  const client = openClient({ bootstrapServers: cluster.brokers })
  return (await describeQuorum(client).finally(client.close))!.leader.id
}

async function fillSegments(topic: string): Promise<void> {
  for (let at = 0; at < 3; at++)
    await cluster.produce(topic, [{ key: 'a', value: 'x'.repeat(600_000) }])
}

test.before(async () => {
  writeCertificate(365)
  const config = { 'segment.bytes': 1024 * 1024 }
  cluster = await startCluster({
    dataDir,
    console: true,
    config: {
      'console.password': PASSWORD,
      'log.cleaner.backoff.ms': 200,
      'replica.lag.time.max.ms': 2_000,
      listeners: 'PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0',
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT',
      'ssl.keystore.type': 'PEM',
      'ssl.keystore.location': keyStore,
    },
    topics: {
      orders: { partitions: 3 },
      damaged: { replicas: [[1]], config },
      slow: { replicas: [[2]], config },
    },
  })
  const alerts = readExample('alerts.yml')
    .replace('> 3600000', '> 3000')
    .replace('< 30)', '< 5)')
    .replaceAll('[5m]', '[10s]')
  prometheus = await startPrometheus(cluster, alerts)
  await prometheus.untilTrue('count(samsa_node_info) == 3')
})

test.after(async () => {
  await Promise.all([prometheus.stop(), cluster.close()])
})

test("each query of Grafana's dashboard has data", async () => {
  await cluster.produce('orders', [{ value: 'a book' }])
  await succeeded(samsa('groups reset billing --topic orders --to beginning'))
  const { panels } = JSON.parse(readExample('dashboard.json'))
  for (const { targets } of panels) {
    for (const { expr } of targets)
      await prometheus.untilTrue(expr.replaceAll('$__rate_interval', '1m'))
  }
})

test('a certificate has ten days left', () =>
  assertFires('SamsaCertificateExpires', () => writeCertificate(10)))

test('that alert lasts while the listener cannot use the renewed file', async () => {
  const expiry = 'samsa_certificate_expiry_timestamp_seconds{instance="node-1"}'
  // The alert fires as soon as one node has read the file. This node must have read it too.
  await prometheus.untilTrue(`${expiry} - time() < 11 * 86400`)
  writeCertificate(365, newKey())
  await prometheus.untilTrue(`timestamp(${expiry}) > ${Date.now() / 1_000 + 2}`)
  await prometheus.untilTrue(`${expiry} - time() < 11 * 86400`)
  writeCertificate(365)
  await prometheus.untilTrue('absent(ALERTS{alertname="SamsaCertificateExpires"})')
})

test('another program fills the disk', async () => {
  const { bavail, bsize } = statfsSync(disk)
  const ballast = join(disk, 'ballast')
  await assertFires('SamsaDiskAlmostFull', () =>
    writeFileSync(ballast, Buffer.alloc(Math.floor(0.9 * bavail * bsize))),
  )
  rmSync(ballast)
})

test('a disk is slow', async () => {
  await assertFires('SamsaSlowSyncs', () => cluster.disk(3).slow({ ms: 400 }))
  cluster.disk(3).heal()
})

test('the cleaner meets a damaged segment', () =>
  assertFires('SamsaUncleanableLog', async () => {
    await fillSegments('damaged')
    const segment = join(dataDir, 'node-1/damaged-0', `${'0'.repeat(20)}.log`)
    writeFileSync(segment, readFileSync(segment).fill(0, 1_000, 2_000))
    await configure('topic', 'damaged', 'cleanup.policy', 'compact')
  }))

test('the link of a follower breaks again and again', () =>
  assertFires('SamsaIsrFlaps', async () => {
    const active = await activeController()
    const [leader = 0, follower = 0] = [1, 2, 3].filter((id) => id !== active)
    await cluster.createTopic('flaps', {
      replicas: [[leader, follower]],
      config: { 'min.insync.replicas': 1 },
    })
    const shrinks = `kafka_server_replicamanager_isrshrinks_total{instance="node-${leader}"}`
    for (let times = 0; times < 5; times++) {
      // Two changes between two scrapes would count as one.
      await prometheus.untilTrue(`timestamp(${shrinks}) > ${Date.now() / 1_000}`)
      await cluster.until.inSync('flaps')
      cluster.network.cut([leader, follower])
      await cluster.produce('flaps', [{ value: 'a book' }])
      cluster.heal()
    }
  }))

// Restarts reset the counter of shrinks, which could fire the alert above before its test.
test("the quorum's leader is killed again and again", () =>
  assertFires('SamsaFrequentElections', async () => {
    for (let times = 0; times < 6; times++) {
      const leader = cluster.node(await activeController())
      leader.kill()
      await leader.start()
    }
  }))

test('a voter runs, but does not fetch', async () => {
  const voter = ((await activeController()) % 3) + 1
  const others = [1, 2, 3].filter((id) => id !== voter)
  await assertFires('SamsaVoterMissing', () => cluster.network.partition([[voter], others]))
  await prometheus.untilTrue(`ALERTS{alertname="SamsaNodeCutOff",instance="node-${voter}"}`)
  cluster.heal()
  await cluster.until.ready()
})

test('the cleaner is throttled to a standstill', () =>
  assertFires('SamsaCleanerStuck', async () => {
    await fillSegments('slow')
    await configure('broker', '', 'log.cleaner.io.max.bytes.per.second', '1000')
    await configure('topic', 'slow', 'cleanup.policy', 'compact')
  }))

if (skipUnless('prometheus') && mountSmallDisk()) test.run()
