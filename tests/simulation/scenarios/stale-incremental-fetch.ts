import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'N1, KIP-227: each Fetch of a follower arrives a second time, when its fetch session has ' +
    'moved on. The copy must have no effect: no replica leaves the ISR, and each acknowledged ' +
    'record is on all members of the ISR.',
  script: quietScript(25, { controllers: 3 }),
  async play(harness) {
    const { checker, scheduler } = harness
    let repeated = 0
    harness.intercept(({ to, what, deliver }) => {
      if (what !== 'Fetch' || to > 3) return false
      deliver()
      scheduler.after(150 + (repeated++ % 7) * 200, deliver)
      return true
    })
    const sending = harness.keepSending(40)
    await harness.pass(2_000)
    const changes = checker.partitions.isrChanges()
    const before = sending.acked()
    await harness.pass(30_000)
    sending.stop()
    harness.require(repeated > 200, 'fetches were repeated', { repeated })
    const acked = sending.acked() - before
    harness.require(acked > 600, 'records are acknowledged as usual', { acked })
    const shrunk = checker.partitions.isrChanges() - changes
    harness.require(shrunk === 0, 'the ISR does not change', { shrunk })
  },
}
