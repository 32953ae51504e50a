import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'KIP-853: two of three voters have the committed records. One of them is wiped and the other ' +
    'one is down. The third voter must not become the leader, since the wiped disk does not count ' +
    'as a voter. When the other voter is back, no committed record may be missing.',
  script: quietScript(45, { controllers: 3 }),
  async play(stage) {
    const { cluster } = stage
    const leader = stage.node('controller')
    const [wiped, behind] = [4, 5, 6].filter((id) => id !== leader.id).map((id) => cluster.node(id))
    stage.intercept(({ to, what }) => what === 'Fetch.metadata answer' && to === behind!.id)
    const created = stage.createTopic('kept', 2)
    stage.require(
      await stage.within(9_000, 'the creation is answered', created),
      'the topic is committed',
    )
    const knows = ({ parts }: typeof leader) =>
      parts?.loader.image().topicByName('kept') !== undefined
    await stage.until('scenario', 'the second voter has the topic', 2_000, () => knows(wiped!))
    const epoch = stage.ledEpoch()
    cluster.kill(leader)
    cluster.wipe(wiped!)
    stage.checker.lost(wiped!.id)
    stage.require(!knows(behind!), 'the third voter does not have the topic', {})
    stage.intercept(() => false)
    cluster.start(wiped!)
    let led = -1
    stage.scheduler.onStep(() => {
      led = Math.max(led, stage.ledEpoch())
      const state = wiped!.running && wiped!.parts?.quorum.role().state
      const isVoter = state === 'candidate' || state === 'prospective' || state === 'leader'
      if (isVoter) stage.fail(new Error(`scenario: a wiped voter does not campaign: ${state}`))
    })
    await stage.pass(30_000)
    stage.require(led === -1, 'the quorum has no leader', { led, epoch })
    cluster.start(leader)
    const isBack = () => cluster.nodes.every(knows)
    await stage.until('scenario', 'all nodes have the committed topic', 20_000, isBack)
    const voters = stage.node('controller').parts!.quorum.voters()
    const isVoter = voters.some(({ directoryId }) => directoryId === wiped!.directoryId)
    stage.require(!isVoter, 'the wiped disk is not a voter', { voters })
  },
}
