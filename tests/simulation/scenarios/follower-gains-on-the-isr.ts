import { writeToAll } from '../clients/flood.ts'
import { replicaScript, type Scenario } from '../world/harness.ts'

const [BACKLOG, BYTES] = [6, 300_000]

export const scenario: Scenario = {
  lesson:
    'W10: a follower restarts with a backlog, while a producer writes as fast as the ISR copies. ' +
    'The leader slows the producer down until the follower has caught up, but does not stop it.',
  script: replicaScript(134, [1, 2, 3], { 'replica.fetch.max.bytes': `${BYTES}` }),
  async play(harness) {
    const [follower, producer] = [harness.node(3), harness.client('large')]
    const isInSync = () => harness.partition('large').isr.includes(3)
    const write = () => writeToAll(producer, 'large', [0], BYTES)
    await harness.within(
      9_000,
      'the topic is created',
      harness.createTopic('large', 1, [[1, 2, 3]]),
    )
    await harness.pass(500)
    await harness.within(5_000, 'a first batch is written', write())
    harness.cluster.stop(follower)
    await harness.waitFor(15_000, 'it stops', () => follower.parts === undefined && !isInSync())
    for (let batch = 0; batch < BACKLOG; batch++)
      await harness.within(5_000, 'a batch is written', write())
    harness.intercept(({ what, deliver }) => {
      if (what === 'Fetch answer') harness.scheduler.after(50, deliver)
      return what === 'Fetch answer'
    })
    harness.start(follower)
    await harness.waitFor(15_000, 'it is back', () => harness.isUnfenced(follower))
    let written = 0
    async function keepWriting() {
      while (!isInSync() && written < 3 * BACKLOG && (await write())) written++
    }
    await harness.within(15_000, 'the writes end', keepWriting())
    harness.require(isInSync(), 'W10: the follower catches up beside the producer', { written })
    harness.require(written >= BACKLOG / 2, 'P8: writes go on meanwhile', { written })
    harness.intercept(() => false)
  },
}
