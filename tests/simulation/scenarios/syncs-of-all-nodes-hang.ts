import { hangSyncs, mustLeadNewTopic } from '../world/hanging-syncs-setup.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'L9: the syncs of one voter hang, and then those of all. The quorum loses its leader, and no ' +
    'vote becomes durable. The brokers in the same processes go on taking writes.',
  script: quietScript(71),
  async play(harness) {
    const { nodes } = harness.cluster
    await harness.write(5_000, ['before'])
    const first = nodes.find((node) => node !== harness.node('controller'))!
    hangSyncs(harness, [first], 20_000)
    await mustLeadNewTopic(harness, first, 'new')
    const hangEnds = hangSyncs(harness, nodes, 17_000)
    for (let second = 0; second < 15; second++) {
      await harness.pass(1_000)
      const { acked } = await harness.within(500, 'L9: writes go on', harness.send([`${second}`]))
      harness.require(acked, 'L9: the write is acknowledged')
    }
    harness.require(harness.ledEpoch() < 0, 'R14: the quorum has no leader')
    await hangEnds()
  },
}
