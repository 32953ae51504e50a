import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'N1, KIP-227: each Fetch of a follower arrives a second time, when its fetch session has ' +
    'moved on. The copy must have no effect: no replica leaves the ISR, and each acknowledged ' +
    'record is on all members of the ISR.',
  script: quietScript(25, { controllers: 3 }),
  async play(stage) {
    const { checker, scheduler } = stage
    let repeated = 0
    stage.intercept(({ to, what, deliver }) => {
      if (what !== 'Fetch' || to > 3) return false
      deliver()
      scheduler.after(150 + (repeated++ % 7) * 200, deliver)
      return true
    })
    const sending = stage.keepSending(40)
    await stage.pass(2_000)
    const changes = checker.partitions.isrChanges()
    const before = sending.acked()
    await stage.pass(30_000)
    sending.stop()
    stage.require(repeated > 200, 'fetches were repeated', { repeated })
    const acked = sending.acked() - before
    stage.require(acked > 600, 'records are acknowledged as usual', { acked })
    const shrunk = checker.partitions.isrChanges() - changes
    stage.require(shrunk === 0, 'the ISR does not change', { shrunk })
  },
}
