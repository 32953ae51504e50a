/** Recoveries in which one broker answers only Kafka's requests. The real `logEndOf` learns its log. */
import { type Ask, knownLog, logEndOf } from '../../../../../actors/replica/recovery/log-ends.ts'
import { LATEST } from '../../../../../transport/protocol/timestamps.ts'
import { type Disk, EMPTY, type Group, isDamaged, show, toldOf } from './groups.ts'
import { logOf } from './recover.ts'

const OFFSET_OUT_OF_RANGE = 1

type Asked = { topics: [{ partitions: [{ timestamp: number; lastFetchedEpoch: number }] }] }

function brokerWith(disk: Disk): unknown {
  const { startOffset, endOffset, highWatermark, latestEpoch, endOfEpoch } = logOf(disk)
  return async ({ name }: { name: string }, { topics }: Asked) => {
    const { timestamp, lastFetchedEpoch } = topics[0].partitions[0]
    if (name === 'ListOffsets') {
      const offset = timestamp === LATEST ? endOffset : startOffset
      return { topics: [{ partitions: [{ errorCode: 0, offset }] }] }
    }
    const errorCode = lastFetchedEpoch > latestEpoch ? OFFSET_OUT_OF_RANGE : 0
    const answer = { errorCode, highWatermark, divergingEpoch: endOfEpoch(lastFetchedEpoch) }
    return { errorCode: 0, responses: [{ partitions: [answer] }] }
  }
}

const PARTITION = { topic: '', topicId: '', partition: 0, leaderEpoch: 4 }

/** Only a damaged replica looks at logs that it cannot copy, and only when all brokers have answered. */
export async function besideKafka(recoveries: readonly Group[]): Promise<Group[]> {
  const logs = new Map<string, Group['kafka']>()
  const groups: Group[] = []
  for (const group of recoveries) {
    const { disks } = group
    if (!isDamaged(disks[0]!) || disks.some(({ isSilent }) => isSilent)) continue
    for (const brokerId of [1, 2]) {
      const disk = disks[brokerId]!.hasHole ? EMPTY : disks[brokerId]!
      // A restart may have forgotten an epoch without records.
      const forgetful = toldOf(disk)
      for (const each of forgetful.latestEpoch === disk.latestEpoch ? [disk] : [disk, forgetful]) {
        const key = `${brokerId} ${show(each)}`
        if (!logs.has(key))
          logs.set(key, {
            ...knownLog(await logEndOf(brokerWith(each) as Ask, PARTITION)),
            brokerId,
          })
        groups.push({ ...group, kafka: logs.get(key) })
      }
    }
  }
  return groups
}
