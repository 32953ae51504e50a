import { quietScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'KIP-966 keeps records through min.insync.replicas - 1 unclean stops. Over TCP, a last leader ' +
    'cannot copy what it has lost in a power cut. So the simulation must not kill the eligible ' +
    'replica before that one leads.',
  script: quietScript(434, { controllers: 1, replicas: [1, 2, 3], link: 'tcp' }),
  async play(harness) {
    const { cluster, faults } = harness
    const { until, write } = restarts(harness)
    const last = cluster.node(1)
    await write('a')
    faults.perform({ do: 'lastReplicaLoses', node: 1, forMs: 100 })
    await until('the last leader is back', () => last.lives === 2 && harness.isUnfenced(last))
    await until('a fault may kill the eligible replica, or another one leads', () => {
      const [node] = harness.partition().elr
      return node === undefined || faults.perform({ do: 'kill', node, forMs: 100 })
    })
    harness.require(harness.partition().leader > 1, 'the eligible replica leads')
  },
}
