import type { Scenario } from '../world/harness.ts'
import { mover, movingScript } from '../world/log-move-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S19, KIP-101: a leader has records that no follower has, and its future log has them, too. ' +
    'Another broker takes over and writes other records at these offsets. The future log must be ' +
    'truncated with the log before it replaces it.',
  script: movingScript(344, [1, 2, 3]),
  async play(harness) {
    const { node, ...replica } = mover(harness)
    await replica.send('a')
    const target = (replica.place() + 1) % 3
    await replica.moveUntilAssigned(target)
    const isHeld = (what: string) => what === 'AssignReplicasToDirs answer'
    harness.intercept(({ what, from }) => isHeld(what) || (from === 1 && what === 'Fetch answer'))
    const retried = harness.send(['only here'])
    await replica.until('the leader has the record', () => replica.log()!.endOffset() === 2)

    harness.act({ do: 'isolate', node: 1, forMs: 12_000 })
    await replica.until('another broker leads', () => harness.partition().leader > 1)
    await harness.within(30_000, 'the record is answered', retried)
    await replica.send('b')
    harness.intercept(({ what }) => isHeld(what))
    await replica.until('the replica is in the ISR', () => harness.partition().isr.includes(1))
    harness.require(replica.place() !== target, 'the replica is still moving')
    replica.deliverAll()
    await replica.settled(target)
    harness.require(harness.entries(node).length === 3, 'the new log has all batches')
  },
}
