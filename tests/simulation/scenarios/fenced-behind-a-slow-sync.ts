import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'N7: a broker cannot be reached for a moment, is fenced, and returns at once. The disk of the ' +
    'controller takes a minute to store both changes. The fencing was decided while the broker ' +
    'was away, so it must not count as a false one.',
  script: quietScript(67, { controllers: 1 }),
  async play(stage) {
    const { cluster } = stage
    const broker = cluster.node(1)
    const controller = stage.node('controller')
    await stage.pass(5_000)
    stage.act({ do: 'slowSync', node: controller.id, syncMs: 1e9, forMs: 35_000 })
    await stage.pass(1_000)
    cluster.network.revoke(broker.id)
    await stage.pass(2_000)
    cluster.network.grant(broker.id)
    await stage.pass(70_000)
    stage.require(stage.isUnfenced(broker), 'the broker is unfenced', {})
  },
}
