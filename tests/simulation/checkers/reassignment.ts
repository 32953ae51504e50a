/**
 * Reassignments in the committed metadata: P19. The start of a reassignment adds no member to the
 * ISR, and its end never shrinks the ISR below min.insync.replicas. A cancelled reassignment may do
 * so, since it removes all adding replicas at once.
 */
import { NO_LEADER_CHANGE } from '../../../actors/metadata/apply.ts'
import type { CommittedBatch } from '../../../actors/metadata/committed.ts'
import type { MetadataRecord } from '../../../transport/records/metadata.ts'
import type { SimCluster } from '../world/cluster.ts'
import { must } from './violation.ts'

type Known = {
  topic: string
  leader: number
  replicas: number[]
  isr: number[]
  adding: number[]
  removing: number[]
}

export type ReassignmentChecker = {
  /** Called once for each batch, in log order. */
  committed(batch: CommittedBatch): void
}

/** The broker that leaves ISRs by this record, since it is fenced, stops or is unregistered. */
function leaverOf(record: MetadataRecord): number | undefined {
  switch (record.type) {
    case 'BrokerRegistrationChangeRecord':
      return record.fenced === 1 || record.inControlledShutdown === 1 ? record.brokerId : undefined
    case 'RegisterBrokerRecord':
    case 'UnregisterBrokerRecord':
      return record.brokerId
    default:
      return undefined
  }
}

/**
 * Whether the reassignment only waited for a larger ISR, and now one member leaves and none joins.
 * That member has another cause: it lags, its directory has failed, or its broker is being fenced.
 */
const leavesByItself = (before: Known, now: Known): boolean =>
  before.adding.every((id) => before.isr.includes(id) || before.removing.includes(id)) &&
  now.isr.length === before.isr.length - 1 &&
  now.isr.every((id) => before.isr.includes(id))

export function checkReassignments(minIsrOf: (topic: string) => number): ReassignmentChecker {
  const topics = new Map<string, string>()
  const partitions = new Map<string, Known>()

  function changed(now: Known, before: Known, leavers: ReadonlySet<number>): void {
    const details = () => ({ before, now })
    const without = (from: readonly number[], gone: readonly number[]) =>
      from.filter((id) => !gone.includes(id))
    const isMoving = now.adding.length + now.removing.length > 0
    const isAsked = now.adding.join() !== before.adding.join() && isMoving
    // Any change of a partition without a leader may also elect one. P18 checks who that is,
    // if it is alone in the ISR.
    const elected = before.leader < 0 && now.isr.length === 1 ? [now.leader] : []
    must(
      !isAsked || without(now.isr, [...before.isr, ...elected]).length === 0,
      'P19',
      'a reassignment adds no member to an ISR',
      details,
    )
    const isCancelled =
      before.adding.length > 0 && !before.adding.some((id) => now.replicas.includes(id))
    const ended =
      isMoving || isCancelled ? [] : before.removing.filter((id) => !now.replicas.includes(id))
    const removed = ended.filter((id) => before.isr.includes(id) && !leavers.has(id))
    must(
      removed.length === 0 ||
        leavesByItself(before, now) ||
        now.isr.length >= Math.min(minIsrOf(now.topic), now.replicas.length),
      'P19',
      'the end of a reassignment leaves min.insync.replicas members in the ISR',
      details,
    )
  }

  return {
    committed({ records }) {
      const leavers = new Set(records.map(leaverOf).filter((id) => id !== undefined))
      for (const record of records) {
        if (record.type === 'TopicRecord') topics.set(record.topicId, record.name)
        else if (record.type === 'PartitionRecord') {
          partitions.set(`${record.topicId}/${record.partitionId}`, {
            topic: topics.get(record.topicId)!,
            leader: record.leader,
            replicas: record.replicas,
            isr: record.isr,
            adding: record.addingReplicas,
            removing: record.removingReplicas,
          })
        } else if (record.type === 'PartitionChangeRecord') {
          const key = `${record.topicId}/${record.partitionId}`
          const before = partitions.get(key)!
          const now = {
            topic: before.topic,
            leader: record.leader === NO_LEADER_CHANGE ? before.leader : record.leader,
            replicas: record.replicas ?? before.replicas,
            isr: record.isr ?? before.isr,
            adding: record.addingReplicas ?? before.adding,
            removing: record.removingReplicas ?? before.removing,
          }
          partitions.set(key, now)
          changed(now, before, leavers)
        }
      }
    },
  }
}

export const areMoved = ({ newestImage }: SimCluster): boolean => {
  for (const topic of newestImage()?.topics() ?? []) {
    for (let index = 0; index < topic.partitionCount(); index++) {
      const { addingReplicas, removingReplicas } = topic.partition(index)!
      if (addingReplicas.length + removingReplicas.length > 0) return false
    }
  }
  return true
}
