/** Checks the eligible leader replicas in the committed metadata: P9, P25. */
import { ELR_FEATURE, MIN_ISR } from '../../../actors/metadata/elr-version.ts'
import type { MetadataRecord } from '../../../transport/records/metadata.ts'
import { must } from './violation.ts'

type Partition = { topic: string; leader: number } & Record<
  'replicas' | 'isr' | 'elr' | 'lastKnownElr',
  readonly number[]
>

/** The partition may elect this replica without a permission, although it is not in the ISR. */
export const isNextInLine = ({ elr, lastKnownElr }: Partition, id: number): boolean =>
  elr.includes(id) || lastKnownElr.includes(id)

export function createElrChecker() {
  /** By topic. The empty name stands for the cluster's default. */
  const minIsrs = new Map<string, number>()
  const topicNames = new Map<string, string>()
  let isEnabled = false
  let wasEverOff = false
  let wasEverOn = false

  return {
    /** A partition may still have the state that it had without ELR. */
    wasEverOff: () => wasEverOff,

    apply(record: MetadataRecord): void {
      if (record.type === 'FeatureLevelRecord' && record.name === ELR_FEATURE) {
        isEnabled = record.featureLevel > 0
        wasEverOn ||= isEnabled
      } else if (record.type === 'ConfigRecord' && record.name === MIN_ISR) {
        if (record.value === null) minIsrs.delete(record.resourceName)
        else minIsrs.set(record.resourceName, Number(record.value))
      } else if (record.type === 'TopicRecord') topicNames.set(record.topicId, record.name)
      else if (record.type === 'RemoveTopicRecord') minIsrs.delete(topicNames.get(record.topicId)!)
    },

    changed(now: Partition, before: Partition | undefined): void {
      const { topic, replicas, isr, elr, lastKnownElr, leader } = now
      const minIsr = minIsrs.get(topic) ?? minIsrs.get('')
      const details = () => ({ before, now, minIsr })
      wasEverOff ||= !isEnabled
      must(
        isr.length > 0 || (wasEverOn && lastKnownElr.length === 1),
        'P9',
        'an ISR becomes empty only with ELR, and then the last leader is known',
        details,
      )
      must(leader < 0 || lastKnownElr.length === 0, 'P25', 'a leader has no last one', details)
      if (elr.length === 0) return
      must(
        elr.every((id) => replicas.includes(id) && !isr.includes(id)),
        'P25',
        'the ELR consists of replicas outside the ISR',
        details,
      )
      must(
        isr.length < (minIsr ?? 0) && (minIsr !== 1 || elr.length === 1),
        'P25',
        'no replica is eligible while a leader could commit records without it',
        details,
      )
      // A change of min.insync.replicas clears the ELR of a partition, and gives it back.
      if (before === undefined || before.isr.length + before.elr.length === 0) return
      must(
        elr.every((id) => before.isr.includes(id) || before.elr.includes(id)),
        'P25',
        'a replica enters the ELR only from the ISR',
        details,
      )
    },
  }
}
