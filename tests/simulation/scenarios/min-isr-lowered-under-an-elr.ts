import {
  configure,
  elrScript,
  sendAcknowledged,
  shrinkToLeader,
  startAndWait,
  untilState,
} from '../world/elr-setup.ts'
import type { Scenario } from '../world/harness.ts'

const script = elrScript(141)

export const scenario: Scenario = {
  lesson:
    'KIP-966: min.insync.replicas is lowered while the leader is alone in its ISR. The leader now ' +
    'commits records by itself, so the eligible replica must lose its place. After a kill, only ' +
    'the last leader may be elected.',
  script,
  async play(harness) {
    await shrinkToLeader(harness)
    // The checkers read the value from the script.
    script.workload.topics[0]!.configs['min.insync.replicas'] = '1'
    await configure(harness, 'min.insync.replicas', '1')
    await sendAcknowledged(harness, 'on one')
    harness.cluster.kill(harness.cluster.node(1))
    await startAndWait(harness, 2)
    await untilState(harness, 'leader -1, ISR -, ELR 1, last 1')
    await startAndWait(harness, 1)
    await startAndWait(harness, 3)
    await untilState(harness, 'leader 1, ISR 1 2 3, ELR -, last -')
  },
}
