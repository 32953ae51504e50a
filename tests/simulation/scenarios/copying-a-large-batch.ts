import { quietScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

const RECORDS = 2

export const scenario: Scenario = {
  lesson:
    'P27: a power cut takes the records of the last in-sync replica. The other broker runs, but ' +
    'a single batch takes 5 s on its way. The replica must wait longer after a timeout.',
  script: quietScript(420, {
    controllers: 1,
    replicas: [1, 2],
    config: { 'min.insync.replicas': '1' },
  }),
  async play(harness) {
    const { cluster } = harness
    const { until, untilWhole, write, stop, start } = restarts(harness)
    const last = cluster.node(1)
    for (let at = 0; at < RECORDS; at++) await write(`${at}`.padEnd(2_000))
    await stop(2)
    harness.cutPower(last, 'lost')
    last.isSuspect = true
    start(2)
    await until('the other broker runs', () => harness.isUnfenced(cluster.node(2)))

    harness.intercept(({ what, bytes, deliver }) => {
      const isSlow = what === 'ReadReplicas answer' && bytes.length > 2_000
      if (isSlow) harness.scheduler.after(5_000, deliver)
      return isSlow
    })
    start(1)
    await until(
      'broker 1 leads',
      () => harness.isUnfenced(last) && harness.partition().leader === 1,
    )
    harness.require(harness.row(last).log?.endOffset() === RECORDS, 'it has all records')
    await untilWhole()
  },
}
