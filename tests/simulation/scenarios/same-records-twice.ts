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
  async play(stage) {
    const { cluster } = stage
    const [leader, follower] = [cluster.node(1), cluster.node(3)]
    await stage.within(5_000, 'the first record is answered', stage.send(['one']))
    await stage.pass(1_000)
    const late: (() => void)[] = []
    stage.intercept(({ from, to, what, deliver }) => {
      if (what !== 'Fetch answer' || from !== leader.id || to !== follower.id) return false
      late.push(deliver)
      return true
    })
    const sent = stage.send(['two'])
    const isOut = () => !stage.partition().isr.includes(follower.id)
    await stage.until('scenario', 'the follower leaves the ISR', 2_500, isOut)
    stage.require(
      (await stage.within(5_000, 'the second record is answered', sent)).acked,
      'the second record is acknowledged',
    )
    const isCreated = await stage.within(
      5_000,
      'the topic creation is answered',
      stage.createTopic('new', 0, [[1, 3]]),
    )
    stage.require(isCreated, 'the topic is created')
    const isAskedAgain = () => late.length > 1
    await stage.until('scenario', 'the follower fetches the new partition', 1_000, isAskedAgain)
    stage.intercept(() => false)
    for (const deliver of late) {
      deliver()
      await stage.pass(20)
    }
    const knows = () => stage.row(follower).highWatermark === 2
    await stage.until('L4', 'the follower learns the high watermark', 2_000, knows)
  },
}
