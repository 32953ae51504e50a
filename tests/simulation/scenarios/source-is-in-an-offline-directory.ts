import type { Scenario } from '../world/harness.ts'
import { mover, movingScript } from '../world/log-move-setup.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S22: the last in-sync replica has lost its folder. The other broker answers, but the directory ' +
    'of its replica is offline. That is no proof that it has no records, so the empty log must wait.',
  script: movingScript(535, [1, 2], { 'min.insync.replicas': '1' }),
  async play(harness) {
    const { until, untilWhole, write, stop, start, remove } = restarts(harness)
    const [replica, last] = [mover(harness), harness.node(2)]
    await write('a', 'b')
    await replica.move(1)
    await stop(1, 2)
    remove(last, /^first-0$/)
    // Broker 1 answers before it has registered, so the metadata does not show its offline directory.
    harness.intercept(({ from, to }) => from === 1 && to === 4)
    const isBack = replica.restartWithout(1)
    start(2)
    await until('broker 2 runs', () => harness.isUnfenced(last))
    harness.intercept(() => false)
    await isBack
    await harness.pass(3_000)
    harness.require(harness.partition().leader < 0, 'S22: the empty log does not lead')
    await replica.repair()
    await untilWhole()
  },
}
