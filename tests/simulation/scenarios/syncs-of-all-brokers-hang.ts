import { hangSyncs, mustLeadNewTopic } from '../world/hanging-syncs-setup.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson: 'L9: the syncs of all brokers hang under a healthy controller. The brokers work on.',
  script: quietScript(70, { controllers: 1, link: 'tcp' }),
  async play(harness) {
    const hangEnds = hangSyncs(harness, [1, 2, 3].map(harness.node), 25_000)
    await harness.pass(20_000)
    await mustLeadNewTopic(harness, harness.node(1), 'new')
    await hangEnds()
    harness.require(harness.fencings().length === 0, 'L9: no broker is fenced')
  },
}
