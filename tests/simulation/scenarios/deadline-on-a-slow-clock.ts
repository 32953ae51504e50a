import { quietScript, type Scenario } from '../world/harness.ts'

/** replica.fetch.wait.max.ms, and the time that a follower allows for the network. */
const timeoutMs = 500 + 2_500
const rate = 0.9

export const scenario: Scenario = {
  lesson:
    'N3: the clock of a node runs slow, and one of its fetches is delayed until its deadline has ' +
    'passed by true time. By the clock of the sender it is hardly late, so it must be accepted. A ' +
    'fetch that is late by both clocks must be dropped. The receiver learns from the node’s ' +
    'answers how slow that clock is.',
  script: quietScript(71, { nats: { maxPayload: 1024 * 1024 } }),
  async play(stage) {
    const { cluster, scheduler } = stage
    // All nodes send requests to the leader of the quorum all the time, so its clock is well known.
    const slow = stage.node('controller')
    const asked = cluster.nodes.find((node) => node !== slow)!
    const isCreated = stage.createTopic('asked', 1, [[asked.id, slow.id]])
    stage.require(
      await stage.within(5_000, 'the topic creation is answered', isCreated),
      'the topic is created',
    )
    await stage.pass(5_000)
    slow.machine.setRate(rate)
    await stage.pass(5_000)
    const late = () => cluster.network.dropped(asked.id).stale
    for (const [overMs, drops] of [
      [50, 0],
      [300, 1],
    ] as const) {
      const before = late()
      let isHeld = false
      let isThere = false
      stage.intercept(({ from, to, what, deliver }) => {
        if (isHeld || what !== 'Fetch' || from !== slow.id || to !== asked.id) return false
        isHeld = true
        scheduler.after((timeoutMs + overMs) / rate, () => {
          isThere = true
          deliver()
        })
        return true
      })
      await stage.until('scenario', 'a fetch is sent', 5_000, () => isHeld)
      await stage.until('scenario', 'the fetch is delivered', 5_000, () => isThere)
      await stage.pass(10)
      const dropped = late() - before
      stage.require(dropped === drops, 'the deadline is judged by the clock of the sender', {
        overMs,
        dropped,
      })
    }
    slow.machine.setRate(1)
    const { acked } = await stage.within(
      5_000,
      'a record is answered',
      stage.send(['the record is acknowledged']),
    )
    stage.require(acked, 'the record is acknowledged')
  },
}
