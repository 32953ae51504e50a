import {
  keyedWriter,
  leaveGap,
  startInGapScript,
  topic,
  valuesOn,
} from '../world/compacted-setup.ts'
import type { Scenario } from '../world/harness.ts'
import { runElect } from '../world/product-client.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'P27: a replica that catches up has begun anew in a gap of compaction, in epoch 1. ' +
    'samsa elect must prefer a log that continues it, although that has deleted less.',
  script: startInGapScript(472),
  async play(harness) {
    const { until, stop, start, deleteBefore } = restarts(harness)
    const { put } = keyedWriter(harness)
    const state = () => harness.partition(topic)
    await stop(3)
    await put('first', 'a')
    await stop(1)
    await until('broker 2 leads', () => state().leader === 2)
    start(1)
    await until('broker 1 is in sync', () => state().isr.includes(1))
    await leaveGap(harness, put)
    for (const value of 'xyz') {
      await harness.pass(200)
      await put(`acked-${value}`, value, 2)
    }
    await stop(1)
    await deleteBefore(harness.node(2), 3, topic)
    const hasBegun = () => valuesOn(harness.node(3), 'replaced').length > 0
    harness.intercept(({ what, to }) => what === 'Fetch answer' && to === 3 && hasBegun())
    start(3)
    await until('broker 3 has begun to copy', hasBegun)
    harness.cluster.kill(harness.node(2))
    await until('there is no leader', () => state().leader < 0)
    harness.intercept(() => false)
    start(1)
    await until('both run', () => [1, 3].map(harness.cluster.node).every(harness.isUnfenced))
    await harness.within(20_000, 'the command ends', runElect(harness))
    await until('there is a leader', () => state().leader >= 0)
    harness.require(state().leader === 1, 'S28: the best log leads', { leader: state().leader })
    start(2)
  },
}
