import { hangSyncs, mustHandOver, mustLeadNewTopic } from '../world/hanging-syncs-setup.ts'
import { cutMetadata, quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'L9: a broker whose syncs hang falls behind the start of the metadata log. It cannot store a ' +
    'snapshot, but still follows the metadata, also from a new controller. Its log catches up later.',
  script: quietScript(74, { controllers: 3, config: cutMetadata }),
  async play(harness) {
    const sick = harness.node(1)
    const own = sick.parts!.quorum.rpc.replica.log
    const leaders = harness.node('controller').parts!.quorum.rpc.replica.log
    const hangEnds = hangSyncs(harness, [sick], 25_000)
    await harness.pass(1_000)
    harness.intercept(({ from, what }) => from === sick.id && what === 'Fetch.metadata')
    for (let index = 0; index < 8; index++) {
      const creating = harness.createTopic(`filler-${index}`, 0, Array(6).fill([2, 3]))
      await harness.within(6_000, 'the creation is answered', creating)
    }
    await harness.pass(3_000)
    harness.require(leaders.startOffset() > own.endOffset(), 'the broker needs a snapshot')
    harness.intercept(() => false)
    await mustLeadNewTopic(harness, sick, 'new')

    const epoch = harness.ledEpoch()
    harness.act({ do: 'kill', node: 'controller', forMs: 1_000 })
    await harness.waitFor(6_000, 'another controller leads', () => harness.ledEpoch() > epoch)
    await harness.pass(2_000)
    await mustHandOver(harness, sick, 'new')
    const { offset } = sick.parts!.loader.image()
    harness.require(own.endOffset() < offset, 'the log of the broker is still behind')
    await hangEnds()
    await harness.waitFor(5_000, 'the log catches up', () => own.durableEndOffset() > offset)
    harness.require(harness.fencings().length === 0, 'L9: no broker is fenced')
  },
}
