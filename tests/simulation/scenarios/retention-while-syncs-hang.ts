import { hangSyncs } from '../world/hanging-syncs-setup.ts'
import type { Scenario } from '../world/harness.ts'
import { restarts, shortRetentionScript } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'L9, P23: the syncs of a follower hang, and the log start moves, first by DeleteRecords and then by retention. ' +
    'The follower goes on copying records, but confirms the log start only once it has stored it.',
  script: shortRetentionScript(440),
  async play(harness) {
    const { deleteBefore } = restarts(harness)
    const [leader, sick] = [harness.node(1), harness.node(3)]
    const startsAt = (offset: number) => () => harness.replica(sick).log?.startOffset() === offset
    const confirmed = () =>
      harness.replica(leader).followers.find(({ id }) => id === sick.id)?.logStartOffset
    await harness.write(5_000, ['a', 'b'])
    await harness.within(1_000, 'the new folder is synced', harness.replica(sick).log!.flush())
    const hangEnds = hangSyncs(harness, [sick], 15_000)
    harness.act({ do: 'deleteRecords', topic: 'first', partition: 0, share: 0.5 })
    await harness.waitFor(2_000, 'L9: the follower takes the log start', startsAt(1))
    await harness.within(1_000, 'L9: writes go on after DeleteRecords', harness.send(['c']))
    await harness.waitFor(8_000, 'L9: retention empties the log', startsAt(3))
    await harness.pass(1_500)
    await harness.within(1_000, 'L9: writes go on after retention', harness.send(['d']))
    harness.require(
      confirmed() === 0,
      'P23: the follower confirms no log start that a crash would undo',
    )
    await hangEnds()
    await harness.waitFor(
      3_000,
      'P23: the follower confirms the stored log start',
      () => confirmed() === 4,
    )
    await harness.write(2_000, ['e'])
    await harness.within(300, 'P23: DeleteRecords waits for no long poll', deleteBefore(leader, 5))
  },
}
