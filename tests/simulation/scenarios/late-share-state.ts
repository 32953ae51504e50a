import type { Scenario } from '../world/harness.ts'
import { processAndLeave, shareScript } from '../world/share-setup.ts'

export const scenario: Scenario = {
  lesson:
    'G14: a broker repeats a request to the share coordinator, and the first copy arrives much later. ' +
    'A late initialization and a late write must not undo what was accepted meanwhile, or the next ' +
    'leader of the partition delivers it again.',
  script: shareScript(71),
  async play(harness) {
    const { key } = await processAndLeave(harness)
    const leader = harness.node('leader of first-0')
    const { persister } = leader.parts!.broker!.host.shareState
    async function sendLateCopies() {
      const { stateEpoch, leaderEpoch } = await persister.summary(key)
      await persister.initialize(key, { stateEpoch, startOffset: -1 })
      const first = { startOffset: 0, deliveryCompleteCount: 0, stateBatches: [] }
      await persister.write(key, { stateEpoch, leaderEpoch, ...first })
    }
    await harness.within(5_000, 'the late copies are answered', sendLateCopies())
    harness.act({ do: 'kill', node: leader.id, forMs: 3_000 })
    await harness.pass(3_000)
  },
}
