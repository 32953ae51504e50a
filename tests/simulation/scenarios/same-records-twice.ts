import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'Seed 806, L4: the answers to a follower are delayed, and it fetches a new partition ' +
    'meanwhile. The leader sends the same records once more, now with a newer high watermark, and ' +
    'does not send this high watermark again. The second answer has nothing to append, but the ' +
    'follower must still take the high watermark from it.',
  script: quietScript(98, {
    replicas: [1, 2, 3],
    config: { 'replica.lag.time.max.ms': '1000' },
  }),
  async play(harness) {
    const { cluster } = harness
    const [leader, follower] = [cluster.node(1), cluster.node(3)]
    await harness.within(5_000, 'the first record is answered', harness.send(['one']))
    await harness.pass(1_000)
    const late: (() => void)[] = []
    harness.intercept(({ from, to, what, deliver }) => {
      if (what !== 'Fetch answer' || from !== leader.id || to !== follower.id) return false
      late.push(deliver)
      return true
    })
    const sent = harness.send(['two'])
    const isOut = () => !harness.partition().isr.includes(follower.id)
    await harness.waitFor(2_500, 'the follower leaves the ISR', isOut)
    harness.require(
      (await harness.within(5_000, 'the second record is answered', sent)).acked,
      'the second record is acknowledged',
    )
    const isCreated = await harness.within(
      5_000,
      'the topic creation is answered',
      harness.createTopic('new', 0, [[1, 3]]),
    )
    harness.require(isCreated, 'the topic is created')
    const isAskedAgain = () => late.length > 1
    await harness.waitFor(1_000, 'the follower fetches the new partition', isAskedAgain)
    harness.intercept(() => false)
    for (const deliver of late) {
      deliver()
      await harness.pass(20)
    }
    const knows = () => harness.replica(follower).highWatermark === 2
    await harness.until('L4', 'the follower learns the high watermark', 2_000, knows)
  },
}
