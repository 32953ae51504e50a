import { replicaScript, type Scenario } from '../world/harness.ts'
import {
  electEarlierEpoch,
  loseFolderBesideLaterEpoch,
  startOthersWithForeignBroker,
} from '../world/later-epoch-setup.ts'
import { shortLog } from '../world/short-log-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S28: the last in-sync replica loses its folder. Broker 3 offers the committed record. Broker 2 runs ' +
    'Kafka, and has an uncommitted record of a later epoch there. samsa elect would take that ' +
    'log, so the advice must say that the two have diverged.',
  script: replicaScript(418, [3, 2, 1], { 'min.insync.replicas': '1' }),
  async play(harness) {
    const steps = shortLog(harness)
    await loseFolderBesideLaterEpoch(harness)
    await startOthersWithForeignBroker(harness, 2)
    steps.start(1)
    await steps.untilIn('waitsForOperator')
    const warning = 'the logs of broker 3 and broker 2 have diverged'
    const isWarned = harness.trace.recent().some(({ what }) => what.includes(warning))
    harness.require(isWarned, 'S28: the advice warns of diverged logs')
    await electEarlierEpoch(harness)
  },
}
