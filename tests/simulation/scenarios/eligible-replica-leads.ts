import { elrScript, shrinkToLeader, startAndWait, untilState } from '../world/elr-setup.ts'
import type { Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'KIP-966: the last in-sync replica loses power, and with it acknowledged records. It returns ' +
    'first, then a replica that left the ISR early. Neither may lead. The replica that left when ' +
    'the ISR fell below min.insync.replicas has all records, and must be elected cleanly.',
  script: elrScript(140),
  async play(harness) {
    const last = harness.cluster.node(1)
    await shrinkToLeader(harness)
    harness.cutPower(last, 'lost')
    harness.require(harness.entries(last).length < 2, 'the power cut takes a record')
    await untilState(harness, 'leader -1, ISR -, ELR 1 2, last 1')
    await startAndWait(harness, 1)
    await startAndWait(harness, 3)
    await untilState(harness, 'leader -1, ISR -, ELR 2, last 1')
    await startAndWait(harness, 2)
    await untilState(harness, 'leader 2, ISR 1 2 3, ELR -, last -')
    harness.require(harness.entries(last).length === 2, 'the former leader has all records again')
  },
}
