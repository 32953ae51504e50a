import { untilState } from '../world/elr-setup.ts'
import { replicaScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'P10: the log of an eligible replica ends where that of the leader has begun anew. The leader ' +
    'cannot compare them, and names the stale high watermark of the replica. That replica is ' +
    'elected before its next fetch. It must not give acknowledged offsets to new records.',
  script: replicaScript(531, [1, 3, 2]),
  async play(harness) {
    const { until, untilLeads, untilWhole, write, deleteBefore, stop, start } = restarts(harness)
    const [eligible, leader] = [harness.node(2), harness.node(3)]
    const end = () => harness.replica(eligible).log?.endOffset()
    await stop(3)
    harness.intercept(({ what, to }) => what === 'Fetch answer' && to === 2 && end() === 1)
    await write('a')
    await deleteBefore(harness.node(1), 1)
    start(3)
    await untilWhole()
    await stop(1, 2)
    await untilState(harness, 'leader 3, ISR 3, ELR 2, last -')

    const isCut = () => harness.entries(eligible).length === 0
    harness.intercept(({ what, from }) => what === 'Fetch' && from === eligible.id && isCut())
    start(2)
    await until('broker 2 gives up its record', isCut)
    harness.cluster.kill(leader)
    await untilLeads(2)
    harness.require(end() === 1, 'P10: its log ends after the acknowledged offset', { end: end() })
    harness.intercept(() => false)
    start(1, 3)
    await untilWhole()
  },
}
