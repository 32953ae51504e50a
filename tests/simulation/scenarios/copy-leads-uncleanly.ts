import { configure } from '../world/elr-setup.ts'
import type { Scenario } from '../world/harness.ts'
import { mover, movingScript } from '../world/log-move-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S19, P18: the last in-sync replica starts with only its future log, since the directory of ' +
    'its log is offline. The topic allows unclean elections, so the partition must not wait for ' +
    'that directory.',
  script: movingScript(408, [1]),
  async play(harness) {
    const replica = mover(harness)
    await replica.send('a')
    await replica.move(1)
    await configure(harness, 'unclean.leader.election.enable', 'true')
    await replica.moveUntilAssigned(2)
    await replica.restartWithout(1)
    await replica.settled(2)
    await replica.send('b')
    await replica.repair()
  },
}
