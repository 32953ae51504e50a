import {
  configure,
  elrScript,
  shrinkToLeader,
  startAndWait,
  untilState,
} from '../world/elr-setup.ts'
import type { Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'The last leader returns with an empty disk, and the eligible replica is killed before it can ' +
    'be elected. ISR and ELR are empty now, but the last leader must not lead, or the others would ' +
    'cut their logs to nothing. An unclean election then picks a replica with records.',
  script: elrScript(142, { 'unclean.leader.election.interval.ms': '1000' }),
  async play(harness) {
    const { cluster, checker } = harness
    const eligible = cluster.node(2)
    await shrinkToLeader(harness)
    cluster.wipe(cluster.node(1))
    checker.lost(1)
    await startAndWait(harness, 1)
    await untilState(harness, 'leader -1, ISR -, ELR 2, last 1')
    harness.intercept(({ from, what }) => from === 2 && what === 'BrokerRegistration')
    harness.start(eligible)
    await harness.pass(1_000)
    cluster.kill(eligible)
    harness.intercept(() => false)
    await startAndWait(harness, 2)
    await untilState(harness, 'leader -1, ISR -, ELR -, last 1')
    await configure(harness, 'unclean.leader.election.enable', 'true')
    await untilState(harness, 'leader 2, ISR 1 2, ELR -, last -')
    await startAndWait(harness, 3)
  },
}
