/** Lists the brokers that are fenced from now on, after they were unfenced in the same life. */
import type { World } from './world.ts'

export type Fencing = { id: number; ms: number }

export function watchFencings({ cluster, scheduler, trace }: World): readonly Fencing[] {
  const fencings: Fencing[] = []
  const unfenced = new Map<number, string>()
  let seen = -1
  scheduler.onStep(() => {
    const image = cluster.newestImage()
    if (image === undefined || image.offset === seen) return
    seen = image.offset
    for (const { id, fenced, incarnationId } of image.brokers().values()) {
      if (!fenced) unfenced.set(id, incarnationId)
      else if (unfenced.get(id) === incarnationId) {
        unfenced.delete(id)
        trace.note('fenced', { node: id })
        fencings.push({ id, ms: scheduler.now() })
      }
    }
  })
  return fencings
}
