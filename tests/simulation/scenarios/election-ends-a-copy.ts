import { configure } from '../world/elr-setup.ts'
import { replicaScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'P27: a damaged replica copies in the background, and an unclean election chooses its source. The ' +
    'answer that is on its way must not reach the log, which now follows the leader.',
  script: replicaScript(536, [2, 1], {
    'min.insync.replicas': '1',
    'unclean.leader.election.interval.ms': '200',
  }),
  async play(harness) {
    const { until, untilWhole, write, stop, start, remove } = restarts(harness)
    const last = harness.node(1)
    await write('a'.padEnd(3_000))
    await stop(2, 1)
    remove(last, /^first-0$/)
    start(1)
    await until('broker 1 runs', () => harness.isUnfenced(last))
    let deliverLate: (() => void) | undefined
    harness.intercept(({ what, bytes, deliver }) => {
      if (what !== 'ReadReplicas answer' || bytes.length < 3_000) return false
      deliverLate = deliver
      return true
    })
    start(2)
    await until('the records are on their way', () => deliverLate !== undefined)
    await configure(harness, 'unclean.leader.election.enable', 'true')
    await untilWhole()
    deliverLate!()
    await harness.pass(1_000)
    harness.require(harness.entries(last).length === 1, 'it has the record once')
  },
}
