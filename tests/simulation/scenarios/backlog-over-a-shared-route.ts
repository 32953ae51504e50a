import { type BulkPlan, bulkScript } from '../bulk/plan.ts'
import { playBulkWork } from '../bulk/story.ts'
import type { Scenario } from '../world/harness.ts'

const plan: BulkPlan = {
  megabits: 5,
  leaves: 'stop',
  leaders: [1],
  batches: 12,
  batchBytes: 500_000,
  idlePartitions: 20,
}

export const scenario: Scenario = {
  lesson:
    'N13, N14: a broker with many idle partitions copies 6 MB over a route of 5 Mbit/s, which also ' +
    'carries the votes and heartbeats of a healthy node. Records were sent several times, and ' +
    'the route broke. Each byte must travel about once, and no other node may notice.',
  script: bulkScript(
    1,
    {
      nats: { maxPayload: 1_048_576, farServer: { joinsAs: 'route', maxPayload: 1_048_576 } },
      line: { far: [2, 3] },
    },
    plan,
  ),
  play: (harness) => playBulkWork(harness, harness.clients, plan),
}
