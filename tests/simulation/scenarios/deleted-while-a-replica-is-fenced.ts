import { elrScript, shrinkToLeader, startAndWait, untilState } from '../world/elr-setup.ts'
import type { Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'P23, KIP-107: DeleteRecords does not wait for a fenced replica. If that replica is elected ' +
    'from the ELR before it has fetched again, it serves the deleted records, as in Kafka.',
  script: elrScript(405),
  async play(harness) {
    const startAt = (id: number) => harness.replica(harness.node(id)).log?.startOffset()
    await shrinkToLeader(harness)
    for (let tries = 0; startAt(1) === 0; tries++) {
      harness.require(tries < 50, 'the leader deletes a record')
      harness.act({ do: 'deleteRecords', topic: 'first', partition: 0, share: 0.5 })
      await harness.pass(500)
    }
    harness.cluster.kill(harness.node(1))
    await untilState(harness, 'leader -1, ISR -, ELR 1 2, last 1')
    await startAndWait(harness, 2)
    harness.require(harness.partition().leader === 2, 'the eligible replica leads')
    harness.require(startAt(2) === 0, 'it has its old log start')
    for (const id of [1, 3]) await startAndWait(harness, id)
  },
}
