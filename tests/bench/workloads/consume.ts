/** Reads old records, and records that were just written. */

import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { load } from '../load.ts'
import { withTls } from '../systems/tls.ts'
import type { OnCluster } from './workload.ts'

type Read = {
  name: string
  title: string
  records: number
  consumers: number
  size: number
  /** The records are not in memory when they are read. */
  isFromDisk?: true
}

const reading = ({ name, title, records, consumers, size, isFromDisk }: Read): OnCluster => ({
  kind: 'cluster',
  name,
  title: `${title}; all warm runs read the same records`,
  heats: ['cold', 'warm'],
  ...(isFromDisk ? { isWarmAnyway: true } : {}),
  onlyReads: true,
  partitions: 6,
  async prepare({ cluster, topic, scale }) {
    await load(cluster.bootstrap, 'produce', { t: topic, n: Math.round(records * scale), s: size })
  },
  async measure({ cluster, topic, scale, used }) {
    if (isFromDisk) dropPageCache()
    const n = Math.round(records * scale)
    const { answer, cpu, peak } = await used(() =>
      load(cluster.bootstrap, 'consume', { t: topic, n, consumers }),
    )
    const throughput = answer['perSecond']! / 1e3
    const { clientCpu } = answer
    const clientCores = clientCpu / answer['seconds']!
    return { throughput, cpu: (cpu / n) * 1e6, peak, clientCpu, clientCores }
  },
})

/** @throws if the system does not permit it */
function dropPageCache(): void {
  spawnSync('sync')
  try {
    writeFileSync('/proc/sys/vm/drop_caches', '3')
  } catch (cause) {
    throw new Error('consume-disk empties the page cache of Linux: run it as root', { cause })
  }
}

export const readSmall = reading({
  name: 'consume-1',
  title: 'consume 100 B from the page cache, 1 consumer',
  records: 3_000_000,
  consumers: 1,
  size: 100,
})

export const consumeWorkloads: OnCluster[] = [
  readSmall,
  {
    ...reading({
      name: 'consume-6',
      title: 'consume 1 KiB from the page cache, 6 consumers',
      records: 1_000_000,
      consumers: 6,
      size: 1_024,
    }),
  },
  {
    ...reading({
      name: 'consume-6-tls',
      title: 'consume 1 KiB over TLS from the page cache, 6 consumers',
      records: 1_000_000,
      consumers: 6,
      size: 1_024,
    }),
    heats: ['warm'],
    properties: withTls,
  },
  // The disk may be smaller than the memory, so drop the records from memory instead of reading
  // more than fits.
  reading({
    name: 'consume-disk',
    title: 'consume 1.2 GB (3.7 GB with its copies) of 1 KiB, none of it in memory, 1 consumer',
    records: 1_200_000,
    consumers: 1,
    size: 1_024,
    isFromDisk: true,
  }),
  {
    kind: 'cluster',
    name: 'end-to-end',
    title: 'end-to-end latency, one record of 100 B at a time',
    heats: ['cold', 'warm'],
    partitions: 1,
    async measure({ cluster, topic, scale, used }) {
      const n = Math.max(200, Math.round(5_000 * scale))
      const { answer, cpu } = await used(() =>
        load(cluster.bootstrap, 'echo', { t: topic, n, s: 100, linger: 0 }),
      )
      const { p50, p99, p999, clientCpu } = answer as Record<string, number>
      return { p50: p50!, p99: p99!, p999: p999!, cpu: (cpu / n) * 1e6, clientCpu: clientCpu! }
    },
  },
]
