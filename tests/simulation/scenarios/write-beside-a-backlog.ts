import { type BulkPlan, bulkScript, RETURNING, replicasLedBy } from '../bulk/plan.ts'
import { playBulkWork } from '../bulk/story.ts'
import type { Scenario } from '../world/harness.ts'

const plan: BulkPlan = {
  megabits: 8,
  leaves: 'stop',
  leaders: [1, 1, 1, 1, 1, 1],
  batches: 12,
  batchBytes: 900_000,
}
const script = bulkScript(1, { link: 'tcp', controllers: 1 }, plan)
script.workload.topics.push({
  name: 'quiet',
  partitions: 1,
  configs: {},
  replicas: [replicasLedBy(1)],
})
// Its writes may wait for the broker that returns, so it has connections of its own.
script.workload.producers.push({ name: 'other', acks: -1, inFlightMax: 1 })

export const scenario: Scenario = {
  lesson:
    'A broker is in the ISR of one partition again, while it copies 11 MB of others from the same ' +
    'leader. A write to that partition needs two of its fetches, so their answers must be short.',
  script,
  async play(harness) {
    const { scheduler } = harness
    const node = harness.node(RETURNING)
    let writeMs = Infinity
    function writeOnceInSync(): void {
      if (node.lives < 2 || !harness.partition('quiet').isr.includes(node.id)) {
        scheduler.after(50, writeOnceInSync)
        return
      }
      const since = scheduler.now()
      harness.clients.send('other', 'quiet', 0, ['beside']).then(({ acked }) => {
        if (acked) writeMs = scheduler.now() - since
      }, harness.fail)
    }
    writeOnceInSync()
    await playBulkWork(harness, harness.clients, plan)
    harness.require(writeMs < 3_000, 'the write does not wait for the backlog', { writeMs })
  },
}
