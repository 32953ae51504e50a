import { type BulkPlan, bulkScript } from '../bulk/plan.ts'
import { playBulkWork } from '../bulk/story.ts'
import type { Scenario } from '../world/harness.ts'

const plan: BulkPlan = {
  megabits: 20,
  leaves: 'stop',
  leaders: [1],
  batches: 1,
  batchBytes: 900_000,
}

export const scenario: Scenario = {
  lesson:
    'N4, N14: a follower uses a leaf server whose max_payload is smaller than that of the hub. ' +
    'The leaf closes its link at a larger message, so the parts must fit the whole way.',
  script: bulkScript(
    1,
    { nats: { maxPayload: 1_048_576, farServer: { joinsAs: 'leaf', maxPayload: 8_192 } } },
    plan,
  ),
  play: (harness) => playBulkWork(harness, harness.clients, plan),
}
