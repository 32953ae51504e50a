/** A share group empties a topic. Each acknowledgement is replicated before it is answered. */
import { load } from '../load.ts'
import type { OnCluster } from './workload.ts'

const RECORDS = 4_000_000
const CONSUMERS = 6

export const shareWorkload: OnCluster = {
  kind: 'cluster',
  name: 'share-6',
  title: `share group of ${CONSUMERS} consumers, 100 B, 500 records a fetch, all accepted`,
  heats: ['warm'],
  partitions: 6,
  async prepare({ cluster, topic, scale }) {
    await load(cluster.bootstrap, 'produce', { t: topic, n: Math.round(RECORDS * scale), s: 100 })
  },
  // The servers' CPU time is left out, because it would include the seconds of joining.
  async measure({ cluster, topic, scale, used }) {
    const flags = { t: topic, n: Math.round(RECORDS * scale), consumers: CONSUMERS }
    const { answer, peak } = await used(() => load(cluster.bootstrap, 'share', flags))
    const { perSecond = 0, clientCpu } = answer
    return { throughput: perSecond / 1e3, peak, clientCpu }
  },
}
