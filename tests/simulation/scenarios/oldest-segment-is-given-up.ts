import type { Scenario } from '../world/harness.ts'
import { holeScript } from '../world/hole-setup.ts'
import { oldestSegment } from '../world/oldest-segment-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S22: the leader of a cluster that resumes has lost its oldest segment. The other replica keeps ' +
    'those records, and the broker starts only when the operator has accepted the loss.',
  script: holeScript(501, { config: { 'internal.slice.partitions': '2' } }),
  async play(harness) {
    const steps = oldestSegment(harness)
    // Only a cluster with more partitions than a slice resumes.
    await harness.within(5_000, 'the topic is created', harness.createTopic('more', 4))
    await steps.writeAndRemove(steps.stopAll)
    steps.start(...harness.cluster.nodes.map(({ id }) => id).filter((id) => id !== 1))
    const proof = await steps.refusal(/, delete (.*) and start/)
    await steps.until('broker 2 leads', () => harness.partition().leader === 2)
    const kept = harness.entries(harness.cluster.node(2)).length
    harness.require(kept === 3, 'the untouched replica has all records', { kept })
    // The operator gives these records up, as with DeleteRecords.
    harness.checker.partitions.deleting(harness.replica(harness.cluster.node(2)), 1)
    steps.wipe(proof)
    await steps.startInTurn(1)
    await steps.untilWhole()
    await steps.restart()
    steps.requireBatches(2)
  },
}
