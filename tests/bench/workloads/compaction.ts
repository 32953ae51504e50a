/** The CPU time of compacting a partition in which each key has nine records. */
import { cpuSeconds } from '../gauge.ts'
import { load } from '../load.ts'
import { quiet } from '../scale/steps.ts'
import type { OnCluster } from './workload.ts'

const KEYS = 100_000
const VERSIONS = 9
/** With its key of 36 B and its header, a record takes about 280 B. */
const VALUE_BYTES = 232
const SEGMENT_BYTES = 20_000_000

const promptCleaner = { 'log.cleaner.backoff.ms': '500' }

export const compaction: OnCluster = {
  kind: 'cluster',
  name: 'compaction',
  title: 'compact 250 MB in a partition with one replica',
  heats: ['warm'],
  partitions: 1,
  replicas: 1,
  properties: { Kafka: promptCleaner, Samsa: promptCleaner },
  async measure({ cluster, topic: t, scale }) {
    const ask = (command: string, flags = {}) => load(cluster.bootstrap, command, { t, ...flags })
    // A segment has at least 1 MiB, and the active one must stay a small part of the log.
    const part = Math.max(0.1, scale)
    const keys = Math.round(KEYS * part)
    await ask('configure', { set: `segment.bytes=${Math.round(SEGMENT_BYTES * part)}` })
    await ask('produce', { n: VERSIONS * keys, s: VALUE_BYTES, keys })
    const { leader = 1 } = await ask('leader')
    const pids = cluster.pids()
    const ofLeader = pids.length === 1 ? pids : pids.slice(leader - 1, leader)
    await quiet(ofLeader)
    const before = cpuSeconds(ofLeader)
    await ask('configure', { set: 'cleanup.policy=compact' })
    // The cleaner leaves the active segment out, so it keeps more than the last version of a key.
    await ask('cleaned', { n: (VERSIONS - 2) * keys })
    await quiet(ofLeader)
    return { cpuSeconds: cpuSeconds(ofLeader) - before }
  },
}
