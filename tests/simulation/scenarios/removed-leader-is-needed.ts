import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'R22, Raft thesis 4.2.2: the leader of two voters appends its own removal, and restarts before the ' +
    'other one has it. That voter needs two votes and has the shorter log, so the removed one must ' +
    'lead again until its removal is committed.',
  script: quietScript(84, { controllers: 2 }),
  async play(harness) {
    const { cluster } = harness
    const leader = harness.node('controller')
    const { quorum } = leader.parts!
    harness.intercept(({ what }) => what === 'Fetch.metadata answer')
    leader.machine.touch()
    void quorum.rpc.leadership()!.voterChanges.remove(quorum.self)
    await harness.pass(100)
    cluster.kill(leader)
    harness.intercept(() => false)
    cluster.start(leader)
    const other = cluster.node(9 - leader.id).parts!.quorum
    const leadsAlone = () => other.rpc.leadership() !== undefined && other.voters().length === 1
    await harness.waitFor(20_000, 'R22: the other voter leads alone', leadsAlone)
  },
}
