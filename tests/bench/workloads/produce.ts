/** Writes as fast as possible, and at fixed rates. */

import { load } from '../load.ts'
import { withTls } from '../systems/tls.ts'
import type { Bench, Heat, Measures, OnCluster } from './workload.ts'

type Fast = {
  name: string
  title: string
  records: number
  flags: Record<string, string | number>
  partitions?: number
  heats?: Heat[]
  isWarmAnyway?: true
  properties?: OnCluster['properties']
}

async function fast({ cluster, topic, scale, used }: Bench, { records, flags }: Fast) {
  const n = Math.max(1_000, Math.round(records * scale))
  const { answer, cpu, peak } = await used(() =>
    load(cluster.bootstrap, 'produce', { ...flags, t: topic, n }),
  )
  return {
    throughput: answer['perSecond']! / 1e3,
    cpu: (cpu / n) * 1e6,
    p50: answer['p50']!,
    p99: answer['p99']!,
    p999: answer['p999']!,
    peak,
    clientCpu: answer.clientCpu,
    clientCores: answer.clientCpu / answer['seconds']!,
  } satisfies Measures
}

const asFast = (one: Fast): OnCluster => ({
  kind: 'cluster',
  name: one.name,
  title: one.title,
  heats: one.heats ?? ['cold', 'warm'],
  ...(one.properties ? { properties: one.properties } : {}),
  ...(one.isWarmAnyway ? { isWarmAnyway: true } : {}),
  partitions: one.partitions ?? 6,
  measure: (bench) => fast(bench, one),
})

export const atRate = (rate: number): OnCluster => ({
  kind: 'cluster',
  name: `rate-${rate}`,
  family: 'rate',
  title: `produce 100 B at ${rate.toLocaleString('en')} records/s, linger 0`,
  heats: ['cold', 'warm'],
  partitions: 6,
  async measure({ cluster, topic, scale, used }) {
    const n = Math.max(500, Math.round(rate * 10 * scale))
    const { answer, cpu } = await used(() =>
      load(cluster.bootstrap, 'produce', { t: topic, n, s: 100, rate, linger: 0 }),
    )
    const { p50, p99, p999, clientCpu } = answer as Record<string, number>
    return { p50: p50!, p99: p99!, p999: p999!, cpu: (cpu / n) * 1e6, clientCpu: clientCpu! }
  },
})

/** Also used to warm a cluster. */
export const produceSmall = asFast({
  name: 'produce-100',
  title: 'produce 100 B, 6 partitions, batches of 64 KiB',
  records: 3_000_000,
  flags: { s: 100 },
})

export const produceOverTls = asFast({
  name: 'produce-1k-tls',
  title: 'produce 1 KiB over TLS, batches of 64 KiB',
  records: 500_000,
  flags: { s: 1_024 },
  heats: ['warm'],
  properties: withTls,
})

export const produceLz4 = asFast({
  name: 'produce-1k-lz4',
  title: 'produce 1 KiB, lz4',
  records: 500_000,
  flags: { s: 1_024, codec: 'lz4' },
})

export const produceWorkloads: OnCluster[] = [
  produceSmall,
  asFast({
    name: 'produce-1k',
    title: 'produce 1 KiB',
    records: 500_000,
    flags: { s: 1_024 },
  }),
  produceOverTls,
  asFast({
    name: 'produce-10k',
    title: 'produce 10 KiB',
    records: 50_000,
    flags: { s: 10_240 },
  }),
  produceLz4,
  asFast({
    name: 'produce-1k-zstd',
    title: 'produce 1 KiB, zstd',
    records: 500_000,
    flags: { s: 1_024, codec: 'zstd' },
  }),
  asFast({
    name: 'produce-disk',
    title: 'produce 1 KiB for minutes, where the disk is the limit',
    records: 12_000_000,
    flags: { s: 1_024 },
    heats: ['warm'],
    isWarmAnyway: true,
  }),
  asFast({
    name: 'produce-1000-partitions',
    title: 'produce 100 B to 1,000 partitions, small batches, 20 producers',
    records: 300_000,
    flags: { s: 100, producers: 20, batch: 4_096 },
    partitions: 1_000,
  }),
  atRate(1_000),
  atRate(4_000),
  atRate(10_000),
]
