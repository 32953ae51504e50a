import { replicaScript, type Scenario } from '../world/harness.ts'
import { electEarlierEpoch, loseFolderBesideLaterEpoch } from '../world/later-epoch-setup.ts'
import { shortLog } from '../world/short-log-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S22: the last in-sync replica loses its folder. The other two logs end in different records, and ' +
    'the one of the earlier epoch is committed. No high watermark shows that, so the replica must wait ' +
    'instead of copying the later epoch. The operator can then choose the right log.',
  script: replicaScript(418, [3, 2, 1], { 'min.insync.replicas': '1' }),
  async play(harness) {
    const steps = shortLog(harness)
    await loseFolderBesideLaterEpoch(harness)
    steps.start(2, 3, 1)
    await steps.until('all run', () =>
      [1, 2, 3].map(harness.cluster.node).every(harness.isUnfenced),
    )
    await harness.pass(5_000)
    harness.require(harness.partition().leader < 0, 'S22: no replica leads')
    await steps.untilIn('waitsForOperator')
    const advice = harness.trace.recent().find(({ what }) => what.includes('have diverged'))?.what
    const names =
      /broker 2 and broker 3 .* "samsa elect --execute --partition 0 first".* first stop/
    harness.require(names.test(advice ?? ''), 'S28: the advice names these steps', { advice })
    await electEarlierEpoch(harness)
  },
}
