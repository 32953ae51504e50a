/**
 * The metadata with which a cluster continues after it has lost the majority of its voters.
 *
 * The lost records may have raised epochs and given out producer ids, and partitions and clients
 * remember those. So all of them jump ahead, further than the lost records can have counted.
 */
import { NO_LEADER } from '../../../actors/controller/choose-leader.ts'
import { RECOVERING } from '../../../actors/controller/partition-change.ts'
import type { MutableImage } from '../../../actors/metadata/create-image.ts'
import { toRecords } from '../../../actors/metadata/snapshot.ts'
import type { MetadataRecord, RecordOf } from '../../../transport/records/metadata.ts'

const PARTITION_EPOCHS_AHEAD = 100_000
const PRODUCER_IDS_AHEAD = 1_000_000_000

/** `behind`: only replicas outside the ISR are left. `gone`: no replica is left. */
export type Risk = 'behind' | 'gone'

type Partition = RecordOf<'PartitionRecord'>
type Brokers = { isLost(id: number): boolean; isUnfenced(id: number): boolean }

/**
 * Takes the lost brokers out of the ISR. Otherwise the survivors would leave it first when they
 * restart, and a lost broker would stay as its last member.
 */
function withoutLost(before: Partition, brokers: Brokers): { after: Partition; risk?: Risk } {
  const { isLost, isUnfenced } = brokers
  const eligible = before.eligibleLeaderReplicas ?? []
  const trusted = [...before.isr, ...eligible, ...(before.lastKnownElr ?? [])]
  if (!trusted.some(isLost)) return { after: before }
  const left = (ids: readonly number[]) => ids.filter((id) => !isLost(id))
  const candidates = [
    left(before.isr),
    left(eligible).slice(0, 1),
    left(before.lastKnownElr ?? []),
    left(before.replicas).filter(isUnfenced).slice(0, 1),
    left(before.replicas).slice(0, 1),
  ]
  const isr = candidates.find((ids) => ids.length > 0)
  if (isr === undefined) {
    return { after: { ...before, isr: before.isr.slice(0, 1), leader: NO_LEADER }, risk: 'gone' }
  }
  const leader = isr.includes(before.leader) ? before.leader : (isr.find(isUnfenced) ?? NO_LEADER)
  const elr = left(eligible).filter((id) => !isr.includes(id))
  const after = {
    ...before,
    ...{ isr, leader, eligibleLeaderReplicas: elr.length > 0 ? elr : null, lastKnownElr: null },
  }
  if (left([...before.isr, ...eligible]).length > 0) return { after }
  return { after: { ...after, leaderRecoveryState: RECOVERING }, risk: 'behind' }
}

/**
 * Yields the records of the new snapshot in slices.
 *
 * @param lost the nodes whose data is lost
 * @param atRisk hears of each partition that may lose acknowledged records
 */
export function* recoveredRecords(
  image: MutableImage,
  lost: readonly number[],
  atRisk: (risk: Risk, topic: string) => void = () => {},
): Generator<MetadataRecord[]> {
  const brokers: Brokers = {
    isLost: (id) => lost.includes(id),
    isUnfenced: (id) => image.brokers().get(id)?.fenced === false,
  }
  function recovered(record: MetadataRecord): MetadataRecord {
    if (record.type === 'RegisterBrokerRecord' && brokers.isLost(record.brokerId)) {
      return { ...record, fenced: true, inControlledShutdown: false }
    }
    if (record.type !== 'PartitionRecord') return record
    const { after, risk } = withoutLost(record, brokers)
    if (risk !== undefined) atRisk(risk, image.topicById(record.topicId)?.name ?? record.topicId)
    return {
      ...after,
      leaderEpoch: after.leaderEpoch + PARTITION_EPOCHS_AHEAD,
      partitionEpoch: after.partitionEpoch + PARTITION_EPOCHS_AHEAD,
    }
  }
  for (const slice of toRecords(image)) yield slice.map(recovered)
  const nextProducerId = image.state.nextProducerId + PRODUCER_IDS_AHEAD
  yield [{ type: 'ProducerIdsRecord', brokerId: -1, brokerEpoch: -1, nextProducerId }]
}
