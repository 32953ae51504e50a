import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'N6: a sync that hangs can stop a node for longer than its session. The node then gives way to a ' +
    'second process with its id, as it should. So the fault ends such a process first, as a pause does.',
  script: quietScript(97, { nats: { maxPayload: 1024 * 1024 }, replicas: [1, 2, 3] }),
  async play(harness) {
    const node = harness.cluster.node(3)
    await harness.pass(3_000)
    harness.intercept(({ what }) => what.startsWith('namesakes'))
    harness.act({ do: 'namesake', node: 3, forMs: 20_000 })
    await harness.pass(1_000)
    harness.require(node.duplicates.size === 1, 'a second process runs')
    harness.act({ do: 'slowSync', node: 3, how: 'hangs', syncMs: 0.3, forMs: 11_000 })
    harness.require(node.duplicates.size === 0, 'the second process has ended')
    harness.intercept(() => false)
    await harness.pass(12_000)
    await harness.waitFor(30_000, 'the first process serves', () => harness.isUnfenced(node))
  },
}
