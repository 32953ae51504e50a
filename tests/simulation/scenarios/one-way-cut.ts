import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson: 'KIP-996: a voter can send messages but receives none. The epoch must rise at most once.',
  script: quietScript(15, { controllers: 3 }),
  async play(harness) {
    const active = harness.node('controller').id
    const deaf = [4, 5, 6].find((id) => id !== active)!
    const before = harness.quorumEpoch()
    harness.act({ do: 'oneWay', from: [1, 2, 3, 4, 5, 6], to: [deaf], forMs: 30_000 })
    await harness.pass(30_000)
    harness.require(harness.node('controller').id === active, 'the leader stays', { active })
    await harness.pass(10_000)
    const after = harness.quorumEpoch()
    harness.require(after <= before + 1, 'the epoch rises at most once', { before, after })
    const { leaderId, epoch } = harness.cluster.node(deaf).parts!.quorum.leaderAndEpoch()
    harness.require(leaderId >= 0, 'the voter follows the leader again', { leaderId, epoch })
  },
}
