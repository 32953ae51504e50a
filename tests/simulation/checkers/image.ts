/** Checks the leaders and ISRs in the image of each node: P9, P12. */
import type { PartitionState } from '../../../actors/metadata/image.ts'
import type { SimCluster } from '../world/cluster.ts'
import { must } from './violation.ts'

/** @returns a function that checks the images which are new since its last call */
export function createImageChecker(cluster: SimCluster): () => void {
  /** Topic id, partition and leader epoch → leader. */
  const leaders = new Map<string, number>()
  /** Node → the offset of the image that was checked last. */
  const checked = new Map<number, number>()

  function check(partition: string, state: PartitionState): void {
    const { leader, leaderEpoch, isr, replicas } = state
    const key = `${partition}@${leaderEpoch}`
    const known = leaders.get(key) ?? leader
    const details = () => ({ key, known, state })
    must(known === leader || leader < 0, 'P12', 'a leader epoch has one leader', details)
    if (leader >= 0) leaders.set(key, leader)
    must(leader < 0 || isr.includes(leader), 'P9', 'the leader is in the ISR', details)
    must(
      isr.every((id) => replicas.includes(id)),
      'P9',
      'the ISR is a subset of the replicas',
      details,
    )
  }

  return () => {
    for (const { parts, id: nodeId } of cluster.nodes) {
      const image = parts?.loader.image()
      if (image === undefined || checked.get(nodeId) === image.offset) continue
      checked.set(nodeId, image.offset)
      for (const topic of image.topics()) {
        for (let index = 0; index < topic.partitionCount(); index++) {
          const state = topic.partition(index)
          if (state !== undefined) check(`${topic.id}/${index}`, state)
        }
      }
    }
  }
}
