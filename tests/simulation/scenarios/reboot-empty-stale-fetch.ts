import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'KIP-903: a follower outside the ISR restarts with an empty log. A delayed fetch from before ' +
    'the restart reaches the leader, which does not know of the restart yet. The leader asks to ' +
    'add the follower to the ISR, and the controller must refuse.',
  script: quietScript(48, { controllers: 3, config: { 'replica.lag.time.max.ms': '1000' } }),
  async play(harness) {
    const { cluster, checker } = harness
    await harness.within(5_000, 'the record is answered', harness.send(['before']))
    const leader = harness.node('leader of first-0')
    const follower = cluster.nodes.find(({ id, isBroker }) => isBroker && id !== leader.id)!
    const late: (() => void)[] = []
    let isFirstLife = true
    let isLeaderBlind = false
    harness.intercept(({ from, to, what, deliver }) => {
      if (isLeaderBlind && to === leader.id && what === 'Fetch.metadata answer') return true
      if (from !== follower.id || to !== leader.id || what !== 'Fetch') return false
      checker.logs.refresh()
      if (isFirstLife && harness.entries(follower).length < 2) return false
      if (isFirstLife) late.push(deliver)
      return true
    })
    // The next fetch of the follower would tell that it has this record, too. This is the fetch
    // that arrives late.
    harness.send(['last']).catch(harness.fail)
    const isMember = () => harness.partition().isr.includes(follower.id)
    await harness.waitFor(3_000, 'the follower leaves the ISR', () => !isMember())
    harness.require(late.length > 0, 'a fetch of the follower is held back', {})
    await harness.pass(10)
    isLeaderBlind = true
    isFirstLife = false
    harness.cutPower(follower, 'lost')
    harness.require(harness.entries(follower).length === 0, 'the log of the follower is empty', {})
    harness.start(follower)
    await harness.waitFor(2_000, 'the follower is unfenced', () => harness.isUnfenced(follower))
    const replica = harness.replica(leader)
    const known = leader.parts!.loader.image().brokers().get(follower.id)!.epoch
    const now = cluster.newestImage()!.brokers().get(follower.id)!.epoch
    harness.require(known < now, 'the leader does not know of the restart', { known, now })
    let asked = 0
    harness.scheduler.onStep(() => {
      if (replica.context.proposedIsr.includes(follower.id)) asked++
    })
    late[0]!()
    await harness.pass(1_000)
    harness.require(asked > 0, 'the leader asks to add the follower to the ISR', {
      followers: replica.followers,
    })
    harness.require(!isMember(), 'a follower with an empty log is not in the ISR', {})
    harness.intercept(() => false)
    const isBack = () => isMember() && harness.entries(follower).length === 2
    await harness.waitFor(10_000, 'the follower joins the ISR when it has all records', isBack)
  },
}
