import { configure } from '../world/elr-setup.ts'
import { replicaScript, type Scenario } from '../world/harness.ts'
import { leaveLaterEpoch } from '../world/later-epoch-setup.ts'
import { shortLog } from '../world/short-log-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S22: the last in-sync replica ends below its recovery point. Another log has a later epoch at ' +
    'the same offset, and nothing shows which record is committed. Only the operator can choose.',
  script: replicaScript(418, [3, 2, 1], { 'min.insync.replicas': '1' }),
  async play(harness) {
    const steps = shortLog(harness)
    const { last } = steps
    await leaveLaterEpoch(harness)
    await steps.stop(1)
    const points = Buffer.from('0\n1\nfirst 0 9\n')
    last.disk.writeFile(`${last.directory}/recovery-point-offset-checkpoint`, points)
    steps.remove(last, /cleanshutdown/)
    steps.start(2, 3, 1)
    const hasChosen = () => harness.partition().leader >= 0
    await steps.until('all run', () =>
      [1, 2, 3].map(harness.cluster.node).every(harness.isUnfenced),
    )
    await harness.pass(5_000)
    harness.require(!hasChosen(), 'S22: no replica leads')
    await steps.untilIn('waitsForOperator')
    await steps.stop(2, 3)
    await configure(harness, 'unclean.leader.election.enable', 'true')
    await steps.requireLeads('S28', 5)
    steps.start(2, 3)
    await steps.untilWhole()
  },
}
