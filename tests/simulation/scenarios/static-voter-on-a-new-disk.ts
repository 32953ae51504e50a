import { quietScript, type Scenario } from '../world/harness.ts'

const script = quietScript(46, { controllers: 3 })

export const scenario: Scenario = {
  lesson:
    'Two of three static voters have a committed topic. One of them gets a new disk while the other ' +
    'is down. It must not elect the third voter, not even after a power cut. When the other voter is ' +
    'back, all nodes have the topic, and the new disk votes again.',
  script: { ...script, shape: { ...script.shape, areVotersStatic: true } },
  async play(harness) {
    const { cluster } = harness
    const leader = harness.node('controller')
    const [wiped, behind] = [4, 5, 6].filter((id) => id !== leader.id).map((id) => cluster.node(id))
    cluster.kill(behind!)
    harness.require(await harness.createInTime('kept', 2), 'the topic is committed')
    cluster.kill(leader)
    cluster.wipe(wiped!)
    harness.checker.lost(wiped!.id)
    harness.scheduler.onStep(() => {
      const states = [wiped!, behind!].map(
        (node) => node.running && node.parts?.quorum.role().state,
      )
      const isSafe = isBack || !states.includes('candidate')
      harness.require(isSafe, 'R23: a new disk supports no outdated log', { states })
    })
    let isBack = false
    cluster.start(wiped!)
    cluster.start(behind!)
    await harness.pass(10_000)
    harness.cutPower(wiped!, 'lost')
    cluster.start(wiped!)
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
