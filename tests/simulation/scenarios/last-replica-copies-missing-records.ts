import { replicaScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'P27: the last in-sync replica starts without records that the others have. In Kafka they would ' +
    'truncate their logs to it. Here it copies the records before it is elected. If it knows that ' +
    'logs are missing, it does not start without an answer from each of the others.',
  script: replicaScript(411, [1, 2, 3], { 'min.insync.replicas': '1' }),
  async play(harness) {
    const { cluster } = harness
    const { until, untilLeads, untilWhole, write, stop, start, remove } = restarts(harness)
    const last = cluster.node(1)
    const untilLeading = async (endOffset: number) => {
      await untilLeads(1)
      harness.require(harness.replica(last).log?.endOffset() === endOffset, 'it has all records')
      await untilWhole()
    }

    // Nothing on its disk shows that the unsynced records are gone.
    await write('a', 'b')
    await stop(2, 3)
    harness.cutPower(last, 'lost')
    harness.require(harness.entries(last).length === 0, 'the power cut has taken the records')
    last.isSuspect = true
    start(2, 3)
    await until('the others run', () => [2, 3].map(cluster.node).every(harness.isUnfenced))
    start(1)
    await untilLeading(2)

    // Only broker 3 has the last record, and it is stopped.
    await stop(2)
    await write('c')
    await stop(3, 1)
    remove(last, /-/)
    start(2)
    for (const run of ['first', 'second']) {
      let why = ''
      last.refused = (error) => {
        why = String(error)
      }
      start(1)
      await until(`broker 1 refuses its ${run} start`, () => why !== '')
      last.isSuspect = true
      harness.require(why.includes('broker 3, which may have the records'), 'it says why', { why })
    }
    start(1, 3)
    await untilLeading(3)

    // It knows which log it has lost, so it starts without broker 3. It copies that log later.
    await stop(2, 3, 1)
    remove(last, /^first-0$/)
    start(1, 2)
    await until('broker 1 is unfenced', () => harness.isUnfenced(last))
    await harness.pass(3_000)
    harness.require(harness.partition().leader < 0, 'the damaged replica does not lead')
    start(3)
    await untilLeading(3)
  },
}
