/** Counts the replicas of a broker, and chooses those that get series of their own. It loads none. */
import type { BrokerHost } from '../../../actors/apis/hosts/broker.ts'
import { topicInt } from '../../../actors/config/topic-config.ts'
import { effectiveMinIsr } from '../../../actors/replica/leader/compute-high-watermark.ts'
import type { ReadonlyReplica, ReplicaRole } from '../../../actors/replica/state/replica.ts'
import { unloadedReplicas } from '../../../actors/replica/unloaded.ts'
import type { TimeSlices } from '../../../util/slices.ts'

/** Above this limit, only the first partitions and the loaded replicas get their own series. */
export const partitionLimits = { series: 20_000 }

export type ScrapedReplicas = {
  /** A copy of the list, so that a topic that is created again cannot appear twice. */
  replicas: ReadonlyReplica[]
  counts: Record<'all' | 'led' | 'offline' | 'underReplicated' | 'underMinIsr' | 'atMinIsr', number>
}

export async function scrapeReplicas(host: BrokerHost, slices: TimeSlices) {
  const { nodeId: brokerId, replicas, config } = host
  const image = host.image()
  const counts = { all: 0, led: 0, offline: 0, underReplicated: 0, underMinIsr: 0, atMinIsr: 0 }
  const scraped: ScrapedReplicas = { replicas: [], counts }

  function count(role: ReplicaRole, isr: number, copies: number, minIsr: number): void {
    if (role === 'offline') counts.offline++
    if (role !== 'leader') return
    counts.led++
    if (isr < copies) counts.underReplicated++
    if (isr < minIsr) counts.underMinIsr++
    if (isr === minIsr) counts.atMinIsr++
  }
  const countRow = ({ role, context, replicas, minIsr }: ReadonlyReplica) =>
    count(role, context.isr.length, replicas.length, minIsr)

  const own = { by: 'replica', brokerId } as const
  if (image.countPartitions(own) <= partitionLimits.series) {
    const byName = new Map<string, ReadonlyReplica>()
    await slices.forEach(
      image.walkPartitions(own),
      ({ topicId, topicName, partition: { partition } }) => {
        const replica = replicas.peek({ topicId, partition })
        if (replica !== undefined) byName.set(`${topicName} ${partition}`, replica)
      },
    )
    scraped.replicas = [...byName.values()].filter(({ removed }) => !removed)
    scraped.replicas.forEach(countRow)
    counts.all = scraped.replicas.length
    return scraped
  }

  scraped.replicas = [...replicas.loaded()]
  counts.all = image.countPartitions(own)
  const unloaded = unloadedReplicas(host)
  let last = { name: '', minIsr: 0 }
  // Followers add to no other count, unless they are offline.
  const hasOffline = replicas.directories().some(({ online }) => !online)
  const group = hasOffline ? own : ({ by: 'leader', brokerId } as const)
  await slices.forEach(
    image.walkPartitions(group),
    ({ topicId, topicName: name, partition: state }) => {
      const role = unloaded(topicId, state)?.role
      if (role === undefined) {
        const replica = replicas.peek({ topicId, partition: state.partition })
        if (replica?.role === 'leader') countRow(replica)
        return
      }
      if (last.name !== name) {
        const overrides = image.configs({ type: 'topic', name })
        last = { name, minIsr: topicInt(config, overrides, 'min.insync.replicas') }
      }
      const copies = state.replicas.length
      count(role, state.isr.length, copies, effectiveMinIsr(last.minIsr, copies))
    },
  )
  counts.offline += scraped.replicas.filter(({ role }) => role === 'offline').length
  return scraped
}
