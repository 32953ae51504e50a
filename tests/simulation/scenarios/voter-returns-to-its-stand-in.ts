import type { SimNode } from '../world/cluster.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

const script = quietScript(46, { controllers: 3, nats: { maxPayload: 1024 * 1024 } })

export const scenario: Scenario = {
  lesson:
    'R25: while a static voter is down, a second process starts with its id and helps to commit a topic. ' +
    'The voter starts, finds the older process, and halts. The operator ends that process, and starts ' +
    'the voter again. It must not elect a node that also lacks the topic. A second process that has ' +
    'reached no other voter must not hold it back.',
  script: { ...script, shape: { ...script.shape, areVotersStatic: true } },
  async play(harness) {
    const { cluster } = harness
    const leader = harness.node('controller')
    const [voter, behind] = [4, 5, 6]
      .filter((id) => id !== leader.id)
      .map((id) => cluster.node(id)) as [SimNode, SimNode]

    async function meetSecondProcess(meanwhile = async () => {}): Promise<void> {
      const second = cluster.startDuplicate(voter)
      // Otherwise the second process would end with the first one.
      voter.duplicates.clear()
      await harness.pass(3_000)
      await meanwhile()
      let hasHalted = false
      voter.mayRefuse = () => {
        hasHalted = true
      }
      cluster.start(voter)
      await harness.waitFor(2_000, 'N6: the younger process halts', () => hasHalted)
      voter.mayRefuse = undefined
      second.end()
    }

    cluster.kill(voter)
    await meetSecondProcess(async () => {
      cluster.kill(behind)
      harness.require(await harness.createInTime('kept', 2), 'the topic is committed')
    })
    cluster.kill(leader)
    for (const node of [voter, behind]) cluster.start(node)
    await harness.pass(10_000)
    harness.require(harness.ledEpoch() === -1, 'R25: no node leads without the topic')
    cluster.start(leader)
    const knows = ({ parts }: SimNode) => parts?.loader.image().topicByName('kept') !== undefined
    await harness.waitFor(20_000, 'all nodes have the topic', () => cluster.nodes.every(knows))
    await harness.pass(1_000)

    for (const node of [voter, behind, leader]) cluster.kill(node)
    await meetSecondProcess()
    for (const node of [voter, behind]) cluster.start(node)
    await harness.waitFor(9_000, 'two voters elect a leader', () => harness.ledEpoch() > 0)
    cluster.start(leader)
  },
}
