import { quietScript, type Scenario } from '../world/harness.ts'

const script = quietScript(46, { controllers: 3, nats: { maxPayload: 1024 * 1024 } })

export const scenario: Scenario = {
  lesson:
    'R25: while a static voter is paused, a second process starts with its id and an empty disk, and ' +
    'helps to commit a topic. The voter resumes without the topic, and the second process halts. The ' +
    'voter must not elect a node that lacks the topic, too. When it has the topic, it votes again.',
  script: { ...script, shape: { ...script.shape, areVotersStatic: true } },
  async play(harness) {
    const { cluster } = harness
    const leader = harness.node('controller')
    const [paused, behind] = [4, 5, 6]
      .filter((id) => id !== leader.id)
      .map((id) => cluster.node(id))
    await harness.pass(2_000)
    harness.act({ do: 'pause', node: paused!.id, forMs: 6_000 })
    const second = cluster.startDuplicate(paused!)
    await harness.pass(3_000)
    cluster.kill(behind!)
    harness.require(await harness.createInTime('kept', 2), 'the topic is committed')
    cluster.kill(leader)
    await harness.waitFor(9_000, 'N6: the second process halts', () => second.endedBy !== undefined)
    cluster.start(behind!)
    let isBack = false
    harness.scheduler.onStep(() => {
      harness.require(isBack || harness.ledEpoch() === -1, 'R25: no node leads without the topic')
    })
    await harness.pass(10_000)
    isBack = true
    cluster.start(leader)
    const knows = ({ parts }: typeof leader) =>
      parts?.loader.image().topicByName('kept') !== undefined
    await harness.waitFor(20_000, 'all nodes have the topic', () => cluster.nodes.every(knows))
    await harness.pass(1_000)
    const epoch = harness.ledEpoch()
    cluster.kill(leader)
    await harness.waitFor(9_000, 'the other two elect a leader', () => harness.ledEpoch() > epoch)
    cluster.start(leader)
  },
}
