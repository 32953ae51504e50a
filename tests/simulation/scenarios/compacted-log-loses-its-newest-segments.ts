import { baseOf, isLog } from '../checkers/log-files.ts'
import { startInGapScript, topic } from '../world/compacted-setup.ts'
import { compactBatchAway } from '../world/cut-compacted-setup.ts'
import type { Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

const script = startInGapScript(484)
// The segments are too large to be merged, so their producer snapshots stay.
script.workload.topics[1]!.configs['internal.segment.bytes'] = '230'

export const scenario: Scenario = {
  lesson:
    'I4: somebody deletes the newest segments of a compacted log. The snapshot at its new end still ' +
    "knows a producer's batch that the cleaner has removed, and that is right.",
  script,
  async play(harness) {
    const { until, stop, start } = restarts(harness)
    const first = harness.node(1)
    const send = await compactBatchAway(harness)
    await stop(1)
    for (const path of [...first.disk.files()]) {
      if (path.includes(`/${topic}-0/`) && isLog(path) && baseOf(path) >= 3) first.disk.wipe(path)
    }
    first.isSuspect = true
    harness.checker.lost(1)
    harness.intercept(({ to, what }) => to === 1 && what === 'Fetch answer')
    start(1)
    await harness.pass(5_000)
    harness.intercept(() => false)
    await until('broker 1 is in sync', () => harness.partition(topic).isr.includes(1))
    await stop(2)
    await send(1, 3, 'next')
    start(2, 3)
  },
}
