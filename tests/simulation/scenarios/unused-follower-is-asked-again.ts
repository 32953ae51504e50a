import type { Scenario } from '../world/harness.ts'
import { SPARSE } from '../world/script.ts'
import { untilIsr, unusedScript } from '../world/unused-setup.ts'

export const scenario: Scenario = {
  lesson:
    'L2, P24: a follower restarts, and the requests that ask it for its unused replicas are lost. ' +
    'It does not fetch those partitions, so their leader must ask again.',
  script: unusedScript(414),
  async play(harness) {
    const follower = harness.node(3)
    harness.cluster.kill(follower)
    await untilIsr(harness, 0, 2)
    harness.intercept(({ what }) => what.startsWith('ListUnusedReplicas'))
    harness.start(follower)
    await harness.until('L2', 'the follower is unfenced', 20_000, () =>
      harness.isUnfenced(follower),
    )
    await harness.pass(8_000)
    const isrSize = () => harness.partition(SPARSE, 0).isr.length
    harness.require(isrSize() === 2, 'the follower is not in the ISR yet')
    harness.intercept(() => false)
    await harness.until('L2', 'the follower joins the ISR', 20_000, () => isrSize() === 3)
  },
}
