import { type BulkPlan, bulkScript } from '../bulk/plan.ts'
import { playBulkWork } from '../bulk/story.ts'
import type { Scenario } from '../world/harness.ts'

const plan: BulkPlan = {
  megabits: 1,
  leaves: 'stop',
  leaders: [1, 1, 1, 1],
  batches: 8,
  batchBytes: 281_250,
}

const script = bulkScript(1, { nats: { maxPayload: 1_048_576, version: '2.15' } }, plan)

export const scenario: Scenario = {
  lesson:
    'N12: the short last part of a message crosses a thin link much faster than a whole one. Taken as ' +
    'the round trip without a queue, it kept the window at one part, and a quarter of the link in use.',
  // The leader is behind the thin link, too.
  script: {
    ...script,
    shape: { ...script.shape, line: { far: [1, 3], latencyMs: 15, queueMs: 100 } },
  },
  play: (harness) => playBulkWork(harness, harness.clients, plan),
}
