import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'KIP-853: two of three voters have the committed records. One of them is wiped and the other ' +
    'one is down. The third voter must not become the leader, since the wiped disk does not count ' +
    'as a voter. When the other voter is back, no committed record may be missing.',
  script: quietScript(45, { controllers: 3 }),
  async play(harness) {
    const { cluster } = harness
    const leader = harness.node('controller')
    const [wiped, behind] = [4, 5, 6].filter((id) => id !== leader.id).map((id) => cluster.node(id))
    harness.intercept(({ to, what }) => what === 'Fetch.metadata answer' && to === behind!.id)
    const created = harness.createTopic('kept', 2)
    harness.require(
      await harness.within(9_000, 'the creation is answered', created),
      'the topic is committed',
    )
    const knows = ({ parts }: typeof leader) =>
      parts?.loader.image().topicByName('kept') !== undefined
    await harness.waitFor(2_000, 'the second voter has the topic', () => knows(wiped!))
    const epoch = harness.ledEpoch()
    cluster.kill(leader)
    cluster.wipe(wiped!)
    harness.checker.lost(wiped!.id)
    harness.require(!knows(behind!), 'the third voter does not have the topic', {})
    harness.intercept(() => false)
    cluster.start(wiped!)
    harness.scheduler.onStep(() => {
      const led = harness.ledEpoch()
      const isDown = leader.end === undefined
      harness.require(!isDown || led === -1, 'R12: the quorum has no leader', { led, epoch })
      const state = wiped!.running && wiped!.parts?.quorum.role().state
      const isVoter = state === 'candidate' || state === 'prospective' || state === 'leader'
      if (isVoter) harness.fail(new Error(`scenario: a wiped voter does not campaign: ${state}`))
    })
    await harness.pass(30_000)
    cluster.start(leader)
    const isBack = () => cluster.nodes.every(knows)
    await harness.waitFor(20_000, 'all nodes have the committed topic', isBack)
    const voters = harness.node('controller').parts!.quorum.voters()
    const isVoter = voters.some(({ directoryId }) => directoryId === wiped!.directoryId)
    harness.require(!isVoter, 'the wiped disk is not a voter', { voters })
  },
}
