/**
 * The quorum alone, with three voters: Kafka's own `kafka.tools.TestRaftServer` in three JVMs, and
 * `samsa raft-perf` in one process, or in three with a NATS server.
 *
 * Kafka's server reports bytes per second over its last 30 to 60 seconds, and p75, p99 and p99.9 of
 * the latency up to 249 ms, where its histogram ends.
 */
import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { startNats } from '../../support/launch/nats.ts'
import { writeNodeFile } from '../../support/launch/nodes.ts'
import { kafkaLibs } from '../../support/peers.ts'
import { freePort, freePorts, loopback } from '../../support/ports.ts'
import { killAll, type Program, start } from '../../support/processes.ts'
import { cpuSeconds } from '../gauge.ts'
import { natsServer } from '../go-programs.ts'
import type { Measures } from '../workloads/workload.ts'
import { directoryId } from './kafka.ts'
import { samsaCli } from './samsa-processes.ts'
import { type Form, nodeIds } from './system.ts'

export type RaftLoad = {
  recordSize: number
  /** Records per second; 0 means as many as are committed. */
  throughput: number
  lingerMs: number
  warmUpSeconds: number
  seconds: number
}

/**
 * The last rate of a search in records per second, and whether a higher one is known to be too
 * much.
 */
const sought = { rate: 100_000, isKnown: false }
const step = 1.15
/** The share of the offered rate that must be committed, since the reported figure varies. */
const heldPart = 0.9

export async function kafkaRaft(dir: string, load: RaftLoad): Promise<Measures> {
  if (load.throughput === 0) return kafkaRaftAtMost(dir, load)
  const { throughput } = load
  const found = await kafkaRaftAt(dir, load)
  if (found === undefined) throw new Error(`Kafka's servers do not hold ${throughput} records/s`)
  return found
}

/**
 * Kafka's test server has no back-pressure: if it gets more than it commits, it ends after a while.
 */
async function kafkaRaftAtMost(dir: string, load: RaftLoad): Promise<Measures> {
  for (let best: Measures | undefined; ;) {
    const { rate } = sought
    const data = join(dir, String(rate))
    const found = await kafkaRaftAt(data, { ...load, throughput: rate })
    rmSync(data, { recursive: true })
    const isHeld = found !== undefined && found['throughput']! * 1e3 >= rate * heldPart
    if (isHeld && !sought.isKnown) {
      best = found
      sought.rate = Math.round(rate * step)
      continue
    }
    if (!isHeld) {
      sought.isKnown = true
      sought.rate = Math.round(rate / step)
    }
    const most = best ?? found
    if (most !== undefined) return most
  }
}

/** @returns undefined if a server has ended meanwhile */
async function kafkaRaftAt(dir: string, load: RaftLoad): Promise<Measures | undefined> {
  const ports = await freePorts(nodeIds.length)
  const voters = nodeIds.map((id, index) => `${id}@127.0.0.1:${ports[index]}`).join(',')
  const config = {
    'controller.quorum.voters': voters,
    'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT',
    'controller.quorum.append.linger.ms': load.lingerMs,
  }
  const servers = nodeIds.map((id, index) => {
    mkdirSync(join(dir, `data-${id}`), { recursive: true })
    const file = writeNodeFile(dir, id, { controller: loopback(ports[index]!) }, config)
    return start('java', [
      ...['-Xmx1G', '-Xms1G', '-server', '-XX:+UseG1GC', '-cp', `${kafkaLibs}/*`],
      ...['kafka.tools.TestRaftServer', '--config', file, '--replica-directory-id', directoryId()],
      ...['--throughput', String(load.throughput), '--record-size', String(load.recordSize)],
    ])
  })
  try {
    await Promise.race(servers.map((server) => server.line(/^Throughput/)))
    await sleep(load.warmUpSeconds * 1_000)
    const pids = servers.map(({ child }) => child.pid!)
    const before = cpuSeconds(pids)
    await sleep(load.seconds * 1_000)
    const cores = (cpuSeconds(pids) - before) / load.seconds
    if (servers.some(({ child }) => child.exitCode !== null)) return undefined
    const { bytes, ...latencies } = longestLeader(servers).lines.map(statsOf).findLast(isThere)!
    return { throughput: bytes / load.recordSize / 1e3, ...latencies, cores }
  } finally {
    await killAll(servers)
  }
}

/** Only the leader reports figures. */
const longestLeader = (servers: Program[]): Program =>
  servers.reduce((most, server) => (server.lines.length > most.lines.length ? server : most))

type Stats = { bytes: number; p75: number; p99: number; p999: number }

function statsOf(line: string): Stats | undefined {
  const [, ...found] =
    /^Throughput \(bytes\/second\): ([\d.]+), Latency \(ms\): ([\d.]+) p75 ([\d.]+) p99 ([\d.]+) p999/.exec(
      line,
    ) ?? []
  const [bytes, p75, p99, p999] = found.map(Number)
  return bytes === undefined ? undefined : { bytes, p75: p75!, p99: p99!, p999: p999! }
}

const isThere = (stats: Stats | undefined): stats is Stats => stats !== undefined

export async function samsaRaft(dir: string, form: Form, load: RaftLoad): Promise<Measures> {
  const port = await freePort()
  const nats = form === 'processes' ? startNats(port, {}, natsServer) : undefined
  try {
    const perf = start(process.execPath, [
      ...[samsaCli, 'raft-perf', '--json', '--data', dir],
      ...['--record-size', String(load.recordSize), '--throughput', String(load.throughput)],
      ...['--linger', String(load.lingerMs), '--warm-up', String(load.warmUpSeconds)],
      ...['--seconds', String(load.seconds)],
      ...(nats === undefined ? [] : ['--nats', loopback(port)]),
    ])
    const { pids } = JSON.parse(await perf.line(/"warming"/)) as { pids: number[] }
    if (nats !== undefined) pids.push(nats.child.pid!)
    await perf.line(/"measuring"/)
    const before = cpuSeconds(pids)
    const measured = JSON.parse(await perf.line(/"measured"/)) as Record<string, number>
    const cores = (cpuSeconds(pids) - before) / load.seconds
    await perf.exited
    const { recordsPerSecond, p75, p99, p999 } = measured
    return { throughput: recordsPerSecond! / 1e3, p75: p75!, p99: p99!, p999: p999!, cores }
  } finally {
    await nats?.stop()
  }
}
