import { type BulkPlan, bulkScript } from '../bulk/plan.ts'
import { playBulkWork } from '../bulk/story.ts'
import type { Scenario } from '../world/harness.ts'

const plan: BulkPlan = {
  megabits: 1,
  leaves: 'stop',
  leaders: [1],
  batches: 0,
  batchBytes: 0,
  metadata: { bytes: 500_000, as: 'log' },
}

export const scenario: Scenario = {
  lesson:
    'N13: a node that lacks a large batch of metadata asks who leads the quorum. The answer carried ' +
    'that batch, and the node dropped it and fetched it again.',
  script: bulkScript(1, { nats: { maxPayload: 1_048_576 }, controllers: 1 }, plan),
  play: (harness) => playBulkWork(harness, harness.clients, plan),
}
