import { NoAnswerError } from '../clients/client.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

const kills = 200
/**
 * The kills continue until this many topics were created, or until twice the planned number of
 * kills.
 */
const topics = 20

export const scenario: Scenario = {
  lesson:
    'nats-server #6888: nodes are killed 200 times while topics are created. Each topic whose ' +
    'creation was acknowledged must exist on every node in the end.',
  script: quietScript(18),
  async play(harness) {
    const { cluster, scheduler, random } = harness
    const acknowledged: string[] = []
    const chance = random.fork('storm')
    let isOn = true
    let names = 0
    const create = async () => {
      while (isOn) {
        const name = `storm-${names++}`
        try {
          if (await harness.createTopic(name, 1)) acknowledged.push(name)
        } catch (why) {
          if (!(why instanceof NoAnswerError)) throw why
        }
        await new Promise<void>((done) => void scheduler.after(500, done))
      }
    }
    create().catch(harness.fail)
    let killed = 0
    const isEnough = () => acknowledged.length >= topics || killed >= 2 * kills
    while (killed < kills || !isEnough()) {
      await harness.pass(chance.between(50, 500))
      const node = chance.pick(cluster.nodes)
      if (node.end === undefined) continue
      harness.act({ do: 'kill', node: node.id, forMs: chance.between(10, 400) })
      killed++
    }
    isOn = false
    await harness.pass(30_000)
    harness.require(acknowledged.length >= topics, 'enough creations are acknowledged', {
      asked: names,
      acknowledged: acknowledged.length,
    })
    harness.trace.note('acknowledged', { topics: acknowledged.length, asked: names })
    for (const { id, parts } of cluster.nodes) {
      const missing = acknowledged.filter(
        (name) => parts?.loader.image().topicByName(name) === undefined,
      )
      harness.require(missing.length === 0, 'each acknowledged topic exists', { id, missing })
    }
  },
}
