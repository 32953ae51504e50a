import { quietScript, type Scenario } from '../world/harness.ts'

const SYNC_MS = 485

export const scenario: Scenario = {
  lesson:
    'L1: the active controller dies while each sync takes 485 ms. Storing one vote fits into an ' +
    "election timeout, so the time for storing the candidate's own vote must not count.",
  script: quietScript(79, { controllers: 3 }),
  async play(harness) {
    const epoch = harness.ledEpoch()
    for (const { disk } of harness.cluster.nodes) disk.faults.syncMsMin = SYNC_MS
    harness.act({ do: 'kill', node: 'controller', forMs: 6_000 })
    await harness.waitFor(
      5_000,
      'L1: the first candidacy wins',
      () => harness.ledEpoch() === epoch + 1,
    )
    for (const { disk } of harness.cluster.nodes) disk.faults.syncMsMin = 0
  },
}
