/** A broker that is busy with tiny batches, and a consumer of its 20 partitions of `orders`. */
import { fetch } from '../../../../actors/apis/01-fetch.ts'
import { Fetch } from '../../../../transport/schemas/01-fetch.ts'
import { produceTo } from './clients.ts'
import { batchOf, startBrokers } from './rig.ts'

const PARTITIONS = Array.from({ length: 20 }, (_, index) => index)
export const WAIT_MS = 100

export async function busyLeader() {
  const held: (() => void)[] = []
  const rig = await startBrokers(
    [1],
    {},
    { isGathering: () => true, expectReader() {}, answerLater: (_, go) => held.push(go) },
  )
  const topicId = rig.createTopic('orders', { replicas: PARTITIONS.map(() => [1]) })
  await rig.clock.advance(50)
  for (const index of PARTITIONS) await produceTo(rig, 1, 'orders', batchOf(['a']), { index })
  return Object.assign(rig, {
    topicId,
    giveTurn(): void {
      for (const go of held.splice(0)) go()
    },
    fetchAgain: (sessionId: number) =>
      rig.ask(1, fetch, Fetch, 12, { sessionId, sessionEpoch: -1, topics: [] }),
    /** `offset` is for partition 0. The others are read from their start. */
    fetchAll({ offset = 0, minBytes = 1, maxWaitMs = WAIT_MS, partitionMaxBytes = 10_000 } = {}) {
      const partitions = PARTITIONS.map((partition) => ({
        partition,
        currentLeaderEpoch: 0,
        fetchOffset: partition === 0 ? offset : 0,
        partitionMaxBytes,
      }))
      const topics = [{ topic: 'orders', partitions }]
      return rig.ask(1, fetch, Fetch, 12, {
        maxWaitMs,
        minBytes,
        maxBytes: 1e6,
        sessionEpoch: 0,
        topics,
      })
    },
  })
}
