import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'N1, N2: each answer between nodes arrives a second time, when its request is already closed ' +
    'or when the node that asked has restarted. The second copy must be dropped and counted, and ' +
    'must change nothing.',
  script: quietScript(57, { controllers: 3, nats: { maxPayload: 1024 * 1024 } }),
  async play(harness) {
    const { checker, cluster, scheduler } = harness
    const { network, nodes } = cluster
    let repeated = 0
    harness.intercept(({ what, deliver }) => {
      if (!what.endsWith(' answer')) return false
      deliver()
      scheduler.after(20 + (repeated++ % 5) * 100, deliver)
      return true
    })
    const unasked = () => nodes.reduce((sum, { id }) => sum + network.dropped(id).unasked, 0)
    const [before, changes] = [unasked(), checker.partitions.isrChanges()]
    const sending = harness.keepSending(50)
    await harness.pass(10_000)
    const due = repeated
    await harness.pass(1_000)
    const dropped = unasked() - before
    harness.require(
      due > 500 && dropped >= due,
      'N2: each repeated answer is dropped and counted',
      {
        due,
        dropped,
      },
    )
    harness.require(sending.acked() > 180, 'records are acknowledged', { acked: sending.acked() })
    const changed = checker.partitions.isrChanges() - changes
    harness.require(changed <= 1, 'the ISR does not change', { changed })
    const again = harness.node('leader of first-0')
    harness.act({ do: 'kill', node: again.id, forMs: 50 })
    await harness.pass(10_000)
    sending.stop()
    await harness.until('L1', 'the restarted broker is unfenced', 10_000, () =>
      harness.isUnfenced(again),
    )
  },
}
