import type { Scenario } from '../world/harness.ts'
import { mover, movingScript } from '../world/log-move-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S19, S8, P2: the last in-sync replica dies when the controller knows its new directory. Its ' +
    'start finds the log in the old one, which fails before the replica has a role. The directory ' +
    'that the controller knows still works, but no empty log may lead from there.',
  script: movingScript(406, [1, 2]),
  async play(harness) {
    const { cluster } = harness
    const replica = mover(harness)
    await replica.send('a')
    await replica.move(1)
    await replica.moveUntilAssigned(2)
    await replica.send('not synced')
    cluster.kill(cluster.node(2))
    await replica.until('broker 1 is alone in the ISR', () => harness.partition().isr.length === 1)
    harness.cutPower(replica.node, 'lost')
    replica.node.isSuspect = true
    await replica.until('the partition has no leader', () => harness.partition().leader < 0)
    harness.start(cluster.node(2))
    await replica.until('broker 2 is back', () => harness.isUnfenced(cluster.node(2)))

    // The start chooses between the log and its copy, and then fails to append the lost record.
    harness.intercept(({ what }) => {
      if (what === 'ReadReplicas') replica.fail(1)
      return false
    })
    harness.start(replica.node)
    await replica.until('the directory fails', () => replica.node.offline.size > 0)
    replica.deliverAll()
    await replica.until('broker 1 is unfenced', () => harness.isUnfenced(replica.node))
    await harness.pass(1_000)
    harness.require(harness.partition().leader < 0, 'the partition waits for the directory')

    await replica.repair()
    await replica.until('broker 1 leads', () => harness.partition().leader === 1)
    harness.require(replica.log()!.endOffset() === 2, 'the log has both records')
  },
}
