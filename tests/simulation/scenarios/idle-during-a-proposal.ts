import { fetchFrom } from '../clients/single-requests.ts'
import type { Scenario } from '../world/harness.ts'
import { SPARSE } from '../world/script.ts'
import { untilIsr, unusedScript } from '../world/unused-setup.ts'

export const scenario: Scenario = {
  lesson:
    'P8, P24: a leader proposes a follower for the ISR of an unused partition. The controller ' +
    'commits it, but the leader does not hear of that for long. One fetch loads the partition. ' +
    'The leader must not unload it again, or its first record would not wait for the new member.',
  script: unusedScript(407, { 'broker.session.timeout.ms': '60000' }),
  async play(harness) {
    const { cluster } = harness
    const [leader, late] = [cluster.node(1), cluster.node(3)]
    cluster.kill(late)
    await untilIsr(harness, 0, 2)
    let isProposed = false
    let isIdle = true
    harness.intercept(({ from, to, what }) => {
      isProposed ||= what === 'AlterPartition' && from === 1
      const isNews = what === 'AlterPartition answer' || what === 'Fetch.metadata answer'
      return isProposed && to === 1 && (isNews || (what === 'Fetch' && (isIdle || from === 3)))
    })
    cluster.start(late)
    await untilIsr(harness, 0, 3)
    const place = { address: leader.address, topic: SPARSE }
    await harness.within(5_000, 'a fetch loads it', fetchFrom(harness.client('reader'), place, 0))
    await harness.pass(15_000)

    isIdle = false
    const sent = harness.send(['first'], 0, SPARSE)
    const isCopied = () => harness.entries(cluster.node(2), `${SPARSE}-0`).length > 0
    await harness.waitFor(10_000, 'the old member has the record', isCopied)
    await harness.pass(300)
    const { highWatermark } = harness.replica(leader, SPARSE)
    harness.require(highWatermark === 0, 'the record is not committed', { highWatermark })
    harness.intercept(() => false)
    await harness.within(30_000, 'the record is answered', sent)
  },
}
