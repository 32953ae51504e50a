import { type BulkPlan, bulkScript } from '../bulk/plan.ts'
import { playBulkWork } from '../bulk/story.ts'
import type { Scenario } from '../world/harness.ts'

const plan: BulkPlan = {
  megabits: 0.25,
  leaves: 'stop',
  leaders: [1],
  batches: 0,
  batchBytes: 0,
  metadata: { bytes: 200_000, as: 'snapshot' },
}

export const scenario: Scenario = {
  lesson:
    'N13: a node downloads a metadata snapshot over TCP, and one answer takes three times the fetch ' +
    'timeout of the quorum. The node gave up its leader meanwhile, and asked for the same bytes for ever.',
  script: bulkScript(1, { link: 'tcp', controllers: 1 }, plan),
  play: (harness) => playBulkWork(harness, harness.clients, plan),
}
