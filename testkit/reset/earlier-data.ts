/**
 * Tracks the topics that a data directory has from earlier starts. A reset keeps these topics, and removes only the records that
 * were appended since this start. In the internal topics, that also restores the groups and their offsets.
 */
import type { MetadataImage } from '../../actors/metadata/image.ts'
import { OFFSETS_TOPIC, SCHEMAS_TOPIC } from '../../actors/metadata/topic-names.ts'
import { type ReadonlyReplica, truncateReplica } from '../../actors/replica/state/replica.ts'
import type { EachNode, NodeParts } from '../../runtime/observe/sources/node-parts.ts'

type Ports = { image(): MetadataImage | undefined; nodes(): NodeParts[]; eachNode: EachNode }

export type EarlierData = ReturnType<typeof watchEarlierData>

const keyOf = ({ topicId, partition }: ReadonlyReplica): string => `${topicId} ${partition}`

/**
 * Call it before the start creates topics.
 *
 * @param hasRegistry - if true, `_schemas` is left out. The registry resets it, so that no schema id is given twice
 */
export function watchEarlierData({ image, nodes, eachNode }: Ports, hasRegistry: boolean) {
  const ids = new Set(Array.from(image()?.topics() ?? [], ({ id }) => id))
  /** The offset of the first new record, for each partition that was written to since this start. */
  const firstNew = new Map<string, number>()

  if (ids.size > 0) {
    eachNode(({ broker }) =>
      broker?.host.replicas.appended.listen(({ replica, endOffsetBefore }) => {
        if (!ids.has(replica.topicId) || (hasRegistry && replica.topic === SCHEMAS_TOPIC)) return
        if (endOffsetBefore === undefined || replica.log?.endOffset() === endOffsetBefore) return
        const key = keyOf(replica)
        firstNew.set(key, Math.min(firstNew.get(key) ?? endOffsetBefore, endOffsetBefore))
      }),
    )
  }

  const topics = () => [...ids].flatMap((id) => image()?.topicById(id) ?? [])
  const runningBrokers = () =>
    nodes().flatMap((parts) => (parts.isOver() ? [] : (parts.broker ?? [])))
  const loadedReplicas = () => runningBrokers().flatMap(({ host }) => [...host.replicas.loaded()])

  return {
    names: (): string[] => topics().map(({ name }) => name),
    hasReplicaOn: (brokerId: number): boolean =>
      [...(image()?.walkPartitions({ by: 'replica', brokerId }) ?? [])].some(({ topicId }) =>
        ids.has(topicId),
      ),
    hasNewRecords: (): boolean => firstNew.size > 0,
    /**
     * Kafka has no request that removes the end of a log. So this truncates all replicas, and stops their brokers in the
     * same turn of the event loop, before a follower or a coordinator can notice. Restart the nodes afterwards.
     */
    async truncate(): Promise<void> {
      const [brokers, replicas] = [runningBrokers(), loadedReplicas()]
      // Retention or DeleteRecords may have deleted the first new record. Do not truncate below the log start.
      for (const replica of replicas) {
        const end = firstNew.get(keyOf(replica))
        if (end !== undefined)
          firstNew.set(keyOf(replica), Math.max(end, replica.log?.startOffset() ?? 0))
      }
      for (const replica of replicas) {
        const end = firstNew.get(keyOf(replica))
        if (end === undefined || replica.log === undefined) continue
        truncateReplica(replica, replica.log, end)
      }
      firstNew.clear()
      await Promise.all(brokers.map((broker) => broker.shutdown(0)))
    },
    /**
     * After a truncation, the next sequence number of a running producer is too high for the log. So remove the
     * producer state: a partition accepts any sequence from an unknown producer. `_schemas` keeps its state,
     * because the registry depends on the check of sequences.
     */
    forgetProducers(): void {
      for (const { topic, log } of loadedReplicas())
        if (topic !== SCHEMAS_TOPIC && log?.producers().length)
          log.expireProducers(Number.POSITIVE_INFINITY)
    },
    /** Treats the current records of `__consumer_offsets` as earlier data, so that they cause no further restart. */
    keepGroups(): void {
      for (const replica of loadedReplicas())
        if (replica.topic === OFFSETS_TOPIC) firstNew.delete(keyOf(replica))
    },
  }
}
