/**
 * When all nodes start again, the ISR of each partition has only its leader for a moment. A test that killed this
 * leader then would find the partition offline, so a start and a reset wait for the followers.
 */
import type { MetadataImage } from '../../actors/metadata/image.ts'
import { UserError } from '../../util/user-error.ts'
import { poll } from '../controls/timeout.ts'
import type { Kit } from '../kit.ts'

/** A follower that has much to copy, or is throttled, goes on after the start. */
const WAIT_MS = 5_000

function awaitsFollower(image: MetadataImage): boolean {
  const runs = (id: number) => image.brokers().get(id)?.fenced === false
  return Iterator.from(image.distinctStates()).some(
    ({ leader, replicas, isr }) =>
      leader >= 0 && replicas.some((id) => runs(id) && !isr.includes(id)),
  )
}

export async function waitForFollowers({ image, world, closed }: Kit): Promise<void> {
  function look(): boolean {
    const now = image()
    return now === undefined || !awaitsFollower(now)
  }
  try {
    const why = () => 'a follower is not in sync'
    await poll({ look, why }, { timeoutMs: WAIT_MS, clock: world.clock, closed }, 1)
  } catch (why) {
    if (!(why instanceof UserError)) throw why
  }
}
