import { type BulkPlan, bulkScript } from '../bulk/plan.ts'
import { playBulkWork } from '../bulk/story.ts'
import type { Scenario } from '../world/harness.ts'

const plan: BulkPlan = {
  megabits: 2,
  leaves: 'stop',
  leaders: [1, 2, 1, 2],
  batches: 10,
  batchBytes: 500_000,
}

export const scenario: Scenario = {
  lesson:
    'N12: a broker returns 5 MB behind two leaders, and reaches NATS over a link of 2 Mbit/s. ' +
    'With megabytes in flight, its connection broke again and again, and it never copied a ' +
    'record. It must catch up at about the rate of the link.',
  script: bulkScript(1, { nats: { maxPayload: 1_048_576, version: '2.9' } }, plan),
  play: (harness) => playBulkWork(harness, harness.clients, plan),
}
