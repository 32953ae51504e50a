/** The beginning that the scenarios of share groups have in common. */
import { present } from '../../../actors/common/invariant.ts'
import { shareConfig, workers } from '../clients/share-group.ts'
import { type Harness, quietScript } from './harness.ts'

export function shareScript(seed: number, config: Record<string, string> = {}) {
  const script = quietScript(seed, { controllers: 1, config: { ...shareConfig, ...config } })
  return { ...script, workload: { ...script.workload, shareGroup: workers } }
}

/** A member processes some records and leaves. */
export async function processAndLeave(harness: Harness) {
  const group = present(harness.clients.shareGroup, 'the script has a share group')
  const member = { group: workers.id, member: 'early' }
  harness.act({ do: 'joinGroup', ...member })
  for (const value of ['one', 'two', 'three']) {
    await harness.within(5_000, 'a record is written', harness.send([value]))
    await group.comeRight()
  }
  harness.act({ do: 'leaveGroup', ...member })
  await harness.pass(2_000)
  const { id: topicId } = harness.cluster.newestImage()!.topicByName(workers.topic)!
  return { checker: group.checker, key: { groupId: workers.id, topicId, partition: 0 } }
}
