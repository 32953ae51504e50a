/** The cluster on which a phase of the day runs, and what is measured on it. */
import { cpuSeconds, forgetPeak, peakMb } from '../gauge.ts'
import { beginLoad, type Flags, load } from '../load.ts'
import { type Cluster, nodeIds } from '../systems/system.ts'
import type { Measures } from '../workloads/workload.ts'

export type Stage = Pick<Cluster, 'bootstrap' | 'scramAddress' | 'pids' | 'stop' | 'restart'>

/** With these, the retention of `usedTopic` takes effect within seconds. */
export const PROMPT_RETENTION = {
  'log.retention.check.interval.ms': '5000',
  'log.initial.task.delay.ms': '0',
  'log.segment.delete.delay.ms': '1000',
}

/** Each node keeps this much of a topic. Readers that are further behind lose records, which then count as unread. */
const RETAINED_BYTES = 2 ** 31

/** Creates a topic with a record in each partition, since a first record also creates files. */
export async function usedTopic({ bootstrap }: Stage, t: string, p: number): Promise<void> {
  await load(bootstrap, 'create', { t, p, retained: Math.round(RETAINED_BYTES / p) })
  await load(bootstrap, 'fill', { t, p, n: p })
}

/** Measures a load for as long as `meanwhile` takes. Without a rate, it runs at full speed. */
export async function underLoad(
  { bootstrap, pids }: Stage,
  flags: Flags,
  meanwhile: () => Promise<Measures>,
): Promise<Measures> {
  const finish = await beginLoad(bootstrap, 'busy', flags)
  const before = cpuSeconds(pids())
  const own = await meanwhile()
  const cpu = cpuSeconds(pids()) - before
  const { records = 0, failed: _, ...response } = await finish()
  return { ...own, ...response, cpu: (1e6 * cpu) / Math.max(1, records) }
}

/** Adds the peak memory: of each node, of the largest one, and of all NATS servers. */
export async function withPeaks({ pids }: Stage, work: () => Promise<Measures>): Promise<Measures> {
  forgetPeak(pids())
  const measures = await work()
  const [nodes, servers] = [pids().slice(0, nodeIds.length), pids().slice(nodeIds.length)]
  const peaks = nodes.map((pid) => peakMb([pid]))
  if (peaks.includes(0)) throw new Error('a node has ended')
  return {
    ...measures,
    peak: Math.max(...peaks),
    ...(peaks.length > 1 && Object.fromEntries(peaks.map((mb, at) => [`peak${nodeIds[at]}`, mb]))),
    ...(servers.length > 0 && { natsPeak: peakMb(servers) }),
  }
}
