import type { Scenario } from '../world/harness.ts'
import { mover, movingScript } from '../world/log-move-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S19, N1: a move is cancelled when the controller knows the new directory, so the broker ' +
    'reports the old one again and drops the future log. Then a copy of the first report arrives. ' +
    'The controller must keep the directory that has the log.',
  script: movingScript(343, [1, 2, 3]),
  async play(harness) {
    const replica = mover(harness)
    await replica.send('a')
    await replica.move(0)
    const held: (() => void)[] = []
    harness.intercept(
      ({ what, deliver }) => what === 'AssignReplicasToDirs' && held.push(deliver) > 0,
    )
    await replica.begin(1)
    await replica.until('the broker reports the new directory', () => held.length > 0)
    await replica.begin(0)
    replica.deliverAll()
    const report = held[0]!
    report()
    await replica.settled(0)
    const { partitionEpoch } = harness.partition()
    report()
    await harness.pass(300)
    const state = harness.partition()
    harness.require(state.partitionEpoch === partitionEpoch, 'the copy changes nothing', state)
  },
}
