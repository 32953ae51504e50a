import { holders } from '../faults/replica-logs.ts'
import { replicaScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S22: a reassignment may end while the operator stops the brokers, and its old replica then ' +
    'gives up its log. So that replica does not count as a copy of the records.',
  script: replicaScript(444, [1, 2, 3]),
  async play(harness) {
    const { cluster, checker } = harness
    const { until, write, stop } = restarts(harness)
    await stop(3)
    await write('a')
    // The request may go to the stopped broker.
    for (let left = 10; left > 0 && harness.partition().removingReplicas.length === 0; left--) {
      harness.act({ do: 'reassign', topic: 'first', partition: 0, replicas: [1, 3] })
      await harness.pass(500)
    }
    await until('broker 2 is to be removed', () => harness.partition().removingReplicas[0] === 2)
    const node = cluster.node(1)
    const copies = holders(checker, node, { of: harness.replica(node), state: harness.partition() })
    harness.require(copies.length === 0, 'no other replica keeps the record', { copies })
  },
}
