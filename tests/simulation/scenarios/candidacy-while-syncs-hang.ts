import { hangSyncs, mustHandOver, mustLeadNewTopic } from '../world/hanging-syncs-setup.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'L9: a voter whose syncs hang wins a pre-vote, but can neither store nor announce its new epoch. ' +
    'The leader goes on in the old epoch. The broker of that voter still follows the metadata.',
  script: quietScript(73),
  async play(harness) {
    const leader = harness.node('controller')
    const sick = harness.cluster.nodes.find((node) => node !== leader)!
    const epoch = harness.ledEpoch()
    const hangEnds = hangSyncs(harness, [sick], 25_000)
    harness.intercept(({ from, what }) =>
      what === 'Vote' ? from !== sick.id : from === leader.id && !what.startsWith('probe'),
    )
    const isAhead = () => sick.parts!.quorum.role().context.epoch > epoch
    await harness.waitFor(3_000, 'the voter stands for election', isAhead)
    harness.intercept(() => false)
    await harness.pass(12_000)
    harness.require(harness.ledEpoch() === epoch, 'the leader keeps its epoch')
    await mustLeadNewTopic(harness, sick, 'new')
    await mustHandOver(harness, sick, 'new')
    await hangEnds()
    harness.require(harness.fencings().length === 0, 'L9: no broker is fenced')
  },
}
