import { replicaScript, type Scenario } from '../world/harness.ts'

const script = replicaScript(526, [1, 2, 3], {}, { 'flush.messages': '1' })
script.shape.link = 'direct'

export const scenario: Scenario = {
  lesson:
    'With flush.messages=1, only synced records of a replica count. A call cannot wait for a sync, so ' +
    'the followers in the process of their leader must fetch such records by messages.',
  script,
  async play(harness) {
    const { logs } = harness.checker
    const { replicas, leader } = harness.partition()
    const follower = replicas.find((id) => id !== leader)!
    harness.act({ do: 'slowSync', node: follower, syncMs: 150, forMs: 10_000 })
    for (let count = 0; count < 10; count++) {
      await harness.write(5_000, [`m${count}`])
      for (const id of harness.partition().isr) {
        const last = harness.entries(harness.cluster.node(id)).at(-1)!
        harness.require(logs.isDurable(id, last), 'an acknowledged record is on the disk', { id })
      }
    }
  },
}
