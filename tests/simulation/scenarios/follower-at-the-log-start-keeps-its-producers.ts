import type { Scenario } from '../world/harness.ts'
import { holeScript, holes } from '../world/hole-setup.ts'

export const scenario: Scenario = {
  lesson:
    'I1: a follower crashes before it checkpoints its high watermark, and the leader deletes all ' +
    'records up to its end. The logs do not differ, so the follower must keep its producers.',
  script: holeScript(461, { config: { 'min.insync.replicas': '1' } }),
  async play(harness) {
    const { last, until, untilWhole, write, deleteBefore, stop, start, startInTurn } =
      holes(harness)
    const follower = harness.node(2)
    await write('a')
    harness.cluster.kill(follower)
    await until('broker 2 is fenced', () => harness.partition().isr.length === 1)
    await stop(1)
    await startInTurn(1)
    await deleteBefore(last, 1)
    start(2)
    await untilWhole()
    const producers = harness.replica(follower).log?.producers()
    harness.require(producers?.length === 1, 'the follower knows the producer', { producers })
  },
}
