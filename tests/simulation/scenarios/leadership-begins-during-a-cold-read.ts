import { evictCold, fillCold } from '../clients/cold-readers.ts'
import { make } from '../clients/topic-operations.ts'
import { coldReadScript } from '../draw/disks.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

const script = coldReadScript(quietScript(97, { controllers: 1 }), 1)
script.shape.disk = { bytesPerMs: 20, latencyMs: 5 }
script.workload.topics[1]!.replicas = [[1, 2]]

export const scenario: Scenario = {
  lesson:
    'L2: a follower asks for old records, and for an empty partition whose new leader does not know ' +
    'of its election yet. It learns that while the fetch waits for the disk. The follower joins that ISR.',
  script,
  async play(harness) {
    const { cluster } = harness
    const leader = await fillCold(harness, harness.clients, 1)
    const [follower, former] = [cluster.node(2), cluster.node(3)]
    await make(harness, 'empty', [3, 1, 2])
    cluster.kill(follower)
    await harness.write(60_000, ['x'.repeat(8_000)], 0, 'cold')
    // After a restart, the leader has those records only in its files.
    await harness.pass(10_000)
    cluster.kill(leader)
    harness.start(leader)
    await harness.waitFor(
      60_000,
      'broker 1 is back',
      () =>
        harness.isUnfenced(leader) &&
        harness.partition('cold').leader === 1 &&
        harness.partition('empty').isr.includes(1),
    )
    await harness.pass(10_000)
    const held: (() => void)[] = []
    let isUninformed = true
    harness.intercept(({ from, to, what, deliver }) => {
      if (from === follower.id && to === leader.id && what === 'Fetch' && isUninformed) {
        isUninformed = false
        harness.scheduler.after(20, () => held.at(-1)?.())
      }
      return (
        isUninformed &&
        to === leader.id &&
        what === 'Fetch.metadata answer' &&
        held.push(deliver) > 0
      )
    })
    cluster.kill(former)
    await harness.waitFor(
      20_000,
      'broker 1 is elected',
      () => harness.partition('empty').leader === 1,
    )
    evictCold(leader)
    harness.start(follower)
    const hasJoined = () => harness.partition('empty').isr.includes(follower.id)
    await harness.waitFor(
      120_000,
      'L2: the follower joins the ISR of the empty partition',
      hasJoined,
    )
    harness.start(former)
  },
}
