import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'KIP-497: the answer to an ISR expansion is delayed by five seconds, and the leader cannot ' +
    'learn of the change in another way. It accepts records meanwhile. Then the new ISR member is ' +
    'elected, and no acknowledged record may be missing.',
  script: quietScript(42, {
    controllers: 3,
    replicas: [1, 2],
    // The joiner stays silent for longer than this limit, so it counts only because the leader
    // asked to add it, not because it has caught up.
    config: { 'min.insync.replicas': '1', 'replica.lag.time.max.ms': '3000' },
  }),
  async play(harness) {
    const { cluster } = harness
    const [leader, joiner] = [cluster.node(1), cluster.node(2)]
    await harness.within(5_000, 'the record is answered', harness.send(['before']))
    harness.act({ do: 'kill', node: joiner.id, forMs: 12_000 })
    const isr = () => harness.partition().isr.join()
    await harness.waitFor(12_000, 'the joiner leaves the ISR', () => isr() === '1')
    await harness.within(5_000, 'one replica is enough', harness.send(['alone']))
    let isPending = false
    harness.intercept(({ from, to, what }) => {
      isPending ||= what === 'AlterPartition' && from === leader.id
      if (!isPending) return false
      const isNews = what === 'AlterPartition answer' || what === 'Fetch.metadata answer'
      if (isNews && to === leader.id) return true
      return what === 'Fetch' && from === joiner.id
    })
    await harness.waitFor(25_000, 'the joiner is back in the ISR', () => isr() === '1,2')
    const replica = harness.replica(leader)
    const { highWatermark } = replica
    const sent = ['one', 'two', 'three'].map((value) => harness.send([value]))
    await harness.pass(5_000)
    harness.require(harness.entries(leader).length === 5, 'the leader stores the records', {})
    harness.require(
      replica.context.isr.join() === '1',
      'the leader does not know that the ISR is larger',
      {},
    )
    harness.require(replica.highWatermark === highWatermark, 'the records are not committed', {
      highWatermark,
    })
    harness.act({ do: 'kill', node: leader.id, forMs: 10_000 })
    harness.intercept(() => false)
    const leads = () => harness.partition().leader === joiner.id
    await harness.waitFor(12_000, 'the joiner leads', leads)
    const outcomes = await harness.within(28_000, 'the records are answered', Promise.all(sent))
    harness.require(
      outcomes.every(({ acked }) => acked),
      'the joiner acknowledges the records',
      { outcomes },
    )
  },
}
