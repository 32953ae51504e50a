import type { Scenario } from '../world/harness.ts'
import { holeScript, holes } from '../world/hole-setup.ts'

export const scenario: Scenario = {
  lesson:
    'P4: a former leader ends in an uncommitted record, exactly where the log of the leader has ' +
    'begun anew. That leader knows no epoch before its log start, so the follower must begin anew, too.',
  script: holeScript(460, { replicas: [1, 2, 3], config: { 'min.insync.replicas': '1' } }),
  async play(harness) {
    const steps = holes(harness)
    const { until, untilWhole, write, killWithUncommitted, deleteBefore, stop, start } = steps
    await stop(3)
    await write('a')
    await killWithUncommitted()
    await deleteBefore(harness.node(2), 2)
    start(3)
    await until('broker 3 is in sync', () => harness.partition().isr.includes(3))
    await stop(2)
    start(1)
    await until('broker 1 is in sync', () => harness.partition().isr.includes(1))
    const producers = harness.replica(harness.node(1)).log?.producers()
    harness.require(producers?.length === 0, 'its uncommitted batch is forgotten', { producers })
    start(2)
    await untilWhole()
  },
}
