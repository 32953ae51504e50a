import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'N7: a broker cannot be reached for a moment, is fenced, and returns at once. The disk of the ' +
    'controller takes a minute to store both changes. The fencing was decided while the broker ' +
    'was away, so it must not count as a false one.',
  script: quietScript(67, { controllers: 1 }),
  async play(harness) {
    const { cluster } = harness
    const broker = cluster.node(1)
    const controller = harness.node('controller')
    await harness.pass(5_000)
    harness.act({ do: 'slowSync', node: controller.id, syncMs: 1e9, forMs: 35_000 })
    await harness.pass(1_000)
    cluster.network.revoke(broker.id)
    await harness.pass(2_000)
    cluster.network.grant(broker.id)
    await harness.pass(70_000)
    harness.require(harness.isUnfenced(broker), 'the broker is unfenced', {})
  },
}
