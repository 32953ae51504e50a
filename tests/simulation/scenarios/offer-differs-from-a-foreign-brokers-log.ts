import { replicaScript, type Scenario } from '../world/harness.ts'
import {
  electEarlierEpoch,
  loseFolderBesideLaterEpoch,
  startOthersWithForeignBroker,
} from '../world/later-epoch-setup.ts'
import { shortLog } from '../world/short-log-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S22: the last in-sync replica loses its folder. Broker 3 has the committed record, but runs ' +
    'Kafka, from which no log can be copied. Broker 2 offers an uncommitted record of a later epoch. ' +
    'After a copy, broker 3 would look outdated, so the replica must wait first, also after a restart.',
  script: replicaScript(418, [3, 2, 1], { 'min.insync.replicas': '1' }),
  async play(harness) {
    const steps = shortLog(harness)
    const { last } = steps
    await loseFolderBesideLaterEpoch(harness)
    await startOthersWithForeignBroker(harness, 3)
    for (const life of ['first', 'second']) {
      steps.start(1)
      await steps.until('broker 1 runs', () => harness.isUnfenced(last))
      await harness.pass(5_000)
      harness.require(harness.partition().leader < 0, 'S22: no replica leads', { life })
      await steps.untilIn('waitsForOperator')
      if (life === 'first') await steps.stop(1)
    }
    await electEarlierEpoch(harness)
  },
}
