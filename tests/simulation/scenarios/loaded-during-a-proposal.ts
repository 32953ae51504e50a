import type { Scenario } from '../world/harness.ts'
import { SPARSE } from '../world/script.ts'
import { loadedAt, untilIsr, unusedScript } from '../world/unused-setup.ts'

export const scenario: Scenario = {
  lesson:
    'P8, P24: a leader proposes a follower for the ISR of a partition that it has not loaded. The ' +
    'controller commits it, but the leader does not hear of that. Then the first record arrives. ' +
    'The high watermark must wait for the new member.',
  script: unusedScript(72),
  async play(harness) {
    const { cluster } = harness
    const [leader, late] = [cluster.node(1), cluster.node(3)]
    cluster.kill(late)
    await untilIsr(harness, 0, 2)
    let held: (() => void)[] | undefined = []
    let isProposed = false
    harness.intercept(({ from, to, what, deliver }) => {
      isProposed ||= what === 'AlterPartition' && from === 1
      const isNews =
        to === 1 && (what === 'AlterPartition answer' || what === 'Fetch.metadata answer')
      const isHeld = isProposed && (isNews || (what === 'Fetch' && from === 3))
      if (isHeld) held?.push(deliver)
      return isHeld && held !== undefined
    })
    cluster.start(late)
    await untilIsr(harness, 0, 3)
    harness.require(loadedAt(leader).length === 0, 'the leader has not loaded the partition')
    const sent = harness.send(['first'], 0, SPARSE)
    const isCopied = () => harness.entries(cluster.node(2), `${SPARSE}-0`).length > 0
    await harness.waitFor(2_000, 'the old member has the record', isCopied)
    await harness.pass(300)
    const { highWatermark } = harness.replica(leader, SPARSE)
    harness.require(highWatermark === 0, 'the record is not committed', { highWatermark })
    const news = held
    held = undefined
    for (const deliver of news) deliver()
    const { acked } = await harness.within(10_000, 'the record is answered', sent)
    harness.require(acked, 'the record is acknowledged')
  },
}
