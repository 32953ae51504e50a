import { replicaScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

const RECORDS = 2

export const scenario: Scenario = {
  lesson:
    'P27: a power cut takes the records of the last in-sync replica. The other broker runs, but ' +
    'a single batch takes 5 s on its way. The replica must wait longer after a timeout.',
  script: replicaScript(420, [1, 2], { 'min.insync.replicas': '1' }),
  async play(harness) {
    const { cluster } = harness
    const { untilLeads, untilWhole, write, start, cutPowerAfter } = restarts(harness)
    const last = cluster.node(1)
    for (let at = 0; at < RECORDS; at++) await write(`${at}`.padEnd(2_000))
    await cutPowerAfter(2)

    harness.intercept(({ what, bytes, deliver }) => {
      const isSlow = what === 'ReadReplicas answer' && bytes.length > 2_000
      if (isSlow) harness.scheduler.after(5_000, deliver)
      return isSlow
    })
    start(1)
    await untilLeads(1)
    harness.require(harness.replica(last).log?.endOffset() === RECORDS, 'it has all records')
    await untilWhole()
  },
}
