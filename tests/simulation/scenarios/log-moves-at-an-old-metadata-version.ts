import type { Scenario } from '../world/harness.ts'
import { mover, movingScript } from '../world/log-move-setup.ts'
import { scenario as oldest } from './oldest-metadata-version.ts'

export const scenario: Scenario = {
  lesson:
    'S19, KIP-113: the metadata of a cluster that Kafka 3.3 formatted has no log directories. A ' +
    'replica must move without a word to the controller, and be found in its new directory after a ' +
    'restart, also if it has no records.',
  script: movingScript(345, [1]),
  prepare: (world) => oldest.prepare?.(world),
  async play(harness) {
    const { node, ...replica } = mover(harness)
    let reports = 0
    harness.intercept(({ what }) => {
      if (what === 'AssignReplicasToDirs') reports++
      return false
    })
    for (const value of ['a', 'b']) {
      const target = replica.place() === 2 ? 1 : 2
      await replica.begin(target)
      await replica.until('the replica has moved', () => replica.place() === target)
      harness.cutPower(node, 'lost')
      await replica.restart()
      harness.require(replica.folders() === `${target}`, 'only the new directory has the log')
      await replica.send(value)
    }
    harness.require(reports === 0, 'the controller hears of no directory', { reports })
  },
}
