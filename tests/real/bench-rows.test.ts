/**
 * Runs benchmark rows of each kind, tiny ones, for Kafka and Samsa, and checks that they yield
 * their figures. No times are asserted. ROWS=all runs all kinds of rows.
 */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { controllersWorkload } from '../bench/scale/controllers.ts'
import type { SizedResult } from '../bench/scale/sized.ts'
import type { BothFences, Comparison } from '../bench/table.ts'
import { bundle } from '../support/bundles.ts'
import { HANG_MS } from '../support/hang.ts'
import { quickJvms } from '../support/kafka-tools.ts'
import { skipUnless } from '../support/peers.ts'
import { root, run } from '../support/processes.ts'

const bench = await bundle('tests/bench/run.ts')
const isAll = process.env['ROWS'] === 'all'
/** A slow machine must not let a session expire. But the rows that kill a node wait for just that. */
const session = isAll ? [] : ['--session', String(HANG_MS)]

async function compared(names: string[], args: string[] = [], env: NodeJS.ProcessEnv = {}) {
  const size = [
    '--heat',
    'warm',
    '--shared',
    '--scale',
    '0.01',
    '--pairs',
    '1',
    '--json',
    ...session,
  ]
  const lines = await run(process.execPath, [bench, '--workload', ...names, ...size, ...args], {
    cwd: root,
    env,
  })
  const { fences } = JSON.parse(lines.pop()!) as { fences: BothFences }
  assert.is(fences.ours.false, 0)
  const found = lines.map((line) => {
    const { workload, ours, theirs } = JSON.parse(line) as Comparison
    assert.is(ours.length, 1)
    assert.equal(Object.keys(ours[0]!), Object.keys(theirs[0]!))
    for (const value of Object.values({ ...ours[0], ...theirs[0] })) assert.ok(value >= 0)
    return [workload, Object.keys(ours[0]!)] as const
  })
  return Object.fromEntries(found)
}

if (skipUnless('java', 'kafka-jars', 'go', 'nats-server')) {
  const test = suite('The rows of the benchmark')
  const fast = ['throughput', 'cpu', 'p50', 'p99', 'p999', 'peak', 'clientCpu', 'clientCores']
  const paced = ['p50', 'p99', 'p999', 'cpu', 'clientCpu']
  const read = ['throughput', 'cpu', 'peak', 'clientCpu', 'clientCores']

  const others: Record<string, string[]> = {
    'produce-1k-zstd': fast,
    'produce-1k-tls': fast,
    'consume-6-tls': read,
    'produce-1000-partitions': fast,
    compaction: ['cpuSeconds'],
    'end-to-end': paced,
    'java-end-to-end': paced,
    'kill-leader': ['gap'],
    'kill-controller': ['gap'],
    'start-2gb': ['time'],
    rest: ['memory', 'load'],
    'npm-test': ['time'],
    'java-produce': ['throughput', 'p50', 'p99', 'p999', 'cpu', 'peak', 'clientCpu'],
    'java-consume': ['throughput', 'cpu', 'peak', 'clientCpu'],
    'share-6': ['throughput', 'peak', 'clientCpu'],
  }

  test('embedded rows yield their figures for both sides', async () => {
    const rows: Record<string, string[]> = {
      'rate-4000': paced,
      'consume-6': read,
      'mixed-memory': ['memory', 'growth', 'peak', 'minutes'],
      'topic-1000': ['create', 'delete', 'cpuSeconds'],
      ...(isAll ? others : {}),
    }
    // Only root may drop the page cache.
    if (isAll && process.getuid?.() === 0) rows['consume-disk'] = read
    assert.equal(await compared(Object.keys(rows), ['--embedded'], quickJvms()), rows)
  })

  test('the row over NATS yields its figures for both sides', async () => {
    const raft = ['throughput', 'p75', 'p99', 'p999', 'cores']
    assert.equal(await compared(['raft'], [], quickJvms()), { raft })
  })

  if (isAll) {
    test('nodes over NATS take writes over TLS', async () => {
      assert.equal(await compared(['produce-1k-tls'], [], quickJvms()), { 'produce-1k-tls': fast })
    })

    test('the controllers alone yield their figures', async () => {
      const args = [
        '--workload',
        'scale-controllers',
        '--sizes',
        '2000',
        '--scale',
        '0.1',
        '--json',
      ]
      const [line] = await run(process.execPath, [bench, ...args])
      const { measures } = JSON.parse(line!) as SizedResult
      assert.equal(Object.keys(measures), Object.keys(controllersWorkload.figures))
    })
  }

  test.run()
}
