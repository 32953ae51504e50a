import { BACKLOG, type BulkPlan, bulkScript, RETURNING } from '../bulk/plan.ts'
import { playBulkWork } from '../bulk/story.ts'
import type { Scenario } from '../world/harness.ts'
import { bytesPerSOf } from '../world/line.ts'

const plan: BulkPlan = {
  megabits: 50,
  leaves: 'stop',
  leaders: [1],
  batches: 24,
  batchBytes: 500_000,
}

export const scenario: Scenario = {
  lesson:
    'N12, N13, N14: a route falls from 50 to 2 Mbit/s while a broker catches up. The bytes that ' +
    'NATS holds already delay everything for seconds. Afterwards the rules for a thin line must hold.',
  script: bulkScript(
    1,
    { nats: { maxPayload: 1_048_576, farServer: { joinsAs: 'route', maxPayload: 1_048_576 } } },
    plan,
  ),
  async play(harness) {
    const copied = () => harness.checker.logs.view(RETURNING, `${BACKLOG}-0`)?.entries.length ?? 0
    await playBulkWork(harness, harness.clients, plan, async () => {
      await harness.until('N12', 'the broker copies quickly', 10_000, () => copied() >= 8)
      harness.require(copied() < 14, 'much is left for the thin line', { copied: copied() })
      harness.cluster.network.line!.bytesPerS = bytesPerSOf(2)
    })
  },
}
