import type { Scenario } from '../world/harness.ts'
import { mover, movingScript } from '../world/log-move-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S19, P2: the controller knows the new directory of the only replica when that directory ' +
    'fails. A record is acknowledged from the old one, and the broker dies. At its start, the ' +
    'new directory is back and the old one is offline. The copy lacks the record, so it must ' +
    'not take over.',
  script: movingScript(404, [1]),
  async play(harness) {
    const replica = mover(harness)
    await replica.send('a')
    await replica.move(1)
    await replica.moveUntilAssigned(2)
    replica.fail(2)
    await replica.send('only in the old directory')
    await replica.restartWithout(1)
    await harness.pass(3_000)
    harness.require(replica.log() === undefined, 'the replica is offline')

    await replica.repair()
    await replica.settled(2)
    harness.require(replica.log()!.endOffset() === 2, 'the log has both records')
  },
}
